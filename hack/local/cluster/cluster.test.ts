import { expect, test } from 'vitest';
import { chooseShape, nextAction, type Observed } from './cluster.ts';
import { nodeNames } from './kind-config.ts';

const wanted = nodeNames('sluice');
const nodes = wanted.map((name) => ({ name, id: `id-${name}`, image: 'node:1', running: true }));
const up: Observed = { nodes, finished: true, outdated: false, ready: new Set(wanted) };

test.each<[string, Partial<Observed>, ReturnType<typeof nextAction>]>([
  ['everything is ready', {}, 'none'],
  ['no nodes exist', { nodes: [], finished: false, ready: undefined }, 'create'],
  ['a worker is stopped', { nodes: nodes.map((node, index) => ({ ...node, running: index !== 2 })) }, 'start'],
  [
    'all nodes are stopped after a reboot',
    { nodes: nodes.map((node) => ({ ...node, running: false })), ready: undefined },
    'start',
  ],
  ['the API server is not responding yet', { ready: undefined }, 'wait'],
  ['a node is not ready', { ready: new Set(wanted.slice(1)) }, 'wait'],
  ['a node is missing', { nodes: nodes.slice(1) }, 'replace'],
  [
    'there is an extra node',
    { nodes: [...nodes, { name: 'sluice-worker4', id: 'x', image: 'node:1', running: true }] },
    'replace',
  ],
  ['the cluster was created from another configuration', { outdated: true }, 'replace'],
  ['cluster creation was interrupted', { finished: false, ready: undefined }, 'replace'],
  [
    'cluster creation was interrupted and the machine was shut down',
    { finished: false, ready: undefined, nodes: nodes.map((node) => ({ ...node, running: false })) },
    'replace',
  ],
  ['a user created the same cluster manually', { finished: false }, 'none'],
])('%s', (_, seen, action) => {
  expect(nextAction({ ...up, ...seen }, wanted)).toBe(action);
});

test('a command keeps an existing cluster of a shape that it accepts, and otherwise gets its first choice', () => {
  const single = { nodes: nodes.slice(0, 1) };
  expect(chooseShape({ nodes: [] }, ['single', 'full'])).toBe('single');
  expect(chooseShape(up, ['single', 'full'])).toBe('full');
  expect(chooseShape(single, ['full', 'single'])).toBe('single');
  expect(chooseShape(single, ['full'])).toBe('full');
});
