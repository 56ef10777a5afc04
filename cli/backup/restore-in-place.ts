import type { OrderBook } from '@sluice/api';
import { bookRequests, currentHistory, preRestoreBackupName, type RestoreRequest } from '@sluice/contract';
import { checkPhase, showPreflight } from '../book/preflight.ts';
import { annotate, requestTransition } from '../book/transition.ts';
import { isForbidden } from '../inventory/optional-reads.ts';
import { PendingError, UsageError } from '../plugin/errors.ts';
import { currentCondition } from '../plugin/readiness.ts';
import type { Session } from '../plugin/session.ts';
import { type RecoveryTarget, recoveryPoint } from './restore-plan.ts';

/** Returns the value of the restore annotation. Throws if the target is missing or outside the backups. */
export function planRestoreInPlace(book: OrderBook, target: RecoveryTarget): RestoreRequest {
  if ((target.backup ?? target.toSequence ?? target.toTime) === undefined)
    throw new UsageError('--in-place needs --to-time, --to-sequence or --from-backup');
  const hasFailed = book.status?.transition?.type === 'Restore' && book.status.recovery?.phase === 'Failed';
  const remedy = currentCondition(book, 'Transitioning')?.message;
  // No backup pod runs after a failed restore, so the status has no range against which to check the target.
  if (hasFailed && target.backup === undefined && remedy !== undefined) throw new Error(remedy);
  const { target: formerTarget, uid, toSequence, toTime } = recoveryPoint(book, target, book.status?.sequence);
  if (formerTarget !== undefined)
    throw new Error(`Backup ${target.backup?.metadata.name} is in a former backup target. Restore it under a new name`);
  // Without a UID, the backup pod selects the timeline that holds the target.
  return {
    replaces: currentHistory(book),
    ...(target.backup && { uid }),
    ...(toSequence && { toSequence }),
    ...(toTime && { toTime }),
  };
}

export interface InPlaceFlags {
  readonly dryRun?: boolean;
  readonly force?: boolean;
  readonly timeout: number;
}

export async function restoreInPlace(
  session: Session,
  book: OrderBook,
  target: RecoveryTarget,
  { dryRun, force, timeout }: InPlaceFlags,
): Promise<void> {
  const { name } = book.metadata;
  checkPhase(book, 'restore');
  const restore: RestoreRequest = { ...planRestoreInPlace(book, target), ...(force && { force }) };
  // A request that had to wait for the demotion would start by surprise when that is withdrawn.
  const isUndo = force === true && currentCondition(book, 'Ready')?.reason === 'FenceMissing';
  if (bookRequests.read(book).demote === restore.replaces && !isUndo)
    throw new Error(`OrderBook ${name} is being demoted. Remove the annotation ${bookRequests.keyOf('demote')} first`);
  if (dryRun) {
    if (book.status?.phase !== undefined && showPreflight(session, book, 'restore'))
      await tryRestore(session, book, restore, timeout);
    return session.writeDocument(`${bookRequests.keyOf('restore')}: '${JSON.stringify(restore)}'\n`);
  }
  let attempt = '';
  const showWarnings = warningsOnce(session);
  const { status } = await requestTransition(session, book, {
    request: { restore, ...(isUndo && { demote: undefined }) },
    what: 'to be restored',
    timeoutSeconds: timeout,
    isDone(latest) {
      showWarnings(latest);
      attempt = latest.status?.transition?.id ?? attempt;
      const isRestored = currentHistory(latest) !== restore.replaces && latest.status?.transition === undefined;
      return isRestored && currentCondition(latest, 'Ready')?.status === 'True';
    },
  });
  await annotate(session, book, { restore: undefined });
  session.print(
    `OrderBook ${name} is ready, restored to sequence ${status?.recovery?.sequence} (${status?.recovery?.time}).`,
  );
  // An order book that has lost its data has no state to back up.
  if (book.status?.phase !== 'DataLost')
    session.print(`Backup ${preRestoreBackupName(name, attempt)} holds its earlier state.`);
}

/** Has the backup pod try the restore in memory, through a request that the operator does not carry out. */
async function tryRestore(
  session: Session,
  book: OrderBook,
  restore: RestoreRequest,
  timeoutSeconds: number,
): Promise<void> {
  const isBusy = book.status?.transition !== undefined || currentCondition(book, 'Transitioning') !== undefined;
  if (isBusy) return session.warn('the backups were not tried, because the order book has another request');
  const isDone = (latest: OrderBook): boolean => {
    const { reason, message } = currentCondition(latest, 'Transitioning') ?? {};
    if (reason !== 'DryRunPassed') return false;
    session.progress(`ok      ${message}`);
    warningsOnce(session)(latest);
    return true;
  };
  const request = { restore: { ...restore, dryRun: true as const } };
  try {
    await requestTransition(session, book, { request, what: 'to try the restore', timeoutSeconds, isDone });
  } catch (error) {
    if (isForbidden(error))
      return session.warn('the backups were not tried, because that needs permission to annotate the order book');
    await annotate(session, book, { restore: undefined });
    throw error instanceof PendingError ? new PendingError(error.message.split('\n')[0] ?? '') : error;
  }
  await annotate(session, book, { restore: undefined });
}

/** Returns a function that prints the warnings of the trial restore that it has not printed yet. */
function warningsOnce(session: Session): (book: OrderBook) => void {
  const shown = new Set<string>();
  return ({ status }) => {
    for (const warning of status?.transition?.warnings ?? []) {
      if (!shown.has(warning)) session.warn(warning);
      shown.add(warning);
    }
  };
}
