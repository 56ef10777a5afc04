import { Backup, isSameLocation, type OrderBook } from '@sluice/api';
import { MAX_BACKUP_REQUESTS, REPORTED_SNAPSHOTS, type SnapshotRecord } from '@sluice/contract';
import { isOwn, type ObjectMeta, type PlannedApply } from '@sluice/runtime';
import { isPendingRequest, readBackup, SNAPSHOT_ANNOTATION } from '../../children/backup-report.ts';
import type { BookEffect } from '../effects.ts';
import { createdMs } from '../members/pods.ts';
import type { Observed } from '../observed.ts';
import { bookChild } from '../spec/names.ts';
import { belongsThrough } from '../volumes/claims.ts';

// The Backup resources of a book: users' requests, and the operator's records of scheduled snapshots.

/** The annotations of a Lease hold 256 KiB. */
const MAX_KEPT_SNAPSHOTS = 2_000;

/** Returns the UIDs of the oldest Backup resources that still wait for a snapshot. */
export function pendingRequests(backups: readonly Backup[]): string[] {
  const oldestFirst = backups.filter(isPendingRequest).sort((a, b) => createdMs(a) - createdMs(b));
  return oldestFirst.slice(0, MAX_BACKUP_REQUESTS).map(({ metadata }) => metadata.uid ?? '');
}

/** Returns the snapshots in the history `uid` that on-demand Backups stand for, or that the backup pod has just taken for one. */
export function keptSnapshots({ book, backup: { lease, resources } }: Observed, uid: string): string[] {
  const requested = resources.filter((backup) => !isScheduled(backup));
  const taken = readBackup(lease)?.snapshots ?? [];
  const names = requested.flatMap((backup) => {
    const { metadata, status } = backup;
    if (isPendingRequest(backup))
      return taken.find(({ requests }) => requests.includes(metadata.uid ?? ''))?.name ?? [];
    const isHere =
      status?.uid === uid && (status.target === undefined || isSameLocation(status.target, book.spec.backup?.target));
    return status?.phase === 'Completed' && isHere ? (status.snapshot ?? []) : [];
  });
  return [...new Set(names)].toSorted().slice(-MAX_KEPT_SNAPSHOTS);
}

/** Plans one Backup resource for each reported scheduled snapshot, and keeps `REPORTED_SNAPSHOTS` of them. */
export function syncBackupRecords({ book, backup: { lease, statefulSet, resources } }: Observed): BookEffect[] {
  if (book.spec.backup === undefined || statefulSet === undefined) return [];
  const scheduled = readBackup(lease)?.snapshots.filter(({ requests }) => requests.length === 0) ?? [];
  const wanted = new Map(scheduled.map((snapshot) => [recordName(book, snapshot), snapshot]));
  const existing = new Set(resources.map(({ metadata }) => metadata.name));
  // The Backup resources that a cluster restore recreated have no owner reference.
  const belongs = belongsThrough(statefulSet, book);
  const records = resources.filter((one) => isScheduled(one) && isOwn(book, one, belongs));
  const older = records.filter(({ metadata }) => !wanted.has(metadata.name));
  const surplus = older.slice(0, Math.max(0, older.length + wanted.size - REPORTED_SNAPSHOTS));
  const missing = [...wanted].filter(([name]) => !existing.has(name));
  if (missing.length + surplus.length === 0) return [];
  const apply = missing.map(([name, snapshot]) =>
    backupResource(book, { ...bookChild(book, name), annotations: { [SNAPSHOT_ANNOTATION]: snapshot.name } }),
  );
  const deletions = surplus.map((object) => ({ resource: Backup, object, belongs }));
  return [{ kind: 'SyncBackupRecords', apply, delete: deletions }];
}

/** Returns the name of a snapshot's Backup resource, such as `spot-20261224-090001`. The names sort by time. */
function recordName({ metadata }: OrderBook, { takenAt }: SnapshotRecord): string {
  return `${metadata.name}-${takenAt.slice(0, 19).replaceAll(/[-:]/g, '').replace('T', '-')}`;
}

export function backupResource(book: OrderBook, metadata: ObjectMeta): PlannedApply {
  const spec = { orderBookName: book.metadata.name };
  const object: Backup = { apiVersion: book.apiVersion, kind: Backup.kind, metadata, spec };
  return { resource: Backup, object, once: true };
}

function isScheduled({ metadata }: Backup): boolean {
  return metadata.annotations?.[SNAPSHOT_ANNOTATION] !== undefined;
}
