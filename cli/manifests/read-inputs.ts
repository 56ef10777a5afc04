import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { DeployError } from '../errors.ts';

export interface InputFile {
  readonly path: string;
  readonly bytes: Uint8Array;
}

/** Parses files, the manifests in directories, and standard input for `-`. */
export async function readInputs<T>(
  paths: readonly string[],
  parse: (bytes: Uint8Array, source: string) => T[],
): Promise<T[]> {
  const parsed: T[] = [];
  for (const path of new Set(paths)) {
    if (path === '-') parsed.push(...parse(await buffer(process.stdin), 'standard input'));
    else for (const file of await filesAt(path)) parsed.push(...parse(file.bytes, file.path));
  }
  return parsed;
}

async function filesAt(path: string): Promise<InputFile[]> {
  const entry = await stat(path).catch(() => undefined);
  if (entry === undefined)
    throw new DeployError(`cannot find ${path}. Pass a file, a directory or - for standard input`);
  return entry.isDirectory() ? manifestFilesIn(path) : [{ path, bytes: await readFile(path) }];
}

/** Reads the YAML and JSON files of a directory that look like Kubernetes manifests, in name order. */
export async function manifestFilesIn(directory: string): Promise<InputFile[]> {
  const files: InputFile[] = [];
  for (const name of (await readdir(directory)).filter((one) => /\.(ya?ml|json)$/.test(one)).sort()) {
    const path = join(directory, name);
    // This skips a directory with such a name, and the dangling link by which an editor locks a file.
    if ((await stat(path).catch(() => undefined))?.isFile() !== true) continue;
    const bytes = await readFile(path);
    if (looksLikeManifest(bytes)) files.push({ path, bytes });
  }
  return files;
}

/**
 * Decides without parsing, so that a broken manifest is still reported, while an application's own configuration need
 * not be valid YAML or UTF-8. Removing the zero bytes makes the keys of a UTF-16 file readable.
 */
function looksLikeManifest(bytes: Uint8Array): boolean {
  const text = new TextDecoder().decode(bytes).replaceAll('\0', '');
  const hasTypeKeys = /\bapiVersion["']?\s*:/.test(text) && /\bkind["']?\s*:/.test(text);
  return hasTypeKeys || /^kind\s*:\s*["']?[A-Z]/m.test(text);
}
