import { createHash } from 'node:crypto';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { attempt } from '../../local/cluster/command.ts';
import { goEnvironment } from '../../local/cluster/from-source/go-programs.ts';
import { bundle, optionalAddons } from './bundle.ts';
import type { GoBinary, ImageSource, NodeProgram } from './sources.ts';

/** One file of a build context. */
export interface ContextFile {
  readonly name: string;
  readonly mode: 0o644 | 0o755;
  readonly bytes: Uint8Array;
}

export function textFile(name: string, text: string): ContextFile {
  return { name, mode: 0o644, bytes: new TextEncoder().encode(text) };
}

/**
 * Builds the files of an image's build context, sorted by name. `scratch` is a folder for intermediate files.
 * `architecture` is as for `goBinary`.
 */
export async function imageContents(
  root: string,
  name: string,
  source: ImageSource,
  scratch: string,
  architecture?: string,
): Promise<ContextFile[]> {
  const files =
    source.kind === 'node'
      ? [
          ...(await bundles(root, name, source)),
          ...(await Promise.all((source.beside ?? []).map((one) => goBinary(root, one, scratch, architecture)))),
        ]
      : [await goBinary(root, { ...source, name }, scratch, architecture)];
  return files.sort((a, b) => (a.name < b.name ? -1 : 1));
}

export async function writeContents(folder: string, files: readonly ContextFile[]): Promise<void> {
  await mkdir(folder, { recursive: true });
  for (const { name, mode, bytes } of files) await writeFile(join(folder, name), bytes, { mode });
}

/** Bundles the program, its threads and its on-demand modules into separate ES modules with source maps. */
export async function bundles(
  root: string,
  name: string,
  { entry, threads = [], onDemand = [], readsKubeconfig }: NodeProgram,
): Promise<ContextFile[]> {
  const external = [
    ...optionalAddons,
    // This package is imported only to read kubeconfigs. A program in a pod uses its service account instead, which
    // saves 17 MB of code.
    ...(readsKubeconfig ? [] : ['@kubernetes/client-node']),
  ];
  const all = [entry, ...threads, ...onDemand].map((one) =>
    bundle({ root, entry: one, external, hasMap: true, separate: onDemand }),
  );
  const chunks = await Promise.all(all).catch((error: Error) => {
    throw new Error(`cannot build image ${name}:\n${error.message}`);
  });
  return [
    ...chunks.flatMap(({ fileName, code, map }) => [textFile(fileName, code), textFile(`${fileName}.map`, `${map}`)]),
    textFile('package.json', '{ "type": "module" }\n'),
  ];
}

/**
 * Builds a static, reproducible Go binary: the same source produces the same bytes on every machine. `architecture` is
 * a value of GOARCH, and defaults to that of the host.
 */
export async function goBinary(
  root: string,
  { name, module, program }: GoBinary,
  scratch: string,
  architecture?: string,
): Promise<ContextFile> {
  await mkdir(scratch, { recursive: true });
  const output = join(scratch, `${name}-${process.pid}`);
  const flags = ['build', '-ldflags=-s -w -buildid=', '-o', output, program];
  const { code, stderr } = await attempt('go', flags, {
    cwd: join(root, module),
    env: { ...goEnvironment(), GOOS: 'linux', ...(architecture && { GOARCH: architecture }) },
  });
  if (code !== 0) throw new Error(`cannot build image ${name}:\n${stderr}`);
  const bytes = await readFile(output);
  await rm(output);
  return { name, mode: 0o755, bytes };
}

/**
 * Returns a digest of 12 hex digits over everything that determines an image: its platform, Dockerfile, build
 * arguments and files. Equal inputs produce the same tag, so an existing image does not need to be built, loaded or rolled out again.
 */
export function inputsDigest(
  architecture: string,
  dockerfile: string,
  buildArguments: Readonly<Record<string, string>>,
  files: readonly ContextFile[],
): string {
  const hash = createHash('sha256');
  const part = (value: string | Uint8Array): void => {
    hash.update(`${value.length}:`).update(value);
  };
  part(architecture);
  part(dockerfile);
  for (const [name, value] of Object.entries(buildArguments).sort()) {
    part(name);
    part(value);
  }
  for (const { name, mode, bytes } of files) {
    part(name);
    part(mode.toString(8));
    part(bytes);
  }
  return hash.digest('hex').slice(0, 12);
}
