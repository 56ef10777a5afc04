import type { Successor } from '@sluice/contract';
import type { Archive } from '../archive.ts';
import { type FenceState, isPromotion } from '../fencing/fence.ts';
import { nextTimeline } from '../histories.ts';
import { type HistoryEntry, isClaimed } from './record.ts';

/** One history of an order book, and how the next one follows from it. */
export interface Link {
  readonly archive: Archive;
  readonly fence: FenceState;
  readonly entry: HistoryEntry;
  /**
   * `promotion`: another order book has replaced the writer. It is also set on the last link if that one is not named yet.
   * `timeline`: the writer has started a later timeline. `recreation`: an OrderBook with another UID has the data now.
   */
  readonly endsWith: 'promotion' | 'timeline' | 'recreation' | undefined;
  readonly successor: Successor | undefined;
}

/** A standby, whose own promotion does not end a history for it. */
export interface Follower {
  readonly recoveryId: string;
  readonly ownFolder: string;
}

/** How long the former backup pod may go on after the first snapshot of a recreated order book, including clock skew. */
const OVERLAP_MS = 60_000;

/** Follows an order book from `start` to its current history, which is the last link. It needs no encryption key. */
export async function successionOf(start: Archive, follower?: Follower): Promise<[...Link[], Link]> {
  const earlier: Link[] = [];
  for (let archive = start; ; ) {
    const { link, next } = await inspect(archive, follower);
    // An interrupted undo leaves two histories that name each other.
    const isCycle = earlier.some((one) => one.archive.path === next?.path);
    if (next === undefined || isCycle) return [...earlier, link];
    earlier.push(link);
    archive = next;
  }
}

export function lastOf(links: readonly [...Link[], Link]): Link {
  return links[links.length - 1] as Link;
}

async function inspect(
  archive: Archive,
  follower: Follower | undefined,
): Promise<{ readonly link: Link; readonly next: Archive | undefined }> {
  const fence = await archive.fence.inspect();
  const { entry, successor } = fence;
  const link = { archive, fence, entry, endsWith: undefined, successor: undefined };
  const isHeld = follower !== undefined && fence.holder === follower.recoveryId;
  const isReplaced = isPromotion(fence.holder) || (successor !== undefined && successor.folder !== follower?.ownFolder);
  if (isReplaced && !isHeld)
    return { link: { ...link, endsWith: 'promotion', successor }, next: successor && archive.other(successor.folder) };
  const timeline = isHeld ? undefined : nextTimeline(archive.history, await archive.siblings());
  if (timeline !== undefined) return { link: { ...link, endsWith: 'timeline' }, next: archive.sibling(timeline) };
  const recreated = await recreationOf(archive, follower);
  return { link: { ...link, endsWith: recreated && 'recreation' }, next: recreated };
}

/** Returns the history that has continued the data of `archive`. A copy that runs beside its original does not count. */
async function recreationOf(archive: Archive, follower: Follower | undefined): Promise<Archive | undefined> {
  const { histories } = await archive.ownership.read();
  const candidates = histories.filter(
    (entry) =>
      entry.predecessor === archive.path &&
      isClaimed(entry) &&
      entry.folder !== follower?.ownFolder &&
      entry.successor?.folder !== archive.path &&
      nextTimeline(archive.history, [archive.other(entry.folder).history]) === undefined,
  );
  if (candidates.length === 0) return undefined;
  const stoppedMs = Date.parse((await archive.range())?.toTime ?? '');
  let unstarted: Archive | undefined;
  for (const { folder } of candidates.toReversed()) {
    const candidate = archive.other(folder);
    const range = await candidate.range();
    if (range === undefined) unstarted ??= candidate;
    else if (!(stoppedMs > Date.parse(range.fromTime) + OVERLAP_MS)) return candidate;
  }
  return unstarted;
}
