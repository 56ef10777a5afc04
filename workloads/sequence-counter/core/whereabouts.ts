import { CLOSED_FORMAT, FORMAT_VERSION, type LedgerRecord } from './record.ts';
import type { LedgerSnapshot } from './sighting.ts';
import { larger } from './value.ts';

// A ledger can move between its home, a Lease of the cluster, and one store outside. Each has a copy. At most one copy is open at any time,
// because the one is closed before the other is opened, each by compare-and-swap. Whoever finds both closed opens the next one.

/** One of the two copies of a ledger. */
export interface Copy {
  readonly at: 'home' | 'away';
  /** Place and id of the object in its store: another one of the same name is no successor. */
  readonly address: string;
  readonly snapshot: LedgerSnapshot;
}

export type Whereabouts =
  | { readonly kind: 'open'; readonly copy: Copy }
  /** A move has begun and not ended: `record` has to be written over `copy`. */
  | { readonly kind: 'between'; readonly copy: Copy; readonly record: LedgerRecord }
  /** `copy` is closed, and its successor is not there or is another one. */
  | { readonly kind: 'lost'; readonly copy: Copy };

/** Pure: where numbers are reserved now. Both must have been read one after the other, home first. */
export function locate(home: Copy, away: Copy | undefined): Whereabouts {
  const isAway = away !== undefined && movesOf(away) > movesOf(home);
  const [newest, other] = isAway ? [away, home] : [home, away];
  const { successor, ...record } = newest.snapshot.record;
  if (successor === undefined) return { kind: 'open', copy: newest };
  // Reopening a record of an unknown format would relabel it with a format that this release knows.
  if (other?.address !== successor || record.formatVersion > CLOSED_FORMAT) return { kind: 'lost', copy: newest };
  const opened = { ...record, formatVersion: FORMAT_VERSION, moves: movesOf(newest) + 1 };
  return { kind: 'between', copy: other, record: opened };
}

/** The record that closes a copy for the good of another one. */
export function closedFor(record: LedgerRecord, { address }: Copy): LedgerRecord {
  // Of a ledger that nobody has used yet: see isRaised.
  const nonce = record.nonce === '' ? 'closed' : record.nonce;
  return { ...record, nonce, formatVersion: CLOSED_FORMAT, successor: address };
}

/**
 * Whether a person has given up what was in the store outside, and had the operator raise the high-water marks in its stead. Every other
 * write has a nonce.
 */
export function isRaised({ successor, nonce }: LedgerRecord): boolean {
  return successor !== undefined && nonce === '';
}

/** The record above everything that either of them knows, for nobody in particular. */
export function raisedBy(record: LedgerRecord, { epoch, marks }: LedgerRecord): LedgerRecord {
  const { endpoint: _gone, ...kept } = record;
  const next = larger(record.epoch, epoch) + 1n;
  const highs = [...marks].map(([name, { high }]) => {
    return [name, { high: larger(high, record.marks.get(name)?.high ?? 0n) }] as const;
  });
  return { ...kept, epoch: next, holder: '', nonce: `raised ${next}`, marks: new Map([...record.marks, ...highs]) };
}

function movesOf({ snapshot }: Copy): number {
  return snapshot.record.moves ?? 0;
}
