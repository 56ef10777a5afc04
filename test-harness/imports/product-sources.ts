import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Source {
  /** Path of the source file, relative to the root of the repository. */
  readonly path: string;
  readonly text: string;
}

const PRODUCT_FOLDERS = ['operator', 'libraries', 'workloads', 'cli'];
/** Folders whose code is not shipped. */
const SKIPPED_FOLDERS = new Set(['node_modules', 'dist', 'testing', 'examples', 'load']);

/** The TypeScript and Go files of the product, without tests, sorted by path. */
export function readProductSources(root: string): Source[] {
  const walk = (folder: string): string[] =>
    readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
      const path = `${folder}/${entry.name}`;
      if (entry.isDirectory()) return SKIPPED_FOLDERS.has(entry.name) ? [] : walk(path);
      return /\.(ts|go)$/.test(path) && !/(\.test\.ts|_test\.go)$/.test(path) ? [path] : [];
    });
  return PRODUCT_FOLDERS.flatMap(walk)
    .sort()
    .map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }));
}
