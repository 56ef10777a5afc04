import { HOME } from '@sluice/contract';
import { type Clock, pause, type Random } from '@sluice/runtime/clock';
import { deadlineSignal, unlessAborted } from '@sluice/runtime/kube';
import { CLOSED_FORMAT, type LedgerRecord } from '../core/record.ts';
import type { Floor, LedgerSnapshot } from '../core/sighting.ts';
import { larger } from '../core/value.ts';
import { type Copy, closedFor, isRaised, locate, raisedBy } from '../core/whereabouts.ts';
import { type Ledger, LedgerConflict, type OutsideStore } from './ledger.ts';
import type { Witness } from './witness.ts';

/** The ledger in the cluster's own API, which also knows where it is to be. */
export interface HomeLedger extends Ledger {
  read(signal: AbortSignal): Promise<HomeSnapshot | undefined>;
}

export interface HomeSnapshot extends LedgerSnapshot {
  /** The place that the operator sends the ledger to. */
  readonly destination: string;
}

export interface MovableLedgerOptions {
  readonly clock: Clock;
  readonly home: HomeLedger;
  readonly away: OutsideStore;
  /** What a destination calls the store that is `away`. */
  readonly place: string;
  readonly witness: Pick<Witness, 'write'>;
}

/** The store outside did not do what it was asked. */
class OutsideError extends Error {
  override readonly name = 'OutsideError';
}

/** What is good to know, and not worth waiting for. */
const BRIEF_MS = 250;
const OUTSIDE_MS = 5_000;
const TRIES = 5;

/**
 * A ledger that can move between its home and a store outside while numbers are handed out. The record moves as a whole, its holder
 * included: the holder goes on with the numbers and the lease that it has, and finds the ledger by its next call. Every step is a
 * compare-and-swap that any replica can do, and do again after a crash.
 */
export class MovableLedger implements Ledger {
  private readonly options: MovableLedgerOptions;
  /** Where it was found last. */
  private at: Copy['at'] = 'home';
  /** Id of a copy at home that is not from a backup made before the ledger left. */
  private sureOf = '';
  /** Wherever it is, it goes by the id of its Lease. */
  private id = '';
  /** The copy that a record was read from or written to. */
  private readonly copies = new WeakMap<LedgerRecord, Copy>();

  constructor(options: MovableLedgerOptions) {
    this.options = options;
  }

  /** What the store outside is called. */
  get place(): string {
    return this.options.place;
  }

  async read(signal: AbortSignal): Promise<LedgerSnapshot | undefined> {
    if (this.at === 'away') {
      const away = await this.lookAway(signal);
      if (away !== undefined && away.snapshot.record.successor === undefined) return this.show(away);
    }
    return this.find(signal);
  }

  async readFloor(signal: AbortSignal): Promise<Floor | undefined> {
    // Whoever asks for this does not trust what is known.
    this.at = 'home';
    this.sureOf = '';
    const glimpse = this.briefly(signal, (brief) => this.lookAway(brief));
    const floor = await this.options.home.readFloor(signal);
    const marks = (await glimpse)?.snapshot.record.marks;
    if (floor === undefined || marks === undefined) return floor;
    // The API server may have been restored from a backup, and its memory of the ledger with it.
    const witnessed = new Map(floor.witnessed);
    for (const [name, { high }] of marks) {
      witnessed.set(name, larger(high, witnessed.get(name) ?? 0n));
    }
    return { ...floor, witnessed };
  }

  async write(record: LedgerRecord, over: LedgerSnapshot, signal: AbortSignal): Promise<string> {
    const copy = this.copies.get(over.record);
    if (copy === undefined) throw new Error('a write must name a snapshot of this ledger');
    const written = await this.replace(copy, record, signal);
    // The API server need not be there for this, and its absence must not cost the lease.
    if (copy.at === 'away') await this.briefly(signal, (brief) => this.options.witness.write(record, brief));
    return this.show(written).version;
  }

  async close(): Promise<void> {
    await Promise.all([this.options.home.close(), this.options.away.close()]);
  }

  /**
   * Does the next step of a move that is asked for or was begun, and tells the cluster how far a ledger outside of it is. To be called now
   * and then by every replica.
   */
  async tend(signal: AbortSignal): Promise<void> {
    const found = await this.options.home.read(signal);
    if (found === undefined) return;
    const home = this.copyOf('home', found);
    const isWantedAway = found.destination === this.options.place;
    // A closed copy is no move: it shows, before one is asked for, that the store can be written to.
    const mayMake = isWantedAway || found.record.successor === undefined;
    const away = (await this.lookAway(signal)) ?? (mayMake ? await this.makeAway(home, signal) : undefined);
    if (away === undefined) return;
    // A move would overwrite the format version of a record that a later release wrote.
    if ([home, away].some(({ snapshot }) => snapshot.record.formatVersion > CLOSED_FORMAT)) return;
    const where = locate(home, away);
    if (where.kind === 'open' && (where.copy.at === 'away') === isWantedAway) {
      if (isWantedAway) await this.mirror(home, await this.raise(home, away, signal), signal);
      return;
    }
    if (where.kind !== 'between') {
      const [from, to] = where.copy.at === 'away' ? [away, home] : [home, away];
      const isGivenUp = isRaised(found.record);
      if (where.kind === 'lost' && !isGivenUp) return;
      const { record } = from.snapshot;
      await this.replace(from, closedFor(isGivenUp ? raisedBy(record, found.record) : record, to), signal);
    }
    await this.find(signal);
  }

  /** After a restore of the store outside: brings it above what a person has given up. */
  private async raise(home: Copy, away: Copy, signal: AbortSignal): Promise<Copy> {
    const { record } = home.snapshot;
    return isRaised(record) ? this.replace(away, raisedBy(away.snapshot.record, record), signal) : away;
  }

  /** Looks at home first, and ends a move that was begun: whoever began it may be gone. */
  private async find(signal: AbortSignal, tries = TRIES): Promise<LedgerSnapshot | undefined> {
    const found = await this.options.home.read(signal);
    if (found === undefined) return undefined;
    const home = this.copyOf('home', found);
    this.id = found.id;
    const isOpen = found.record.successor === undefined;
    if (isOpen && this.sureOf === found.id) return this.show(home);
    const look = async (limited: AbortSignal) => ({ away: await this.lookAway(limited) });
    // The store outside need not be there while the ledger is at home.
    const looked = isOpen ? await this.briefly(signal, look) : await look(signal);
    if (looked !== undefined) this.sureOf = found.id;
    const where = locate(home, looked?.away);
    // A copy that is closed says so itself, and is not used.
    if (where.kind !== 'between') return this.show(where.copy);
    try {
      return this.show(await this.replace(where.copy, where.record, signal));
    } catch (error) {
      if (!(error instanceof LedgerConflict) || tries === 1) throw error;
      return this.find(signal, tries - 1);
    }
  }

  /** The operator reads the status off the Lease, and only that. */
  private async mirror(home: Copy, away: Copy, signal: AbortSignal): Promise<void> {
    const { moves, ...seen } = home.snapshot.record;
    const { moves: _of, ...record } = closedFor(away.snapshot.record, away);
    if (essenceOf(seen) === essenceOf(record)) return;
    await this.replace(home, { ...record, ...(moves !== undefined && { moves }) }, signal);
  }

  private async makeAway(home: Copy, signal: AbortSignal): Promise<Copy | undefined> {
    await this.outside(signal, (limited) => this.options.away.make(closedFor(home.snapshot.record, home), limited));
    return this.lookAway(signal);
  }

  private async lookAway(signal: AbortSignal): Promise<Copy | undefined> {
    const found = await this.outside(signal, (limited) => this.options.away.read(limited));
    return found === undefined ? undefined : this.copyOf('away', found);
  }

  private copyOf(at: Copy['at'], snapshot: LedgerSnapshot): Copy {
    const place = at === 'home' ? HOME : this.options.place;
    return { at, address: `${place} ${snapshot.id}`, snapshot };
  }

  private async replace(copy: Copy, record: LedgerRecord, signal: AbortSignal): Promise<Copy> {
    const write = (limited: AbortSignal) => this.options[copy.at].write(record, copy.snapshot, limited);
    const version = await (copy.at === 'away' ? this.outside(signal, write) : write(signal));
    return { ...copy, snapshot: { record, version, id: copy.snapshot.id } };
  }

  private show(copy: Copy): LedgerSnapshot {
    this.at = copy.at;
    this.copies.set(copy.snapshot.record, copy);
    return { ...copy.snapshot, id: this.id };
  }

  private async outside<T>(signal: AbortSignal, call: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { clock, place } = this.options;
    const limited = deadlineSignal(clock, { signal, timeoutMs: OUTSIDE_MS, what: place });
    try {
      return await unlessAborted(call(limited.signal), limited.signal);
    } catch (error) {
      if (error instanceof LedgerConflict) throw error;
      throw new OutsideError(error instanceof Error ? error.message : String(error), { cause: error });
    } finally {
      limited.dispose();
    }
  }

  private async briefly<T>(signal: AbortSignal, work: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> {
    const brief = deadlineSignal(this.options.clock, { signal, timeoutMs: BRIEF_MS, what: 'a brief look' });
    try {
      return await unlessAborted(work(brief.signal), brief.signal);
    } catch {
      return undefined;
    } finally {
      brief.dispose();
    }
  }
}

/** What the status of the resource is made from. Renewals change the rest, several times a second. */
function essenceOf({ epoch, holder, marks, successor }: LedgerRecord): string {
  return JSON.stringify([String(epoch), holder, successor, [...marks].map(([name, { high }]) => [name, String(high)])]);
}

export interface TendingOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly ledger: MovableLedger;
  readonly witness: Pick<Witness, 'tell'>;
  /** Why the ledger is not believed, if it is not. */
  readonly trouble: () => string | undefined;
}

const EVERY_MS = 2_000;
const TEND_MS = 10_000;
/** A busy machine misses an answer now and then. */
const TELL_AFTER = 3;

/** Tends the ledger until `signal` aborts, and tells the operator how it goes. Never rejects. */
export async function keepTending(
  { clock, random, ledger, witness, trouble }: TendingOptions,
  signal: AbortSignal,
): Promise<void> {
  let failures = 0;
  let isUsable = false;
  while (!signal.aborted) {
    const step = deadlineSignal(clock, { signal, timeoutMs: TEND_MS, what: 'the stores' });
    const sentence = await unlessAborted(ledger.tend(step.signal), step.signal).then(() => undefined, sentenceOf);
    step.dispose();
    failures = sentence === undefined ? 0 : failures + 1;
    const isTold = failures >= TELL_AFTER;
    isUsable = failures === 0 || (isUsable && !isTold);
    const usable = isUsable ? ledger.place : undefined;
    await witness.tell({ ledger: trouble(), store: isTold ? sentence : undefined, usable }, signal);
    // The replicas shall not all come at the same moment.
    await pause(clock, EVERY_MS * (0.75 + random() / 2), signal).catch(() => undefined);
  }
}

/** Only of the store outside: another replica may have been faster, and the API server is looked after by others. */
function sentenceOf(error: unknown): string | undefined {
  return error instanceof OutsideError ? error.message : undefined;
}
