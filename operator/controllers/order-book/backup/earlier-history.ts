import { posix } from 'node:path';
import { type OrderBook, objectStoreUrl } from '@sluice/api';
import {
  backupReport,
  bookRequests,
  type HistoryChoice,
  leaderReport,
  lossIdOf,
  memberReport,
  type OwnershipConflict,
} from '@sluice/contract';
import type { Explanation } from '../../framework/checks.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import { readReport } from '../members/leader-report.ts';
import type { Effective, EffectiveBook, Observed } from '../observed.ts';

// The backup pod decides whether an order book may start; see workloads/order-book/backup/ownership. The operator reports
// a conflict, and carries out or relays the user's choice.

/** Returns the conflict for which the backup pod clears no member. */
export function conflictOf({ book, lease, members, backup, predecessor }: Observed): OwnershipConflict | undefined {
  const { conflict } = backupReport.read(backup.lease);
  if (book.spec.backup === undefined || conflict?.type !== 'EarlierHistory') return book.spec.backup && conflict;
  if (conflict.data !== undefined) return conflict;
  // A choice deletes the volumes, so the members must report that they have never accepted a command. They cannot while they
  // wait for lost data, which only a choice brings back to a fenced order book or to one that was deleted with it.
  const { found, fencedLocation } = leaderReport.read(lease);
  const answers = members.map((lease) => memberReport.read(lease).hasOwnData);
  const isEmpty = answers.includes(false) || (found?.sequence === 0n && (fencedLocation ?? predecessor) !== undefined);
  return isEmpty && !answers.includes(true) ? conflict : undefined;
}

/** Returns the user's choice if it responds to the current conflict, and that conflict allows it. */
export function currentChoice(observed: Observed): (HistoryChoice & { readonly folder: string }) | undefined {
  const conflict = conflictOf(observed);
  const choice = bookRequests.read(observed.book).earlierHistory;
  if (conflict === undefined || choice === undefined) return undefined;
  const chosen = [conflict, ...(conflict.others ?? [])].find(({ folder }) => idOf(observed, folder) === choice.uid);
  const isAllowed =
    chosen !== undefined && actionsFor(observed, { ...conflict, lastTime: chosen.lastTime }).includes(choice.action);
  return isAllowed ? { ...choice, folder: chosen.folder } : undefined;
}

/** Returns the UID of the history that the user has chosen not to continue, or `ANY_HISTORY`. */
export function ignoredHistoryOf(book: EffectiveBook): string | undefined {
  const choice = bookRequests.read(book).earlierHistory;
  return choice?.action === 'new' ? choice.uid : undefined;
}

/** Whether the order book is a standby only until it has taken over the history that the user has chosen to restore. */
export function takesOver(book: EffectiveBook): boolean {
  const choice = bookRequests.read(book).earlierHistory;
  if (book.transition?.step !== 'Recovering' || choice?.action !== 'restore') return false;
  return choice.uid === posix.basename(book.transition.source.folder);
}

export function explainConflict(observed: Effective, conflict: OwnershipConflict): Explanation {
  const { type, folder, lastTime, isLive, data } = conflict;
  const { name, namespace } = observed.book.metadata;
  const key = bookRequests.keyOf('earlierHistory');
  const command = (action: HistoryChoice['action']): string =>
    `kubectl -n ${namespace} annotate ob ${name} --overwrite ${key}=${action}/${idOf(observed, folder)}`;
  if (type === 'HistoryLost') {
    const undo = undoCommand(observed.book, readReport(observed.lease)?.sequence ?? '<last command>');
    const message = `The order book rejects commands, because a standby has followed ${folder}, and the backup target no longer has that history or its ownership record. Check that spec.backup.target is unchanged. If the standby was promoted, delete this order book and its PersistentVolumeClaims, and recreate it as a standby. If it was not, delete the standby and run: ${command('new')}\nTo undo the promotion of an order book that no longer exists, run: ${undo}`;
    return { reason: type, message: truncateMessage(message) };
  }
  const start = observed.book.restoreFrom === undefined ? 'start empty' : 'start from spec.bootstrap';
  const offers = {
    restore: 'To continue it here, if its order book is stopped for good',
    standby: 'To follow it as a standby',
    new: `To ${data === undefined ? start : 'keep the data on the volumes'} anyway, which issues the same IDs again`,
  };
  const cause =
    data === 'Behind' ? 'its volumes end before their backups do' : 'its name has another history in the backup target';
  const state =
    lastTime === undefined ? 'which has no backups there that can be continued' : `last backed up at ${lastTime}`;
  const writer =
    isLive === true ? ' Its order book was running within the last minute, so it cannot be continued yet.' : '';
  const found = `The order book accepts no orders, because ${cause}: ${folder}, ${state}.${writer}`;
  // The standby would refuse to take over a live history.
  const actions = actionsFor(observed, conflict).filter((action) => action !== 'restore' || isLive !== true);
  const choices = actions.map((action) => `${offers[action]}: ${command(action)}`);
  if (data === 'Unrelated')
    choices.unshift(
      'To give up the data on the volumes, delete this order book and its PersistentVolumeClaims, and apply its manifest again to choose a history.',
    );
  if (lastTime === undefined && data !== 'Unrelated') {
    const doubt =
      'If it has backups, its order book has moved to another target, or a standby may have been promoted from it.';
    const restore =
      ' If no later backups exist, delete this order book and its PersistentVolumeClaims, and restore that history with spec.bootstrap.recovery.';
    choices.unshift(observed.book.restoreFrom === undefined ? doubt + restore : doubt);
  }
  const others = (conflict.others ?? []).map(
    (one) => `${posix.basename(one.folder)} (${one.lastTime ?? 'no backups'})`,
  );
  if (others.length > 0) choices.push(`You can also name an unrelated history: ${others.join(', ')}`);
  return { reason: type, message: truncateMessage([found, ...choices].join('\n')) };
}

export function undoCommand({ metadata: { name, namespace } }: OrderBook, sequence: string): string {
  return `kubectl sluice backup restore ${name} -n ${namespace} --in-place --to-sequence ${sequence} --force`;
}

/** Returns the name by which a choice refers to the history in `folder`. */
function idOf({ backup }: Observed, folder: string): string {
  const { conflict, fenceCheck } = backupReport.read(backup.lease);
  return conflict?.type === 'HistoryLost' ? lossIdOf(folder, fenceCheck) : posix.basename(folder);
}

function actionsFor({ book }: Observed, { type, lastTime, data }: OwnershipConflict): HistoryChoice['action'][] {
  // The other choices delete the volumes, which must hold nothing that the backups lack.
  if (type === 'HistoryLost' || lastTime === undefined || data === 'Unrelated') return ['new'];
  return objectStoreUrl(book.spec.backup?.target) === undefined ? ['restore', 'new'] : ['restore', 'standby', 'new'];
}
