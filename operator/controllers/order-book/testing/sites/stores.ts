import type { Clock } from '@sluice/runtime/clock';
import { decodeRecord } from '../../../../../workloads/order-book/backup/ownership/record.ts';
import { MemoryTarget } from '../../../../../workloads/order-book/backup/testing/memory-target.ts';

export const BUCKET = 'books';
/** The destination of one-way replication from `BUCKET`. */
export const REPLICA_BUCKET = 'books-replica';

const REPLICATION_MS = 4_000;

/** The last write of an object. `owner` is the UID of the OrderBook whose pod made it. */
interface Write {
  readonly atMs: number;
  readonly owner: string | undefined;
}

/** The objects under one prefix of a bucket. */
export class Store extends MemoryTarget {
  /** The last write under each name, including those of objects that have since been deleted. */
  readonly writes = new Map<string, Write>();
  private readonly clock: Clock;
  private replica: Store | undefined;

  constructor(url: string, clock: Clock) {
    super(url);
    this.clock = clock;
  }

  /** Records a write that has just taken effect, and starts its replication. */
  written(name: string, owner: string | undefined): void {
    this.writes.set(name, { atMs: this.clock.monotonic(), owner });
    const { replica } = this;
    const content = this.objects.get(name);
    if (replica === undefined || content === undefined) return;
    this.clock.setTimer(REPLICATION_MS, () => replica.receive(name, content, owner));
  }

  /** As in S3, replication overwrites objects, ignores conditions and propagates no deletions. */
  replicateTo(replica: Store): void {
    this.replica = replica;
    for (const [name, content] of this.objects) replica.receive(name, content, this.writes.get(name)?.owner);
  }

  /** The directories of the backup histories, as `<namespace>/<name>/<history>`. */
  get histories(): string[] {
    return [...new Set(this.names().flatMap((name) => /^[^/]+\/[^/]+\/[^/]+(?=\/)/.exec(name) ?? []))];
  }

  /** The names of the objects that make up ownership records. */
  get records(): string[] {
    return this.names('/ownership-');
  }

  /** The directories of the histories that the current ownership records show as closed. */
  get fenced(): string[] {
    const newest = new Map(this.records.map((name) => [name.replace(/\d+$/, ''), name]));
    const records = [...newest.values()].map((name) =>
      decodeRecord(Buffer.from(this.objects.get(name) ?? []).toString()),
    );
    const entries = records.flatMap((record) => (typeof record === 'string' ? [] : record.histories));
    return entries.filter(({ fence }) => fence !== undefined).map(({ folder }) => folder);
  }

  erase(names: readonly string[]): void {
    for (const name of names) this.objects.delete(name);
  }

  private receive(name: string, content: Uint8Array, owner: string | undefined): void {
    this.objects.set(name, content);
    this.written(name, owner);
  }
}

/** The object stores that both sites can reach. Every URL has its own store, which starts empty. */
export class Stores {
  private readonly byUrl = new Map<string, Store>();
  private readonly clock: Clock;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  get all(): Store[] {
    return [...this.byUrl.values()];
  }

  at(url: string): Store {
    const known = this.byUrl.get(url);
    if (known !== undefined) return known;
    const store = new Store(url, this.clock);
    this.byUrl.set(url, store);
    const source = url.replace(`//${REPLICA_BUCKET}/`, `//${BUCKET}/`);
    if (source !== url) this.at(source).replicateTo(store);
    return store;
  }
}

/** Returns the last command in the snapshots and segments among `names`. */
export function lastCommandIn(names: readonly string[]): number {
  return Math.max(0, ...names.map((name) => Number(/\/(?:snapshot|log-\d+)-(\d+)/.exec(name)?.[1] ?? 0)));
}
