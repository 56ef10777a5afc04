import type { OrderBook } from '@sluice/api';
import { currentHistory, preRestoreBackupName, type RestoreRequest, transitionKeys } from '@sluice/contract';
import { annotate, requestTransition } from '../book/transition.ts';
import { UsageError } from '../plugin/errors.ts';
import { currentCondition } from '../plugin/readiness.ts';
import type { Session } from '../plugin/session.ts';
import { type RecoveryTarget, recoveryPoint } from './restore-plan.ts';

/** Returns the value of the restore annotation. Throws if the target is missing or outside the backups. */
export function planRestoreInPlace(book: OrderBook, target: RecoveryTarget): RestoreRequest {
  if ((target.backup ?? target.toSequence ?? target.toTime) === undefined)
    throw new UsageError('--in-place needs --to-time, --to-sequence or --from-backup');
  const { target: formerTarget, uid, toSequence, toTime } = recoveryPoint(book, target);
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

export async function restoreInPlace(
  session: Session,
  book: OrderBook,
  target: RecoveryTarget,
  { dryRun, timeout }: { readonly dryRun?: boolean; readonly timeout: number },
): Promise<void> {
  const { name } = book.metadata;
  const request = planRestoreInPlace(book, target);
  const value = JSON.stringify(request);
  if (dryRun) return session.writeDocument(`${transitionKeys.restore}: '${value}'\n`);
  let attempt = '';
  const { status } = await requestTransition(session, book, {
    key: transitionKeys.restore,
    value,
    what: 'to be restored',
    timeoutSeconds: timeout,
    isDone(latest) {
      attempt = latest.status?.transition?.id ?? attempt;
      const isRestored = currentHistory(latest) !== request.replaces && latest.status?.transition === undefined;
      return isRestored && currentCondition(latest, 'Ready')?.status === 'True';
    },
  });
  await annotate(session, book, transitionKeys.restore, null);
  session.print(
    `OrderBook ${name} is ready, restored to sequence ${status?.recovery?.sequence} (${status?.recovery?.time}).`,
  );
  session.print(`Backup ${preRestoreBackupName(name, attempt)} holds its earlier state.`);
}
