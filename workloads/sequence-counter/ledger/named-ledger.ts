import { type NotReadyReason, STORE_KEY_PATTERN } from '@sluice/contract';
import type { Clock } from '@sluice/runtime/clock';
import { unlessAborted } from '@sluice/runtime/kube';
import type { Logger } from '@sluice/runtime/telemetry';
import { chooseStart, type EarlierLedger, isUnplaced } from '../core/ledger-name.ts';
import { CLOSED_FORMAT } from '../core/record.ts';
import { LedgerRefused, type LedgerSnapshot } from '../core/regression-check.ts';
import { withDeadline } from './deadline.ts';
import type { LeaseLedger } from './lease-ledger.ts';
import { type ExternalLedgerStore, ExternalStoreError, LedgerConflict, LedgerInUse } from './ledger.ts';
import { LedgerUse, sideRecord } from './ledger-use.ts';
import type { HomeLedger, HomeSnapshot } from './movable-ledger.ts';

export interface NamedLedgerOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly lease: LeaseLedger;
  /** Opens the object with this key in the external store. */
  readonly open: (key: string) => ExternalLedgerStore;
  /** The name of the external store. */
  readonly place: string;
  readonly name: string;
  /** The key to use unless the Lease records one. */
  readonly key: string;
}

interface FoundLedger {
  readonly key: string;
  readonly snapshot: LedgerSnapshot | undefined;
}

/** A name is stored as a closed ledger record whose successor lists the keys. No key contains a colon. */
const NAME_PREFIX = 'name:';
const KEYS_PREFIX = 'keys ';
/** Followed by the key of a ledger. See `LedgerUse`. */
const USE_PREFIX = 'use:';
const USE_TIMEOUT_MS = 5_000;
const OUTDATED = 'Waiting for the operator to restart this replica with the settings of the earlier ledger.';

/**
 * Connects a ledger Lease with the ledger of the same name in an external store, so that a counter continues after its
 * namespace or cluster was lost. `home` and `away` are the two copies for a `MovableLedger`.
 */
export class NamedLedger {
  /** The Lease. A ledger that has never been used can be read only after the store was searched for its name. */
  readonly home: HomeLedger;
  /** The ledger with the current `key`. */
  readonly away: ExternalLedgerStore;
  private readonly options: NamedLedgerOptions;
  private current: { readonly key: string; readonly store: ExternalLedgerStore };
  /** The state of the Lease for which the name is known to be recorded. */
  private recordedFor: string | undefined;
  private use: { readonly key: string; readonly record: LedgerUse } | undefined;
  /** The last state of the Lease with which this counter was admitted to the store. */
  private admitted: HomeSnapshot | undefined;
  /** Whether the configuration of this replica predates the settings that were found with an earlier ledger. */
  private isOutdated = false;

  constructor(options: NamedLedgerOptions) {
    this.options = options;
    this.current = { key: options.key, store: options.open(options.key) };
    this.home = { ...options.lease, read: (signal) => this.readHome(signal) };
    this.away = {
      read: async (signal) => this.usableStore().read(signal),
      make: async (record, signal) => this.usableStore().make(record, signal),
      write: async (record, over, signal) => this.usableStore().write(record, over, signal),
      close: async () => {
        await Promise.all([this.current.store.close(), this.use?.record.close()]);
      },
    };
  }

  get key(): string {
    return this.current.key;
  }

  /** Why this counter may not use the ledger, although its store works. */
  get notReadyReason(): NotReadyReason | undefined {
    return this.isOutdated ? 'AwaitingLedger' : this.use?.record.notReadyReason;
  }

  /** Rejects unless this counter may use the ledger with the current `key`. */
  async checkUse(): Promise<void> {
    this.usableStore();
    if (this.admitted === undefined) await this.readHome(new AbortController().signal);
  }

  /**
   * Renews the use of the ledger, and records its name. Rejects with `ExternalStoreError` if the ledger must not be
   * migrated to the store, because another one has its name. A ledger that is already there keeps working.
   */
  async tend(home: HomeSnapshot, signal: AbortSignal): Promise<void> {
    if (home.record.successor !== undefined) await this.hold(this.keyOf(home), home, signal);
    await this.checkName(home, signal);
  }

  /** Calls `tend` with the last known Lease while the API server is unavailable. */
  async renewUse(signal: AbortSignal): Promise<void> {
    const { admitted: home, use } = this;
    if (home?.record.successor !== undefined && use?.record.isHeldFor(home.id)) await this.tend(home, signal);
  }

  private async checkName(home: HomeSnapshot, signal: AbortSignal): Promise<void> {
    const { log, name } = this.options;
    if (this.recordedFor === this.stateOf(home)) return;
    const own = this.keyOf(home);
    const isInStore = home.record.successor !== undefined;
    const keys = await this.withName(signal, async (keys, setKeys) => {
      if (!keys.includes(own) && (keys.length === 0 || isInStore)) await setKeys([...keys, own]);
      return keys;
    }).catch((error: unknown) => {
      if (!isInStore) throw error;
      log.warn({ err: error }, `Cannot record the ledger name ${name} in the store. Retrying.`);
    });
    if (keys === undefined) return;
    const other = keys.find((key) => key !== own);
    if (other !== undefined) {
      const message = `The name ${name} already belongs to the ledger ${other} in the store. Set spec.store.ledgerName to a new name.`;
      if (!isInStore) throw new ExternalStoreError(message);
      log.warn({ failing: 'ledger name' }, message);
    }
    this.recordedFor = this.stateOf(home);
  }

  private async readHome(signal: AbortSignal): Promise<HomeSnapshot | undefined> {
    const { lease, log, name, place } = this.options;
    const before = this.current;
    const home = await lease.read(signal);
    if (home === undefined) return undefined;
    // Responses can overtake each other, and an older one must not switch back to the key from before an adoption.
    if (this.current !== before) return this.readHome(signal);
    const key = this.keyOf(home);
    this.isOutdated = home.hasAdoptedSettings === true && key !== this.options.key;
    if (this.isOutdated) throw new Error(OUTDATED);
    this.useKey(key);
    const mayAdopt = isUnplaced(home.record) && this.recordedFor !== this.stateOf(home);
    try {
      if (!mayAdopt) return await this.admit(home, signal);
      const earlier = await this.findEarlier(home, signal);
      if (earlier === undefined) {
        this.recordedFor = this.stateOf(home);
        return await this.admit(home, signal);
      }
      const settings = await this.hold(earlier.key, home, signal, earlier.snapshot?.version ?? '');
      const fixedSettings = settings === home.fixedSettings ? undefined : settings;
      // The nonce stays empty, so the earlier ledger is raised to the marks of the Lease as in an advance.
      const successor = `${place} ${earlier.snapshot?.id ?? ''}`;
      // The count of migrations continues, or a closed copy in a former store could later count as the newest.
      const moves = Math.max(0, (earlier.snapshot?.record.moves ?? 0) - 1);
      const record = { ...home.record, formatVersion: CLOSED_FORMAT, successor, ...(moves > 0 && { moves }) };
      await lease.adopt(record, home, { storeKey: earlier.key, destination: place, fixedSettings }, signal);
      log.info({ key: earlier.key }, `Continuing the earlier ledger named ${name}.`);
    } catch (error) {
      // A conflict means that another replica was faster.
      if (!(error instanceof LedgerConflict)) throw error;
    }
    return this.readHome(signal);
  }

  private async admit(home: HomeSnapshot, signal: AbortSignal): Promise<HomeSnapshot> {
    const key = this.keyOf(home);
    if (home.record.successor === undefined) this.use?.record.leave();
    else if (!this.useOf(key).isHeldFor(home.id)) await this.hold(key, home, signal);
    this.admitted = home;
    return home;
  }

  private async hold(
    key: string,
    { id: user, fixedSettings }: HomeSnapshot,
    signal: AbortSignal,
    foundVersion?: string,
  ): Promise<string | undefined> {
    const { clock, place } = this.options;
    const use = this.useOf(key);
    const call = (limited: AbortSignal) => use.hold({ user, fixedSettings, foundVersion }, limited);
    return withDeadline(clock, { signal, timeoutMs: USE_TIMEOUT_MS, what: place }, call).catch(rethrowAsStoreError);
  }

  private useOf(key: string): LedgerUse {
    if (this.use?.key !== key) {
      void this.use?.record.close();
      // A store that has lost the renewals may have lost the name too, which another cluster would then take.
      const forgetName = (): void => {
        this.recordedFor = undefined;
      };
      this.use = { key, record: new LedgerUse(this.options.clock, this.options.open(USE_PREFIX + key), forgetName) };
    }
    return this.use.record;
  }

  private usableStore(): ExternalLedgerStore {
    const obstacle = this.isOutdated ? OUTDATED : this.use?.record.obstacle;
    if (obstacle !== undefined) throw new LedgerInUse(obstacle);
    return this.current.store;
  }

  /** Returns the earlier ledger to continue, or takes the name. Rejects with `LedgerRefused` if neither is safe. */
  private findEarlier(home: HomeSnapshot, signal: AbortSignal): Promise<FoundLedger | undefined> {
    const { name } = this.options;
    const own = this.keyOf(home);
    return this.withName(signal, async (keys, setKeys) => {
      if (keys.includes(own)) return undefined;
      const found = new Map<string, LedgerSnapshot | undefined>();
      for (const key of keys) found.set(key, await this.withStore(key, (store) => store.read(signal)));
      // A name may also be a key, which is how a user selects a ledger that has no name or an ambiguous one.
      if (keys.length === 0 && name !== own && STORE_KEY_PATTERN.test(name)) {
        const snapshot = await this.withStore(name, (store) => store.read(signal));
        if (snapshot !== undefined) found.set(name, snapshot);
      }
      const earlier: EarlierLedger[] = [...found].map(([key, snapshot]) => ({ key, record: snapshot?.record }));
      const start = chooseStart(home.record, name, earlier);
      if (start.kind === 'stop') throw new LedgerRefused(start.reason);
      if (start.kind === 'continue') return { key: start.key, snapshot: found.get(start.key) };
      await setKeys([own]);
      return undefined;
    });
  }

  /** Calls `use` with the keys that have the name, and a function that replaces them by compare-and-swap. */
  private async withName<T>(
    signal: AbortSignal,
    use: (keys: readonly string[], setKeys: (keys: readonly string[]) => Promise<void>) => Promise<T>,
  ): Promise<T> {
    const call = this.withStore(NAME_PREFIX + this.options.name, async (store) => {
      const snapshot = await store.read(signal);
      const keys = snapshot?.record.successor?.slice(KEYS_PREFIX.length).split(' ') ?? [];
      return use(keys, async (next) => {
        const successor = KEYS_PREFIX + next.join(' ');
        const record = sideRecord({ nonce: successor, successor });
        await (snapshot ? store.write(record, snapshot, signal) : store.make(record, signal));
      });
    });
    return unlessAborted(call, signal).catch(rethrowAsStoreError);
  }

  private async withStore<T>(key: string, use: (store: ExternalLedgerStore) => Promise<T>): Promise<T> {
    const store = this.options.open(key);
    try {
      return await use(store);
    } finally {
      await store.close();
    }
  }

  private keyOf(home: HomeSnapshot): string {
    return home.storeKey ?? this.options.key;
  }

  private useKey(key: string): void {
    if (key === this.key) return;
    void this.current.store.close();
    this.current = { key, store: this.options.open(key) };
  }

  /** A restore that keeps the renewals but not the name also loses writes of the ledger, which ends with a new epoch. */
  private stateOf(home: HomeSnapshot): string {
    const { id, record } = home;
    return JSON.stringify([id, this.keyOf(home), record.successor, record.successor && String(record.epoch)]);
  }
}

function rethrowAsStoreError(error: Error): never {
  if (error instanceof LedgerConflict || error instanceof LedgerRefused) throw error;
  throw new ExternalStoreError(error.message, { cause: error });
}
