import { type OrderBookStatus, objectStoreUrl } from '@sluice/api';
import { backupErrors, backupName, backupReport } from '@sluice/contract';
import { type ConditionInput, rfc3339 } from '@sluice/runtime';
import { describeProblem, readBackup } from '../../children/backup-report.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import { readReport } from '../members/leader-report.ts';
import type { Effective, Observed } from '../observed.ts';
import { targetChangeRejection } from './target-change.ts';

// The conditions and status fields that describe the backups.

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

export function backupFields({ backup }: Observed): Partial<OrderBookStatus> {
  const { backedUpAt, restoredAt, restoreMs, range, uid = '' } = readBackup(backup.lease) ?? {};
  const fields: Partial<OrderBookStatus> = {};
  if (range !== undefined) {
    const { fromSequence, fromTime: firstTime, toSequence, toTime: lastTime, gaps } = range;
    fields.backup = { uid, firstSequence: `${fromSequence}`, firstTime, lastSequence: `${toSequence}`, lastTime, gaps };
  }
  if (backedUpAt !== undefined) fields.lastBackupTime = backedUpAt;
  if (restoredAt !== undefined) fields.lastVerifiedRestoreTime = restoredAt;
  if (restoredAt !== undefined && restoreMs !== undefined) fields.lastRestoreSeconds = Math.ceil(restoreMs / 1_000);
  return fields;
}

/** `isHibernated` means that the backup pod is stopped and its last report is still valid. */
export function backedUp(observed: Effective, isHibernated: boolean): ConditionInput {
  const type = 'BackedUp';
  const target = targetChangeRejection(observed) === undefined ? targetOf(observed) : 'the previous target';
  const archiving = { reason: 'FollowsTheLog', message: `Commands are being archived to ${target}.` };
  return { type, ...(findBackupProblem(observed, isHibernated) ?? { status: 'True', ...archiving }) };
}

export function findBackupProblem(observed: Observed, isHibernated: boolean): Omit<ConditionInput, 'type'> | undefined {
  const { podRejection, lease } = observed.backup;
  const { problem, backedUpAt } = readBackup(lease) ?? {};
  if (podRejection !== undefined) return { status: 'False', reason: 'PodRejected', message: podRejection };
  if (problem !== undefined)
    return { status: 'False', reason: reasons[problem.code] ?? 'BackupFails', message: describeProblem(problem) };
  // A running backup pod reports its own lag. During hibernation, nothing would archive the remaining commands.
  const interruption = isHibernated ? archiveBehind(observed) : podNotReady(observed);
  if (interruption !== undefined || backedUpAt !== undefined) return interruption;
  const message = `Waiting for the first snapshot in ${targetOf(observed)}.`;
  return { status: 'Unknown', reason: 'NotReported', message };
}

function targetOf({ book: { spec } }: Observed): string {
  return objectStoreUrl(spec.backup?.target) ?? `volume ${spec.backup?.target.volume?.claimName}`;
}

function podNotReady({ book, backup }: Observed): Omit<ConditionInput, 'type'> | undefined {
  if (backup.statefulSet?.status?.readyReplicas === 1) return undefined;
  const message = `The backup pod is not ready. For details, run: kubectl describe pod ${backupName(book.metadata.name)}-0`;
  return { status: 'False', reason: 'PodNotReady', message };
}

/** Returns the state of a hibernated order book whose backups lack its last commands, or undefined if they have all. */
function archiveBehind({ book, backup, lease }: Observed): Omit<ConditionInput, 'type'> | undefined {
  const acknowledged = BigInt(readReport(lease)?.sequence ?? 0);
  const archived = BigInt(readBackup(backup.lease)?.range?.toSequence ?? 0);
  if (archived >= acknowledged) return undefined;
  if ((backup.statefulSet?.status?.replicas ?? 0) > 0) {
    const message = `Waiting for ${backupName(book.metadata.name)}-0 to upload its last commands and stop.`;
    return { status: 'Unknown', reason: 'FinishingUpload', message };
  }
  const message = `The order book is hibernated at command ${acknowledged}, but its backups end at command ${archived}. A restore would lack the commands in between.`;
  return { status: 'False', reason: 'ArchiveBehind', message };
}

/** A loss is reported until the backups have covered a day again. */
export function backupsIntact({ backup: { lease } }: Observed): ConditionInput {
  const type = 'BackupsIntact';
  const { lostAtMs, missingKeys = [], damagedObjects = [] } = backupReport.read(lease);
  if (missingKeys.length > 0) {
    const message = `Earlier backups are encrypted with key ${missingKeys.slice(0, MAX_NAMED).join(', ')}, which no Secret of this order book has. To restore them, put that key in a Secret and list it in spec.backup.previousKeys.`;
    return { type, status: 'False', reason: 'KeyMissing', message: truncateMessage(message) };
  }
  if (lostAtMs === undefined || Date.parse(readBackup(lease)?.range?.toTime ?? '') - lostAtMs > DAY_MS) {
    const message = 'No retained backup was found missing or damaged in the last day.';
    return { type, status: 'True', reason: 'NoLossFound', message };
  }
  const damage =
    damagedObjects.length === 0 ? '' : ` Damaged objects: ${damagedObjects.slice(0, MAX_NAMED).join(', ')}.`;
  const message = `At ${rfc3339(lostAtMs)}, the target had lost the ownership record or backups. Check its expiration rules, and what status.backup can still restore.${damage}`;
  return { type, status: 'False', reason: 'BackupsLost', message: truncateMessage(message) };
}

export function backupVerified({ backup }: Observed): ConditionInput {
  const type = 'BackupVerified';
  const { verifyProblem, restoredAt } = readBackup(backup.lease) ?? {};
  if (verifyProblem !== undefined) {
    const reason = reasons[verifyProblem.code] ?? 'VerificationFails';
    return { type, status: 'False', reason, message: describeProblem(verifyProblem) };
  }
  if (restoredAt === undefined)
    return { type, status: 'Unknown', reason: 'NotRestored', message: 'No snapshot has been verified yet.' };
  const message = 'The latest snapshot was restored and matches the order book.';
  return { type, status: 'True', reason: 'Restored', message };
}
