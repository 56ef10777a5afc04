import type { OrderBook } from '@sluice/api';
import type { Node } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { checkEvacuation, planEvacuation } from './evacuate.ts';
import { nodeReports, nodeTable } from './node-report.ts';

function bookOn(name: string, nodes: string[], more: object = {}) {
  const members = nodes.map((node, ordinal) => ({
    name: `${name}-${ordinal}`,
    node,
    role: ordinal ? 'Follower' : 'Leader',
  }));
  return {
    metadata: { namespace: 'shop', name },
    spec: { replicas: nodes.length },
    status: { members, ...more },
  } as OrderBook;
}

const suspect = { node: 'c', reason: 'SlowDisk', evidence: 'Slow\ndisk.', lastObservedTime: '1970-01-01T00:00:00Z' };
const books = [bookOn('spot', ['a', 'b', 'c'], { suspectNodes: [suspect] }), bookOn('solo', ['c'])];
const node = (name: string, unschedulable: boolean, status = 'True') =>
  ({ metadata: { name }, spec: { unschedulable }, status: { conditions: [{ type: 'Ready', status }] } }) as Node;

test('suspect nodes are listed first, with their evidence', () => {
  const reports = nodeReports(books);
  expect(nodeTable(reports, reports, 30_000).replace(/ +/g, ' ').split('\n')).toEqual([
    '1 of 3 nodes suspect',
    '',
    'NODE STATE MEMBERS LEADERS',
    'c Suspect 2 1',
    'a OK 1 1',
    'b OK 1 0',
    '',
    'c, 30s ago, shop/spot: Slow disk.',
  ]);
});

test('an evacuation leaves the only copy of an order book in place', () => {
  expect(planEvacuation('c', books)).toMatchObject([
    { pod: 'spot-2', isOnlyCopy: false },
    { pod: 'solo-0', isOnlyCopy: true },
  ]);
});

test('an evacuation needs a cordoned node, and another node to move to', () => {
  expect(() => checkEvacuation('c', [node('a', false)])).toThrow('not found');
  expect(() => checkEvacuation('c', [node('a', false), node('c', false)])).toThrow('kubectl cordon c');
  expect(() => checkEvacuation('c', [node('a', false, 'Unknown'), node('c', true)])).toThrow('no other node');
  expect(() => checkEvacuation('c', [node('a', false), node('c', true)])).not.toThrow();
});
