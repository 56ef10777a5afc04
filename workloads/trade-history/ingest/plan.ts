import { CodedError } from '@sluice/kit';
import {
  type AccountEvent,
  type AnyEvent,
  type EventBatch,
  fingerprintOf,
  isBefore,
  isOrderEvent,
  isTransferEvent,
  type Position,
  parsePosition,
  positionOf,
  sequenceOf,
  type TransferEvent,
} from '@sluice/order-book/streams';
import { historyErrors } from '../errors.ts';
import type { Gap } from '../store/gaps.ts';
import type { State } from '../store/schema.ts';
import { ancestryOf, skipUndone } from '../store/timelines.ts';

/** The part of the state that account events advance. It is the same in every shard at the same position. */
export type Progress = Pick<
  State,
  | 'last_command'
  | 'last_index'
  | 'last_event'
  | 'last_fill_trade'
  | 'skipped'
  | 'as_of_ms'
  | 'restores'
  | 'entries_after'
>;

export interface BatchPlan {
  /** The events to store. */
  readonly events: readonly AccountEvent[];
  readonly transfers: readonly TransferEvent[];
  /** The transfers that a known restore has undone. */
  readonly undone: readonly TransferEvent[];
  /** The commands that are missing before them. */
  readonly gap: Gap | undefined;
  readonly progress: Progress;
}

/** How far the clocks of an order book's members may differ. */
const CLOCK_SKEW_MS = 5_000;

export function cursorOf({ last_command, last_index }: Progress): Position {
  return { sequence: last_command ?? 0, index: last_index };
}

/**
 * Decides what a batch adds to a history. Any number of sources can deliver the same events, in batches of any size.
 * The batch's restore must be known. Throws SLUICE_HISTORY_DIFFERS if the batch contradicts the history.
 */
export function planBatch(before: Progress, batch: EventBatch): BatchPlan {
  const ancestry = ancestryOf(before.restores);
  const [after, through] = [parsePosition(batch.after), parsePosition(batch.through)];
  const isValid = (position: Position): boolean => skipUndone(ancestry, position) === position;
  const all = eventsOf(batch, before);
  const valid = isValid(through) ? all : all.filter((event) => isValid(positionOf(event)));
  const cursor = skipUndone(ancestry, cursorOf(before));
  const added = isBefore(after, cursor) ? valid.filter((event) => !isBefore(positionOf(event), cursor)) : valid;
  const isVerified = verify(before, batch, valid.slice(0, valid.length - added.length), isValid(through));
  const events = added.filter(isOrderEvent);

  // Undone commands are no gap, but a source that starts among them has skipped the valid ones before them.
  const start = skipUndone(ancestry, after);
  const missing = {
    kind: 'commands',
    first: cursor.sequence + 1,
    last: start.sequence + Math.sign(start.index),
  } as const;
  const gap = isBefore(cursor, start) ? missing : undefined;
  let { skipped, last_fill_trade } = before;
  if (cursor.sequence !== cursorOf(before).sequence) skipped ??= 'undone';
  if (gap !== undefined) skipped = 'missing';
  for (const event of events) {
    if (event.fill === undefined) continue;
    const number = Number(event.fill.tradeNumber);
    if (number <= last_fill_trade || (number > last_fill_trade + 1 && skipped === null))
      throw differs(`it continues with trade ${number} after the history's trade ${last_fill_trade}`);
    last_fill_trade = isSecondFill(event) ? number : number - 1;
    skipped = null;
  }
  const end = isBefore(cursor, through) ? through : cursor;
  const next = skipUndone(ancestry, end);
  const last = added.at(-1);
  const stored = last && { ...positionOf(last), timeMs: Date.parse(last.time), fingerprint: fingerprintOf(last) };
  const progress: Progress = {
    restores: before.restores,
    entries_after: before.entries_after,
    last_command: next.sequence,
    last_index: next.index,
    last_event: stored ?? (gap === undefined ? before.last_event : null),
    last_fill_trade,
    skipped: isValid(end) ? skipped : (skipped ?? 'undone'),
    as_of_ms: isVerified ? Math.max(before.as_of_ms, Date.parse(batch.time)) : before.as_of_ms,
  };
  const undone = batch.transfers?.filter((event) => !isValid(positionOf(event))) ?? [];
  return { events, transfers: added.filter(isTransferEvent), undone, gap, progress };
}

/** Merges the two lists of a batch, without the transfers that an earlier release of the history has skipped. */
function eventsOf({ events, transfers = [] }: EventBatch, { entries_after }: Progress): readonly AnyEvent[] {
  const kept = transfers.filter(({ sequence }) => Number(sequence) > entries_after);
  // The sort is stable, and within a command the orders come first.
  return kept.length === 0 ? events : [...events, ...kept].sort((a, b) => Number(a.sequence) - Number(b.sequence));
}

/** Returns the fingerprint of the last event up to the end of the batch, as `eventsOf` would list it. */
function lastFingerprint({ lastEvent, lastTransfer }: EventBatch, { entries_after }: Progress): string | undefined {
  return sequenceOf(lastTransfer) > Math.max(sequenceOf(lastEvent), entries_after) ? lastTransfer : lastEvent;
}

/** A trade's second fill is the taker's, or in an auction the seller's. */
export function isSecondFill({ fill, order }: AccountEvent): boolean {
  return fill?.liquidity === 'auction' ? order.side === 'sell' : fill?.liquidity === 'taker';
}

/**
 * Compares the batch with the last stored event. `repeated` are its events before the history's position. Returns false
 * if the source has not reached that event yet.
 */
function verify(before: Progress, batch: EventBatch, repeated: readonly AnyEvent[], isValid: boolean): boolean {
  const { last_event: stored } = before;
  if (stored === null) return true;
  const [after, through] = [parsePosition(batch.after), parsePosition(batch.through)];
  if (!isBefore(stored, through)) {
    if (Date.parse(batch.time) <= stored.timeMs + CLOCK_SKEW_MS) return false;
    throw differs(
      `it was at command ${through.sequence} at ${batch.time}, after the history had seen command ${stored.sequence + 1}`,
    );
  }
  const last = repeated.at(-1);
  const isIdle = eventsOf(batch, before).length === 0 && isValid && !isBefore(cursorOf(before), through);
  const delivered = last && fingerprintOf(last);
  const claimed = isBefore(stored, after)
    ? (delivered ?? (isIdle ? lastFingerprint(batch, before) : undefined))
    : (delivered ?? '');
  if (stored.fingerprint === undefined || claimed === undefined || claimed === stored.fingerprint) return true;
  throw differs(`it has other events at or before command ${cursorOf(before).sequence}`);
}

function differs(reason: string): CodedError {
  return new CodedError(historyErrors.differs, `The source contradicts the history: ${reason}.`);
}
