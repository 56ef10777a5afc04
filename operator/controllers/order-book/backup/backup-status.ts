import type { OrderBook, OrderBookStatus } from '@sluice/api';
import { backupErrors, backupName, backupReport } from '@sluice/contract';
import { type ConditionInput, type Lease, rfc3339 } from '@sluice/runtime';
import { type BackupReport, describeProblem, readBackup } from '../../children/backup-report.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import { readReport } from '../members/members.ts';
import type { Observed } from '../observed.ts';
import { describeTarget } from './backup-target.ts';
import { targetChangeRejection } from './target-change.ts';

/** The part of an OrderBook's status that describes its backups. */
export interface BackupSummary {
  readonly conditions: readonly ConditionInput[];
  readonly fields: Pick<
    OrderBookStatus,
    'backup' | 'lastBackupTime' | 'lastVerifiedRestoreTime' | 'lastRestoreSeconds'
  >;
}

const DAY_MS = 86_400_000;
const MAX_NAMED = 3;

const reasons: Readonly<Record<string, string>> = {
  [backupErrors.unavailable]: 'TargetUnavailable',
  [backupErrors.secret]: 'SecretMissing',
  [backupErrors.unreachable]: 'NoMember',
  [backupErrors.differs]: 'BackupDiffers',
  [backupErrors.diverged]: 'HistoryDiverged',
  [backupErrors.fenced]: 'HistoryFenced',
};

/**
 * Computes the backup conditions and status fields. `isHibernated` means that the backup pod is stopped and its last
 * report is still valid.
 */
export function backupSummary(observed: Observed, isHibernated: boolean): BackupSummary {
  const { book, backup } = observed;
  if (book.spec.backup === undefined) return { conditions: [], fields: {} };
  const report = readBackup(backup.lease);
  const { backedUpAt, restoredAt, restoreMs, range, uid = '' } = report ?? {};
  return {
    conditions: [
      backedUp(observed, isHibernated, report),
      intact(backup.lease, report),
      ...(book.spec.backup.verify ? [verified(report)] : []),
    ],
    fields: {
      ...(range !== undefined && {
        backup: {
          uid,
          firstSequence: String(range.fromSequence),
          firstTime: range.fromTime,
          lastSequence: String(range.toSequence),
          lastTime: range.toTime,
          gaps: range.gaps,
        },
      }),
      ...(backedUpAt !== undefined && { lastBackupTime: backedUpAt }),
      ...(restoredAt !== undefined && { lastVerifiedRestoreTime: restoredAt }),
      ...(restoredAt !== undefined && restoreMs !== undefined && { lastRestoreSeconds: Math.ceil(restoreMs / 1_000) }),
    },
  };
}

function backedUp(observed: Observed, isHibernated: boolean, report: BackupReport | undefined): ConditionInput {
  const { book, backup } = observed;
  const type = 'BackedUp';
  const pod = `${backupName(book.metadata.name)}-0`;
  if (backup.podRejection !== undefined)
    return { type, status: 'False', reason: 'PodRejected', message: backup.podRejection };
  if (report?.problem !== undefined) {
    return {
      type,
      status: 'False',
      reason: reasons[report.problem.code] ?? 'BackupFails',
      message: describeProblem(report.problem),
    };
  }
  if (backup.statefulSet?.status?.readyReplicas !== 1 && !isHibernated) {
    const message = `The backup pod is not ready. For details, run: kubectl describe pod ${pod}`;
    return { type, status: 'False', reason: 'PodNotReady', message };
  }
  // A running backup pod reports its own lag. During hibernation, nothing would archive the remaining commands.
  const behind = isHibernated ? archiveBehind(observed, report, pod) : undefined;
  if (behind !== undefined) return { type, ...behind };
  if (report?.backedUpAt === undefined) {
    return {
      type,
      status: 'Unknown',
      reason: 'NotReported',
      message: `Waiting for the first snapshot in ${targetOf(book)}.`,
    };
  }
  const target = targetChangeRejection(observed) === undefined ? targetOf(book) : 'the previous target';
  const message = `Commands are being archived to ${target}.`;
  return { type, status: 'True', reason: 'FollowsTheLog', message };
}

/** A loss is reported until the backups have covered a day again. */
function intact(lease: Lease | undefined, report: BackupReport | undefined): ConditionInput {
  const type = 'BackupsIntact';
  const { lostAtMs, missingKeys = [], damagedObjects = [] } = backupReport.read(lease);
  if (missingKeys.length > 0) {
    const message = `Earlier backups are encrypted with key ${missingKeys.slice(0, MAX_NAMED).join(', ')}, which no Secret of this order book has. To restore them, put that key in a Secret and list it in spec.backup.previousKeys.`;
    return { type, status: 'False', reason: 'KeyMissing', message: truncateMessage(message) };
  }
  if (lostAtMs === undefined || Date.parse(report?.range?.toTime ?? '') - lostAtMs > DAY_MS)
    return {
      type,
      status: 'True',
      reason: 'NoLossFound',
      message: 'No retained backup was found missing or damaged in the last day.',
    };
  const damage =
    damagedObjects.length === 0 ? '' : ` Damaged objects: ${damagedObjects.slice(0, MAX_NAMED).join(', ')}.`;
  const message = `At ${rfc3339(lostAtMs)}, the target had lost the ownership record or backups. Check its expiration rules, and what status.backup can still restore.${damage}`;
  return { type, status: 'False', reason: 'BackupsLost', message: truncateMessage(message) };
}

/** Returns the state of a hibernated order book whose backups lack its last commands, or undefined if they have all. */
function archiveBehind(
  { backup, lease }: Observed,
  report: BackupReport | undefined,
  pod: string,
): Omit<ConditionInput, 'type'> | undefined {
  const acknowledged = BigInt(readReport(lease)?.sequence ?? 0);
  const archived = BigInt(report?.range?.toSequence ?? 0);
  if (archived >= acknowledged) return undefined;
  if ((backup.statefulSet?.status?.replicas ?? 0) > 0) {
    const message = `Waiting for ${pod} to upload its last commands and stop.`;
    return { status: 'Unknown', reason: 'FinishingUpload', message };
  }
  const message = `The order book is hibernated at command ${acknowledged}, but its backups end at command ${archived}. A restore would lack the commands in between.`;
  return { status: 'False', reason: 'ArchiveBehind', message };
}

function verified(report: BackupReport | undefined): ConditionInput {
  const type = 'BackupVerified';
  const problem = report?.verifyProblem;
  if (problem !== undefined) {
    return {
      type,
      status: 'False',
      reason: reasons[problem.code] ?? 'VerificationFails',
      message: describeProblem(problem),
    };
  }
  if (report?.restoredAt === undefined) {
    return { type, status: 'Unknown', reason: 'NotRestored', message: 'No snapshot has been verified yet.' };
  }
  return {
    type,
    status: 'True',
    reason: 'Restored',
    message: 'The latest snapshot was restored and matches the order book.',
  };
}

function targetOf({ spec: { backup } }: OrderBook): string {
  return backup === undefined ? '' : describeTarget(backup);
}
