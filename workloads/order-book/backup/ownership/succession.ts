import type { Successor } from '@sluice/contract';
import type { Archive } from '../archive.ts';
import { type FenceState, isPromotion } from '../fencing/fence.ts';
import { nextTimeline } from '../histories.ts';
import { entryOf, type HistoryEntry, isClaimed, type OwnershipRecord } from './record.ts';

/** One history of an order book, and how the next one follows from it. */
export interface Link {
  readonly archive: Archive;
  readonly fence: FenceState;
  readonly entry: HistoryEntry | undefined;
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

/** The fence names the successor for as long as it exists. The record does after it was deleted or has expired. */
export function successorOf(fence: FenceState, entry: HistoryEntry | undefined): Successor | undefined {
  return fence.holder === undefined ? entry?.successor : fence.successor;
}

async function inspect(
  archive: Archive,
  follower: Follower | undefined,
): Promise<{ readonly link: Link; readonly next: Archive | undefined }> {
  const fence = await archive.fence.inspect();
  const record = await archive.ownership.read();
  const entry = entryOf(record, archive.path);
  const link = { archive, fence, entry, endsWith: undefined, successor: undefined };
  const isHeld = follower !== undefined && fence.holder === follower.recoveryId;
  // If the fence is deleted and the record is lost, only the object `successor` names the promoted order book.
  const isUnrecorded = fence.holder === undefined && !isClaimed(entry);
  const successor = successorOf(fence, entry) ?? (isUnrecorded ? await archive.fence.readSuccessor() : undefined);
  const isReplaced = isPromotion(fence.holder) || (successor !== undefined && successor.folder !== follower?.ownFolder);
  if (isReplaced && !isHeld)
    return { link: { ...link, endsWith: 'promotion', successor }, next: successor && archive.other(successor.folder) };
  const timeline = isHeld ? undefined : nextTimeline(archive.history, await archive.siblings());
  if (timeline !== undefined) return { link: { ...link, endsWith: 'timeline' }, next: archive.sibling(timeline) };
  let recreated = await recreationOf(archive, record, follower);
  if (isHeld) recreated ??= await nextHeldHistory(archive, follower.recoveryId);
  return { link: { ...link, endsWith: recreated && 'recreation' }, next: recreated };
}

/** Returns the history that has continued the data of `archive`. A copy that runs beside its original does not count. */
async function recreationOf(
  archive: Archive,
  { histories }: OwnershipRecord,
  follower: Follower | undefined,
): Promise<Archive | undefined> {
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
  for (const { folder } of candidates.toReversed()) {
    const candidate = archive.other(folder);
    const startedMs = Date.parse((await candidate.range())?.fromTime ?? '');
    const isCopy = stoppedMs > startedMs + OVERLAP_MS;
    if (!isCopy) return candidate;
  }
  return undefined;
}

/** A fenced writer does not restore a lost record, so only a standby's own fences then show where the data went on. */
async function nextHeldHistory(archive: Archive, recoveryId: string): Promise<Archive | undefined> {
  const startOf = async (history: Archive): Promise<string> => (await history.range())?.fromTime ?? '';
  const ownStart = await startOf(archive);
  let next: { readonly archive: Archive; readonly start: string } | undefined;
  for (const uid of await archive.siblings()) {
    const sibling = archive.sibling(uid);
    if ((await sibling.fence.holder()) !== recoveryId) continue;
    const start = await startOf(sibling);
    if (start > ownStart && (next === undefined || start < next.start)) next = { archive: sibling, start };
  }
  return next?.archive;
}
