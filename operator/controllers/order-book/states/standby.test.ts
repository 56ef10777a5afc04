import type { OrderBook } from '@sluice/api';
import { fenceKeys, standbyKeys } from '@sluice/contract';
import { controllerReference, type Pod, type StatefulSet } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { recoveryId } from '../backup/restore-source.ts';
import type { Observed } from '../observed.ts';
import {
  backup,
  bookWith,
  createdSet,
  effectiveWith,
  leaderLease,
  leaseWith,
  observedWith,
  planned,
} from '../testing/plans.ts';

const recovery = { standby: true, orderBookName: 'spot', uid: 'old', target: backup.target };
const book: OrderBook = {
  ...bookWith({ replicas: 3, backup, bootstrap: { recovery } }),
  status: { recovery: { phase: 'Standby' } },
};
const statefulSet = createdSet(observedWith(book));
const position = { uid: 'old', sequence: 7, time: '2026-01-01T00:00:00.000Z' };

function planWith(report: object, more: Partial<Observed> = {}, ageMs = 20_000) {
  const text = JSON.stringify({ recoveryId: recoveryId(effectiveWith(book).book), ...report });
  const lease = leaseWith({ [standbyKeys.report]: text }, 'spot-leader');
  return planned(observedWith(book, { statefulSet, lease, ...more }), Date.parse(position.time) + ageMs);
}

function podWith(container: object): Pod {
  const status = { name: 'recover', ready: false, image: '', imageID: '', restartCount: 0, ...container };
  const metadata = { name: 'spot-0', ownerReferences: [controllerReference(statefulSet)] };
  return { apiVersion: 'v1', kind: 'Pod', metadata, status: { initContainerStatuses: [status] } };
}

test('a standby runs one pod without backups, shows its position and is at rest', () => {
  const { find, status, condition, events } = planWith({ position });
  const { replicas, template } = find<StatefulSet>('StatefulSet', 'spot')?.spec ?? {};
  expect([replicas, template?.spec?.initContainers?.[0]?.command?.at(-1)]).toEqual([1, 'standby']);
  expect(find<StatefulSet>('StatefulSet', 'spot-backup')?.spec?.replicas).toBe(0);
  expect(status?.recovery).toEqual({ ...position, phase: 'Standby', sequence: '7' });
  expect(['Reconciling', 'Stalled', 'BackedUp'].flatMap((type) => condition(type) ?? [])).toEqual([]);
  expect(events.map(({ reason }) => reason)).toEqual(['Standby']);
});

test.for<[string, object, number?]>([
  ['Progressing', {}],
  ['Progressing', { position, recoveryId: 'earlier' }],
  ['Progressing', { position: 5, problem: { code: {} } }],
  ['StandbyStale', { position }, 301_000],
  ['StandbyFails', { position, problem: { code: 'SLUICE_BACKUP_SECRET', message: 'No key.' } }],
  ['AlreadyPromoted', { position, problem: { code: 'SLUICE_BACKUP_FENCED', message: 'Fenced.' } }],
])('the reason is %s for the report %j', ([reason, report, ageMs]) => {
  expect(planWith(report, {}, ageMs).condition('Ready')).toMatchObject({ status: 'False', reason });
});

test.for([
  ['uid-spot', 'Promoting', 'uid-spot'],
  ['uid-of-a-copied-manifest', 'Standby', undefined],
] as const)('a promotion request for %s leads to %s', ([uid, reason, relayed]) => {
  const metadata = { ...book.metadata, annotations: { [standbyKeys.promote]: uid } };
  const { find, condition } = planWith({ position }, { book: { ...book, metadata } });
  expect(find('Lease', 'spot-leader')?.metadata.annotations?.[standbyKeys.promote]).toBe(relayed);
  expect(condition('Ready')?.reason).toBe(reason);
});

test('a standby that crashed is healthy once it runs again', () => {
  const lastState = { terminated: { exitCode: 255 } };
  const reasonWith = (state: object) =>
    planWith({ position }, { pods: [podWith({ state, lastState })] }).condition('Ready')?.reason;
  expect([reasonWith({ waiting: {} }), reasonWith({ running: {} })]).toEqual(['MemberFails', 'Standby']);
});

test('a spec change replaces the pod of a standby, although it is never ready', () => {
  const updated = { ...statefulSet, status: { replicas: 1, observedGeneration: 1, updateRevision: 'new' } };
  const pod = podWith({ state: { running: {} } });
  expect(planWith({ position }, { statefulSet: updated, pods: [pod] }).delete).toMatchObject([{ object: pod }]);
});

test('a promotion completes like a restore', () => {
  const terminated = { exitCode: 0, message: JSON.stringify({ ...position, sequence: 9 }) };
  const { status, events } = planWith({ position }, { pods: [podWith({ state: { terminated } })] });
  expect(status?.recovery).toMatchObject({ phase: 'Completed', sequence: '9' });
  expect(events.map(({ reason }) => reason)).toContain('Restored');
});

test('a fenced primary is stalled, with a warning', () => {
  const lease = leaderLease(9, { [fenceKeys.enforced]: 'ns/spot/old' });
  const { condition, events } = planned(observedWith(bookWith({ backup }), { lease }));
  expect(condition('Stalled')).toMatchObject({ reason: 'Fenced', message: expect.stringContaining('ns/spot/old') });
  expect(events).toContainEqual(expect.objectContaining({ type: 'Warning', reason: 'Fenced' }));
});

test.for([
  ['after the start of its pod', 'new', '2025-12-31T23:59:00Z', '1.0.0'],
  ['that an earlier pod reported', 'new', '2026-01-01T00:00:10Z', undefined],
  ['of a pod with an earlier spec', 'old', '2025-12-31T23:59:00Z', undefined],
] as const)('the version of a standby with a position %s', ([, revision, startedAt, version]) => {
  const status = { replicas: 1, observedGeneration: 1, updateRevision: 'new' };
  const updated = { ...statefulSet, metadata: { ...statefulSet.metadata, generation: 1 }, status };
  const pod = podWith({ state: { running: { startedAt } } });
  pod.metadata.labels = { 'controller-revision-hash': revision };
  expect(planWith({ position }, { statefulSet: updated, pods: [pod] }).status?.version).toBe(version);
});
