import { isHistoryFolder, isSuccessor, parseJson, propertiesOf, type Successor } from '@sluice/contract';

// The ownership record of one namespace and name in a backup target, and the changes to it as pure functions.
// See docs/development/decisions/0040-standby-and-fence.md.

export const OWNERSHIP_FORMAT = 1;
/** The holder of a fence with which an order book has closed its own history, to continue on a later timeline. */
export const LATER_TIMELINE = 'later-timeline';
const MAX_HISTORIES = 200;

export interface OwnershipRecord {
  /** Oldest first. Several can be open, because unrelated order books may share a name and a target. */
  readonly histories: readonly HistoryEntry[];
}

export interface HistoryEntry {
  /** The directory of the history: `<namespace>/<name>/<uid>`. */
  readonly folder: string;
  /** Increases with each writer of this name. It is 0 until the writer has claimed the history. */
  readonly epoch: number;
  /** Order IDs up to this one may have been issued, even if the backups of this history end earlier. */
  readonly floor: number;
  /** The history whose data this one continues. */
  readonly predecessor?: string | undefined;
  /** The order book that has replaced the writer, which must not accept commands again. */
  readonly successor?: Successor | undefined;
  /** The histories of the promotions that this history's writer has undone. Their withdrawals were still paid out. */
  readonly undone?: readonly string[];
  readonly standbys: readonly StandbyEntry[];
  /** Absent while the writer is of release 1.0, which keeps the fields below in objects; see `legacy-objects.ts`. */
  readonly lease?: { readonly renewedMs: number; readonly timeoutSeconds?: number | undefined } | undefined;
  /** Who has closed the history: the recovery ID of a standby, or `LATER_TIMELINE`. */
  readonly fence?: string | undefined;
  /** The last pause of all members. It is kept after its end, so that a late write cannot record it again. */
  readonly stop?: { readonly id: string; readonly sequence: number; readonly hasEnded: boolean } | undefined;
  /** The recovery IDs of the standbys that have taken over. All but the holder of the fence were undone. */
  readonly promotions?: readonly string[] | undefined;
  /** Set if the history has no fence, but its writer may have been replaced, or has left this target. */
  readonly isLost?: true | undefined;
  /** The data directory of a standalone writer, and when it started unless it has shut down. */
  readonly copy?: { readonly id: string; readonly startedMs?: number };
}

export interface StandbyEntry {
  readonly id: string;
  /** Set by the writer, which proves that it reads the record in which the standby has enrolled. */
  readonly isAcknowledged: boolean;
  /** When the standby last enrolled. Absent for a standby of release 1.0, which would not wait for the lease. */
  readonly enrolledMs?: number | undefined;
}

export function encodeRecord({ histories }: OwnershipRecord): string {
  return JSON.stringify({ formatVersion: OWNERSHIP_FORMAT, histories });
}

export function decodeRecord(text: string): OwnershipRecord | 'later-version' | 'malformed' {
  const { formatVersion, histories } = propertiesOf(parseJson(text));
  if (typeof formatVersion === 'number' && formatVersion > OWNERSHIP_FORMAT) return 'later-version';
  const isValid = formatVersion === OWNERSHIP_FORMAT && Array.isArray(histories) && histories.every(isEntry);
  return isValid ? { histories } : 'malformed';
}

function isEntry(value: unknown): value is HistoryEntry {
  const { folder, predecessor = folder, undone = [], fence = '', promotions = [], ...entry } = propertiesOf(value);
  return (
    Array.isArray(undone) &&
    [folder, predecessor, ...undone].every(isHistoryFolder) &&
    [entry.epoch, entry.floor].every(Number.isSafeInteger) &&
    (entry.successor === undefined || isSuccessor(entry.successor)) &&
    typeof fence === 'string' &&
    Array.isArray(promotions) &&
    Array.isArray(entry.standbys) &&
    entry.standbys.every((standby) => typeof propertiesOf(standby).id === 'string')
  );
}

/** Returns an unclaimed entry if the record has none. */
export function entryOf({ histories }: OwnershipRecord, folder: string): HistoryEntry {
  return histories.find((entry) => entry.folder === folder) ?? { folder, epoch: 0, floor: 0, standbys: [] };
}

export function isClaimed(entry: HistoryEntry | undefined): boolean {
  return entry !== undefined && entry.epoch > 0;
}

/** Returns the history that was claimed last. */
export function newestEntry({ histories }: OwnershipRecord): HistoryEntry | undefined {
  return histories.toSorted((a, b) => a.epoch - b.epoch).at(-1);
}

/** Records the writer of `folder`, unless it is recorded already. */
export function claim(record: OwnershipRecord, folder: string, predecessor?: string): OwnershipRecord {
  const epoch = (newestEntry(record)?.epoch ?? 0) + 1;
  return change(record, folder, (entry) =>
    isClaimed(entry) ? {} : { epoch, predecessor: entry.predecessor ?? predecessor },
  );
}

export function isClosed({ fence, successor }: HistoryEntry): boolean {
  return fence !== undefined || successor !== undefined;
}

/** An acknowledgement by release 1.0, which has no lease, does not count. It drops the time of the enrollment. */
export function isConfirmed(standby: StandbyEntry | undefined): boolean {
  return standby?.isAcknowledged === true && standby.enrolledMs !== undefined;
}

export function change(
  record: OwnershipRecord,
  folder: string,
  changesOf: (entry: HistoryEntry) => Partial<HistoryEntry>,
): OwnershipRecord {
  const entry = entryOf(record, folder);
  const changed = { ...entry, ...changesOf(entry) };
  if (!record.histories.includes(entry)) return { histories: [...record.histories, changed].slice(-MAX_HISTORIES) };
  return { histories: record.histories.map((one) => (one === entry ? changed : one)) };
}
