import { leaderReport, memberReport } from '@sluice/contract';
import type { Pod } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { bookWith, createdSet, leaderLease, leaseWith, observedWith, planned } from '../testing/plans.ts';

/** Returns the Ready condition of a book whose pods are all ready. The ID of the member spot-0 is `spot-0.a`. */
function readyWith(replicas: number, ids: readonly string[]) {
  const book = bookWith({ replicas });
  const names = Array.from({ length: replicas }, (_, ordinal) => `spot-${ordinal}`);
  const podStatus = { conditions: [{ type: 'Ready', status: 'True' }] };
  const status = { observedGeneration: 1, replicas, readyReplicas: replicas, updatedReplicas: replicas };
  const observed = observedWith(book, {
    statefulSet: { ...createdSet(observedWith(book)), status },
    pods: names.map((name): Pod => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, status: podStatus })),
    members: names.map((name) => leaseWith(memberReport.write({ id: `${name}.a` }), name)),
    lease: leaderLease(1, leaderReport.write({ voterIds: { timeline: 1, ids } })),
  });
  return planned(observed).condition('Ready');
}

test.for([
  { situation: 'only the leader votes', ids: ['spot-0.a'], count: 1 },
  { situation: 'one follower is still copying', ids: ['spot-0.a', 'spot-1.a'], count: 2 },
  { situation: 'one vote belongs to a replaced volume', ids: ['spot-0.a', 'spot-1.a', 'spot-2.lost'], count: 2 },
])('a book with three ready members is not Ready while $situation', ({ ids, count }) => {
  expect(readyWith(3, ids)).toMatchObject({
    status: 'False',
    reason: 'Progressing',
    message: expect.stringContaining(`${count} of 3 voters`),
  });
});

test.for([
  { replicas: 3, voters: 3 },
  { replicas: 7, voters: 5 },
])('a book with $replicas members is Ready once $voters of them vote', ({ replicas, voters }) => {
  const ids = Array.from({ length: voters }, (_, ordinal) => `spot-${ordinal}.a`);
  expect(readyWith(replicas, ids)?.status).toBe('True');
});
