import type { Logger } from '@sluice/runtime/telemetry';
import type { LedgerRecord } from '../core/record.ts';
import type { Floor, LedgerSnapshot } from '../core/regression-check.ts';
import { type Ledger, LedgerConflict, type LedgerStore } from '../ledger/ledger.ts';
import { furthest, noProgress, type Progress, progressOf, stopIfBehind, stopReason } from './safety-stop.ts';
import type { MarkCopy } from './state-directory.ts';

export interface GuardedLedgerOptions {
  readonly store: LedgerStore;
  readonly copy: MarkCopy;
  readonly log: Logger;
  readonly newNonce: () => string;
  /** How often the ledger must be read, in ms. By default, the allocator decides. */
  readonly pollMs?: number;
}

/**
 * The ledger of a standalone counter, with rollback detection. If a read finds the ledger behind what this process has
 * seen or what the state directory records, it marks the ledger itself as stopped. No process then issues numbers, even
 * after a restart, until a user runs `sluice-counter advance`.
 */
export class GuardedLedger implements Ledger {
  private readonly options: GuardedLedgerOptions;
  private known: Progress = noProgress;
  private ledgerId: string | undefined;
  private reason: string | undefined;

  constructor(options: GuardedLedgerOptions) {
    this.options = options;
  }

  /** The reason why the ledger is marked as stopped, as of the last read, or undefined if it is not stopped. */
  get stopReason(): string | undefined {
    return this.reason;
  }

  get pollMs(): number | undefined {
    return this.options.pollMs;
  }

  async read(signal: AbortSignal): Promise<LedgerSnapshot | undefined> {
    const { store, copy, log, newNonce } = this.options;
    // Compare the snapshot only with the progress known before the read began. Progress that this process observes
    // during the read may be newer than the snapshot.
    const { known } = this;
    const snapshot = await store.read(signal);
    if (snapshot === undefined) return undefined;
    if (snapshot.id !== this.ledgerId) {
      this.known = furthest(this.known, { epoch: 0n, highs: copy.load(snapshot.id) });
      this.ledgerId = snapshot.id;
      // Read again, because another process may have raised the marks in the state directory since the ledger was read.
      return this.read(signal);
    }
    const stopped = stopIfBehind(snapshot.record, known, newNonce());
    if (stopped === undefined) return this.observe(snapshot);
    try {
      return this.observe({ ...snapshot, record: stopped, version: await store.write(stopped, snapshot, signal) });
    } catch (error) {
      if (error instanceof LedgerConflict) return this.read(signal);
      // This process stops issuing numbers even though the write failed. Its next read retries the write.
      log.error(
        { err: error },
        'The ledger was rolled back, and this process cannot mark it as stopped. Other processes that share it may repeat numbers.',
      );
      this.reason = stopReason(stopped);
      return { ...snapshot, record: stopped };
    }
  }

  /**
   * Returns a floor with the current ledger ID and no high-water marks. The allocator therefore accepts a recreated
   * ledger, which is safe because `read` has already checked that ledger's high-water marks for a rollback.
   */
  async readFloor(): Promise<Floor | undefined> {
    if (this.ledgerId === undefined) return undefined;
    // The next read is compared with the reservations of the other processes that share the state directory.
    this.known = furthest(this.known, { epoch: 0n, highs: this.options.copy.load(this.ledgerId) });
    return { ledgerId: this.ledgerId, highWater: new Map() };
  }

  async write(record: LedgerRecord, over: LedgerSnapshot, signal: AbortSignal): Promise<string> {
    const version = await this.options.store.write(record, over, signal);
    this.observe({ record, version, id: over.id });
    return version;
  }

  /**
   * Reads the ledger once more before closing the store. If the ledger was just restored from a backup, this process's
   * memory may be the only evidence of the rollback, and a restart would discard it.
   */
  async close(): Promise<void> {
    await this.read(new AbortController().signal).catch(() => undefined);
    await this.options.store.close();
  }

  /** Saves increased high-water marks to the state directory before the caller can issue any newly reserved number. */
  private observe(snapshot: LedgerSnapshot): LedgerSnapshot {
    const progress = progressOf(snapshot.record);
    const hasRisen = [...progress.highs].some(([name, high]) => high > (this.known.highs.get(name) ?? 0n));
    const known = furthest(this.known, progress);
    if (hasRisen) this.options.copy.save(snapshot.id, known.highs, snapshot.record.defaultCounter);
    this.known = known;
    this.reason = stopReason(snapshot.record);
    return snapshot;
  }
}
