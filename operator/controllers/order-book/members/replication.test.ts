import type { OrderBook } from '@sluice/api';
import { quorumKeys } from '@sluice/contract';
import type { Lease, Pod, StatefulSet } from '@sluice/runtime';
import { describe, expect, it } from 'vitest';
import { plan } from '../plan.ts';
import { diverged } from '../status/conditions.ts';
import { eventsOf } from '../status/events.ts';
import { specOf, World } from '../testing/world.ts';
import { sizeOf } from './scaling.ts';

const book = (replicas: number, more: Partial<OrderBook['spec']> = {}): OrderBook => ({
  apiVersion: 'sluice.dev/v1alpha1',
  kind: 'OrderBook',
  metadata: { name: 'spot', namespace: 'ns', uid: 'uid' },
  spec: specOf({ replicas, ...more }),
});

const lease = (quorum?: string): Lease => ({
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  metadata: { name: 'spot-leader', annotations: quorum === undefined ? {} : { [quorumKeys.members]: quorum } },
});

const setOf = (replicas: number): StatefulSet => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'spot' },
  spec: { replicas, serviceName: '', selector: {}, template: {} },
});

describe('the desired number of members and pods', () => {
  it.each([
    ['a new book starts all members at once', book(3), undefined, undefined, { members: 3, pods: 3 }],
    ['a single member imports its journal first', book(3), setOf(1), lease(), { members: 1, pods: 1 }],
    ['the others join when its journal is in the log', book(3), setOf(1), lease('spot-0'), { members: 3, pods: 3 }],
    ['a member of the Raft group keeps its pod', book(1), setOf(3), lease('spot-0,spot-2'), { members: 1, pods: 3 }],
    ['a removed member loses its pod', book(1), setOf(3), lease('spot-0'), { members: 1, pods: 1 }],
    ['foreign pod names are ignored', book(3), setOf(3), lease('spot-12,other-8,,x'), { members: 3, pods: 3 }],
  ])('%s', (_case, wanted, statefulSet, leader, size) => {
    expect(sizeOf({ book: wanted, statefulSet, lease: leader, members: [] })).toEqual(size);
  });
});

it('a diverged member is reported in the Diverged condition', () => {
  const member = (name: string, at?: string): Lease => {
    const annotations = at === undefined ? {} : { [quorumKeys.divergedAt]: at };
    return { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name, annotations } };
  };
  expect(diverged([])).toBeUndefined();
  expect(diverged([member('spot-0')])).toBeUndefined();
  expect(diverged([member('spot-0', ''), member('spot-1', '')])).toMatchObject({ status: 'False' });
  expect(diverged([member('spot-0', ''), member('spot-1', '512')])).toMatchObject({
    status: 'True',
    reason: 'MemberDiffers',
    message: expect.stringContaining('The state of spot-1 differs'),
  });
});

it('a leader change emits an event, but the first leader does not', () => {
  const led = (leader: string): OrderBook => ({ ...book(3), status: { leader } });
  expect(eventsOf(book(3), { leader: 'spot-0' }, false)).toEqual([]);
  expect(eventsOf(led('spot-0'), { leader: 'spot-0' }, false)).toEqual([]);
  expect(eventsOf(led('spot-0'), { leader: 'spot-1' }, false)).toMatchObject([
    { type: 'Normal', reason: 'LeaderChanged', note: 'The leader changed from spot-0 to spot-1.' },
  ]);
});

it('only pods that the StatefulSet controls are labeled and replaced, regardless of their names', () => {
  const world = new World();
  world.create(specOf({ replicas: 3 }));
  world.reconcile();
  const observed = world.observed();
  const uid = world.statefulSet?.metadata.uid ?? '';
  const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'spot', uid, controller: true };
  const pod = (ordinal: number, ownerReferences: readonly (typeof owner)[]): Pod => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: `spot-${ordinal}`,
      annotations: { 'sluice.dev/reclone': '' },
      ownerReferences: [...ownerReferences],
    },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  });
  if (observed === undefined) throw new Error('there is a book');
  const pods = [pod(0, [owner]), pod(1, [owner]), pod(2, [owner]), pod(7, [])];
  const leader: Lease = {
    ...lease(),
    metadata: {
      name: 'spot-leader',
      annotations: { 'sluice.dev/epoch': '1', 'sluice.dev/sequence': '1', 'sluice.dev/version': '1.0.0' },
    },
    spec: { holderIdentity: 'spot-1' },
  };
  const result = plan({ ...observed, lease: leader, pods }, world.nowMs);
  const marked = result.apply.filter(({ object }) => object.kind === 'Pod').map(({ object }) => object.metadata);
  expect(marked.map(({ name, labels }) => [name, labels?.['sluice.dev/role']])).toEqual([
    ['spot-0', 'follower'],
    ['spot-1', 'leader'],
    ['spot-2', 'follower'],
  ]);
  expect(result.delete.map(({ object }) => object.metadata.name)).toEqual(['spot-0']);
});
