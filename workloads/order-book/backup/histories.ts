import type { RestorableRange, Successor } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';
import type { Archive } from './archive.ts';
import { type Contents, contentsOf } from './contents.ts';
import type { Limit } from './limit.ts';
import { isClaimed, newestEntry, type OwnershipRecord } from './ownership/record.ts';
import { describeRange, isoOf, rangeOf } from './range.ts';
import type { Target } from './target.ts';

/** The backups of one OrderBook resource, identified by its UID. A recreated resource has a separate history. */
export interface History {
  readonly namespace: string;
  readonly book: string;
  readonly uid: string;
  /** The restorable range, or undefined if the history has no snapshot. */
  readonly range: RestorableRange | undefined;
  readonly contents: Contents;
}

export interface HistoryFilter {
  readonly namespace?: string | undefined;
  readonly book?: string | undefined;
  readonly uid?: string | undefined;
}

/** The maximum length of a list in an error message. The whole message must stay under 1,000 characters. */
const MAX_LIST_LENGTH = 640;
const MAX_NAMESPACES_SEARCHED = 20;

/** The histories in a target, newest first for each book. It reads only object names, so it needs no encryption key. */
export async function listHistories(target: Target, filter: HistoryFilter): Promise<History[]> {
  const select = async (directory: string, name: string | undefined): Promise<string[]> =>
    name ? [name] : target.directories(directory);
  const histories: History[] = [];
  for (const namespace of await select('', filter.namespace)) {
    for (const book of await select(`${namespace}/`, filter.book)) {
      const ofBook: History[] = [];
      for (const uid of await select(`${namespace}/${book}/`, filter.uid)) {
        const contents = await contentsOf(target.list(`${namespace}/${book}/${uid}/`));
        if (contents.objects > 0) ofBook.push({ namespace, book, uid, range: rangeOf(contents), contents });
      }
      histories.push(...ofBook.sort((a, b) => (b.range?.toTime ?? '').localeCompare(a.range?.toTime ?? '')));
    }
  }
  return histories;
}

interface BookFilter extends HistoryFilter {
  readonly namespace: string;
  readonly book: string;
  /** The setting with which the user selects a history. Default: the flag `--uid`. */
  readonly uidSetting?: string;
}

/** The histories of a book, newest first. Rejects with SLUICE_BACKUP_NONE, naming what does exist, if there are none. */
export async function requireHistories(target: Target, filter: BookFilter): Promise<[History, ...History[]]> {
  const [newest, ...older] = await listHistories(target, filter);
  if (newest !== undefined) return [newest, ...older];
  const { namespace, book, uid, uidSetting = '--uid' } = filter;
  const others = uid ? await listHistories(target, { namespace, book }) : [];
  if (others.length > 0) {
    const message = `Order book ${namespace}/${book} has no backups with uid ${uid} in ${target.description}. Set ${uidSetting} to one of: ${describe(others)}.`;
    throw new CodedError(errors.backupNone, message);
  }
  const names = await bookNames(target, namespace);
  const existing = names.length === 0 ? 'It holds no backups at all' : `It holds backups of: ${shorten(names, ', ')}`;
  const message = `${target.description} has no backups of an order book named ${namespace}/${book}. Check the name, the namespace and the target. ${existing}.`;
  throw new CodedError(errors.backupNone, message);
}

/**
 * Returns the UID of the only backup history that matches `filter`. Rejects with SLUICE_BACKUP_NONE or
 * SLUICE_BACKUP_AMBIGUOUS.
 */
export async function selectHistory(target: Target, filter: BookFilter): Promise<string> {
  const all = await requireHistories(target, filter);
  // An order book that never started leaves a history without a snapshot.
  const histories = all.filter(({ range }) => range !== undefined);
  if (histories.length <= 1) return (histories[0] ?? all[0]).uid;
  const message = `The backup target holds ${histories.length} histories of ${filter.namespace}/${filter.book}, listed from the newest. Set ${filter.uidSetting ?? '--uid'} to one of: ${describe(histories)}.`;
  throw new CodedError(errors.backupAmbiguous, message);
}

async function bookNames(target: Target, preferred: string): Promise<string[]> {
  const others = (await target.directories('')).filter((namespace) => namespace !== preferred);
  const names: string[] = [];
  for (const namespace of [preferred, ...others.slice(0, MAX_NAMESPACES_SEARCHED)]) {
    names.push(...(await target.directories(`${namespace}/`)).map((book) => `${namespace}/${book}`));
  }
  return names;
}

function describe(histories: readonly Pick<History, 'uid' | 'range'>[]): string {
  return shorten(
    histories.map(({ uid, range }) => `${uid} (${describeRange(range)})`),
    '; ',
  );
}

function shorten(items: readonly string[], separator: string): string {
  let length = 0;
  const shown = items.filter((item) => {
    length += item.length + separator.length;
    return length <= MAX_LIST_LENGTH;
  });
  const more = items.length - shown.length;
  return [...shown, ...(more === 0 ? [] : [`and ${more} more (see sluice-orderbook backups list)`])].join(separator);
}

/**
 * Returns the backup history that holds the recovery target: `archive`, unless the target precedes its restorable range,
 * and otherwise the newest of its predecessors that starts early enough. Rejects with SLUICE_BACKUP_NONE if some have
 * snapshots and none holds it. It needs no encryption key, and leaves every other problem for `restore` to report.
 */
export async function selectTimeline(archive: Archive, limit: Limit): Promise<Archive> {
  const { toSequence = Number.POSITIVE_INFINITY, toTimeMs = Number.POSITIVE_INFINITY } = limit;
  if (limit.toSequence === undefined && limit.toTimeMs === undefined) return archive;
  const startsInTime = (range: RestorableRange | undefined): boolean =>
    range !== undefined && range.fromSequence <= toSequence && Date.parse(range.fromTime) <= toTimeMs;
  const range = await archive.range();
  if (startsInTime(range)) return archive;
  const predecessors = await predecessorsOf(archive);
  if (predecessors.every((predecessor) => predecessor.range === undefined)) return archive;
  const selected = predecessors.find((predecessor) => startsInTime(predecessor.range));
  if (selected !== undefined && endsInTime(selected, limit)) return selected.archive;
  const target = limit.toTimeMs === undefined ? `command ${toSequence}` : isoOf(toTimeMs);
  const ranges = describe([{ uid: archive.history, range }, ...predecessors]);
  const message = `The recovery target, ${target}, is outside the backups of ${archive.description} and of its earlier timelines. Choose a target in one of: ${ranges}.`;
  throw new CodedError(errors.backupNone, message);
}

interface Predecessor extends Pick<History, 'uid' | 'range'> {
  readonly archive: Archive;
  /** The last command that a promoted standby took over from this history. */
  readonly promotedAt: number | undefined;
}

/** A fenced history can continue with commands that the promoted order book never had. */
function endsInTime({ range, promotedAt = Number.POSITIVE_INFINITY }: Predecessor, limit: Limit): boolean {
  const isEarlier = limit.toTimeMs !== undefined && limit.toTimeMs <= Date.parse(range?.toTime ?? '');
  const isLower = limit.toSequence !== undefined && limit.toSequence <= (range?.toSequence ?? 0);
  return (isEarlier || isLower) && (limit.toSequence ?? 0) <= promotedAt;
}

/**
 * Returns the histories that `archive` descends from, newest first: the earlier timelines of its OrderBook, and the
 * histories under the same namespace and name from which any of them was promoted.
 */
async function predecessorsOf(archive: Archive): Promise<Predecessor[]> {
  const unvisited = new Map<Archive, Successor | undefined>();
  for (const uid of await archive.siblings()) {
    const sibling = archive.sibling(uid);
    if (uid !== archive.history) unvisited.set(sibling, (await sibling.fence.inspect()).successor);
  }
  const predecessors: Predecessor[] = [];
  const lineage = [archive];
  for (const later of lineage) {
    for (const [sibling, successor] of unvisited) {
      const uid = sibling.history;
      if (successor?.folder !== later.path && previousTimeline(later.history, [uid]) === undefined) continue;
      unvisited.delete(sibling);
      lineage.push(sibling);
      const range = await sibling.range();
      predecessors.push({ archive: sibling, uid, range, promotedAt: successor?.sequence });
    }
  }
  return predecessors.sort((a, b) => (b.range?.fromTime ?? '').localeCompare(a.range?.fromTime ?? ''));
}

/** Returns the newest history of the name of `own`. Without a claim in `record`, the time of the last backup decides. */
export async function newestHistory(own: Archive, record: OwnershipRecord): Promise<Archive | undefined> {
  const entry = newestEntry(record);
  const recorded = entry && own.other(entry.folder);
  // An entry that only a standby has written, as after a loss of the record, says nothing about later histories.
  if (isClaimed(entry)) return recorded;
  let newest: { readonly archive: Archive; readonly time: string } | undefined;
  for (const uid of await own.siblings()) {
    const archive = own.sibling(uid);
    // A history without snapshots can still show that commands may have been accepted under this name.
    const { holder, hasStandby } = await archive.fence.inspect();
    const wasUsed = (await archive.contents()).objects > 0 || holder !== undefined || hasStandby;
    const time = (await archive.range())?.toTime ?? (wasUsed && uid !== own.history ? '' : undefined);
    if (time !== undefined && (newest === undefined || time > newest.time)) newest = { archive, time };
  }
  return newest?.archive ?? recorded;
}

/**
 * Rejects if a history of the name of `source` or of `own` has gone further than `source`, whose ownership record is
 * missing. Only the record would show whether that history has continued it.
 */
export async function requireLatest(source: Archive, own: Archive): Promise<void> {
  const range = await source.range();
  if (range === undefined) return;
  for (const name of [source, own]) {
    for (const uid of await name.siblings()) {
      const other = name.sibling(uid);
      const { toSequence = 0, toTime = '' } = (await other.range()) ?? {};
      if (uid === source.history || toSequence <= range.toSequence || toTime <= range.fromTime) continue;
      const message = `${source.description} has no ownership record, and may have been continued by ${other.path}, which has later backups. Set spec.bootstrap.recovery to that history.`;
      throw new CodedError(errors.backupSuperseded, message);
    }
  }
}

/** Returns the latest of `histories` that is a later timeline of the same OrderBook as `history`. */
export function laterTimeline(history: string, histories: readonly string[]): string | undefined {
  return timelinesOf(history, histories).findLast((id) => timelineOf(id) > timelineOf(history));
}

/** Returns the timeline that replaced `history`, if `histories` includes it. */
export function nextTimeline(history: string, histories: readonly string[]): string | undefined {
  return timelinesOf(history, histories).find((id) => timelineOf(id) > timelineOf(history));
}

/** Returns the timeline that `history` replaced, if `histories` includes it. */
export function previousTimeline(history: string, histories: readonly string[]): string | undefined {
  return timelinesOf(history, histories).findLast((id) => timelineOf(id) < timelineOf(history));
}

// The last group of a UID has 12 digits, and a timeline at most 6.
const uidOf = (id: string): string => id.replace(/-\d{1,6}$/, '');
const timelineOf = (id: string): number => Number(id.slice(uidOf(id).length + 1) || 1);

function timelinesOf(history: string, histories: readonly string[]): string[] {
  return histories.filter((id) => uidOf(id) === uidOf(history)).sort((a, b) => timelineOf(a) - timelineOf(b));
}
