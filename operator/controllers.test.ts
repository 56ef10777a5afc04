import { Node, type Resource } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { controllers } from './controllers.ts';

const catalog = { drain: 'drain:1', orderBook: { '1.0.0': 'book:1' }, sequenceCounter: { '1.0.0': 'counter:1' } };
/** Besides the kinds of the controllers themselves. */
const sourcesOf = (options: { nodes?: boolean }) => {
  const all = controllers({ catalog, ...options });
  const primaries = new Set<Resource>(all.map(({ primary }) => primary));
  return all.flatMap(({ sources }) => sources.filter(({ resource }) => !primaries.has(resource)));
};

test('whatever strangers can make as they like is cached by its labels alone', () => {
  const open = sourcesOf({}).filter(({ labels }) => Object.keys(labels).length === 0);
  expect(open.map(({ resource }): Resource => resource)).toEqual([Node]);
});

test('in some namespaces nothing is watched that has none', () => {
  expect(sourcesOf({ nodes: false }).filter(({ resource }) => !resource.namespaced)).toEqual([]);
});
