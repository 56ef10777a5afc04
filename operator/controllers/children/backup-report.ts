import type { Backup } from '@sluice/api';
import { backupReport, type RestorableRange, type SnapshotRecord } from '@sluice/contract';
import { type Lease, rfc3339 } from '@sluice/runtime';
import { truncateMessage } from '../sanitize-text.ts';

// What a backup pod reports in its Lease, for the OrderBook and Backup controllers.

/**
 * Annotation on a Backup that the operator created. Its value is the name of the scheduled snapshot that the Backup
 * records.
 */
export const SNAPSHOT_ANNOTATION = 'sluice.dev/snapshot';

export interface BackupProblem {
  readonly code: string;
  readonly message: string;
}

export interface BackupReport {
  /** The error that keeps the backup pod from archiving the order book's commands, if any. */
  readonly problem: BackupProblem | undefined;
  /** The error with which the latest backup verification failed, if any. */
  readonly verifyProblem: BackupProblem | undefined;
  readonly backedUpAt: string | undefined;
  readonly restoredAt: string | undefined;
  readonly restoreMs: number | undefined;
  /**
   * The ID of the history that `range` and `snapshots` describe. While the backup pod is being replaced, it may still
   * be the ID of the order book's previous history.
   */
  readonly uid: string;
  readonly range: RestorableRange | undefined;
  /** The reported snapshots, oldest first. */
  readonly snapshots: readonly SnapshotRecord[];
  /** The snapshots of on-demand Backups that are missing or damaged. Undefined if the pod keeps none. */
  readonly missingSnapshots?: readonly string[] | undefined;
}

/** Parses the report in a backup pod's Lease. Returns undefined until the pod has reported. */
export function readBackup(lease: Lease | undefined): BackupReport | undefined {
  const report = backupReport.read(lease);
  if (report.state === undefined) return undefined;
  const { uid, backedUpAtMs, restoredAtMs } = report;
  return {
    problem: problemIn(report.state, report.message),
    verifyProblem: problemIn(report.verifyState, report.verifyMessage),
    backedUpAt: backedUpAtMs === undefined ? undefined : rfc3339(backedUpAtMs),
    restoredAt: restoredAtMs === undefined ? undefined : rfc3339(restoredAtMs),
    restoreMs: report.restoreMs,
    uid: uid ?? '',
    range: uid === undefined ? undefined : report.range,
    snapshots: uid === undefined ? [] : (report.snapshots ?? []),
    missingSnapshots: report.missingSnapshots,
  };
}

/** Whether `backup` is a user's request that no snapshot has fulfilled yet. */
export function isPendingRequest({ metadata, status }: Backup): boolean {
  return metadata.annotations?.[SNAPSHOT_ANNOTATION] === undefined && (status?.phase ?? 'Pending') === 'Pending';
}

/** Formats a problem as a condition message. */
export function describeProblem({ code, message }: BackupProblem): string {
  return truncateMessage(`${code}: ${message}`);
}

function problemIn(code: string | undefined, message = ''): BackupProblem | undefined {
  return code !== undefined && code !== 'ok' ? { code, message: truncateMessage(message) } : undefined;
}
