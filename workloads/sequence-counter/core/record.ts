import { alignUp, MAX_VALUE, type NumberFormat, type SeriesSettings } from '@sluice/contract';
import type { Cycle } from './cycle.ts';
import { larger, type Marks, parseValue, type Range } from './value.ts';

/**
 * The replicas that may replace an unresponsive holder after one lease duration. All others must wait for the record's
 * `leaseMs`, which covers the outage budget. The holder therefore needs no writes to keep its lease, only a promise
 * from every member that it will not take over. See docs/development/decisions/0056-holder-roster.md.
 */
export interface Roster {
  /** The identities of the members. The holder is the first. */
  readonly members: readonly string[];
  /** The holder's lease duration, in ms. */
  readonly leaseMs: number;
  /** Whether all members were giving promises. The write then binds them only for `PROMISE_MS`, and not for `leaseMs`. */
  readonly isResponsive: boolean;
}

/** The configuration of one counter. The ledger may have been written with another start or step. */
export interface CounterConfig {
  readonly name: string;
  readonly start: bigint;
  readonly step: bigint;
  /** The largest number. Defaults to 2^63 − 1. */
  readonly max?: bigint;
  /** Makes the numbers that clients receive wrap around (see `inCycle`). Numbers in the ledger keep increasing. */
  readonly cycle?: Cycle;
  readonly format?: NumberFormat;
  /** The callers that may use the counter. Defaults to all callers. */
  readonly subjects?: ReadonlySet<string>;
  /** Additional callers with read-only access. */
  readonly readers?: ReadonlySet<string>;
  /** The callers that may manage the series and all numbers of a Gapless counter. */
  readonly administrators?: ReadonlySet<string>;
  /** Makes the counter a family, in which each series counts separately. */
  readonly series?: SeriesSettings;
}

export interface CounterMark {
  /** The first value that no process has ever reserved. It never decreases. */
  readonly high: bigint;
  /**
   * The start of the values below `high` that were reserved but not issued. Only a graceful release sets it. The next
   * reservation by any process claims these values, so they are used only once.
   */
  readonly rest?: bigint;
}

/** Parses the stored form of a mark. Throws a RangeError unless its parts are decimal numbers. */
export function parseMark(high: string, rest: string | undefined): CounterMark {
  return { high: parseValue(high), ...(rest !== undefined && { rest: parseValue(rest) }) };
}

/** The holder's TLS address for other replicas, and the SHA-256 hash of its public key. */
export interface HolderEndpoint {
  readonly address: string;
  readonly pin: string;
}

/**
 * The authoritative state of a SequenceCounter. It is a single object in the store, because one store object cannot
 * fence another. It holds all named counters of the resource, which share one holder and one lease renewal.
 */
export interface LedgerRecord {
  /** The record format, which is 1 for the format described here. A replica rejects a newer format. */
  readonly formatVersion: number;
  /** Incremented whenever a process acquires the ledger, even if the same process held it before. */
  readonly epoch: bigint;
  /** The identity of the holder (`Strict` and `Confirmed`), or '' if there is none. */
  readonly holder: string;
  readonly endpoint?: HolderEndpoint;
  /** How long a replica that is not on the roster waits for an unresponsive holder, in ms. */
  readonly leaseMs: number;
  readonly roster?: Roster;
  /** Identifies the last write, so that its author can tell whether a write with an unknown outcome was applied. */
  readonly nonce: string;
  readonly marks: ReadonlyMap<string, CounterMark>;
  /** How many migrations between stores have led to this copy. Defaults to 0. */
  readonly moves?: number;
  /** The copy that the ledger was migrated to. If set, no more numbers are reserved from this copy. */
  readonly successor?: string;
  /** `Gapless`: the counters that issue no new numbers. The series of a family are retired in their own rows. */
  readonly retired?: readonly string[];
  /** `Gapless`: the families whose series wait after an advance, except for the `confirmed` ones. See `isWaiting`. */
  readonly unconfirmed?: readonly string[];
  readonly confirmed?: readonly string[];
  /** `Gapless`: the series that were confirmed while the counter was stopped at this revision. */
  readonly repairs?: { readonly revision: string; readonly confirmed: readonly string[] };
  /** `Gapless`: the formats of the counters when the table of numbers began to store the text of each number. */
  readonly earlierFormats?: Readonly<Record<string, NumberFormat>>;
  /** Standalone: the last definition of each cycling counter and family. In a cluster, the API server guards them. */
  readonly definitions?: readonly Definition[];
  /** Standalone: the counter that serves requests without a name. */
  readonly defaultCounter?: string;
  /** Standalone in a database: whether a process has required tokens, and whether the last manifest was `Gapless`. */
  readonly hasRequiredTokens?: boolean;
  readonly isGapless?: boolean;
}

/** The settings of a counter that determine which numbers it has issued. Numbers are decimal strings. */
export type Definition =
  | { readonly name: string; readonly parts: readonly string[] }
  | { readonly name: string; readonly cycle: Readonly<Record<'start' | 'step' | 'min' | 'max', string>> };

export const FORMAT_VERSION = 1;
/** The format version of a closed copy. It prevents releases that do not know about `successor` from using the copy. */
export const CLOSED_FORMAT = 2;

export function emptyRecord(counters: readonly CounterConfig[], leaseMs: number): LedgerRecord {
  const marks = new Map(counters.map(({ name, start }) => [name, { high: start }]));
  return { formatVersion: FORMAT_VERSION, epoch: 0n, holder: '', leaseMs, nonce: '', marks };
}

/** A request to reserve `count` numbers of a counter. */
export interface Demand {
  readonly counter: CounterConfig;
  readonly count: number;
}

export interface Reservation {
  readonly record: LedgerRecord;
  /**
   * The reserved blocks, usable only after the record is written by compare-and-swap. A requested counter without an
   * entry is exhausted.
   */
  readonly blocks: ReadonlyMap<string, Range>;
}

/** The process that performs a write, and the nonce of that write. */
export interface Author {
  readonly identity: string;
  readonly endpoint?: HolderEndpoint;
  readonly leaseMs: number;
  readonly roster?: Roster;
  readonly nonce: string;
}

/**
 * Starts a new epoch and reserves blocks above all issued numbers. The author becomes the holder, unless `hold` is
 * false (`Unique`).
 */
export function acquire(record: LedgerRecord, author: Author, demands: readonly Demand[], hold: boolean): Reservation {
  const epoch = record.epoch + 1n;
  return reserve(hold ? held(record, author, epoch) : { ...record, epoch, nonce: author.nonce }, demands);
}

/** Renews the lease and reserves blocks in the same write. `author` must be the holder. */
export function renew(record: LedgerRecord, author: Author, demands: readonly Demand[]): Reservation {
  return reserve(held(record, author, record.epoch), demands);
}

/** Reserves blocks without holding the lease (`Unique`). */
export function reserveOnly(record: LedgerRecord, author: Author, demands: readonly Demand[]): Reservation {
  return reserve({ ...record, nonce: author.nonce }, demands);
}

/**
 * Releases the ledger. `unused` holds each counter's reserved but unissued range. A range that ends at the high-water
 * mark is returned to the ledger, so that a graceful handover leaves no gap.
 */
export function release(
  record: LedgerRecord,
  author: Author,
  unused: ReadonlyMap<string, Range>,
  counters: readonly CounterConfig[],
): LedgerRecord {
  const marks = new Map(record.marks);
  for (const { name, step } of counters) {
    const mark = marks.get(name);
    const range = unused.get(name);
    if (mark === undefined || range === undefined) continue;
    if (endOf(range, step) === mark.high) marks.set(name, { high: mark.high, rest: range.first });
  }
  const { endpoint: _gone, ...kept } = record;
  const holder = record.holder === author.identity ? '' : record.holder;
  if (holder !== '') return { ...record, nonce: author.nonce, marks };
  return { ...kept, holder, nonce: author.nonce, marks };
}

/** Returns the first value after a range. */
export function endOf({ first, count }: Range, step: bigint): bigint {
  return first + BigInt(count) * step;
}

function held(record: LedgerRecord, { identity, ...terms }: Author, epoch: bigint): LedgerRecord {
  const { endpoint: _previous, roster: _replaced, ...kept } = record;
  return { ...kept, ...terms, epoch, holder: identity };
}

function reserve(record: LedgerRecord, demands: readonly Demand[]): Reservation {
  const marks = new Map(record.marks);
  const blocks = new Map<string, Range>();
  for (const { counter, count } of demands) {
    const { name, step } = counter;
    const remaining = remainingNumbers(record, counter);
    if (remaining === 0n) continue;
    const mark = alignedMark(record, counter);
    const first = mark.rest ?? mark.high;
    // Every reservation raises the high-water mark, even one that only claims returned numbers (`rest`) or the last
    // ones before `max`. An unchanged mark then proves that nothing was reserved in between, which rollback detection
    // relies on.
    const high = larger(first + min(BigInt(count), remaining) * step, mark.high + step);
    blocks.set(name, { first, count: Number(min((high - first) / step, remaining)) });
    marks.set(name, { high });
  }
  return { record: { ...record, marks }, blocks };
}

/** Returns how many numbers of a counter the ledger can still grant. */
export function remainingNumbers(record: LedgerRecord, counter: CounterConfig): bigint {
  const { step, max = MAX_VALUE } = counter;
  const { high, rest: first = high } = alignedMark(record, counter);
  return first > max ? 0n : (max - first) / step + 1n;
}

export function marksOf({ marks }: LedgerRecord): Marks {
  return new Map([...marks].map(([name, { high }]) => [name, high]));
}

/** Returns the counter's mark, raised to the current sequence if it was written with another start or step. */
export function alignedMark({ marks }: LedgerRecord, { name, start, step }: CounterConfig): CounterMark {
  const mark = marks.get(name) ?? { high: start };
  const high = alignUp(mark.high, start, step);
  const rest = alignUp(mark.rest ?? mark.high, start, step);
  return rest < high ? { high, rest } : { high };
}

function min(a: bigint, b: bigint): bigint {
  return a < b ? a : b;
}
