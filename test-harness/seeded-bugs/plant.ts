import { resolve } from 'node:path';
import type { Vite } from 'vitest/node';
import { applyEdits, type Edit } from './seeded-bug.ts';

const root = resolve(import.meta.dirname, '../..');

/**
 * Creates a Vite plugin that applies `edits` when a test loads `file` (relative to the repository root). The file on
 * disk is not modified.
 */
export function plant(file: string, edits: readonly Edit[]): { readonly plugin: Vite.Plugin; isLoaded(): boolean } {
  const path = resolve(root, file);
  let loaded = false;
  const plugin: Vite.Plugin = {
    name: 'plant-a-bug',
    // Run before types are stripped, because the edits match the original source text.
    enforce: 'pre',
    // All projects share Vitest's cache of transformed modules, so exclude the edited file from it.
    configureVitest({ defineCacheKeyGenerator }) {
      defineCacheKeyGenerator(({ id }) => (id === path ? false : undefined));
    },
    transform(source, id) {
      if (id !== path) return undefined;
      loaded = true;
      return applyEdits(source, edits, file);
    },
  };
  return { plugin, isLoaded: () => loaded };
}
