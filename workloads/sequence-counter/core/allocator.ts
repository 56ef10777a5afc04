import { type Claim, claimOf, EPOCH_MARK, isContested } from './claim.ts';
import { type BatchState, Confirmations } from './confirmations.ts';
import { type Identity, identityText } from './identity.ts';
import type { Instant } from './lease-clock.ts';
import { Pool, type PoolLimits } from './pool.ts';
import {
  type Author,
  acquire,
  type CounterConfig,
  type Demand,
  endOf,
  type HolderEndpoint,
  type LedgerRecord,
  release,
  remainingNumbers,
  renew,
  reserveOnly,
} from './record.ts';
import { type Floor, type LedgerSnapshot, newMemory, regression, remember } from './regression-check.ts';
import { type Heartbeat, rosterOf } from './roster.ts';
import { Succession } from './succession.ts';
import { initialTerms, type LeaseTerms, Tenure, type TenureOptions } from './tenure.ts';
import { larger, type Marks, type Range } from './value.ts';

/**
 * The ordering guarantee of a counter. With `Unique`, every process reserves its own blocks. With `Strict`, only the
 * current holder's blocks are in use. `Confirmed` is like `Strict`, but the holder returns a number only after the
 * ledger has confirmed that it is still the holder.
 */
export type Ordering = 'Unique' | 'Strict' | 'Confirmed';

export interface AllocatorOptions {
  readonly ordering: Ordering;
  readonly identity: Identity;
  readonly endpoint?: HolderEndpoint;
  readonly counters: readonly CounterConfig[];
  /** How long other replicas wait for an unresponsive holder, in ms. `Unique` has no holder. */
  readonly leaseMs: number;
  /** How long the holder serves without the store, in ms. If it is set, `heartbeat` must be called. See `Tenure`. */
  readonly outageMs?: number;
  readonly pool: PoolLimits;
  /** Returns a string that is unique across all writes. */
  readonly newNonce: () => string;
  /** Called for each block that this process may start issuing. Its unused part may later be returned to the ledger. */
  readonly onBlock?: (counter: string, block: Range, epoch: bigint) => void;
}

/** The next action for the driver, which performs it and reports the result. Only one read or write runs at a time. */
export type AllocatorAction =
  | { readonly kind: 'read'; readonly withFloor: boolean }
  | { readonly kind: 'write'; readonly record: LedgerRecord; readonly over: LedgerSnapshot }
  /** Record the claim's marks outside the store and read the others. Call `next` again without waiting for the result. */
  | { readonly kind: 'claim'; readonly claim: Claim }
  /** Wait until this monotonic time (ms), unless a result or new demand is reported first. */
  | { readonly kind: 'wait'; readonly until: number };

export type TakeResult =
  /**
   * The numbers were taken. If `low` is true, more should be reserved. If `batch` is set, the numbers may be returned
   * to the client only when `stateOf` reports that batch as confirmed, and never if it is void. If `low` is true or
   * `batch` is set, call `next` soon.
   */
  | {
      readonly kind: 'taken';
      readonly ranges: readonly Range[];
      readonly epoch: bigint;
      readonly low: boolean;
      readonly batch?: number;
    }
  /** More numbers must be reserved first. Request them with `want`. */
  | { readonly kind: 'refill' }
  /** This process cannot issue numbers, because another process holds the ledger or none has acquired it yet. */
  | { readonly kind: 'elsewhere' }
  | { readonly kind: 'exhausted' }
  | { readonly kind: 'regressed'; readonly reason: string };

interface KnownLedger extends LedgerSnapshot {
  /** The monotonic time (ms) at which this process first saw the holder's latest write. */
  readonly changedAt: number;
  /**
   * Whether the snapshot was also checked against the floor: the lower bound on the ledger's state that is recorded
   * outside the ledger, including in the resource's status.
   */
  readonly floorChecked: boolean;
}

interface Write {
  readonly kind: 'write';
  readonly purpose: 'acquire' | 'renew' | 'reserve' | 'release' | 'join';
  readonly sentAt: Instant;
  readonly over: LedgerSnapshot;
  readonly record: LedgerRecord;
  readonly blocks: ReadonlyMap<string, Range>;
  /** The last batch of taken numbers that may be returned to clients if this write succeeds (`Confirmed` ordering). */
  readonly confirms: number;
}

interface Read {
  readonly kind: 'read';
  readonly withFloor: boolean;
  readonly sentAt: Instant;
  readonly confirms: number;
}

interface Counter {
  readonly config: CounterConfig;
  readonly pool: Pool;
  /** How many numbers pending requests are waiting for. */
  waiting: number;
  /** The high-water mark after the reservation of the pool's last block. */
  high: bigint;
  /** The first value after that block. It is below `high` only at the end of the counter's range. */
  end: bigint;
}

interface PendingClaim {
  readonly claim: Claim;
  /** The monotonic time (ms) of the next attempt, or infinity while one is in flight. */
  dueAt: number;
}

/** The minimum interval between the ledger reads that confirm the holder's lease under `Confirmed` ordering. */
const CONFIRM_MS = 10;
const MAX_POLL_MS = 500;
const VACANT_POLL_MS = 50;
const IDLE_POLL_MS = 10_000;
/**
 * The final check before a takeover needs several reads, so it starts this long before the lease expires. If the holder
 * renews after those reads, the takeover's write fails.
 */
const PREPARE_MS = 400;
const FIRST_RETRY_MS = 50;
const MAX_RETRY_MS = 1_000;
/** A block is at most this fraction of the numbers below `max`, so that a crash does not use up a small range. */
const BLOCKS_PER_RANGE = 16n;

/**
 * Decides which numbers a process may issue and which ledger operations it must perform. It does no I/O and reads no
 * clock: the driver passes in the monotonic and wall-clock times and performs what `next` returns, so a test can replay
 * any interleaving.
 *
 * Numbers are issued only from blocks that this process reserved by compare-and-swap and then claimed (see `Claim`).
 * Clocks affect only ordering and availability.
 */
export class Allocator {
  /** The identity of this process in the ledger. */
  readonly self: string;
  readonly succession: Succession;
  private readonly options: AllocatorOptions;
  private readonly tenureOptions: TenureOptions;
  private readonly counters: Map<string, Counter>;
  private readonly memory = newMemory();
  private known: KnownLedger | undefined;
  /** Whether `known` may be stale, so that the ledger must be read before the next decision. */
  private outdated = true;
  /** The store call in flight. */
  private callInFlight: Read | Write | undefined;
  /** A write with an unknown outcome, which the next read resolves. */
  private unresolvedWrite: Write | undefined;
  private pendingClaim: PendingClaim | undefined;
  /** Whether the last action was a read that checked the ledger against the floor. */
  private isJustChecked = false;
  private tenure: Tenure | undefined;
  /** The nonce of the write that last acquired or renewed the lease. */
  private leaseNonce = '';
  /** The epoch in which the pooled numbers were reserved, or undefined before the ledger is acquired. */
  private epoch: bigint | undefined;
  /** The highest epoch that any process has claimed, according to the floor. */
  private claimedEpoch = 0n;
  private readonly confirmations = new Confirmations();
  private confirmAt = 0;
  private refusalReason: string | undefined;
  /** Whether the last store call found the store unavailable. */
  private isOutage = false;
  /** The monotonic time (ms) at which a store call or a claim last failed. */
  private failedAt = Number.NEGATIVE_INFINITY;
  private stopping = false;
  private isReleased = false;
  private pollAt = 0;
  private retryAt = 0;
  private retryMs = FIRST_RETRY_MS;

  constructor(options: AllocatorOptions) {
    this.options = options;
    this.self = identityText(options.identity);
    this.tenureOptions = { self: this.self, leaseMs: options.leaseMs, outageMs: options.outageMs ?? 0 };
    this.succession = new Succession(options.identity, options.leaseMs);
    this.counters = new Map(
      options.counters.map((config) => [
        config.name,
        { config, pool: new Pool(config.step, options.pool), waiting: 0, high: 0n, end: 0n },
      ]),
    );
  }

  /**
   * Takes `count` numbers, all or none. Read `now` freshly for each request, because a process that resumes from a
   * pause handles queued requests before any timer fires.
   */
  take(name: string, count: number, now: Instant): TakeResult {
    const counter = this.counters.get(name);
    if (counter === undefined) throw new Error(`Counter ${name} is not configured.`);
    if (this.refusalReason !== undefined) return { kind: 'regressed', reason: this.refusalReason };
    if (!this.mayIssue(now)) return { kind: 'elsewhere' };
    const ranges = counter.pool.take(count, now.monotonic);
    if (ranges === undefined || this.epoch === undefined) {
      return { kind: this.isFullyReserved(counter) ? 'exhausted' : 'refill' };
    }
    const taken = {
      kind: 'taken',
      ranges,
      epoch: this.epoch,
      low: counter.pool.low || counter.pool.isShort(now.monotonic),
    } as const;
    return this.options.ordering === 'Confirmed' ? { ...taken, batch: this.confirmations.join() } : taken;
  }

  /** Reports whether the numbers of a batch may be returned to clients. */
  stateOf(batch: number): BatchState {
    return this.confirmations.stateOf(batch);
  }

  /** Sets the total count of a counter's numbers that requests are waiting for. The next reservation covers them. */
  want(name: string, total: number): void {
    const counter = this.counters.get(name);
    if (counter !== undefined) counter.waiting = total;
  }

  /**
   * Returns the next action. The driver calls it after reporting a result, when a `wait` ends, and when `take` could
   * not serve a request.
   */
  next(now: Instant): AllocatorAction {
    const pending = this.pendingClaim;
    if (pending !== undefined && now.monotonic >= pending.dueAt) {
      pending.dueAt = Number.POSITIVE_INFINITY;
      return { kind: 'claim', claim: pending.claim };
    }
    const action = this.nextStoreCall(now);
    this.isJustChecked = false;
    if (action.kind !== 'wait' || pending === undefined) return action;
    return { kind: 'wait', until: Math.min(action.until, pending.dueAt) };
  }

  /** Reports that the claim's marks are recorded. `others` are the highest marks that other processes have recorded. */
  claimDone(claim: Claim, others: Marks, now: Instant): void {
    if (this.pendingClaim?.claim !== claim) return;
    this.pendingClaim = undefined;
    if (!isContested(claim, others)) {
      this.refill(claim, now);
      return;
    }
    this.outdated = true;
    if (this.tenure !== undefined) this.dropLeaseAndNumbers();
  }

  /** Reports that the claim could not be recorded or compared. */
  claimFailed(claim: Claim, now: Instant): void {
    if (this.pendingClaim?.claim !== claim) return;
    this.failedAt = now.monotonic;
    if (this.stopping) this.pendingClaim = undefined;
    else this.pendingClaim.dueAt = now.monotonic + MAX_RETRY_MS;
  }

  /**
   * Returns the heartbeat for the connected `peers` (see `Tenure.connect`), or undefined if this process is not the
   * holder. Call it every `HEARTBEAT_MS`, and `next` afterward.
   */
  heartbeat(peers: readonly string[], now: Instant): Heartbeat | undefined {
    const { tenure, tenureOptions } = this;
    if (tenure === undefined || tenureOptions.outageMs === 0) return undefined;
    tenure.connect(peers, now);
    if (this.isBridging) tenure.bridgeOutage(now);
    const needsStore = this.options.ordering === 'Confirmed';
    const isDry = [...this.counters.values()].some(({ pool, waiting }) => waiting > pool.left);
    const hasFailed = now.monotonic < this.failedAt + tenureOptions.leaseMs;
    return { members: tenure.required, isStuck: hasFailed && (needsStore || isDry || !this.mayIssue(now)) };
  }

  /** Returns whether this process answers the holder's heartbeat with a promise. */
  promise(heartbeat: Heartbeat, now: Instant): boolean {
    return this.known !== undefined && this.succession.promise(heartbeat, this.known.record, !this.isOutage, now);
  }

  /** Reports a promise for the heartbeat that was sent at `sentAt`. */
  promised(identity: string, sentAt: Instant): void {
    this.tenure?.promised(identity, sentAt);
  }

  private nextStoreCall(now: Instant): AllocatorAction {
    if (this.callInFlight !== undefined) return { kind: 'wait', until: Number.POSITIVE_INFINITY };
    if (this.tenure?.isOver(now)) this.dropLeaseAndNumbers();
    if (now.monotonic < this.retryAt) return { kind: 'wait', until: this.retryAt };
    // The store may return with lost writes, or a user may abandon it. Only the records outside it reveal either.
    if (this.isBridging) return this.read(true, now);
    if (this.known === undefined || this.outdated) return this.read(this.tenure === undefined, now);
    if (this.refusalReason !== undefined) return this.read(true, now);
    if (this.options.ordering === 'Unique') return this.nextUnique(this.known, now);
    return this.tenure ? this.nextAsHolder(this.tenure, this.known, now) : this.nextAsFollower(this.known, now);
  }

  readDone(snapshot: LedgerSnapshot | undefined, floor: Floor | undefined, now: Instant): void {
    const { withFloor, sentAt, confirms } = this.finishRead();
    this.outdated = false;
    this.retryMs = FIRST_RETRY_MS;
    const unresolvedWrite = this.unresolvedWrite;
    this.unresolvedWrite = undefined;
    const problem =
      snapshot === undefined
        ? 'the ledger is missing'
        : regression(snapshot, this.memory, floor, this.options.counters);
    this.pollAt = now.monotonic + this.pollMs(snapshot);
    if (snapshot === undefined || problem !== undefined) {
      this.stopIssuing(problem, now);
      return;
    }
    this.refusalReason = undefined;
    this.isJustChecked = withFloor;
    this.claimedEpoch = larger(this.claimedEpoch, floor?.witnessed?.get(EPOCH_MARK) ?? 0n);
    remember(snapshot, this.memory);
    const wasApplied = unresolvedWrite !== undefined && snapshot.record.nonce === unresolvedWrite.record.nonce;
    this.updateKnownLedger(snapshot, withFloor || (this.holds(now) && (wasApplied || this.wasChecked(snapshot))), now);
    if (wasApplied) this.onWriteApplied(unresolvedWrite);
    if (this.tenure === undefined) return;
    if (!this.showsLease(snapshot.record)) {
      this.dropLeaseAndNumbers();
      return;
    }
    this.tenure.read(snapshot.record, sentAt, withFloor, now);
    if (withFloor || this.holds(now)) this.confirmations.confirm(confirms);
  }

  /** Reports that a read showed that the ledger must not be used. No numbers are issued until a later read succeeds. */
  readRefused(reason: string, now: Instant): void {
    this.finishRead();
    this.unresolvedWrite = undefined;
    this.stopIssuing(reason, now);
  }

  /** `isRejected` means that the store is available, but does not accept this process. */
  readFailed(now: Instant, isRejected = false): void {
    this.finishRead();
    this.backOff(now, isRejected);
  }

  /** Reports that the write succeeded and that the ledger now has this version. */
  writeDone(version: string, now: Instant): void {
    const write = this.finishWrite();
    this.retryMs = FIRST_RETRY_MS;
    const snapshot = { record: write.record, version, id: write.over.id };
    remember(snapshot, this.memory);
    this.updateKnownLedger(snapshot, write.purpose !== 'join', now);
    this.onWriteApplied(write);
  }

  /**
   * Reports that the store rejected the write because the ledger had changed. The next read shows who changed it: an
   * HTTP client may have sent the write twice, in which case the write conflicted with itself.
   */
  writeConflict(): void {
    this.unresolvedWrite = this.finishWrite();
    this.outdated = true;
  }

  /**
   * Reports that the write got no response. It may have been applied, or may still be. Its numbers stay unused until a
   * read confirms it.
   */
  writeUnknown(now: Instant, isRejected = false): void {
    this.writeConflict();
    this.backOff(now, isRejected);
  }

  /** Reports that the holder has released the ledger and chosen this process as its successor. */
  invite(): void {
    this.succession.isInvited = true;
    this.nudge();
  }

  /** Makes the next poll or retry due immediately. Call it when the holder's state may have changed. */
  nudge(): void {
    this.pollAt = 0;
    this.retryAt = 0;
  }

  /** Stops issuing numbers and starts releasing the ledger. */
  stop(): void {
    this.stopping = true;
  }

  /** Whether `stop` has completed, so that nothing is left to release. */
  get released(): boolean {
    return this.isReleased;
  }

  view(now: Instant): AllocatorView {
    const record = this.known?.record;
    return {
      holds: this.holds(now),
      deadlineInMs: this.tenure && this.tenure.deadline - now.monotonic,
      refusalReason: this.refusalReason,
      record,
      seenMarks: this.memory.highs,
      isExhausted:
        this.mayIssue(now) &&
        [...this.counters.values()].every((one) => one.pool.left === 0 && this.isFullyReserved(one)),
      reservedNumbers: new Map([...this.counters].map(([name, { pool }]) => [name, pool.left])),
    };
  }

  private stopIssuing(reason: string | undefined, now: Instant): void {
    this.refusalReason = reason;
    this.dropLeaseAndNumbers();
    this.known = undefined;
    this.retryAt = now.monotonic + MAX_RETRY_MS;
  }

  /** Whether this process is a holder that continues although its last store call found the store unavailable. */
  private get isBridging(): boolean {
    const mayBridge = this.options.ordering === 'Strict' && this.tenureOptions.outageMs > 0;
    return mayBridge && this.isOutage && this.tenure !== undefined;
  }

  private holds(now: Instant): boolean {
    return this.tenure?.isExclusive(now) === true;
  }

  /**
   * Whether the ledger still shows this process's lease. Another process may have taken over despite the lease, or a
   * release by this process may have been applied after all.
   */
  private showsLease({ holder, epoch, nonce }: LedgerRecord): boolean {
    if (holder !== this.self || epoch !== this.epoch) return false;
    // An earlier renewal confirms nothing, because the store may have lost a takeover together with the later ones.
    return this.options.ordering !== 'Confirmed' || nonce === this.leaseNonce;
  }

  /** Whether no further block of the counter will reach its pool. */
  private isFullyReserved({ config }: Counter): boolean {
    if (this.known === undefined || this.pendingClaim?.claim.blocks.has(config.name) === true) return false;
    return remainingNumbers(this.known.record, config) === 0n;
  }

  private mayIssue(now: Instant): boolean {
    if (this.stopping) return false;
    return this.options.ordering === 'Unique' || this.holds(now);
  }

  private nextAsHolder(tenure: Tenure, known: KnownLedger, now: Instant): AllocatorAction {
    // A ledger that names this process may be an old copy from before a takeover, if it differs from the last write or
    // if a takeover was possible.
    if (!known.floorChecked || !(this.holds(now) || this.isJustChecked)) return this.read(true, now);
    // Wait for a pending claim, so that its blocks can be returned too.
    if (this.stopping && this.pendingClaim === undefined) return this.release(known, now);
    const demands = this.demands(known, now);
    const renewAt = tenure.renewAt(known.record, now);
    if (demands.length > 0 || now.monotonic >= renewAt || !this.holds(now)) {
      const renewal = renew(known.record, this.author(tenure.terms(now)), demands);
      tenure.renewing(renewal.record, now);
      return this.write('renew', known, renewal, now);
    }
    const confirmAt = this.confirmations.areOpen ? this.confirmAt : Number.POSITIVE_INFINITY;
    // Without periodic renewals, only reads reveal a new member or a regression.
    const pollAt = rosterOf(known.record)?.isResponsive === true ? this.pollAt : Number.POSITIVE_INFINITY;
    if (now.monotonic < Math.min(confirmAt, pollAt))
      return { kind: 'wait', until: Math.min(renewAt, confirmAt, pollAt) };
    this.confirmAt = now.monotonic + CONFIRM_MS;
    return this.read(false, now);
  }

  private nextAsFollower(known: KnownLedger, now: Instant): AllocatorAction {
    if (this.stopping) {
      this.isReleased = true;
      return this.poll(now, Number.POSITIVE_INFINITY);
    }
    const joined = this.succession.joined(known.record);
    if (joined !== undefined) return this.write('join', known, { record: joined, blocks: new Map() }, now);
    const takeoverAt = this.succession.takeoverAt(known.record, known.changedAt);
    const prepareAt = known.record.holder === '' ? takeoverAt : takeoverAt - PREPARE_MS;
    if (now.monotonic < prepareAt) return this.poll(now, prepareAt);
    // Before a takeover, read the ledger again and check it for a rollback, because it may have changed while this
    // process was paused.
    if (!known.floorChecked) return this.read(true, now);
    if (now.monotonic < takeoverAt) return { kind: 'wait', until: takeoverAt };
    return this.acquire(known, this.demands(known, now), now);
  }

  private nextUnique(known: KnownLedger, now: Instant): AllocatorAction {
    if (this.stopping) return this.nextDuringShutdown(known, now);
    const demands = this.demands(known, now);
    if (demands.length === 0) return this.poll(now, Number.POSITIVE_INFINITY);
    // A write over the cached version would also succeed in a store that has lost another process's reservation.
    if (!this.isJustChecked) return this.read(true, now);
    if (this.epoch === undefined) return this.acquire(known, demands, now);
    return this.write('reserve', known, reserveOnly(known.record, this.author(), demands), now);
  }

  /** Starts an epoch above the ledger's, and above those that the store may have lost. */
  private acquire(known: KnownLedger, demands: readonly Demand[], now: Instant): AllocatorAction {
    const record = { ...known.record, epoch: larger(known.record.epoch, this.claimedEpoch) };
    const author = this.author(initialTerms(this.tenureOptions, record));
    this.succession.attempt(record);
    return this.write('acquire', known, acquire(record, author, demands, this.options.ordering !== 'Unique'), now);
  }

  private demands({ record }: KnownLedger, now: Instant): Demand[] {
    if (this.pendingClaim !== undefined || this.stopping) return [];
    const demands: Demand[] = [];
    for (const { config, pool, waiting } of this.counters.values()) {
      const isShort = pool.isShort(now.monotonic);
      const isNeeded = pool.low || waiting > pool.left;
      if (!isNeeded && !isShort) continue;
      const remaining = remainingNumbers(record, config);
      const limit = Math.max(Number(remaining / BLOCKS_PER_RANGE), waiting, 1);
      const size = pool.blockSize(now.monotonic, waiting);
      if (remaining === 0n || (size > limit && !isNeeded)) continue;
      demands.push({ counter: config, count: Math.min(size, limit) });
    }
    return demands;
  }

  private author(terms: LeaseTerms = { leaseMs: this.options.leaseMs }): Author {
    const { endpoint, newNonce } = this.options;
    return { identity: this.self, ...terms, nonce: newNonce(), ...(endpoint !== undefined && { endpoint }) };
  }

  private write(
    purpose: Write['purpose'],
    over: LedgerSnapshot,
    { record, blocks }: { record: LedgerRecord; blocks: ReadonlyMap<string, Range> },
    sentAt: Instant,
  ): AllocatorAction {
    this.callInFlight = { kind: 'write', purpose, sentAt, over, record, blocks, confirms: this.confirmations.begin() };
    return { kind: 'write', record, over };
  }

  private release(known: KnownLedger, now: Instant): AllocatorAction {
    const record = release(known.record, this.author(), this.tails(), this.options.counters);
    return this.write('release', known, { record, blocks: new Map() }, now);
  }

  /** Returns each counter's unissued range, up to the mark of its last reservation, which may be beyond `max`. */
  private tails(): Map<string, Range> {
    const tails = new Map<string, Range>();
    for (const [name, { config, pool, high, end }] of this.counters) {
      const first = pool.tail()?.first ?? end;
      if (first < high) tails.set(name, { first, count: Number((high - first) / config.step) });
    }
    return tails;
  }

  /**
   * Returns the unissued part of the latest reservation to the ledger, unless another process has reserved numbers
   * since.
   */
  private nextDuringShutdown(known: KnownLedger, now: Instant): AllocatorAction {
    if (this.pendingClaim !== undefined) return { kind: 'wait', until: Number.POSITIVE_INFINITY };
    const isNewest = [...this.tails().keys()].some(
      (name) => this.counters.get(name)?.high === known.record.marks.get(name)?.high,
    );
    if (isNewest) return this.release(known, now);
    this.isReleased = true;
    this.dropLeaseAndNumbers();
    return this.poll(now, Number.POSITIVE_INFINITY);
  }

  private onWriteApplied({ purpose, sentAt, over, record, blocks, confirms }: Write): void {
    if (purpose === 'join') return;
    // The compare-and-swap succeeded, which confirms that no other process had taken over the ledger before this write.
    if (purpose !== 'acquire' && this.tenure !== undefined) this.confirmations.confirm(confirms);
    if (purpose === 'release') {
      this.dropLeaseAndNumbers();
      this.isReleased = true;
      return;
    }
    // The lease expired while the outcome of this renewal was unknown, and the reserved numbers were discarded. Ignore
    // the renewal's blocks. The process must acquire the ledger again and reserve higher numbers.
    if (purpose === 'renew' && this.tenure === undefined) return;
    if (this.options.ordering !== 'Unique') {
      if (purpose === 'acquire') this.dropLeaseAndNumbers();
      if (this.tenure === undefined) this.tenure = new Tenure(this.tenureOptions, record, sentAt);
      else this.tenure.renewed(record, sentAt);
      this.leaseNonce = record.nonce;
      this.succession.isInvited = false;
    }
    this.epoch = record.epoch;
    if (blocks.size > 0) this.pendingClaim = { claim: claimOf(blocks, over.record, record), dueAt: 0 };
  }

  private refill({ blocks, after, epoch }: Claim, now: Instant): void {
    for (const [name, block] of blocks) {
      const counter = this.counters.get(name);
      if (counter === undefined) continue;
      counter.pool.refill(block, now.monotonic);
      counter.high = after.get(name) ?? 0n;
      counter.end = endOf(block, counter.config.step);
      this.options.onBlock?.(name, block, epoch);
    }
  }

  /**
   * Drops the lease and all reserved numbers. When the lease has ended or the ledger is not trusted, another process
   * may have issued larger numbers.
   */
  private dropLeaseAndNumbers(): void {
    this.tenure = undefined;
    this.epoch = undefined;
    this.pendingClaim = undefined;
    this.confirmations.lose();
    for (const counter of this.counters.values()) {
      counter.pool.clear();
      counter.end = counter.high;
    }
  }

  /** Reports whether this process wrote this exact version or checked it against the floor. */
  private wasChecked({ version, record }: LedgerSnapshot): boolean {
    const { known } = this;
    return known?.floorChecked === true && known.version === version && known.record.nonce === record.nonce;
  }

  private updateKnownLedger(snapshot: LedgerSnapshot, floorChecked: boolean, now: Instant): void {
    const before = this.known;
    // Compare nonces, because the version also changes when the ledger is labeled or migrated to another store.
    const same = before !== undefined && before.record.nonce === snapshot.record.nonce && before.id === snapshot.id;
    const hasJoined = same && !this.succession.isListed(before.record) && this.succession.isListed(snapshot.record);
    this.known = { ...snapshot, changedAt: same && !hasJoined ? before.changedAt : now.monotonic, floorChecked };
  }

  private read(withFloor: boolean, sentAt: Instant): AllocatorAction {
    this.callInFlight = { kind: 'read', withFloor, sentAt, confirms: this.confirmations.begin() };
    return this.callInFlight;
  }

  /**
   * Returns an action that reads the ledger if a poll is due, and otherwise one that waits for the next poll or for
   * `until`, whichever comes first.
   */
  private poll(now: Instant, until: number): AllocatorAction {
    // With `Unique`, a write may follow any read, so every read includes the rollback check. Other orderings check for
    // a rollback before a takeover.
    if (now.monotonic >= this.pollAt) return this.read(this.options.ordering === 'Unique', now);
    return { kind: 'wait', until: Math.min(this.pollAt, until) };
  }

  private pollMs(snapshot: LedgerSnapshot | undefined): number {
    if (this.options.ordering === 'Unique') return IDLE_POLL_MS;
    // Poll quickly while there is no holder, because requests are waiting.
    if (snapshot?.record.holder === '') return VACANT_POLL_MS;
    return Math.min(this.options.leaseMs / 6, MAX_POLL_MS);
  }

  private backOff(now: Instant, isRejected: boolean): void {
    this.isOutage = !isRejected;
    this.failedAt = now.monotonic;
    this.retryAt = now.monotonic + this.retryMs;
    this.retryMs = Math.min(this.retryMs * 2, MAX_RETRY_MS);
  }

  private finishRead(): Read {
    const callInFlight = this.callInFlight;
    if (callInFlight?.kind !== 'read') throw new Error('A read result was reported, but no ledger read is in flight.');
    this.isOutage = false;
    this.callInFlight = undefined;
    return callInFlight;
  }

  private finishWrite(): Write {
    const callInFlight = this.callInFlight;
    if (callInFlight?.kind !== 'write')
      throw new Error('A write result was reported, but no ledger write is in flight.');
    this.isOutage = false;
    this.callInFlight = undefined;
    return callInFlight;
  }
}

/** The allocator's state, for health checks, metrics and routing. It is never used to decide which numbers to issue. */
export interface AllocatorView {
  /** Whether this process holds the lease (`Strict` and `Confirmed`). */
  readonly holds: boolean;
  readonly deadlineInMs: number | undefined;
  /** The reason why the ledger is not trusted. No numbers are issued while it is set. */
  readonly refusalReason: string | undefined;
  readonly record: LedgerRecord | undefined;
  /** The highest marks that this process has seen in the ledger. */
  readonly seenMarks: Marks;
  /** Whether this process rejects every request because all counters have reached their maximum. */
  readonly isExhausted: boolean;
  readonly reservedNumbers: ReadonlyMap<string, number>;
}
