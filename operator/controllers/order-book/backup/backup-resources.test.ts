import type { Backup } from '@sluice/api';
import { backupDirectives, backupKeys } from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { noBackup } from '../testing/no-backup.ts';
import { backup, bookWith, createdSet, leaseWith, observedWith, planned } from '../testing/plans.ts';

const book = bookWith({ backup });
const statefulSet = createdSet(observedWith(book), 'spot-backup');

const snapshotAt = (hour: number, requests: string[] = []) => ({
  name: `snapshot-${hour}`,
  sequence: hour,
  takenAt: new Date(Date.UTC(2026, 11, 1, hour)).toISOString(),
  bytes: 100,
  verified: true,
  requests,
});
const request = (name: string, status?: Backup['status']): Backup => ({
  apiVersion: 'sluice.dev/v1alpha1',
  kind: 'Backup',
  metadata: { name, uid: `uid-${name}` },
  spec: { orderBookName: 'spot' },
  ...(status && { status }),
});

function seen(snapshots: readonly object[], resources: readonly Backup[]) {
  const lease = leaseWith({
    [backupKeys.state]: 'ok',
    [backupKeys.uid]: 'uid-spot',
    [backupKeys.snapshots]: JSON.stringify(snapshots),
  });
  const result = planned(observedWith(book, { backup: { ...noBackup.backup, statefulSet, lease, resources } }));
  return { ...result, sync: result.after.find((effect) => effect.kind === 'SyncBackupRecords') };
}

test('a month of hourly snapshots leaves the newest ten records, and every Backup that a user created', () => {
  let resources = [request('mine', { phase: 'Completed' })];
  const snapshots: object[] = [];
  for (let hour = 0; hour < 30 * 24; hour++) {
    snapshots.push(snapshotAt(hour));
    const { sync } = seen(snapshots.slice(-10), resources);
    const kept = resources.filter((one) => !sync?.delete.some(({ object }) => object === one));
    resources = [...kept, ...(sync?.apply.map(({ object }) => object as Backup) ?? [])];
  }
  const hours = Array.from({ length: 10 }, (_, at) => `spot-20261230-${14 + at}0000`);
  expect(resources.map(({ metadata }) => metadata.name)).toEqual(['mine', ...hours]);
  expect(seen(snapshots.slice(-10), resources).sync).toBeUndefined();
});

test('an on-demand snapshot gets no second record', () => {
  expect(seen([snapshotAt(1, ['uid-mine'])], [request('mine')]).sync).toBeUndefined();
});

test('only pending requests reach the backup pod, at most 16', () => {
  const requestsOf = (resources: Backup[]) =>
    seen([], resources).find<Lease>('Lease', 'spot-backup')?.metadata.annotations?.[backupKeys.requests];
  expect(requestsOf([request('a'), request('b', { phase: 'Completed' }), request('c', { phase: 'Pending' })])).toBe(
    'uid-a,uid-c',
  );
  expect(requestsOf([request('b', { phase: 'Expired' })])).toBeUndefined();
  expect(requestsOf(Array.from({ length: 50 }, (_, at) => request(`r${at}`)))?.split(',')).toHaveLength(16);
});

test('the backup directives list the snapshots of the on-demand Backups in the current history', () => {
  const completed = (name: string, uid: string) =>
    request(name, { phase: 'Completed', uid, snapshot: `snapshot-${name}` });
  const resources = [completed('own', 'uid-spot'), completed('earlier', 'uid-other')];
  const { apply } = planned(observedWith(book, { backup: { ...noBackup.backup, statefulSet, resources } }));
  const lease = apply.find(({ object }) => object.kind === 'Lease' && object.metadata.name === 'spot-backup');
  expect(backupDirectives.read(lease?.object).keptSnapshots).toEqual(['snapshot-own']);
});
