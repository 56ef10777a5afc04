import { controllerReference, type Pod } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { assess } from '../assess.ts';
import { bookWith, createdSet, effectiveWith, leaderLease, observedWith, planned } from '../testing/plans.ts';

// With OnDelete, `currentRevision` stays at the first template. A rollback or a restore in place returns to it.

const book = bookWith({ replicas: 3 });
const set = createdSet(observedWith(book));

function returningToFirst(revisions: readonly string[], updatedReplicas: number) {
  const pods = revisions.map(
    (revision, ordinal): Pod => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: {
        name: `spot-${ordinal}`,
        labels: { 'controller-revision-hash': revision },
        ownerReferences: [controllerReference(set)],
      },
      status: { conditions: [{ type: 'Ready', status: 'True' }] },
    }),
  );
  const counts = { observedGeneration: 1, replicas: 3, readyReplicas: 3, updatedReplicas };
  const status = { ...counts, currentRevision: 'first', updateRevision: 'first' };
  return effectiveWith(book, { statefulSet: { ...set, status }, pods, lease: leaderLease(1) });
}

test.each([
  [['second', 'second', 'second'], 0, 'Progressing', true],
  [['second', 'first', 'first'], 2, 'Progressing', true],
  [['first', 'first', 'first'], 3, 'LeaderServes', false],
])(
  'a return to the first template is complete only when all members run it: %j',
  (pods, updated, reason, isRolling) => {
    const observed = returningToFirst(pods, updated);
    expect(planned(observed).condition('Ready')?.reason).toBe(reason);
    expect(assess(observed, 0).isRollingOut).toBe(isRolling);
  },
);

test('a terminating member, which Kubernetes does not count as updated, is not a rollout', () => {
  expect(assess(returningToFirst(['first', 'first', 'first'], 2), 0).isRollingOut).toBe(false);
});

test('a rollback to the previous release has the pod template of a new book of that release', () => {
  const upgraded = createdSet(observedWith(bookWith({ replicas: 3, version: '1.1.0' })));
  expect(createdSet(observedWith(book, { statefulSet: upgraded })).spec?.template).toEqual(set.spec?.template);
});
