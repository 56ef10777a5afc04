import { type OrderBook, objectStoreUrl } from '@sluice/api';
import {
  bookRequests,
  currentHistory,
  historyOf,
  isHistoryFolder,
  ordinalOf,
  type RestoreRequest,
} from '@sluice/contract';
import type { Rejection } from '../../framework/acceptance.ts';
import type { Source } from './state.ts';

export type Restore = { readonly type: 'Restore'; readonly source: Source } & Pick<RestoreRequest, 'dryRun' | 'force'>;
export type Request = Restore | { readonly type: 'Demotion' };

/** Returns the transition that the annotations request, why they are refused, or undefined if they request none. */
export function readRequest(book: OrderBook): Request | Rejection | undefined {
  const requests = Object.values(readRequests(book)).filter((one) => one !== undefined);
  if (requests.length > 1 && requests.every((one) => 'type' in one))
    return invalid(
      `Remove one of the annotations ${bookRequests.keyOf('restore')} and ${bookRequests.keyOf('demote')}.`,
    );
  return requests.find((one) => 'type' in one) ?? requests[0];
}

/** Returns the request or the refusal for each annotation that has not been carried out. */
export function readRequests(book: OrderBook): Record<'restore' | 'demote', Request | Rejection | undefined> {
  return { restore: readRestore(book), demote: readDemotion(book) };
}

/** Returns the timeline of `history`, or undefined if that is not a history of this OrderBook. */
export function timelineOf({ metadata: { uid = '' } }: OrderBook, history: string): number | undefined {
  const timeline = Number(history.slice(`${uid}-`.length) || 1);
  return history === historyOf(uid, timeline) ? timeline : undefined;
}

function readRestore(book: OrderBook): Request | Rejection | undefined {
  if (!bookRequests.has(book, 'restore')) return undefined;
  const { name, namespace } = book.metadata;
  const { replaces, uid = replaces, dryRun, force, ...target } = bookRequests.read(book).restore ?? {};
  const folder = `${namespace}/${name}/${uid}`;
  if (replaces === undefined || !isHistoryFolder(folder)) {
    return invalid(
      `The annotation ${bookRequests.keyOf('restore')} must be JSON such as {"replaces":"${currentHistory(book)}","toSequence":"120"}, with an optional "uid" and exactly one of "toSequence" and "toTime" (RFC 3339).`,
    );
  }
  if (replaces !== currentHistory(book)) return outdated(book, bookRequests.keyOf('restore'), replaces);
  if (book.spec.backup === undefined) return invalid('A restore in place needs spec.backup.');
  const backupClaim = book.spec.backup.target.volume?.claimName;
  if (backupClaim !== undefined && ordinalOf(`data-${name}`, backupClaim) !== undefined) {
    return invalid(
      `A restore in place deletes the members' volumes, and ${backupClaim} also holds the backups. Restore to a new order book instead.`,
    );
  }
  return { type: 'Restore', source: { folder, ...target }, ...(dryRun && { dryRun }), ...(force && { force }) };
}

function readDemotion(book: OrderBook): Request | Rejection | undefined {
  const history = bookRequests.read(book).demote;
  if (history === undefined) return undefined;
  if (history !== currentHistory(book)) return outdated(book, bookRequests.keyOf('demote'), history);
  if (objectStoreUrl(book.spec.backup?.target) === undefined)
    return invalid('A demotion needs spec.backup.target.s3, azure or gcs.');
  return { type: 'Demotion' };
}

/** A request for an earlier history of this OrderBook has been carried out, and needs no mention. */
function outdated(book: OrderBook, key: string, history: string): Rejection | undefined {
  const timeline = timelineOf(book, history);
  if (timeline !== undefined && timeline < (book.status?.timeline ?? 1)) return undefined;
  const message = `The annotation ${key} has no effect, because it does not name the current history, ${currentHistory(book)}.`;
  return { reason: 'RequestIgnored', message };
}

function invalid(message: string): Rejection {
  return { reason: 'InvalidRequest', message: `${message} Nothing was changed.` };
}
