import { Backup, isSameLocation, type OrderBook } from '@sluice/api';
import { MAX_BACKUP_REQUESTS, REPORTED_SNAPSHOTS, type SnapshotRecord } from '@sluice/contract';
import { isOwn, type PlannedApply, type PlannedDelete } from '@sluice/runtime';
import { isPendingRequest, readBackup, SNAPSHOT_ANNOTATION } from '../../children/backup-report.ts';
import { bookChild, bookLabels } from '../names.ts';
import type { Observed } from '../observed.ts';

// The Backup resources of a book: users' requests, and the operator's records of scheduled snapshots.

/** The annotations of a Lease hold 256 KiB. */
const MAX_KEPT_SNAPSHOTS = 2_000;

/**
 * Creates and deletes the Backup resources that record scheduled snapshots. This is an effect, separate from the plan's
 * applies, so that a Backup that the API server rejects cannot block the OrderBook's reconcile.
 */
export interface SyncBackupRecords {
  readonly kind: 'SyncBackupRecords';
  readonly apply: readonly PlannedApply[];
  readonly delete: readonly PlannedDelete[];
}

/** Returns the UIDs of the oldest Backup resources that still wait for a snapshot. */
export function pendingRequests(backups: readonly Backup[]): string[] {
  return oldestFirst(backups.filter(isPendingRequest))
    .slice(0, MAX_BACKUP_REQUESTS)
    .map(({ metadata }) => metadata.uid ?? '');
}

/** Returns the snapshots in the history `uid` that on-demand Backups stand for, or that the backup pod has just taken for one. */
export function keptSnapshots({ book, backup: { lease, resources } }: Observed, uid: string): string[] {
  const requested = resources.filter(({ metadata }) => metadata.annotations?.[SNAPSHOT_ANNOTATION] === undefined);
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

/**
 * Plans one Backup resource for each scheduled snapshot that the backup pod reports, and keeps at most
 * `REPORTED_SNAPSHOTS` such resources in total.
 */
export function syncBackupRecords({ book, backup: { lease, statefulSet, resources } }: Observed): SyncBackupRecords[] {
  if (book.spec.backup === undefined || statefulSet === undefined) return [];
  const scheduled = readBackup(lease)?.snapshots.filter(({ requests }) => requests.length === 0) ?? [];
  const wanted = new Map(scheduled.map((snapshot) => [recordName(book, snapshot), snapshot]));
  const existing = new Set(resources.map(({ metadata }) => metadata.name));
  // Recognize Backup resources by their labels too, because those that a cluster restore recreated have no owner
  // reference.
  const belongs = { through: statefulSet, labels: bookLabels(book.metadata.name) };
  const older = resources.filter(
    (one) =>
      one.metadata.annotations?.[SNAPSHOT_ANNOTATION] !== undefined &&
      !wanted.has(one.metadata.name) &&
      isOwn(book, one, belongs),
  );
  const surplus = older.slice(0, Math.max(0, older.length + wanted.size - REPORTED_SNAPSHOTS));
  const missing = [...wanted].filter(([name]) => !existing.has(name));
  if (missing.length + surplus.length === 0) return [];
  return [
    {
      kind: 'SyncBackupRecords',
      apply: missing.map(([name, snapshot]) => record(book, name, snapshot)),
      delete: surplus.map((object) => ({ resource: Backup, object, belongs })),
    },
  ];
}

/** Returns the name of a snapshot's Backup resource, such as `spot-20261224-090001`. The names sort by time. */
function recordName({ metadata }: OrderBook, { takenAt }: SnapshotRecord): string {
  return `${metadata.name}-${takenAt.slice(0, 19).replaceAll(/[-:]/g, '').replace('T', '-')}`;
}

function record(book: OrderBook, name: string, snapshot: SnapshotRecord): PlannedApply {
  const object: Backup = {
    apiVersion: book.apiVersion,
    kind: Backup.kind,
    metadata: { ...bookChild(book, name), annotations: { [SNAPSHOT_ANNOTATION]: snapshot.name } },
    spec: { orderBookName: book.metadata.name },
  };
  return { resource: Backup, object, once: true };
}

function oldestFirst(backups: readonly Backup[]): Backup[] {
  const created = ({ metadata }: Backup): number => Date.parse(metadata.creationTimestamp ?? '');
  return backups.toSorted((a, b) => created(a) - created(b));
}
