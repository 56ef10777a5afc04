import { HOME } from '@sluice/contract';
import type { Clock } from '@sluice/runtime/clock';
import {
  advancedBy,
  type Copy,
  closedFor,
  isAdvanced,
  isBehind,
  locate,
  MIRROR_NONCE,
  marksText,
} from '../core/ledger-location.ts';
import { CLOSED_FORMAT, type LedgerRecord, marksOf } from '../core/record.ts';
import { type Floor, LedgerRefused, type LedgerSnapshot } from '../core/regression-check.ts';
import { highestMarks } from '../core/value.ts';
import { withDeadline } from './deadline.ts';
import { type ExternalLedgerStore, ExternalStoreError, type Ledger, LedgerConflict } from './ledger.ts';

/** The copy of the ledger in the Kubernetes API, which also specifies the store that the ledger should be in. */
export interface HomeLedger extends Ledger {
  read(signal: AbortSignal): Promise<HomeSnapshot | undefined>;
}

export interface HomeSnapshot extends LedgerSnapshot {
  /** The name of the store that the operator wants the ledger to be in. */
  readonly destination: string;
  /** The key of the ledger in the external store, if the Lease records one. */
  readonly storeKey?: string | undefined;
  /** See `originKeys`. */
  readonly fixedSettings?: string | undefined;
  readonly hasAdoptedSettings?: boolean;
}

export interface MovableLedgerOptions {
  readonly clock: Clock;
  readonly home: HomeLedger;
  readonly away: ExternalLedgerStore;
  /** The name that `destination` uses for the `away` store. */
  readonly place: string;
  /** Called before each step of `tend`, which does nothing if it rejects. */
  readonly checkName?: (home: HomeSnapshot, signal: AbortSignal) => Promise<void>;
  /** Called instead of `checkName` if the Lease cannot be read. */
  readonly withoutHome?: (signal: AbortSignal) => Promise<void>;
}

/** The timeout for best-effort calls, which are not worth a long wait. */
const BEST_EFFORT_MS = 250;
const LAST_MIRROR_MS = 2_000;
const EXTERNAL_TIMEOUT_MS = 5_000;
const MAX_ATTEMPTS = 5;

/**
 * A ledger that can migrate between its Lease (`home`) and an external store (`away`) while numbers are being issued.
 * The whole record moves, including the holder, which keeps its numbers and its lease and finds the new location on its
 * next call. Every step is a compare-and-swap that any replica can perform or repeat after a crash.
 */
export class MovableLedger implements Ledger {
  private readonly options: MovableLedgerOptions;
  /** Where the ledger was last found. */
  private at: Copy['at'] = 'home';
  /**
   * The ID of the ledger Lease, set once this process has checked that the Lease was not restored from a backup that
   * predates a migration.
   */
  private verifiedHomeId = '';
  /** The ID of the Lease, which identifies the ledger in either store. */
  private id = '';
  private lostReason: string | undefined;
  private isClosed = false;
  /** Maps each ledger record to the copy of the ledger that it was read from or written to. */
  private readonly copies = new WeakMap<LedgerRecord, Copy>();

  constructor(options: MovableLedgerOptions) {
    this.options = options;
  }

  /** The name of the external store. */
  get place(): string {
    return this.options.place;
  }

  /** Why no copy of the ledger can be opened, as of the last call of `tend`, or undefined if one can. */
  get absenceReason(): string | undefined {
    return this.lostReason;
  }

  async read(signal: AbortSignal): Promise<LedgerSnapshot | undefined> {
    if (this.at === 'away') {
      const away = await this.readExternalCopy(signal);
      if (away !== undefined && away.snapshot.record.successor === undefined) return this.useCopy(away);
    }
    return this.find(signal);
  }

  async readFloor(signal: AbortSignal): Promise<Floor | undefined> {
    // A caller reads the floor to check for a rollback and does not trust cached state, so discard the cached location
    // of the ledger too.
    this.at = 'home';
    this.verifiedHomeId = '';
    const externalCopy = this.bestEffort(signal, (brief) => this.readExternalCopy(brief));
    const floor = await this.options.home.readFloor(signal);
    const record = (await externalCopy)?.snapshot.record;
    if (floor === undefined || record === undefined) return floor;
    // Include the external store's marks, because the API server's records may have been restored from a backup.
    return { ...floor, witnessed: highestMarks(floor.witnessed ?? new Map(), marksOf(record)) };
  }

  async write(record: LedgerRecord, over: LedgerSnapshot, signal: AbortSignal): Promise<string> {
    const copy = this.copies.get(over.record);
    if (copy === undefined)
      throw new Error('A ledger write must be based on a snapshot that was read from the same ledger.');
    return this.useCopy(await this.replace(copy, record, signal)).version;
  }

  /** First mirrors the numbers that this replica has returned, because no other replica may be left to do so. */
  async close(): Promise<void> {
    if (this.isClosed) return;
    this.isClosed = true;
    if (this.at === 'away')
      await this.bestEffort(new AbortController().signal, (brief) => this.tend(brief), LAST_MIRROR_MS);
    await Promise.all([this.options.home.close(), this.options.away.close()]);
  }

  /**
   * Performs the next step of a requested or unfinished migration, and mirrors an external ledger's state to the Lease.
   * Every replica must call it periodically.
   */
  async tend(signal: AbortSignal): Promise<void> {
    const found = await this.options.home.read(signal).catch(async (error: unknown) => {
      if (error instanceof LedgerRefused) this.lostReason = error.message;
      else await this.options.withoutHome?.(signal);
      throw error;
    });
    if (found === undefined) return;
    await this.options.checkName?.(found, signal);
    const home = this.copyOf('home', found);
    const isWantedAway = found.destination === this.options.place;
    // Create a closed copy of the ledger in the external store to prove in advance that the store is writable. This
    // does not start a migration.
    // A ledger that is to leave an emptied store needs a copy there too, to which an advance can be applied.
    const mayCreate = isWantedAway || (found.record.successor?.startsWith(`${this.options.place} `) ?? true);
    const away =
      (await this.readExternalCopy(signal)) ?? (mayCreate ? await this.createExternalCopy(home, signal) : undefined);
    if (away === undefined) return;
    // Do not migrate a record that a later release wrote, because the migration would overwrite its format version.
    if ([home, away].some(({ snapshot }) => snapshot.record.formatVersion > CLOSED_FORMAT)) return;
    const location = locate(home, away);
    const isOverridden = isAdvanced(found.record);
    const isLost = location.kind === 'lost' && !isOverridden;
    this.lostReason = isLost ? `${this.options.place} no longer has the ledger that was migrated to it` : undefined;
    if (isLost) return;
    if (location.kind === 'open' && (location.copy.at === 'away') === isWantedAway) {
      if (isWantedAway) await this.mirror(home, await this.applyAdvance(home, away, signal), signal);
      return;
    }
    if (location.kind !== 'between') {
      const [from, to] = location.copy.at === 'away' ? [away, home] : [home, away];
      const { record } = from.snapshot;
      await this.replace(from, closedFor(isOverridden ? advancedBy(record, found.record) : record, to), signal);
    }
    await this.find(signal);
  }

  /**
   * Applies a user's advance of the high-water marks to the external store, as needed after that store was restored.
   */
  private async applyAdvance(home: Copy, away: Copy, signal: AbortSignal): Promise<Copy> {
    const { record } = home.snapshot;
    const advanced = isAdvanced(record) ? advancedBy(away.snapshot.record, record) : away.snapshot.record;
    return advanced === away.snapshot.record ? away : this.replace(away, advanced, signal);
  }

  /**
   * Locates the ledger, starting at the Lease. Completes any unfinished migration, because the replica that began it
   * may have exited.
   */
  private async find(signal: AbortSignal, tries = MAX_ATTEMPTS): Promise<LedgerSnapshot | undefined> {
    const found = await this.options.home.read(signal);
    if (found === undefined) return undefined;
    const home = this.copyOf('home', found);
    this.id = found.id;
    const isOpen = found.record.successor === undefined;
    if (isOpen && this.verifiedHomeId === found.id) return this.useCopy(home);
    const readExternal = async (limited: AbortSignal) => ({ away: await this.readExternalCopy(limited) });
    // The external store may be unavailable while the ledger is open in the Lease.
    const external = isOpen ? await this.bestEffort(signal, readExternal) : await readExternal(signal);
    if (external !== undefined) this.verifiedHomeId = found.id;
    const location = locate(home, external?.away);
    // It is safe to return a copy that a migration has closed: its record names a successor, so the caller reserves no
    // numbers from it.
    if (location.kind !== 'between') return this.useCopy(location.copy);
    try {
      return this.useCopy(await this.replace(location.copy, location.record, signal));
    } catch (error) {
      if (!(error instanceof LedgerConflict) || tries === 1) throw error;
      return this.find(signal, tries - 1);
    }
  }

  /** Copies the external ledger's state to the Lease, which is the operator's only source for the status. */
  private async mirror(home: Copy, away: Copy, signal: AbortSignal): Promise<void> {
    const { moves, ...seen } = home.snapshot.record;
    const { moves: _of, ...record } = closedFor(away.snapshot.record, away);
    // The Lease is evidence of a rollback of the external store, so it is never lowered.
    if (isBehind(record, seen) || (statusFieldsOf(seen) === statusFieldsOf(record) && !isAdvanced(seen))) return;
    await this.replace(home, { ...record, nonce: MIRROR_NONCE, ...(moves !== undefined && { moves }) }, signal);
  }

  private async createExternalCopy(home: Copy, signal: AbortSignal): Promise<Copy | undefined> {
    await this.callExternalStore(signal, (limited) =>
      this.options.away.make(closedFor(home.snapshot.record, home), limited),
    );
    return this.readExternalCopy(signal);
  }

  private async readExternalCopy(signal: AbortSignal): Promise<Copy | undefined> {
    const found = await this.callExternalStore(signal, (limited) => this.options.away.read(limited));
    return found === undefined ? undefined : this.copyOf('away', found);
  }

  private copyOf(at: Copy['at'], snapshot: LedgerSnapshot): Copy {
    const place = at === 'home' ? HOME : this.options.place;
    return { at, address: `${place} ${snapshot.id}`, snapshot };
  }

  private async replace(copy: Copy, record: LedgerRecord, signal: AbortSignal): Promise<Copy> {
    const write = (limited: AbortSignal) => this.options[copy.at].write(record, copy.snapshot, limited);
    const version = await (copy.at === 'away' ? this.callExternalStore(signal, write) : write(signal));
    return { ...copy, snapshot: { record, version, id: copy.snapshot.id } };
  }

  private useCopy(copy: Copy): LedgerSnapshot {
    this.at = copy.at;
    this.copies.set(copy.snapshot.record, copy);
    return { ...copy.snapshot, id: this.id };
  }

  private async callExternalStore<T>(signal: AbortSignal, call: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { clock, place } = this.options;
    try {
      return await withDeadline(clock, { signal, timeoutMs: EXTERNAL_TIMEOUT_MS, what: place }, call);
    } catch (error) {
      if (error instanceof LedgerConflict) throw error;
      throw new ExternalStoreError(error instanceof Error ? error.message : String(error), { cause: error });
    }
  }

  private bestEffort<T>(
    signal: AbortSignal,
    work: (signal: AbortSignal) => Promise<T>,
    timeoutMs = BEST_EFFORT_MS,
  ): Promise<T | undefined> {
    const limit = { signal, timeoutMs, what: 'a best-effort ledger store call' };
    return withDeadline(this.options.clock, limit, work).catch(() => undefined);
  }
}

/** Serializes the fields that the operator depends on. Renewals change the others several times a second. */
function statusFieldsOf({ epoch, holder, marks, successor, unconfirmed }: LedgerRecord): string {
  return JSON.stringify([String(epoch), holder, successor, marksText(marks), unconfirmed]);
}
