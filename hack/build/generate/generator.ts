import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** One generated file; `path` is relative to the root of the repository. */
export interface GeneratedFile {
  readonly path: string;
  readonly content: string;
}

/** A source of generated files. Register it in `generators.ts`. */
export interface Generator {
  readonly name: string;
  /** Directories whose own files are all generated. A file in them that no generator produces is removed. */
  readonly directories: readonly string[];
  files(): readonly GeneratedFile[];
}

export interface Difference {
  readonly path: string;
  readonly kind: 'missing' | 'changed' | 'left over';
}

/** Returns the differences between the files under `root` and the generators' output, sorted by path. */
export function differences(root: string, generators: readonly Generator[]): Difference[] {
  return compare(root, generators, contentsOf(generators));
}

/** The content of each generated file, by path. */
type Contents = ReadonlyMap<string, string>;

function contentsOf(generators: readonly Generator[]): Contents {
  const files = generators.flatMap((generator) => generator.files());
  for (const [path, same] of Map.groupBy(files, (file) => file.path)) {
    if (same.length > 1) throw new Error(`${path} is generated ${same.length} times`);
  }
  return new Map(files.map(({ path, content }) => [path, content]));
}

function compare(root: string, generators: readonly Generator[], contents: Contents): Difference[] {
  const found: Difference[] = [];
  for (const [path, content] of contents) {
    const full = join(root, path);
    if (!existsSync(full)) found.push({ path, kind: 'missing' });
    else if (readFileSync(full, 'utf8') !== content) found.push({ path, kind: 'changed' });
  }
  for (const generator of generators) {
    for (const path of leftOver(root, generator, contents)) found.push({ path, kind: 'left over' });
  }
  return found.sort((a, b) => a.path.localeCompare(b.path));
}

/** Updates the files under `root` to match the generators' output, and returns the differences that it fixed. */
export function generate(root: string, generators: readonly Generator[]): Difference[] {
  const contents = contentsOf(generators);
  const found = compare(root, generators, contents);
  for (const { path, kind } of found) {
    const full = join(root, path);
    if (kind === 'left over') {
      rmSync(full);
      continue;
    }
    mkdirSync(dirname(full), { recursive: true });
    writeFileSync(full, contents.get(path) ?? '');
  }
  return found;
}

function leftOver(root: string, generator: Generator, contents: Contents): string[] {
  return generator.directories
    .filter((directory) => existsSync(join(root, directory)))
    .flatMap((directory) => filesIn(root, directory))
    .filter((path) => !contents.has(path));
}

function filesIn(root: string, directory: string): string[] {
  const entries = readdirSync(join(root, directory), { withFileTypes: true });
  return entries.filter((entry) => !entry.isDirectory()).map(({ name }) => `${directory}/${name}`);
}
