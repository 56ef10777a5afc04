import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { captures, type Source } from './sources.ts';

/** Imports every table that is declared as `export const name = define(…)`, and returns the rows of all of them. */
export async function importDefinitions<T>(root: string, sources: readonly Source[], define: string): Promise<T[]> {
  const rows: T[] = [];
  for (const { path, text } of sources) {
    const names = captures(text, new RegExp(`^export const (\\w+)(?::[^=]+)? =\\s+${define}\\(`, 'gm'));
    if (names.length < captures(text, new RegExp(`=\\s+(${define})\\(`, 'g')).length) {
      throw new Error(`${path} calls ${define} without exporting the result. Declare it with \`export const\`.`);
    }
    if (names.length === 0) continue;
    const module = (await import(pathToFileURL(join(root, path)).href)) as Record<string, Record<string, T>>;
    rows.push(...names.flatMap((name) => Object.values(module[name] ?? {})));
  }
  return rows;
}
