import { posix } from 'node:path';
import { ANY_HISTORY, type NamedHistory, type OwnershipConflict } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import type { Archive } from '../archive.ts';
import { rangeOf } from '../range.ts';
import { claim, entryOf, isClaimed, newestEntry, type OwnershipRecord } from './record.ts';
import { type Link, lastOf, successionOf } from './succession.ts';

/** How many unrelated order books of one name a conflict lists. Its message has to fit into a condition. */
const MAX_BOOKS = 3;

export interface FirstStart {
  /** The UID of the history that `spec.bootstrap` has restored. */
  readonly bootstrappedFrom?: string | undefined;
  /** The UID of the history that the user has chosen not to continue, or `ANY_HISTORY`. */
  readonly ignoredHistory?: string | undefined;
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
export async function admitFirstStart(own: Archive, { bootstrappedFrom, ignoredHistory }: FirstStart): Promise<void> {
  // This rejects an endpoint that is not a store, before its pages are taken for a record.
  await own.fence.holder();
  for (;;) {
    const record = await own.ownership.read();
    if (isClaimed(entryOf(record, own.path))) return;
    const histories = await currentHistories(own, record);
    const [current, ...unrelated] = histories;
    const isContinued = current?.archive.history === bootstrappedFrom && current?.endsWith === undefined;
    const isIgnored =
      ignoredHistory === ANY_HISTORY || histories.some(({ archive }) => archive.history === ignoredHistory);
    if (current !== undefined && current.archive.path !== own.path && !isContinued && !isIgnored) {
      const others = await Promise.all(unrelated.map(describeHistory));
      const conflict: OwnershipConflict = {
        type: 'EarlierHistory',
        ...(await describeHistory(current)),
        ...(others.length > 0 && { others }),
      };
      throw new ConflictError(
        conflict,
        `The name of this order book has another history, ${current.archive.description}.`,
      );
    }
    const predecessor = isContinued ? current?.archive.path : undefined;
    // Decide again if another order book has changed the record meanwhile.
    await own.ownership.update((latest) =>
      JSON.stringify(latest) === JSON.stringify(record) ? claim(latest, own.path, predecessor) : latest,
    );
  }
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

async function describeHistory({ archive }: Link): Promise<NamedHistory> {
  const mayBeOutdated = (await archive.fence.notes.claim()) === 'lost';
  return { folder: archive.path, lastTime: mayBeOutdated ? undefined : (await archive.range())?.toTime };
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
    const wasUsed = contents.end > 0 || holder !== undefined || hasStandby || (await archive.fence.notes.exist());
    const time = rangeOf(contents)?.toTime ?? (wasUsed ? '' : undefined);
    if (time !== undefined && (newest === undefined || time > newest.time)) newest = { archive, time };
  }
  return newest?.archive ?? recorded;
}
