import { posix } from 'node:path';
import { ANY_HISTORY, type NamedHistory, type OwnershipConflict } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import type { Archive } from '../archive.ts';
import { previousTimeline } from '../histories.ts';
import { rangeOf } from '../range.ts';
import { isLive } from './lease.ts';
import { claim, entryOf, isClaimed, newestEntry, type OwnershipRecord } from './record.ts';
import { type Link, lastOf, successionOf } from './succession.ts';

/** How many unrelated order books of one name a conflict lists. Its message has to fit into a condition. */
const MAX_BOOKS = 3;

export interface FirstStart {
  /** The UID of the history that `spec.bootstrap` has restored. */
  readonly bootstrappedFrom?: string | undefined;
  /** The UID of the history that the user has chosen not to continue, or `ANY_HISTORY`. */
  readonly ignoredHistory?: string | undefined;
  /** The current time. Without it, no history counts as live. */
  readonly nowMs?: number | undefined;
  /** The last command, once a member has its data. */
  readonly dataSequence?: number | undefined;
  /** Whether the data came from backups, and may therefore descend from a history that its volumes do not name. */
  readonly isRecovered?: boolean | undefined;
}

/** The order book must not accept commands until the user has decided what to do about `conflict`. */
export class ConflictError extends CodedError {
  readonly conflict: OwnershipConflict;

  constructor(conflict: OwnershipConflict, message: string) {
    super(errors.backupOwnership, `${message} The Ready condition says how to continue.`);
    this.conflict = conflict;
  }
}

/**
 * Claims `own` for an order book that has accepted no command yet. Rejects with a ConflictError if its name has a
 * history that it would not continue, because it would issue the IDs and pay out the funds of that history again.
 */
export async function admitFirstStart(own: Archive, start: FirstStart): Promise<void> {
  for (;;) {
    const record = await own.ownership.read();
    if (isClaimed(entryOf(record, own.path))) return;
    const [current, ...unrelated] = await currentHistories(own, record);
    const isOther =
      current !== undefined && current.archive.path !== own.path && !isIgnored(start, current, ...unrelated);
    if (isOther && !isContinued(start, current)) throw await conflictWith(current, unrelated, start);
    if (isOther && (await isLive(current.archive, start.nowMs ?? Number.POSITIVE_INFINITY))) {
      const message = `The restored history, ${current.archive.description}, was written within the last minute. Stop its order book, or give this one another name or backup target.`;
      throw new CodedError(errors.backupOwnership, message);
    }
    const predecessor = current !== undefined && isContinued(start, current) ? current.archive.path : undefined;
    // Decide again if another order book has changed the record meanwhile.
    await own.ownership.update((latest) =>
      JSON.stringify(latest) === JSON.stringify(record) ? claim(latest, own.path, predecessor) : latest,
    );
  }
}

/**
 * Rejects with a ConflictError if existing data ends before the backups of its `earlier` histories do. Resolves to
 * whether the target of `own` has such backups.
 */
export async function requireEnd(own: Archive, earlier: readonly Archive[], start: FirstStart): Promise<boolean> {
  // A later timeline is the user's decision to continue from less data.
  const related = [...earlier.map(({ history }) => history), ...(await own.siblings())];
  if (previousTimeline(own.history, related) !== undefined) return true;
  for (const archive of earlier.toReversed()) {
    if ((await archive.range()) === undefined) continue;
    const links = await successionOf(archive, { recoveryId: '', ownFolder: own.path });
    if (isIgnored(start, ...links)) return true;
    for (const link of links.toReversed())
      if (await isAhead(link, start)) throw await conflictWith(link, [], start, 'Behind');
    return true;
  }
  return false;
}

/** Rejects with a ConflictError if existing data first meets a target with a history that it does not continue. */
export async function admitData(own: Archive, earlier: readonly Archive[], start: FirstStart): Promise<void> {
  const record = await own.ownership.read();
  const entry = entryOf(record, own.path);
  if (isClaimed(entry) || entry?.predecessor !== undefined) return;
  const [current, ...unrelated] = await currentHistories(own, record);
  if (current === undefined || [own, ...earlier].some(({ path }) => path === current.archive.path)) return;
  if (isIgnored(start, current, ...unrelated) || isContinued(start, current)) return;
  // A promoted order book can be recreated before its first backup. Its data starts where the promotion left off.
  const source = current.entry.predecessor;
  if (source !== undefined && !isClaimed(current.entry) && current.archive.ownership === own.ownership) {
    const { entry: promoted } = await own.other(source).fence.inspect();
    if ((start.dataSequence ?? 0) >= promoted.floor) return;
  }
  if (start.isRecovered !== true || (await isAhead(current, start)))
    throw await conflictWith(current, [], start, 'Unrelated');
}

async function isAhead({ archive }: Link, { dataSequence = Number.POSITIVE_INFINITY }: FirstStart): Promise<boolean> {
  return ((await archive.range())?.toSequence ?? 0) > dataSequence;
}

function isIgnored({ ignoredHistory }: FirstStart, ...links: readonly Link[]): boolean {
  return ignoredHistory === ANY_HISTORY || links.some(({ archive }) => archive.history === ignoredHistory);
}

function isContinued({ bootstrappedFrom }: FirstStart, { archive, endsWith }: Link): boolean {
  return archive.history === bootstrappedFrom && endsWith === undefined;
}

async function conflictWith(
  current: Link,
  unrelated: readonly Link[],
  { nowMs = Number.POSITIVE_INFINITY }: FirstStart,
  data?: OwnershipConflict['data'],
): Promise<ConflictError> {
  const describe = async ({ archive, entry }: Link): Promise<NamedHistory> => ({
    folder: archive.path,
    lastTime: entry.isLost === true ? undefined : (await archive.range())?.toTime,
    ...((await isLive(archive, nowMs)) && { isLive: true }),
  });
  const others = await Promise.all(unrelated.map(describe));
  const conflict = { ...(await describe(current)), ...(others.length > 0 && { others }), ...(data && { data }) };
  const message = `The name of this order book has another history, ${current.archive.description}.`;
  return new ConflictError({ type: 'EarlierHistory', ...conflict }, message);
}

/** Rejects if another history than `ignoredHistory` has continued `source`, which a restore would silently leave out. */
export async function requireNewest(source: Archive, ignoredHistory: string): Promise<void> {
  const { archive: current } = lastOf(await successionOf(source));
  if (current.path === source.path || ignoredHistory === ANY_HISTORY || ignoredHistory === current.history) return;
  const message = `${source.description} was continued by ${current.path}, whose commands the restore would lack. Set spec.bootstrap.recovery to that history. To restore the earlier one anyway, set the annotation sluice.dev/earlier-history=new/${current.history}`;
  throw new CodedError(errors.backupOwnership, message);
}

/** Returns the current history of each order book that has used this name, starting with the one that came last. */
async function currentHistories(own: Archive, record: OwnershipRecord): Promise<Link[]> {
  const newest = await newestHistory(own, record);
  if (newest === undefined) return [];
  const beginnings = record.histories.filter((entry) => isClaimed(entry) && entry.predecessor === undefined);
  const recent = beginnings.slice(-MAX_BOOKS).map(({ folder }) => own.other(folder));
  const links = new Map<string, Link>();
  for (const start of [newest, ...recent.toReversed()]) {
    const link = lastOf(await successionOf(start));
    links.set(link.archive.path, link);
  }
  return [...links.values()].slice(0, MAX_BOOKS);
}

/** Without a claim in the record, the time of the last backup decides. */
async function newestHistory(own: Archive, record: OwnershipRecord): Promise<Archive | undefined> {
  const entry = newestEntry(record);
  const recorded = entry && own.sibling(posix.basename(entry.folder));
  // An entry that only a standby has written, as after a loss of the record, says nothing about later histories.
  if (isClaimed(entry)) return recorded;
  let newest: { readonly archive: Archive; readonly time: string } | undefined;
  for (const uid of await own.siblings()) {
    const archive = own.sibling(uid);
    const contents = await archive.contents();
    // A history without snapshots can still show that commands may have been accepted under this name.
    const { holder, hasStandby } = await archive.fence.inspect();
    const wasUsed = uid !== own.history && (contents.end > 0 || holder !== undefined || hasStandby);
    const time = rangeOf(contents)?.toTime ?? (wasUsed ? '' : undefined);
    if (time !== undefined && (newest === undefined || time > newest.time)) newest = { archive, time };
  }
  return newest?.archive ?? recorded;
}
