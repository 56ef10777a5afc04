import { Node, type Resource } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { catalog } from './controllers/testing/scenarios/catalog.ts';
import { controllers } from './controllers.ts';

/** Returns the watches of all controllers, except those on the controllers' primary kinds. */
const sourcesOf = (options: { nodes?: boolean }) => {
  const all = controllers({ catalog, ...options });
  const primaries = new Set<Resource>(all.map(({ primary }) => primary));
  return all.flatMap(({ sources }) => sources.filter(({ resource }) => !primaries.has(resource)));
};

test('resources that any user can create are cached only if they match a label selector', () => {
  const open = sourcesOf({}).filter(({ labels }) => Object.keys(labels).length === 0);
  expect(open.map(({ resource }): Resource => resource)).toEqual([Node]);
});

test('a namespace-scoped operator watches no cluster-scoped resources', () => {
  expect(sourcesOf({ nodes: false }).filter(({ resource }) => !resource.namespaced)).toEqual([]);
});
