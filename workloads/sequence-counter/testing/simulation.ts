import type { Allocator, Ordering } from '../core/allocator.ts';
import type { Instant } from '../core/lease-clock.ts';
import type { PoolLimits } from '../core/pool.ts';
import type { CounterConfig, LedgerRecord } from '../core/record.ts';
import { emptyRecord } from '../core/record.ts';
import type { Floor, LedgerSnapshot } from '../core/regression-check.ts';
import { valuesOf } from '../core/value.ts';
import { createTimeline, type Timeline } from './timeline.ts';

/** The code under test. The mutation test passes a modified copy. */
interface Core {
  readonly Allocator: typeof Allocator;
}

/** A fault that is injected at a virtual time in ms. */
export interface Fault {
  readonly at: number;
  readonly kind: /** kill -9, then a new process in the same pod. */
    | 'crash'
    /** SIGTERM: a graceful handover, then a new process in the same pod. */
    | 'stop'
    /** SIGSTOP and SIGCONT. Messages that arrive during the pause are handled before any timer. */
    | 'pause'
    /** The machine is suspended, which also stops the monotonic clock. */
    | 'suspend'
    /** Requests to the store are lost. */
    | 'partition'
    /** The store executes requests, but its responses are lost. */
    | 'deafness'
    /** The wall clock jumps. */
    | 'wallClock'
    /** The ledger is restored from a backup (`rollback`), or deleted and recreated empty (`recreate`). */
    | 'rollback'
    | 'recreate';
  readonly process: number;
  readonly ms: number;
}

export interface SimulationOptions {
  readonly core: Core;
  readonly ordering: Ordering;
  readonly seed: number;
  readonly faults: readonly Fault[];
  /** First number of the counter. */
  readonly start?: bigint;
  readonly step?: bigint;
  /** Disables random message loss and delay. Injected faults still apply. */
  readonly flawless?: boolean;
  /** Gives each process its own clock rate, up to three times faster or slower than virtual time. */
  readonly wildClocks?: boolean;
}

export interface SimulatedResponse {
  readonly value: bigint;
  readonly epoch: bigint;
  readonly start: number;
  readonly end: number;
  /** The process and incarnation that responded. */
  readonly by: string;
  /**
   * Whether the number was issued within one lease duration after a ledger rollback undid a lease renewal in the
   * number's epoch. That epoch's holder may still rely on the renewal.
   */
  readonly afterLostRenewal?: boolean;
}

const LEASE_MS = 2_000;
const TIMEOUT_MS = 650;
const DURATION_MS = 16_000;
/** Small blocks cause many reservations, and large blocks leave many unused numbers. Each exposes different bugs. */
const smallBlocks: PoolLimits = { horizonSeconds: 0.5, smallestBlock: 5, largestBlock: 40 };
const largeBlocks: PoolLimits = { horizonSeconds: 20, smallestBlock: 100, largestBlock: 1_000 };
const podNames = ['counter-0', 'counter-0', 'counter-1'] as const;

/**
 * Simulates one schedule with three processes, one store and many clients in virtual time. The result depends only on
 * `options`.
 */
export function simulate(options: SimulationOptions): SimulatedResponse[] {
  const timeline = createTimeline(options.seed);
  const counter: CounterConfig = { name: 'default', start: options.start ?? 1n, step: options.step ?? 1n };
  const store = new Store(emptyRecord([counter], LEASE_MS), timeline, options.ordering !== 'Confirmed');
  const answers: SimulatedResponse[] = [];
  const processes = podNames.map((pod, index) => new Process(index, pod, counter, options, timeline, store));
  for (const process of processes) {
    process.onReleased = () => {
      const successor = processes[Math.floor(timeline.random() * processes.length)];
      if (successor !== undefined && successor !== process) successor.invited();
    };
    process.start();
  }
  for (const fault of options.faults.filter(isCoveredByGuarantee)) {
    const process = processes[fault.process % processes.length];
    if (process !== undefined) timeline.at(fault.at, () => injectFault(fault, process, store, counter));
  }
  const sendRequest = (): void => {
    const process = processes[Math.floor(timeline.random() * processes.length)];
    const count = timeline.random() < 0.1 ? 3 : 1;
    process?.request(count, answers);
    timeline.after(4 + timeline.random() * 20, sendRequest);
  };
  sendRequest();
  timeline.run(DURATION_MS);
  return answers;
}

/**
 * Filters out wall clock faults for a process that is also suspended. If the wall clock is set back by the length of a
 * suspension, neither clock reveals it, and ordering is not guaranteed.
 */
function isCoveredByGuarantee({ kind, process }: Fault, _index: number, faults: readonly Fault[]): boolean {
  return kind !== 'wallClock' || !faults.some((other) => other.kind === 'suspend' && other.process === process);
}

function injectFault(fault: Fault, process: Process, store: Store, counter: CounterConfig): void {
  const { kind, ms } = fault;
  if (kind === 'crash') process.crash(ms % 1_000);
  else if (kind === 'stop') process.stop(ms % 1_000);
  else if (kind === 'pause') process.pause(ms, false);
  else if (kind === 'suspend') process.pause(ms, true);
  else if (kind === 'partition') process.cutOff('request', ms);
  else if (kind === 'deafness') process.cutOff('reply', ms);
  else if (kind === 'wallClock') process.setWallClock(ms - 3_000);
  else if (kind === 'rollback') store.rollBack();
  else store.recreate(emptyRecord([counter], LEASE_MS));
}

/** Simulates one object with compare-and-swap, as in an API server, and the resource status that mirrors it. */
class Store {
  private readonly timeline: Timeline;
  private readonly lags: boolean;
  private readonly history: LedgerRecord[] = [];
  /** The ledger records that their own holder replaced with a later write in the same epoch. */
  private readonly renewed = new Set<LedgerRecord>();
  /** The time of the last rollback to a record in `renewed`, by epoch. */
  private readonly restoredAt = new Map<bigint, number>();
  private record: LedgerRecord;
  private version = 1;
  private id = 1;
  /**
   * The resource's status as of the last ledger rollback or recreation. The simulation assumes that the status was up
   * to date at that moment.
   */
  private ownFloor: Floor = { highWater: new Map() };

  /** If `lags` is true, the store occasionally violates its contract and returns a stale version. */
  constructor(record: LedgerRecord, timeline: Timeline, lags: boolean) {
    this.record = record;
    this.timeline = timeline;
    this.lags = lags;
  }

  get floor(): Floor {
    return this.ownFloor;
  }

  /**
   * Reads the ledger. With `lags`, it occasionally returns the previous version, as a cache or lagging member would.
   */
  read(): LedgerSnapshot {
    const old = this.history.at(-1);
    if (this.lags && old !== undefined && this.timeline.random() < 0.02) {
      return { record: old, version: String(this.version - 1), id: String(this.id) };
    }
    return { record: this.record, version: String(this.version), id: String(this.id) };
  }

  write(record: LedgerRecord, over: LedgerSnapshot): string | undefined {
    const current = over.version === String(this.version) && over.id === String(this.id);
    if (!current) return undefined;
    this.history.push(this.record);
    if (record.epoch === this.record.epoch) this.renewed.add(this.record);
    this.record = record;
    this.version += 1;
    return String(this.version);
  }

  rollBack(): void {
    const index = Math.floor(this.timeline.random() * this.history.length);
    const old = this.history[index];
    if (old === undefined) return;
    this.mirror();
    this.record = old;
    this.version += 1;
    if (this.renewed.has(old)) this.restoredAt.set(old.epoch, this.timeline.now());
  }

  mayHaveLostRenewal(epoch: bigint): boolean {
    const at = this.restoredAt.get(epoch);
    return at !== undefined && this.timeline.now() < at + LEASE_MS;
  }

  recreate(record: LedgerRecord): void {
    this.mirror();
    this.record = record;
    this.version += 1;
    this.id += 1;
  }

  private mirror(): void {
    const highWater = new Map<string, bigint>(this.ownFloor.highWater);
    for (const [name, { high }] of this.record.marks) {
      const before = highWater.get(name) ?? -1n;
      highWater.set(name, high - 1n > before ? high - 1n : before);
    }
    this.ownFloor = { ledgerId: this.ownFloor.ledgerId ?? String(this.id), highWater };
  }
}

/** A request that has its numbers and waits for confirmation. */
interface Pending {
  readonly batch: number;
  readonly answer: () => void;
}

/** A simulated replica, with an allocator, its own two clocks, and an event loop that can be paused. */
class Process {
  private readonly index: number;
  private readonly pod: string;
  private readonly counter: CounterConfig;
  private readonly options: SimulationOptions;
  private readonly timeline: Timeline;
  private readonly store: Store;
  private readonly rate: number;
  private readonly pool: PoolLimits;
  private allocator: Allocator | undefined;
  private incarnation = 0;
  /** Socket callbacks that were queued during a pause. Undefined while the process is running. */
  private inbox: (() => void)[] | undefined;
  private call = 0;
  private timer = 0;
  private wallOffset = 0;
  private suspended = 0;
  private stoppedAt: number | undefined;
  /** Requests that must not be answered until the store confirms their batch. */
  private pending: Pending[] = [];
  private cut: { readonly what: 'request' | 'reply'; readonly until: number } | undefined;
  onReleased: () => void = () => undefined;

  constructor(
    index: number,
    pod: string,
    counter: CounterConfig,
    options: SimulationOptions,
    timeline: Timeline,
    store: Store,
  ) {
    this.index = index;
    this.pod = pod;
    this.counter = counter;
    this.options = options;
    this.timeline = timeline;
    this.store = store;
    this.rate = options.wildClocks === true ? 3 ** (2 * timeline.random() - 1) : 0.98 + timeline.random() * 0.04;
    this.pool = timeline.random() < 0.5 ? smallBlocks : largeBlocks;
  }

  start(): void {
    this.pending = [];
    this.incarnation += 1;
    const incarnation = this.incarnation;
    let writes = 0;
    this.allocator = new this.options.core.Allocator({
      ordering: this.options.ordering,
      identity: { pod: this.pod, podUid: `uid-${this.index}`, processNonce: `${this.index}.${incarnation}` },
      counters: [this.counter],
      leaseMs: LEASE_MS,
      pool: this.pool,
      newNonce: () => {
        writes += 1;
        return `${this.index}.${incarnation}.${writes}`;
      },
    });
    this.drive();
  }

  crash(downMs: number): void {
    this.allocator = undefined;
    this.inbox = undefined;
    this.stoppedAt = undefined;
    this.call += 1;
    this.timer += 1;
    this.timeline.after(downMs + 1, () => {
      if (this.allocator === undefined) this.start();
    });
  }

  /** Simulates a graceful shutdown, which times out as the real one does, followed by a restart. */
  stop(downMs: number): void {
    const stopped = this.allocator;
    if (stopped === undefined || this.inbox !== undefined) return;
    stopped.stop();
    this.drive();
    this.timeline.after(1_500, () => {
      if (this.allocator === stopped) this.crash(downMs);
    });
  }

  pause(ms: number, clockStops: boolean): void {
    if (this.inbox !== undefined || this.allocator === undefined) return;
    const paused = this.allocator;
    this.inbox = [];
    if (clockStops) this.stoppedAt = this.timeline.now();
    this.timeline.after(ms, () => {
      if (this.allocator !== paused) return;
      if (this.stoppedAt !== undefined) this.suspended += this.timeline.now() - this.stoppedAt;
      this.stoppedAt = undefined;
      const late = this.inbox ?? [];
      this.inbox = undefined;
      for (const callback of late) callback();
      this.drive();
    });
  }

  cutOff(what: 'request' | 'reply', ms: number): void {
    this.cut = { what, until: this.timeline.now() + ms };
  }

  setWallClock(byMs: number): void {
    this.wallOffset += byMs;
  }

  invited(): void {
    this.deliver(() => {
      this.allocator?.invite();
      this.drive();
    });
  }

  request(count: number, answers: SimulatedResponse[]): void {
    const start = this.timeline.now();
    this.timeline.after(this.latency(), () => this.deliver(() => this.answer(count, start, answers)));
  }

  private answer(count: number, start: number, answers: SimulatedResponse[]): void {
    const allocator = this.allocator;
    if (allocator === undefined) return;
    const now = this.now();
    const taken = allocator.take(this.counter.name, count, now);
    allocator.want(this.counter.name, taken.kind === 'refill' ? count : 0);
    if (taken.kind === 'taken') {
      const by = `${this.index}.${this.incarnation}`;
      const afterLostRenewal = this.store.mayHaveLostRenewal(taken.epoch);
      const answer = (): void => {
        const end = this.timeline.now() + this.latency();
        for (const value of valuesOf(taken.ranges, this.counter.step)) {
          answers.push({ value, epoch: taken.epoch, start, end, by, afterLostRenewal });
        }
      };
      if (taken.batch === undefined) answer();
      else this.pending.push({ batch: taken.batch, answer });
    }
    // Like the real driver, access the ledger only when numbers run low or need confirmation, not after every request.
    const isWaiting = taken.kind === 'taken' && (taken.low || taken.batch !== undefined);
    if (taken.kind === 'refill' || isWaiting) this.drive();
  }

  /** Responds to the confirmed requests and drops those whose batch is void. */
  private answerConfirmed(allocator: Allocator): void {
    const all = this.pending;
    this.pending = all.filter(({ batch }) => allocator.stateOf(batch) === 'open');
    for (const { batch, answer } of all) if (allocator.stateOf(batch) === 'confirmed') answer();
  }

  private now(): Instant {
    const { now } = this.timeline;
    return {
      monotonic: (now() - this.suspended) * this.rate + this.index * 1_000,
      wall: now() * this.rate + this.wallOffset,
    };
  }

  private latency(): number {
    return 0.2 + this.timeline.random() * 3;
  }

  private deliver(callback: () => void): void {
    if (this.allocator === undefined) return;
    if (this.inbox === undefined) callback();
    else this.inbox.push(callback);
  }

  private drive(): void {
    const allocator = this.allocator;
    if (allocator === undefined || this.inbox !== undefined) return;
    const now = this.now();
    const action = allocator.next(now);
    if (action.kind === 'wait') {
      if (action.until === Number.POSITIVE_INFINITY) return;
      this.timer += 1;
      const timer = this.timer;
      const ms = Math.max((action.until - now.monotonic) / this.rate, 1);
      this.timeline.after(ms, () => {
        if (timer === this.timer) this.drive();
      });
      return;
    }
    if (action.kind === 'read') {
      // Read the resource's status before the ledger, so that the status is never ahead of the ledger.
      const run = () => [this.store.floor, this.store.read()] as const;
      this.callStore(allocator, run, ([floor, snapshot]) => {
        allocator.readDone(snapshot, action.withFloor ? floor : undefined, this.now());
      });
      return;
    }
    this.callStore(
      allocator,
      () => this.store.write(action.record, action.over),
      (version) => {
        if (version === undefined) allocator.writeConflict();
        else allocator.writeDone(version, this.now());
        if (allocator.released) this.onReleased();
      },
      true,
    );
  }

  /**
   * Simulates a store call. The request or response may be lost, or the request may arrive long after the caller timed
   * out.
   */
  private callStore<T>(allocator: Allocator, run: () => T, done: (result: T) => void, isWrite = false): void {
    const { random, after, now } = this.timeline;
    this.call += 1;
    const call = this.call;
    const finish = (report: () => void): void => {
      this.deliver(() => {
        if (call !== this.call || this.allocator !== allocator) return;
        this.call += 1;
        report();
        this.answerConfirmed(allocator);
        this.drive();
      });
    };
    after(TIMEOUT_MS, () => {
      finish(() => {
        if (isWrite) allocator.writeUnknown(this.now());
        else allocator.readFailed(this.now());
      });
    });
    const cut = this.cut !== undefined && now() < this.cut.until ? this.cut.what : undefined;
    const fate = this.options.flawless === true ? 1 : random();
    if (cut === 'request' || fate < 0.01) return;
    const travel = fate < 0.03 ? 300 + random() * 5_000 : this.latency();
    after(travel, () => {
      const result = run();
      if (cut === 'reply' || (fate < 1 && random() < 0.02)) return;
      after(this.latency(), () => finish(() => done(result)));
    });
  }
}
