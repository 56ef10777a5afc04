import type { Allocator, Ordering } from '../core/allocator.ts';
import type { Claim } from '../core/claim.ts';
import { type CycledNumber, inCycle } from '../core/cycle.ts';
import type { Instant } from '../core/lease-clock.ts';
import type { PoolLimits } from '../core/pool.ts';
import { type CounterConfig, emptyRecord } from '../core/record.ts';
import { highestMarks, valuesOf } from '../core/value.ts';
import { FaultyStore, ReplicaLeases } from './faulty-stores.ts';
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
    /** Like `stop`, but the new process has a higher `start` and `max`, and another `step`. */
    | 'reconfigure'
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
    /** The API server does not respond to the process. */
    | 'apiOutage'
    /** The store fails over to a standby that lacks the last few writes. */
    | 'failover'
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
  /** The settings of the counter, which by default counts from 1 without a limit. */
  readonly counter?: Partial<CounterConfig>;
  /** Disables random message loss and delay. Injected faults still apply. */
  readonly flawless?: boolean;
  /** Gives each process its own clock rate, up to three times faster or slower than virtual time. */
  readonly wildClocks?: boolean;
}

export interface SimulatedResponse {
  /** The number in the ledger, which keeps increasing when the counter wraps around. */
  readonly value: bigint;
  readonly received?: CycledNumber;
  readonly epoch: bigint;
  readonly start: number;
  readonly end: number;
  /** The process and incarnation that responded. */
  readonly by: string;
  /** Whether the store lost writes within the last lease duration. A holder may still rely on a lost renewal. */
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
  const counter: CounterConfig = { name: 'default', start: 1n, step: 1n, ...options.counter };
  const store = new FaultyStore(emptyRecord([counter], LEASE_MS), timeline, options.ordering !== 'Confirmed');
  const leases = new ReplicaLeases();
  const answers: SimulatedResponse[] = [];
  const processes = podNames.map((pod, index) => new Process(index, pod, counter, options, timeline, store, leases));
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

function injectFault(fault: Fault, process: Process, store: FaultyStore, counter: CounterConfig): void {
  const { kind, ms } = fault;
  if (kind === 'crash') process.crash(ms % 1_000);
  else if (kind === 'stop') process.stop(ms % 1_000);
  else if (kind === 'reconfigure') process.reconfigure(ms);
  else if (kind === 'pause') process.pause(ms, false);
  else if (kind === 'suspend') process.pause(ms, true);
  else if (kind === 'partition') process.cutOff('request', ms);
  else if (kind === 'deafness') process.cutOff('reply', ms);
  else if (kind === 'wallClock') process.setWallClock(ms - 3_000);
  else if (kind === 'apiOutage') process.cutOffApi(ms);
  else if (kind === 'failover') store.failOver(1 + (ms % 3));
  else if (kind === 'rollback') store.restoreDump();
  else store.recreate(emptyRecord([counter], LEASE_MS));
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
  private counter: CounterConfig;
  /** The settings with which the next process starts. */
  private nextCounter: CounterConfig;
  private readonly options: SimulationOptions;
  private readonly timeline: Timeline;
  private readonly store: FaultyStore;
  private readonly leases: ReplicaLeases;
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
  private apiCutUntil = 0;
  onReleased: () => void = () => undefined;

  constructor(
    index: number,
    pod: string,
    counter: CounterConfig,
    options: SimulationOptions,
    timeline: Timeline,
    store: FaultyStore,
    leases: ReplicaLeases,
  ) {
    this.index = index;
    this.pod = pod;
    this.counter = counter;
    this.nextCounter = counter;
    this.options = options;
    this.timeline = timeline;
    this.store = store;
    this.leases = leases;
    this.rate = options.wildClocks === true ? 3 ** (2 * timeline.random() - 1) : 0.98 + timeline.random() * 0.04;
    this.pool = timeline.random() < 0.5 ? smallBlocks : largeBlocks;
  }

  start(): void {
    this.pending = [];
    this.counter = this.nextCounter;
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

  reconfigure(amount: number): void {
    const { start, max, cycle } = this.nextCounter;
    // The settings of a cycling counter are immutable.
    if (cycle === undefined) {
      const raised = { start: start + BigInt(amount % 300), step: BigInt(1 + (amount % 3)) };
      this.nextCounter = { ...this.nextCounter, ...raised, ...(max !== undefined && { max: max + 300n }) };
    }
    this.stop(amount % 1_000);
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

  cutOffApi(ms: number): void {
    this.apiCutUntil = this.timeline.now() + ms;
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
      const afterLostRenewal = this.store.sinceLossMs < LEASE_MS;
      const { counter } = this;
      const { step } = counter;
      const answer = (): void => {
        const end = this.timeline.now() + this.latency();
        for (const value of valuesOf(taken.ranges, step)) {
          const received = inCycle(value, counter);
          answers.push({ value, received, epoch: taken.epoch, start, end, by, afterLostRenewal });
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
    if (action.kind === 'claim') {
      this.claim(allocator, action.claim);
      this.drive();
      return;
    }
    if (action.kind === 'read') {
      // The floor is read before the ledger, so it is outdated if the request for the ledger is delayed.
      const floor = action.withFloor ? this.leases.floor : undefined;
      const isFloorUnavailable = action.withFloor && this.timeline.now() < this.apiCutUntil;
      const read = () => this.store.read();
      this.callStore(allocator, read, (snapshot) => {
        if (isFloorUnavailable) allocator.readFailed(this.now());
        else allocator.readDone(snapshot, floor, this.now());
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

  /** Simulates the write to the process's own Lease and the read of the others. Either may be slow or fail. */
  private claim(allocator: Allocator, claim: Claim): void {
    const { random, after, now } = this.timeline;
    const step = (action: () => void): void => {
      const fate = this.options.flawless === true ? 1 : random();
      const fails = fate < 0.01 || now() < this.apiCutUntil;
      after(fate < 0.05 ? random() * TIMEOUT_MS : this.latency(), () =>
        this.deliver(() => {
          if (this.allocator !== allocator) return;
          if (fails) allocator.claimFailed(claim, this.now());
          else action();
          this.drive();
        }),
      );
    };
    step(() => {
      const inherited = this.leases.raise(this.pod, claim.after);
      step(() => allocator.claimDone(claim, highestMarks(inherited, this.leases.highestExcept(this.pod)), this.now()));
    });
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
