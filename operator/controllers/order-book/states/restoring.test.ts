import type { OrderBook } from '@sluice/api';
import { quorumKeys } from '@sluice/contract';
import type { PersistentVolumeClaim, Pod, StatefulSet } from '@sluice/runtime';
import { expect, test } from 'vitest';
import type { Observed } from '../observed.ts';
import { backup, bookWith, claimOf, createdSet, leaderLease, observedWith, planned } from '../testing/plans.ts';

const restoring = (recovery: object = {}, more: object = {}) =>
  bookWith({ replicas: 3, bootstrap: { recovery: { orderBookName: 'old', toSequence: '7', ...recovery } }, ...more });
const book = restoring();
const source = bookWith({ backup }, 'old');
const first = createdSet(observedWith(book, { source }));
const result = { uid: 'uid-old', sequence: 7, time: '2026-12-24T09:30:00.000Z' };
const completed = { phase: 'Completed', ...result, sequence: '7' } as const;
const served = leaderLease(7, { [quorumKeys.members]: 'spot-0' });

const setIn = (observed: Observed) => planned(observed).find<StatefulSet>('StatefulSet', 'spot');
const recoverIn = (set: StatefulSet | undefined) =>
  set?.spec?.template.spec?.initContainers?.find(({ name }) => name === 'recover');
const envOf = (set: StatefulSet | undefined) =>
  Object.fromEntries(recoverIn(set)?.env?.map(({ name, value }) => [name, value]) ?? []);
const started = (from: OrderBook, more: Partial<Observed> = {}) =>
  observedWith(from, { source, statefulSet: first, claims: [claimOf(0)], ...more });

function podThatExited(exitCode: number, message: string): Pod {
  const status = {
    name: 'recover',
    ready: exitCode === 0,
    image: '',
    imageID: '',
    restartCount: 0,
    state: { terminated: { exitCode, message } },
  };
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'spot-0' }, status: { initContainerStatuses: [status] } };
}

/** Returns the first member's claim as it is after the OrderBook has been restored and has started serving. */
function restoredClaim(): PersistentVolumeClaim {
  const { find } = planned(started({ ...book, status: { recovery: completed } }, { lease: served }));
  return claimOf(0, { annotations: find('PersistentVolumeClaim', 'data-spot-0')?.metadata.annotations ?? {} });
}

test('a restore with Azure workload identity labels the members, but does not change their selector', () => {
  const azure = {
    storageAccount: 'shop',
    container: 'books',
    prefix: '',
    credentials: 'WorkloadIdentity',
    clientID: 'id',
  };
  const set = createdSet(observedWith(restoring({ target: { azure: { ...azure, secretName: 'store' } } })));
  expect(envOf(set)).toMatchObject({ SLUICE_BACKUP_TARGET: 'azure://shop/books/', SLUICE_BACKUP_POD_IDENTITY: 'true' });
  expect(set?.spec?.template.metadata?.labels).toHaveProperty(['azure.workload.identity/use'], 'true');
  expect(set?.spec?.selector).toEqual(first?.spec?.selector);
});

test('the first member restores alone, and the others start when it serves', () => {
  expect(envOf(first)).toMatchObject({
    SLUICE_BACKUP_BOOK: 'old',
    SLUICE_BACKUP_NAMESPACE: 'ns',
    SLUICE_BACKUP_TARGET: 's3://books/shop',
    SLUICE_RECOVER_TO_SEQUENCE: '7',
  });
  const waiting = setIn(started(book));
  expect([waiting?.spec?.replicas, recoverIn(waiting)?.name]).toEqual([1, 'recover']);
  const then = setIn(started(book, { lease: served }));
  expect([then?.spec?.replicas, recoverIn(then)]).toEqual([3, undefined]);
  // Deleting the leader Lease does not cause a second restore.
  expect(recoverIn(setIn(started(book, { statefulSet: then })))).toBeUndefined();
});

test('two UIDs under one name: only the user picks one, even if the source exists', () => {
  expect(envOf(first).SLUICE_BACKUP_UID).toBeUndefined();
  expect(envOf(setIn(observedWith(restoring({ uid: 'abc-2' }), { source }))).SLUICE_BACKUP_UID).toBe('abc-2');
});

test('the status records the source UID, sequence and time before the init container is removed', () => {
  expect(planned(started(book)).status?.recovery).toEqual({ phase: 'Restoring' });
  const pods = [podThatExited(0, JSON.stringify(result))];
  const { status, events, find } = planned(
    started({ ...book, status: { recovery: { phase: 'Restoring' } } }, { pods, lease: served }),
  );
  expect(status?.recovery).toEqual(completed);
  expect(events.map(({ reason }) => reason)).toContain('Restored');
  expect(recoverIn(find('StatefulSet', 'spot'))).toBeDefined();
  const later = planned(started({ ...book, status: { recovery: completed } }, { lease: served }));
  expect([later.status?.recovery, recoverIn(later.find('StatefulSet', 'spot'))]).toEqual([completed, undefined]);
});

test('a restored book is not Ready until its pod has been replaced by one without the init container', () => {
  const single = restoring({}, { replicas: 1 });
  const status = { observedGeneration: 1, replicas: 1, readyReplicas: 1, updatedReplicas: 1 };
  const conditions = [{ type: 'Ready', status: 'True' }];
  const pods = [{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'spot-0' }, status: { conditions } }];
  const serving = (set: StatefulSet) =>
    started(single, { statefulSet: { ...set, status }, pods, lease: leaderLease(7) });
  const before = serving(createdSet(observedWith(single, { source })));
  expect(planned(before).condition('Ready')?.reason).toBe('Progressing');
  expect(planned(serving(createdSet(before))).condition('Ready')?.reason).toBe('LeaderServes');
});

test('a failed restore reports its cause, and a corrected request reaches the pod', () => {
  const pods = [podThatExited(1, 'SLUICE_BACKUP_GAP: Commands 4 to 6 are missing.')];
  const { status, condition } = planned(started(book, { pods }));
  expect(status?.recovery).toEqual({ phase: 'Failed' });
  expect(condition('Ready')?.message).toContain('SLUICE_BACKUP_GAP');
  const corrected = envOf(setIn(started(restoring({ toSequence: '3' }), { pods })));
  expect(corrected.SLUICE_RECOVER_TO_SEQUENCE).toBe('3');
  expect(corrected.SLUICE_RECOVER_ID).not.toBe(envOf(first).SLUICE_RECOVER_ID);
});

test.for([
  ['the empty volume of a failed restore', () => claimOf(0), book],
  ['a retained volume, re-applied with another toSequence', restoredClaim, restoring({ toSequence: '4' })],
] as const)('%s is refused by name, and nothing is created', ([, claim, from]) => {
  const { condition, apply, status } = planned(observedWith(from, { source, claims: [claim()] }));
  expect(condition('Accepted')).toMatchObject({
    status: 'False',
    reason: 'VolumeInUse',
    message: expect.stringContaining('data-spot-0'),
  });
  expect([apply, status?.recovery]).toEqual([[], { phase: 'Failed' }]);
});

test('the same manifest, pruned and re-applied, continues from its volumes without the source', () => {
  const { find, status } = planned(observedWith(book, { claims: [restoredClaim()] }));
  const set = find<StatefulSet>('StatefulSet', 'spot');
  expect([set?.spec?.replicas, recoverIn(set), status?.recovery]).toEqual([3, undefined, completed]);
});

test('a book that has served is not restored again when its StatefulSet and volumes are deleted', () => {
  expect(recoverIn(setIn(observedWith({ ...book, status: { sequence: '900' } }, { source })))).toBeUndefined();
});

test('a growing volume keeps the record of its restore', () => {
  const claim = restoredClaim();
  const claims = [{ ...claim, spec: { ...claim.spec, storageClassName: 'fast' } }];
  const { find } = planned(
    started(bookWith({ storage: { size: '2Gi' } }), { claims, lease: served, expandableClasses: new Set(['fast']) }),
  );
  expect(find('PersistentVolumeClaim', 'data-spot-0')).toMatchObject({
    metadata: { annotations: claim.metadata.annotations },
    spec: { resources: { requests: { storage: '2Gi' } } },
  });
});

test('ResourceQuota on memory: the recover container has the resources of the member', () => {
  expect(recoverIn(first)?.resources).toEqual(first.spec?.template.spec?.containers[0]?.resources);
});

test('a restore from a live ReadWriteOnce backup claim runs on the node of the pod that holds it', () => {
  const affinity = setIn(observedWith(book, { source, claimHolder: 'old' }))?.spec?.template.spec?.affinity;
  expect(affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution).toEqual([
    {
      topologyKey: 'kubernetes.io/hostname',
      labelSelector: {
        matchLabels: { 'app.kubernetes.io/name': 'order-book-backup', 'app.kubernetes.io/instance': 'old' },
      },
    },
  ]);
  // The new OrderBook's backup pod stays stopped, because it could attach the backup volume to a different node.
  const { find } = planned(observedWith(restoring({}, { backup }), { source }));
  expect(find<StatefulSet>('StatefulSet', 'spot-backup')?.spec?.replicas).toBe(0);
});

test('a missing source is reported and checked again later', () => {
  const { condition, requeueAfterMs } = planned(observedWith(book));
  expect(condition('Accepted')).toMatchObject({
    reason: 'NoBackupPlace',
    message: expect.stringContaining('OrderBook old does not exist'),
  });
  expect(requeueAfterMs).toBe(10_000);
});
