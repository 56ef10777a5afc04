import { isDeepStrictEqual } from 'node:util';
import { ANY_HISTORY, DEFAULT_FENCE_TIMEOUT_SECONDS, type OwnershipConflict } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import type { Archive } from '../archive.ts';
import { replaceOriginal } from '../fencing/take-over.ts';
import { newestHistory, previousTimeline } from '../histories.ts';
import type { LeaseWatch } from './lease.ts';
import { claim, entryOf, isClaimed, type OwnershipRecord } from './record.ts';
import { type Link, successionOf } from './succession.ts';

/** How many unrelated order books of one name a conflict lists. Its message has to fit into a condition. */
const MAX_BOOKS = 3;

export interface FirstStart {
  /** The UID of the history that `spec.bootstrap` has restored. */
  readonly bootstrappedFrom?: string | undefined;
  /** The UID of the history that the user has chosen not to continue, or `ANY_HISTORY`. */
  readonly ignoredHistory?: string | undefined;
  /** The current time. Without it, no history counts as live. */
  readonly nowMs?: number | undefined;
  /** See `replaceOriginal`. */
  readonly watch?: LeaseWatch;
  /** The last command, once a member has its data. */
  readonly dataSequence?: number | undefined;
  /** Whether the data came from backups, and may therefore descend from a history that its volumes do not name. */
  readonly isRecovered?: boolean | undefined;
}

/** Returns the error for an order book that must not accept commands until the user has resolved `conflict`. */
export function conflictError(conflict: OwnershipConflict, message: string): CodedError {
  const error = new CodedError(errors.backupOwnership, `${message} The Ready condition says how to continue.`);
  return Object.assign(error, { conflict });
}

/**
 * Claims `own` for an order book that has accepted no command yet. Rejects with a `conflictError` if its name has a
 * history that it would not continue, because it would issue the IDs and pay out the funds of that history again.
 */
export async function admitFirstStart(own: Archive, start: FirstStart): Promise<void> {
  for (;;) {
    const record = await own.ownership.read();
    if (isClaimed(entryOf(record, own.path))) return;
    const [rival, ...unrelated] = await findRivals(own, record, start);
    if (rival !== undefined) throw await conflictWith(rival, unrelated, start);
    // Decide again if the record has changed meanwhile.
    await own.ownership.update((latest) => (isDeepStrictEqual(latest, record) ? claim(latest, own.path) : latest));
  }
}

/** Resolves to whether the target has backups of the `earlier` histories. Rejects if the data ends before they do. */
export async function requireEnd(own: Archive, earlier: readonly Archive[], start: FirstStart): Promise<boolean> {
  // A later timeline is the user's decision to continue from less data.
  const related = [...earlier.map(({ history }) => history), ...(await own.siblings())];
  if (previousTimeline(own.history, related) !== undefined) return true;
  for (const archive of earlier.toReversed()) {
    if ((await archive.range()) === undefined) continue;
    const links = await successionOf(archive, { recoveryId: '', ownFolder: own.path });
    // Without the record, the newest history of the name may be the one that has continued this data.
    const newest = isClaimed(links[0]?.entry) ? undefined : await newestHistory(own, await own.ownership.read());
    if (newest !== undefined && newest.path !== own.path) links.push(await currentOf(newest));
    if (isIgnored(start, links)) return true;
    for (const link of links.toReversed())
      if (await isAhead(link, start)) throw await conflictWith(link, [], start, 'Behind');
    return true;
  }
  return false;
}

/** Resolves to the history that data without a record of it continues. Rejects with a `conflictError` for any other. */
export async function admitData(own: Archive, earlier: Archive[], start: FirstStart): Promise<string | undefined> {
  const record = await own.ownership.read();
  const entry = entryOf(record, own.path);
  if (isClaimed(entry) || entry.predecessor !== undefined) return undefined;
  const [rival] = await findRivals(own, record, start);
  if (rival === undefined || earlier.some(({ path }) => path === rival.archive.path)) return undefined;
  // A promoted order book can be recreated before its first backup. Its data starts where the promotion left off.
  const source = rival.entry.predecessor;
  const floor = source === undefined ? 0 : (await own.other(source).fence.inspect()).entry.floor;
  const mayDescend = rival.archive.ownership === own.ownership && (start.dataSequence ?? 0) >= floor;
  const isUnstarted = source !== undefined && !isClaimed(rival.entry);
  if (mayDescend && (isUnstarted || (start.isRecovered && !(await isAhead(rival, start))))) return rival.archive.path;
  throw await conflictWith(rival, [], start, 'Unrelated');
}

const currentOf = async (start: Archive): Promise<Link> => (await successionOf(start)).at(-1) as Link;

async function isAhead({ archive }: Link, { dataSequence = Number.POSITIVE_INFINITY }: FirstStart): Promise<boolean> {
  return ((await archive.range())?.toSequence ?? 0) > dataSequence;
}

function isIgnored({ ignoredHistory }: FirstStart, links: readonly Link[]): boolean {
  return ignoredHistory === ANY_HISTORY || links.some(({ archive }) => archive.history === ignoredHistory);
}

async function conflictWith(current: Link, unrelated: Link[], start: FirstStart, data?: OwnershipConflict['data']) {
  const { nowMs = Number.POSITIVE_INFINITY } = start;
  const describe = async ({ archive, entry, holder, mayHaveContinued }: Link) => {
    const lastTime = (await archive.range())?.toTime;
    // This compares the clocks of two sites, so it is only advice.
    const silentMs = nowMs - Math.max(entry.lease?.renewedMs ?? 0, Date.parse(lastTime ?? '') || 0);
    const isLive = archive.isShared && holder === undefined && silentMs < 1_000 * DEFAULT_FENCE_TIMEOUT_SECONDS;
    return { folder: archive.path, lastTime: mayHaveContinued ? undefined : lastTime, ...(isLive && { isLive }) };
  };
  const others = await Promise.all(unrelated.map(describe));
  const conflict = { ...(await describe(current)), ...(others.length > 0 && { others }), ...(data && { data }) };
  const message = `The name of this order book has another history, ${current.archive.description}.`;
  return conflictError({ type: 'EarlierHistory', ...conflict }, message);
}

/** Rejects if another history than `ignoredHistory` has continued `source`, which a restore would silently leave out. */
export async function requireNewest(source: Archive, ignoredHistory: string): Promise<void> {
  const { archive: current } = await currentOf(source);
  if (current.path === source.path || ignoredHistory === ANY_HISTORY || ignoredHistory === current.history) return;
  const message = `${source.description} was continued by ${current.path}, whose commands the restore would lack. Set spec.bootstrap.recovery to that history. To restore the earlier one anyway, set the annotation sluice.dev/earlier-history=new/${current.history}`;
  throw new CodedError(errors.backupOwnership, message);
}

/** Returns the current history of each order book of this name, latest first, unless `own` continues or ignores it. */
async function findRivals(own: Archive, record: OwnershipRecord, start: FirstStart): Promise<Link[]> {
  const newest = await newestHistory(own, record);
  if (newest === undefined) return [];
  const beginnings = record.histories.filter((entry) => isClaimed(entry) && entry.predecessor === undefined);
  const recent = beginnings.slice(-MAX_BOOKS).map(({ folder }) => own.other(folder));
  const current = await currentOf(newest);
  const others = await Promise.all(recent.toReversed().map(currentOf));
  const rivals = [...new Map([current, ...others].map((one) => [one.archive.path, one])).values()].slice(0, MAX_BOOKS);
  const isOriginal = current.archive.history === start.bootstrappedFrom && current.endsWith === undefined;
  if (current.archive.path === own.path || isIgnored(start, rivals)) return [];
  return isOriginal && (await replaceOriginal(own, current, start.watch)) ? [] : rivals;
}
