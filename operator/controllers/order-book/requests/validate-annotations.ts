import { type OrderBook, objectStoreUrl } from '@sluice/api';
import { bookRequests, currentHistory, historyOf, isHistoryFolder } from '@sluice/contract';
import type { Explanation } from '../../framework/checks.ts';
import { claimOrdinal } from '../spec/names.ts';
import type { Source } from '../transition/transition.ts';

type TransitionRequest =
  | { readonly type: 'Restore'; readonly source: Source }
  | { readonly type: 'Demotion' }
  | ({ readonly type: 'Refused' } & Explanation);

/** Returns the one request that counts: a valid one before a refused one, and a restore before a demotion. */
export function readRequest(book: OrderBook): TransitionRequest | undefined {
  const restore = readRestore(book);
  const demotion = readDemotion(book);
  if (demotion?.type !== 'Demotion') return restore ?? demotion;
  if (restore?.type !== 'Restore') return demotion;
  return invalid(`Remove one of the annotations ${bookRequests.keyOf('restore')} and ${bookRequests.keyOf('demote')}.`);
}

/** Returns the timeline of `history`, or undefined if that is not a history of this OrderBook. */
export function timelineOf({ metadata: { uid = '' } }: OrderBook, history: string): number | undefined {
  const timeline = Number(history.slice(`${uid}-`.length) || 1);
  return history === historyOf(uid, timeline) ? timeline : undefined;
}

/** Returns undefined if the annotation is not set, or has been carried out. */
export function readRestore(book: OrderBook): TransitionRequest | undefined {
  if (!bookRequests.has(book, 'restore')) return undefined;
  const { name, namespace } = book.metadata;
  const { replaces, uid = replaces, dryRun: _dryRun, force: _force, ...target } = bookRequests.read(book).restore ?? {};
  const folder = `${namespace}/${name}/${uid}`;
  if (replaces === undefined || !isHistoryFolder(folder)) {
    const example = `{"replaces":"${currentHistory(book)}","toSequence":"120"}`;
    const message = `The annotation ${bookRequests.keyOf('restore')} must be JSON such as ${example}, with an optional "uid" and exactly one of "toSequence" and "toTime" (RFC 3339).`;
    return invalid(message);
  }
  if (replaces !== currentHistory(book)) return outdated(book, bookRequests.keyOf('restore'), replaces);
  if (book.spec.backup === undefined) return invalid('A restore in place needs spec.backup.');
  const backupClaim = book.spec.backup.target.volume?.claimName;
  if (backupClaim !== undefined && claimOrdinal(name, backupClaim) !== undefined) {
    const message = `A restore in place deletes the members' volumes, and ${backupClaim} also holds the backups. Restore to a new order book instead.`;
    return invalid(message);
  }
  return { type: 'Restore', source: { folder, ...target } };
}

export function readDemotion(book: OrderBook): TransitionRequest | undefined {
  const history = bookRequests.read(book).demote;
  if (history === undefined) return undefined;
  if (history !== currentHistory(book)) return outdated(book, bookRequests.keyOf('demote'), history);
  if (objectStoreUrl(book.spec.backup?.target) === undefined)
    return invalid('A demotion needs spec.backup.target.s3, azure or gcs.');
  return { type: 'Demotion' };
}

/** A request for an earlier history of this OrderBook has been carried out, and needs no mention. */
function outdated(book: OrderBook, key: string, history: string): TransitionRequest | undefined {
  const timeline = timelineOf(book, history);
  if (timeline !== undefined && timeline < (book.status?.timeline ?? 1)) return undefined;
  const message = `The annotation ${key} has no effect, because it does not name the current history, ${currentHistory(book)}.`;
  return { type: 'Refused', reason: 'RequestIgnored', message };
}

function invalid(message: string): TransitionRequest {
  return { type: 'Refused', reason: 'InvalidRequest', message: `${message} Nothing was changed.` };
}
