import type { Archive, FenceState } from '../archive.ts';
import { laterTimeline, previousTimeline } from '../histories.ts';
import type { LeaseWatch } from '../ownership/lease.ts';
import { isClosed, LATER_TIMELINE } from '../ownership/record.ts';
import { undoPromotions } from './take-over.ts';

/** The histories that the data of an order book belongs to. */
export interface Lineage {
  readonly own: FenceState;
  /** Oldest first, and ending with `own`. */
  readonly all: readonly FenceState[];
}

/** Reads whether another order book has taken over `current`, or any of the `earlier` histories of the same data. */
export async function inspectLineage(current: Archive, earlier: Archive[], removedFence?: string): Promise<Lineage> {
  const others: FenceState[] = [];
  for (const archive of earlier) {
    const isOwnTimeline = previousTimeline(current.history, [archive.history]) !== undefined;
    if (isOwnTimeline && !isClosed((await archive.fence.inspect()).entry)) await archive.fence.supersede();
    const state = await archive.fence.inspect(removedFence);
    others.push(state);
    if (isOwnTimeline || state.holder !== LATER_TIMELINE) continue;
    // Another copy of the data has continued this history on a later timeline.
    const later = laterTimeline(archive.history, await archive.siblings());
    if (later !== undefined) others.push(await archive.sibling(later).fence.inspect(removedFence));
  }
  const own = await current.fence.inspect(removedFence);
  return { own, all: [...others, own] };
}

/**
 * Closes the histories for a restore in place. `wasReplaced` makes that the undo of a promotion even if the record
 * shows none, and `mayUndo` is the user's confirmation.
 */
export async function closeLineage(
  { own, all }: Lineage,
  { wasReplaced, mayUndo }: { readonly wasReplaced: boolean; readonly mayUndo: boolean },
  watch: LeaseWatch,
): Promise<void> {
  const replaced = all.filter(({ isReplaced }) => isReplaced);
  // The user confirms an undo by removing the fence, and again in the request, because the fence may have expired.
  if (replaced.length > 0 && !(mayUndo && replaced.every(({ holder }) => holder === undefined))) return;
  const isUndoing = (wasReplaced || replaced.length > 0) && own.holder === undefined;
  // The promotion may have been lost with the record, or belong to an earlier history of the data.
  if (isUndoing) await own.archive.fence.update(({ promotions = ['unknown'] }) => ({ promotions }));
  if (!(await undoPromotions(own.archive, replaced, watch))) return;
  // A restore in place deletes the volumes, and with them the record that the earlier fences apply to this order book.
  for (const { archive, hasStandby } of all.slice(0, -1)) {
    if (hasStandby) await archive.fence.supersede();
    if ((await archive.fence.inspect()).isReplaced) return;
  }
  await own.archive.fence.supersede();
}
