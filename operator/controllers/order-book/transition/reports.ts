import { backupReport, memberName, memberReport } from '@sluice/contract';
import { describeProblem, readBackup } from '../../children/backup-report.ts';
import { readReport } from '../members/members.ts';
import type { Observed } from '../observed.ts';
import type { Transition } from './request.ts';

// What the pods report about a transition.

/** Either a result, or a sentence that says what is missing. */
export type Awaited<T> = { readonly done: T } | { readonly waiting: string; readonly isRefused?: boolean };

/** Returns the last command that the backup pod's trial restore reached. */
export function checkedSequence({ backup }: Observed, { id }: Transition): Awaited<string> {
  const { restoreChecked } = backupReport.read(backup.lease);
  const { restored, problem, isFinal } = restoreChecked?.id === id ? restoreChecked : {};
  if (restored !== undefined) return { done: String(restored.sequence) };
  if (problem === undefined) return { waiting: 'Waiting for the backup pod to try the restore.' };
  return { waiting: describeProblem(problem), isRefused: isFinal === true };
}

/**
 * Returns the last command of the order book once no member can accept another. A member that has not confirmed could
 * still become the leader, so a majority is not enough.
 */
export function finalSequence({ book, statefulSet, members, lease }: Observed, { id }: Transition): Awaited<bigint> {
  const count = Math.max(book.spec.replicas, statefulSet?.spec?.replicas ?? 0);
  const names = Array.from({ length: count }, (_, ordinal) => memberName(book.metadata.name, ordinal));
  const sequenceOf = (name: string): bigint | undefined => {
    const { paused } = memberReport.read(members.find(({ metadata }) => metadata.name === name));
    return paused?.id === id ? paused.sequence : undefined;
  };
  const missing = names.filter((name) => sequenceOf(name) === undefined);
  if (missing.length > 0) return { waiting: `Waiting for ${missing.join(', ')} to stop accepting commands.` };
  const last = names.map((name) => sequenceOf(name) ?? 0n).reduce((a, b) => (a > b ? a : b));
  const report = readReport(lease);
  const isPublished = report?.publication?.state === 'ok' && report.publication.waiting === '0';
  // The outbox is deleted with the volumes.
  if (book.spec.publish !== undefined && (!isPublished || BigInt(report.sequence) < last))
    return { waiting: 'Waiting for the broker to acknowledge the last trades.' };
  if (BigInt(report?.publication?.eventsAcknowledged ?? last) < last)
    return { waiting: 'Waiting for the broker to acknowledge the last account events.' };
  return { done: last };
}

export function isArchived({ backup }: Observed, { replaces }: Transition, sequence: bigint): boolean {
  const report = readBackup(backup.lease);
  return report?.uid === replaces && BigInt(report.range?.toSequence ?? -1) >= sequence;
}
