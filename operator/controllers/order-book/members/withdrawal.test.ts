import { quorumKeys, transitionKeys } from '@sluice/contract';
import { controllerReference, type Pod, type Service } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { bookWith, createdSet, leaderLease, leaseWith, observedWith, planned } from '../testing/plans.ts';

const book = bookWith({ replicas: 3 });
const statefulSet = {
  ...createdSet(observedWith(book)),
  status: { replicas: 3, observedGeneration: 1, updateRevision: 'new' },
};
const names = ['spot-0', 'spot-1', 'spot-2'];

/** Three serving members, of which spot-0 is the leader and `outdated` has an earlier template. */
function rollingUpdate(outdated: string, reported: Record<string, string> = {}) {
  const members = names.map((name) => leaseWith({ [quorumKeys.id]: `${name}.a`, ...reported }, name));
  const marks = new Map<string, Pod['metadata']>();
  return (nowMs: number, state: Partial<Pod['metadata']> = {}) => {
    const pods = names.map((name): Pod => {
      const labels = { ...marks.get(name)?.labels, 'controller-revision-hash': name === outdated ? 'old' : 'new' };
      const ownerReferences = [controllerReference(statefulSet)];
      return {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name, ...marks.get(name), labels, ownerReferences, ...(name === outdated && state) },
        status: { conditions: [{ type: 'Ready', status: 'True' }] },
      };
    });
    const result = planned(observedWith(book, { statefulSet, pods, members, lease: leaderLease(1) }), nowMs);
    for (const { object } of result.apply) if (object.kind === 'Pod') marks.set(object.metadata.name, object.metadata);
    const selectedBy = (service: string) => {
      const role = result.find<Service>('Service', service)?.spec?.selector?.['sluice.dev/role'];
      return names.filter((name) => role === undefined || marks.get(name)?.labels?.['sluice.dev/role'] === role);
    };
    const deleted = result.delete.map(({ object }) => object.metadata.name);
    return { main: selectedBy('spot'), read: selectedBy('spot-read'), deleted, waitMs: result.requeueAfterMs };
  };
}

test.each([
  ['follower', 'spot-1', { main: ['spot-0'], read: ['spot-2'] }],
  ['leader', 'spot-0', { main: ['spot-1', 'spot-2'], read: ['spot-1', 'spot-2'] }],
])('a %s with an earlier image leaves the Services before its pod is deleted', (_role, outdated, selected) => {
  const reconcile = rollingUpdate(outdated);
  expect(reconcile(0)).toMatchObject({ main: names, deleted: [] });
  expect(reconcile(1_000)).toEqual({ ...selected, deleted: [], waitMs: 7_000 });
  expect(reconcile(8_000)).toMatchObject({ ...selected, deleted: [outdated] });
  expect(reconcile(9_000, { deletionTimestamp: '1970-01-01T00:00:38Z' })).toMatchObject({ ...selected, deleted: [] });
  expect(reconcile(10_000, { annotations: {}, labels: { 'controller-revision-hash': 'new' } }).main).toEqual(names);
});

test('a member with a current image is deleted without a withdrawal', () => {
  const reconcile = rollingUpdate('spot-1', { [transitionKeys.paused]: '' });
  expect(reconcile(0)).toMatchObject({ main: names, deleted: ['spot-1'] });
});
