import type { Archive } from '../archive.ts';
import { laterTimeline, previousTimeline } from '../histories.ts';
import { entryOf, type HistoryEntry } from '../ownership/record.ts';
import { successorOf } from '../ownership/succession.ts';
import { undoPromotions } from '../ownership/undo.ts';
import { type FenceState, isPromotion, LATER_TIMELINE } from './fence.ts';
import type { Writer } from './writer-notes.ts';

export interface Closing {
  /** Whether the current history must be closed for a restore in place. */
  readonly isClosing?: boolean;
  /** Whether a member has seen a fence, so that a restore in place undoes a promotion. */
  readonly wasReplaced?: boolean;
  /** Whether the user has confirmed that undo. */
  readonly mayUndo?: boolean | undefined;
}

/** What the fence and the ownership record say about one history. */
export interface Inspected extends FenceState {
  readonly archive: Archive;
  readonly entry: HistoryEntry | undefined;
  readonly recordProblem: Error | undefined;
}

export function isPromoted({ holder, successor }: FenceState): boolean {
  return isPromotion(holder) || successor !== undefined;
}

/**
 * Writes the writer's notes into `own` and the `earlier` histories of the same data, closes them if that is requested,
 * and then reads whether another order book has taken over any of them.
 */
export async function inspectLineage(
  own: Archive,
  earlier: readonly string[],
  writer: Writer,
  { isClosing = false, wasReplaced = false, mayUndo = false }: Closing,
): Promise<{ readonly others: readonly Inspected[]; readonly own: Inspected }> {
  const running = { ...writer, stop: undefined };
  const inspectOthers = async (): Promise<Inspected[]> =>
    (await Promise.all(earlier.map((folder) => inspectEarlier(own, own.other(folder), running)))).flat();
  let others = await inspectOthers();
  await own.fence.notes.record(writer);
  const beforeClosing = await inspect(own);
  if (!isClosing) return { others, own: beforeClosing };

  const histories = [...others, beforeClosing];
  const promoted = histories.filter(isPromoted);
  // The user confirms an undo by deleting the fence, and again in the request, because the fence may have expired.
  const isConfirmed = mayUndo && promoted.every(({ holder }) => holder === undefined);
  if (promoted.length > 0 && !isConfirmed) return { others, own: beforeClosing };
  const isUndoing = (wasReplaced || promoted.length > 0) && (await own.fence.holder()) === undefined;
  // The standby's own note may have expired with the fence, or belong to an earlier history of the data.
  if (isUndoing && (await own.fence.notes.promotions()) === 0) await own.fence.notes.recordPromotion('unknown');
  // If only the members remember the promotion, it may have been from any history that is open.
  const isUnrecorded = isUndoing && mayUndo && promoted.length === 0;
  const replaced = isUnrecorded ? histories.filter(({ holder }) => holder === undefined) : promoted;
  await undoPromotions(
    own,
    replaced.map(({ archive }) => archive),
  );
  // A restore in place deletes the volumes, and with them the record that the earlier fences apply to this order book.
  for (const { archive, holder, hasStandby } of others)
    if (holder === undefined && hasStandby) await archive.fence.supersede();
  others = await inspectOthers();
  if (!others.some(isPromoted)) await own.fence.supersede();
  return { others, own: await inspect(own) };
}

/** Inspects an earlier history of the data, and the timeline that has continued it elsewhere, if any. */
async function inspectEarlier(own: Archive, archive: Archive, writer: Writer): Promise<Inspected[]> {
  const isOwnTimeline = previousTimeline(own.history, [archive.history]) !== undefined;
  if (!isOwnTimeline) await archive.fence.notes.record(writer);
  let inspected = await inspect(archive);
  if (isOwnTimeline && inspected.holder === undefined && !isPromoted(inspected)) {
    await archive.fence.supersede();
    inspected = await inspect(archive);
  }
  if (isOwnTimeline || inspected.holder !== LATER_TIMELINE) return [inspected];
  const later = laterTimeline(archive.history, await archive.siblings());
  return later === undefined ? [inspected] : [inspected, await inspect(archive.sibling(later))];
}

/** A record that cannot be read does not hide the fence. */
async function inspect(archive: Archive): Promise<Inspected> {
  const fence = await archive.fence.inspect();
  try {
    const entry = entryOf(await archive.ownership.read(), archive.path);
    const successor = successorOf(fence, entry);
    const hasStandby = fence.hasStandby || successor !== undefined;
    return { archive, holder: fence.holder, hasStandby, successor, entry, recordProblem: undefined };
  } catch (error) {
    return { archive, ...fence, entry: undefined, recordProblem: error as Error };
  }
}
