import type { Archive, FenceState } from '../archive.ts';
import { nextTimeline } from '../histories.ts';
import { isClaimed } from './record.ts';

/** One history of an order book, and how the next one follows from it. */
export interface Link extends FenceState {
  /**
   * `promotion`: another order book has replaced the writer. It is also set on the last link if that one is not named yet.
   * `timeline`: the writer has started a later timeline. `recreation`: an OrderBook with another UID has the data now.
   */
  readonly endsWith: 'promotion' | 'timeline' | 'recreation' | undefined;
}

/** A standby, whose own promotion does not end a history for it. */
export interface Follower {
  /** Identifies the standby in the fence, across restarts. */
  readonly recoveryId: string;
  /** The directory to which it backs up after its promotion. */
  readonly ownFolder: string;
  /** Identifies the standby and its target in the ownership record. A replica of the target has another ID. */
  readonly enrollmentId?: string;
  readonly removedFence?: string | undefined;
}

/** How long the former backup pod may go on after the first snapshot of a recreated order book, including clock skew. */
const OVERLAP_MS = 60_000;

/** Follows an order book from `start` to its current history, which is the last link. It needs no encryption key. */
export async function successionOf(start: Archive, follower?: Follower): Promise<Link[]> {
  const links: Link[] = [];
  // An interrupted undo leaves two histories that name each other.
  const isVisited = ({ path }: Archive): boolean => links.some((link) => link.archive.path === path);
  for (let archive: Archive | undefined = start; archive !== undefined && !isVisited(archive);) {
    const state: FenceState = await archive.fence.inspect(follower?.removedFence);
    const { holder, successor } = state;
    const isHeld = follower !== undefined && holder === follower.recoveryId;
    if (state.isReplaced && !isHeld && (holder !== undefined || successor?.folder !== follower?.ownFolder)) {
      links.push({ ...state, endsWith: 'promotion' });
      archive = successor && start.other(successor.folder);
      continue;
    }
    const timeline: string | undefined = isHeld ? undefined : nextTimeline(archive.history, await archive.siblings());
    archive = timeline === undefined ? await recreationOf(archive, follower) : archive.sibling(timeline);
    links.push({ ...state, endsWith: archive && (timeline === undefined ? 'recreation' : 'timeline') });
  }
  return links;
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
  const stoppedMs = await archive.lastBackupMs();
  let unstarted: Archive | undefined;
  for (const { folder } of candidates.toReversed()) {
    const candidate = archive.other(folder);
    const range = await candidate.range();
    if (range === undefined) unstarted ??= candidate;
    else if (stoppedMs <= Date.parse(range.fromTime) + OVERLAP_MS) return candidate;
  }
  return unstarted;
}
