import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { DeployError } from '../errors.ts';

/** Parses files, the YAML and JSON files in directories, and standard input for `-`. */
export async function readInputs<T>(
  paths: readonly string[],
  parse: (bytes: Uint8Array, source: string) => T[],
): Promise<T[]> {
  const parsed: T[] = [];
  for (const path of new Set(paths)) {
    if (path === '-') parsed.push(...parse(await buffer(process.stdin), 'standard input'));
    else for (const file of await filesAt(path)) parsed.push(...parse(await readFile(file), file));
  }
  return parsed;
}

async function filesAt(path: string): Promise<string[]> {
  const entry = await stat(path).catch(() => undefined);
  if (entry === undefined)
    throw new DeployError(`cannot find ${path}. Pass a file, a directory or - for standard input`);
  if (!entry.isDirectory()) return [path];
  return (await readdir(path))
    .filter((name) => /\.(ya?ml|json)$/.test(name))
    .sort()
    .map((name) => join(path, name));
}
