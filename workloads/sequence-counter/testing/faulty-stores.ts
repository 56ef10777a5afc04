import type { LedgerRecord } from '../core/record.ts';
import type { Floor, LedgerSnapshot } from '../core/regression-check.ts';
import { larger } from '../core/value.ts';
import { SimulatedStore } from './simulated-store.ts';
import type { Timeline } from './timeline.ts';

/** The store that holds the ledger in `simulate`, with the faults that it suffers. */
export class FaultyStore {
  private readonly timeline: Timeline;
  private readonly lags: boolean;
  private readonly store = new SimulatedStore();
  private history: LedgerSnapshot[] = [];
  private readonly staleReads = new WeakSet<LedgerSnapshot>();
  private restoredAt = Number.NEGATIVE_INFINITY;

  /** If `lags` is true, the store occasionally violates its contract and returns a stale version. */
  constructor(record: LedgerRecord, timeline: Timeline, lags: boolean) {
    this.store.make(record);
    this.timeline = timeline;
    this.lags = lags;
  }

  /** The ms since the store last lost writes. */
  get sinceLossMs(): number {
    return this.timeline.now() - this.restoredAt;
  }

  read(): LedgerSnapshot | undefined {
    const previous = this.history.at(-1);
    const isStale = this.lags && previous !== undefined && this.timeline.random() < 0.02;
    if (isStale) this.staleReads.add(previous);
    return isStale ? previous : this.store.read();
  }

  /** Whether `read` has returned this snapshot in place of a newer one. */
  isStale(snapshot: LedgerSnapshot | undefined): boolean {
    return snapshot !== undefined && this.staleReads.has(snapshot);
  }

  write(record: LedgerRecord, over: LedgerSnapshot): string | undefined {
    const before = this.store.backUp();
    const version = this.store.write(record, over);
    if (version !== undefined && before !== undefined) this.history.push(before);
    return version;
  }

  /** Fails over to a standby that lacks up to `writes` of the last writes. */
  failOver(writes: number): void {
    const index = Math.max(this.history.length - writes, 0);
    const stale = this.history[index];
    if (stale === undefined) return;
    this.history = this.history.slice(0, index);
    this.loseWrites(stale);
  }

  /** Restores a dump of any age. */
  restoreDump(): void {
    this.failOver(1 + Math.floor(this.timeline.random() * this.history.length));
  }

  /** Empties the store, and creates the ledger again. */
  recreate(record: LedgerRecord): void {
    this.history = [];
    this.loseWrites(undefined);
    this.store.make(record);
  }

  private loseWrites(backup: LedgerSnapshot | undefined): void {
    this.store.restore(backup);
    this.restoredAt = this.timeline.now();
  }
}

/** The replicas' own Leases. They are the only record outside the ledger, because the status may lag by ten seconds. */
export class ReplicaLeases {
  private readonly marksByPod = new Map<string, Map<string, bigint>>();

  get floor(): Floor {
    return { highWater: new Map(), witnessed: this.highestExcept(undefined) };
  }

  /** Raises the marks in the Lease of `pod`, and returns those that it had before. */
  raise(pod: string, marks: ReadonlyMap<string, bigint>): ReadonlyMap<string, bigint> {
    const before = this.marksByPod.get(pod) ?? new Map<string, bigint>();
    const after = new Map(before);
    for (const [name, high] of marks) after.set(name, larger(high, before.get(name) ?? 0n));
    this.marksByPod.set(pod, after);
    return before;
  }

  highestExcept(excludedPod: string | undefined): Map<string, bigint> {
    const highest = new Map<string, bigint>();
    for (const [pod, marks] of this.marksByPod) {
      if (pod === excludedPod) continue;
      for (const [name, high] of marks) highest.set(name, larger(high, highest.get(name) ?? 0n));
    }
    return highest;
  }
}
