import type { Archive } from '../archive.ts';
import { laterTimeline, previousTimeline } from '../histories.ts';
import type { LeaseWatch } from '../ownership/lease.ts';
import { LATER_TIMELINE } from '../ownership/record.ts';
import { undoPromotions } from '../ownership/undo.ts';
import { type FenceState, isPromotion } from './fence.ts';

export interface Inspected extends FenceState {
  readonly archive: Archive;
}

/** The histories that the data of an order book belongs to. */
export interface Lineage {
  readonly others: readonly Inspected[];
  readonly own: Inspected;
}

export function isPromoted({ holder, successor }: FenceState): boolean {
  return isPromotion(holder) || successor !== undefined;
}

/** Reads whether another order book has taken over `own`, or any of the `earlier` histories of the same data. */
export async function inspectLineage(own: Archive, earlier: readonly Archive[]): Promise<Lineage> {
  const others: Inspected[] = [];
  for (const archive of earlier) others.push(...(await inspectEarlier(own, archive)));
  return { others, own: await inspect(own) };
}

/**
 * Closes the histories for a restore in place. `wasReplaced` makes that the undo of a promotion even if the record
 * shows none, and `mayUndo` is the user's confirmation.
 */
export async function closeLineage(
  { others, own }: Lineage,
  { wasReplaced, mayUndo }: { readonly wasReplaced: boolean; readonly mayUndo: boolean },
  watch: LeaseWatch,
): Promise<void> {
  const histories = [...others, own];
  const promoted = histories.filter(isPromoted);
  // The user confirms an undo by removing the fence, and again in the request, because the fence may have expired.
  if (promoted.length > 0 && !(mayUndo && promoted.every(({ holder }) => holder === undefined))) return;
  const isUndoing = (wasReplaced || promoted.length > 0) && own.holder === undefined;
  // The promotion may have been lost with the record, or belong to an earlier history of the data.
  if (isUndoing && own.promotions === 0) await own.archive.fence.recordPromotion('unknown');
  const replaced = promoted.map(({ archive }) => archive);
  if (!(await undoPromotions(own.archive, replaced, watch))) return;
  // A restore in place deletes the volumes, and with them the record that the earlier fences apply to this order book.
  for (const { archive, hasStandby } of others) {
    if (hasStandby) await archive.fence.supersede();
    if (isPromoted(await archive.fence.inspect())) return;
  }
  await own.archive.fence.supersede();
}

/** Inspects an earlier history of the data, and the timeline that has continued it elsewhere, if any. */
async function inspectEarlier(own: Archive, archive: Archive): Promise<Inspected[]> {
  const isOwnTimeline = previousTimeline(own.history, [archive.history]) !== undefined;
  let inspected = await inspect(archive);
  if (isOwnTimeline && inspected.holder === undefined && !isPromoted(inspected)) {
    await archive.fence.supersede();
    inspected = await inspect(archive);
  }
  if (isOwnTimeline || inspected.holder !== LATER_TIMELINE) return [inspected];
  const later = laterTimeline(archive.history, await archive.siblings());
  return later === undefined ? [inspected] : [inspected, await inspect(archive.sibling(later))];
}

async function inspect(archive: Archive): Promise<Inspected> {
  return { archive, ...(await archive.fence.inspect()) };
}
