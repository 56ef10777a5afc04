import { cruise, type ICruiseResult } from 'dependency-cruiser';
import configuration from '../../dependency-cruiser.config.ts';

/** Maps each file to the files that it imports. */
export type Imports = ReadonlyMap<string, readonly string[]>;

/** Reads the imports of all files in `folders`. Paths are relative to the working directory. */
export async function readImports(folders: readonly string[]): Promise<Imports> {
  const { output } = await cruise([...folders], configuration.options, configuration.options?.enhancedResolveOptions);
  const { modules } = output as ICruiseResult;
  return new Map(modules.map(({ source, dependencies }) => [source, dependencies.map(({ resolved }) => resolved)]));
}

/** Lists the files affected by `changed` in breadth-first order: the changed files, their importers, and so on. */
export function reachedBy(changed: readonly string[], imports: Imports): string[] {
  const importers = new Map<string, string[]>();
  for (const [file, imported] of imports) {
    for (const one of imported) importers.set(one, [...(importers.get(one) ?? []), file]);
  }
  const reached = new Set(changed.filter((file) => imports.has(file)));
  // Iterating over a Set also visits the elements that are added during the iteration.
  for (const file of reached) for (const importer of importers.get(file) ?? []) reached.add(importer);
  return [...reached];
}
