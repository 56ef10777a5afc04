import { CLOSED_FORMAT, type CounterMark, FORMAT_VERSION, type LedgerRecord } from './record.ts';
import type { LedgerSnapshot } from './regression-check.ts';
import { revisionOf, withWaitingFamilies } from './series-recovery.ts';
import { larger } from './value.ts';

// A ledger can migrate between its Lease in the cluster (`home`) and one external store (`away`), each of which has a
// copy. At most one copy is open at a time, because the old one is closed before the new one is opened, both by
// compare-and-swap. A replica that finds both closed opens the successor.

/** The nonce of a Lease that mirrors a ledger in an external store. */
export const MIRROR_NONCE = 'mirror';

/** One of the two copies of a ledger. */
export interface Copy {
  readonly at: 'home' | 'away';
  /**
   * The address of this copy of the ledger: the store's name and the object's ID in it. The ID keeps a recreated object
   * from being mistaken for the copy that the ledger migrated to.
   */
  readonly address: string;
  readonly snapshot: LedgerSnapshot;
}

export type LedgerLocation =
  | { readonly kind: 'open'; readonly copy: Copy }
  /** A migration is in progress. Writing `record` over `copy` completes it. */
  | { readonly kind: 'between'; readonly copy: Copy; readonly record: LedgerRecord }
  /** The ledger is lost: `copy` was closed by a migration, and the copy that it names is missing or was replaced. */
  | { readonly kind: 'lost'; readonly copy: Copy };

/**
 * Determines which copy is active. The copies must have been read sequentially, `home` first. This is a pure function.
 */
export function locate(home: Copy, away: Copy | undefined): LedgerLocation {
  const isAway = away !== undefined && movesOf(away) > movesOf(home);
  const [newest, other] = isAway ? [away, home] : [home, away];
  const { successor, ...record } = newest.snapshot.record;
  if (successor === undefined) return { kind: 'open', copy: newest };
  // Do not reopen a record of an unknown format, because that would overwrite its format version with this release's.
  if (other?.address !== successor || record.formatVersion > CLOSED_FORMAT) return { kind: 'lost', copy: newest };
  // A mirror proves that the migration had completed. Repeating it would hide that the store has lost everything since.
  if (newest.at === 'home' && record.nonce === MIRROR_NONCE) return { kind: 'lost', copy: newest };
  const opened = { ...record, formatVersion: FORMAT_VERSION, moves: movesOf(newest) + 1 };
  return { kind: 'between', copy: other, record: opened };
}

/** Returns the record that closes a copy and names the given copy as its successor. */
export function closedFor(record: LedgerRecord, { address }: Copy): LedgerRecord {
  // A ledger that has never been used has an empty nonce. Replace it, because `isAdvanced` takes an empty nonce to mean
  // that the operator has raised the high-water marks.
  const nonce = record.nonce === '' ? 'closed' : record.nonce;
  return { ...record, nonce, formatVersion: CLOSED_FORMAT, successor: address };
}

/**
 * Returns whether the operator has advanced the high-water marks at a user's request, overriding the external store.
 * Every other write sets a nonce.
 */
export function isAdvanced({ successor, nonce }: LedgerRecord): boolean {
  return successor !== undefined && nonce === '';
}

/**
 * Returns `record` raised to the marks of `advance`, or `record` itself if it has reached them. If `advance` has a later
 * epoch, the result also has no holder and an epoch above it, so applying an advance twice evicts no holder.
 */
export function advancedBy(record: LedgerRecord, advance: LedgerRecord): LedgerRecord {
  const raised = raisedTo(record, advance);
  const isNew = advance.epoch > record.epoch || revisionOf(advance) > revisionOf(record);
  return isNew && advance.unconfirmed !== undefined ? withWaitingFamilies(raised, advance.unconfirmed) : raised;
}

function raisedTo(record: LedgerRecord, advance: LedgerRecord): LedgerRecord {
  const marks = new Map(record.marks);
  for (const [name, mark] of advance.marks) marks.set(name, furthestMark(marks.get(name) ?? mark, mark));
  if (advance.epoch <= record.epoch)
    return marksText(marks) === marksText(record.marks) ? record : { ...record, marks };
  const { endpoint: _gone, ...kept } = record;
  const epoch = advance.epoch + 1n;
  return { ...kept, epoch, holder: '', nonce: `raised ${epoch}`, marks };
}

function furthestMark(a: CounterMark, b: CounterMark): CounterMark {
  const high = larger(a.high, b.high);
  const rest = larger(a.rest ?? a.high, b.rest ?? b.high);
  return rest < high ? { high, rest } : { high };
}

/** Returns whether `record` has a lower epoch or high-water mark than `other`, or lacks one of its marks. */
export function isBehind(record: LedgerRecord, other: LedgerRecord): boolean {
  const hasLowerMark = [...other.marks].some(([name, { high }]) => (record.marks.get(name)?.high ?? -1n) < high);
  return hasLowerMark || record.epoch < other.epoch;
}

/** Serializes marks for a comparison, in any order. */
export function marksText(marks: LedgerRecord['marks']): string {
  return [...marks]
    .map(([name, { high, rest }]) => `${name} ${high} ${rest}`)
    .sort()
    .join();
}

function movesOf({ snapshot }: Copy): number {
  return snapshot.record.moves ?? 0;
}
