/**
 * The state of a connection: `silent` has sent no request yet, `idle` is waiting for the client, and `busy` is waiting
 * for the server. A `busy` connection is never evicted.
 */
export type ConnectionActivity = 'silent' | 'idle' | 'busy';

/** The properties of a connection that determine whether it keeps its slot. */
export interface LimitedConnection {
  readonly address: string;
  readonly standing: ConnectionActivity;
  /** Time of the client's last activity, in monotonic milliseconds. */
  readonly since: number;
}

/** Maximum number of connections, in total and per client address. */
export interface ConnectionCountLimits {
  readonly connections: number;
  readonly connectionsPerAddress: number;
}

/** Whether a new connection is admitted and, if so, which connection is evicted to make room for it. */
export type Placement<S> =
  | { readonly kind: 'admit'; readonly evicted: S | undefined }
  | { readonly kind: 'reject'; readonly full: 'all' | 'address' };

/** Grace period in milliseconds. A connection that has sent no request by then is among the first to be evicted. */
const GRACE_MS = 1_000;
/**
 * Number of eviction candidates selected per scan. In a connection flood, scanning all connections for each new one
 * would cost more than accepting it.
 */
const CANDIDATES_PER_SCAN = 32;

/**
 * Allocates the connection slots of one port fairly. When no slot is free, a new connection evicts one that is not
 * busy. Connections that never sent a request are evicted first, then those of the address with the most connections,
 * and among those the oldest. A client that opens sockets and leaves them unused therefore evicts its own, and clients
 * that send requests are still admitted.
 */
export class ConnectionLimiter<S extends LimitedConnection> implements Iterable<S> {
  private readonly limits: ConnectionCountLimits;
  private readonly admitted = new Set<S>();
  private readonly counts = new Map<string, number>();
  /**
   * `evictionQueue` caches the eviction candidates of the last scan. `scannedAddress` is the address that the scan was limited to, if any.
   */
  private evictionQueue: Candidate<S>[] = [];
  private scannedAddress: string | undefined;

  constructor(limits: ConnectionCountLimits) {
    this.limits = limits;
  }

  get size(): number {
    return this.admitted.size;
  }

  [Symbol.iterator](): IterableIterator<S> {
    return this.admitted[Symbol.iterator]();
  }

  add(connection: S): void {
    if (this.admitted.has(connection)) return;
    this.admitted.add(connection);
    this.counts.set(connection.address, this.countOf(connection.address) + 1);
  }

  delete(connection: S): void {
    if (!this.admitted.delete(connection)) return;
    const count = this.countOf(connection.address) - 1;
    if (count > 0) this.counts.set(connection.address, count);
    else this.counts.delete(connection.address);
  }

  countOf(address: string): number {
    return this.counts.get(address) ?? 0;
  }

  /**
   * Decides whether to admit a connection from `address` at `now`, in monotonic milliseconds. The caller performs the
   * eviction and adds the new connection.
   */
  place(address: string, now: number): Placement<S> {
    const { connections, connectionsPerAddress } = this.limits;
    const addressIsFull = this.countOf(address) >= connectionsPerAddress;
    if (!addressIsFull && this.size < connections) return { kind: 'admit', evicted: undefined };
    const evicted = this.nextToEvict(addressIsFull ? address : undefined, now);
    if (evicted !== undefined) return { kind: 'admit', evicted };
    return { kind: 'reject', full: addressIsFull ? 'address' : 'all' };
  }

  /** Returns the next connection to evict among those of `address`, or among all if `address` is undefined. */
  private nextToEvict(address: string | undefined, now: number): S | undefined {
    if (this.scannedAddress !== address) this.evictionQueue = [];
    this.scannedAddress = address;
    for (const isNew of [false, true]) {
      if (isNew) this.evictionQueue = this.scanForCandidates(address, now);
      for (let next = this.evictionQueue.shift(); next !== undefined; next = this.evictionQueue.shift()) {
        const { connection, since } = next;
        // Recheck the eviction candidate, because it may have received a request or closed since it was selected.
        if (connection.since === since && connection.standing !== 'busy' && this.admitted.has(connection))
          return connection;
      }
    }
    return undefined;
  }

  private scanForCandidates(address: string | undefined, now: number): Candidate<S>[] {
    const candidates: Candidate<S>[] = [];
    for (const connection of this.admitted) {
      const { standing, since } = connection;
      if (standing === 'busy' || (address !== undefined && connection.address !== address)) continue;
      const isUnused = standing === 'silent' && now - since >= GRACE_MS;
      candidates.push({ connection, since, isUnused, count: this.countOf(connection.address) });
    }
    return candidates.sort(compareForEviction).slice(0, CANDIDATES_PER_SCAN);
  }
}

interface Candidate<S> {
  readonly connection: S;
  readonly since: number;
  readonly isUnused: boolean;
  /** Number of connections from the same address. */
  readonly count: number;
}

function compareForEviction<S>(one: Candidate<S>, other: Candidate<S>): number {
  if (one.isUnused !== other.isUnused) return one.isUnused ? -1 : 1;
  return other.count - one.count || one.since - other.since;
}
