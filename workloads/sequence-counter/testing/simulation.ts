import type { Allocator, Ordering } from '../core/allocator.ts';
import type { Claim } from '../core/claim.ts';
import { type CycledNumber, inCycle } from '../core/cycle.ts';
import { identityText } from '../core/identity.ts';
import type { Instant } from '../core/lease-clock.ts';
import type { PoolLimits } from '../core/pool.ts';
import { type CounterConfig, emptyRecord } from '../core/record.ts';
import type { LedgerSnapshot } from '../core/regression-check.ts';
import { HEARTBEAT_MS } from '../core/roster.ts';
import { highestMarks, valuesOf } from '../core/value.ts';
import { FaultyStore, ReplicaLeases } from './faulty-stores.ts';
import { type Peer, SimulatedPeers } from './simulated-peers.ts';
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
    /** The store and the API server respond to no process. */
    | 'outage'
    /** The process cannot reach the other replicas. */
    | 'isolation'
    /** It can reach neither the other replicas, nor the store, nor the API server. */
    | 'nodePartition'
    /** Its connections to other replicas are reset. */
    | 'reset'
    /** The process is killed, and a new pod with the same name starts. */
    | 'replace'
    /** The counter is scaled out by one replica. */
    | 'join'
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
  /** The names of the pods. Two with the same name mean that one was force-deleted and still runs. */
  readonly pods?: readonly string[];
  /** How many of the last pods run release 1.0.0. */
  readonly previousRelease?: number;
  /** The outage budget in ms. Without one, the holder keeps no roster. */
  readonly outageMs?: number;
  readonly pool?: PoolLimits;
  readonly durationMs?: number;
  /** Called for each write that the store applies. */
  readonly onWrite?: (atMs: number) => void;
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
  /** Whether the store has lost writes that the process may still rely on. */
  readonly afterLostRenewal?: boolean;
  /** Whether the process cannot reach the store while a force-deleted pod still runs. */
  readonly isBesideDeletedPod?: boolean;
}

const LEASE_MS = 2_000;
const TIMEOUT_MS = 650;
const DURATION_MS = 16_000;
/** Small blocks cause many reservations, and large blocks leave many unused numbers. Each exposes different bugs. */
const smallBlocks: PoolLimits = { horizonSeconds: 0.5, smallestBlock: 5, largestBlock: 40 };
const largeBlocks: PoolLimits = { horizonSeconds: 20, smallestBlock: 100, largestBlock: 1_000 };
const defaultPods = ['counter-0', 'counter-0', 'counter-1'] as const;

/**
 * Simulates one schedule with several processes, one store and many clients in virtual time. The result depends only on
 * `options`.
 */
export function simulate(options: SimulationOptions): SimulatedResponse[] {
  const timeline = createTimeline(options.seed);
  const counter: CounterConfig = { name: 'default', start: 1n, step: 1n, ...options.counter };
  const store = new FaultyStore(emptyRecord([counter], LEASE_MS), timeline, options.ordering !== 'Confirmed');
  const leases = new ReplicaLeases();
  const answers: SimulatedResponse[] = [];
  const world = { options, timeline, store, leases, peers: new SimulatedPeers(timeline) };
  const { pods = defaultPods } = options;
  const processes = pods.map((pod, index) => new Process(index, pod, counter, world));
  const start = (process: Process): void => {
    process.onReleased = () => {
      const successor = processes[Math.floor(timeline.random() * processes.length)];
      if (successor !== undefined && successor !== process) successor.invited();
    };
    process.start();
  };
  processes.forEach(start);
  for (const fault of options.faults.filter((one) => isCoveredByGuarantee(one, options.faults))) {
    timeline.at(fault.at, () => {
      const process = processes[fault.process % processes.length] as Process;
      if (fault.kind === 'outage') for (const one of processes) one.cutOffControlPlane(fault.ms);
      else if (fault.kind !== 'join') injectFault(fault, process, store, counter);
      else {
        const joining = new Process(processes.length, `counter-${processes.length}`, counter, world);
        processes.push(joining);
        start(joining);
      }
    });
  }
  const sendRequest = (): void => {
    const process = processes[Math.floor(timeline.random() * processes.length)];
    const count = timeline.random() < 0.1 ? 3 : 1;
    process?.request(count, answers);
    timeline.after(4 + timeline.random() * 20, sendRequest);
  };
  sendRequest();
  timeline.run(options.durationMs ?? DURATION_MS);
  return answers;
}

/**
 * Filters out wall clock faults for a process that is also suspended. If the wall clock is set back by the length of a
 * suspension, neither clock reveals it, and ordering is not guaranteed.
 */
function isCoveredByGuarantee({ kind, process }: Fault, faults: readonly Fault[]): boolean {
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
  else if (kind === 'isolation') process.isolate(ms);
  else if (kind === 'nodePartition') process.isolate(ms).cutOffControlPlane(ms);
  else if (kind === 'reset') process.resetConnections();
  else if (kind === 'replace') process.replace(ms % 1_000);
  else if (kind === 'failover') store.failOver(1 + (ms % 3));
  else if (kind === 'rollback') store.restoreDump();
  else store.recreate(emptyRecord([counter], LEASE_MS));
}

/** Returns the ledger as release 1.0.0 reads it. */
function withoutRoster(snapshot: LedgerSnapshot | undefined): LedgerSnapshot | undefined {
  if (snapshot === undefined) return undefined;
  const { roster: _unknown, ...record } = snapshot.record;
  return { ...snapshot, record };
}

/** A request that has its numbers and waits for confirmation. */
interface Pending {
  readonly batch: number;
  readonly answer: () => void;
}

/** What the processes of a schedule share. */
interface World {
  readonly options: SimulationOptions;
  readonly timeline: Timeline;
  readonly store: FaultyStore;
  readonly leases: ReplicaLeases;
  readonly peers: SimulatedPeers;
}

/** A simulated replica, with an allocator, its own two clocks, and an event loop that can be paused. */
class Process implements Peer {
  readonly isPreviousRelease: boolean;
  allocator: Allocator | undefined;
  identity = '';
  isolatedUntil = 0;
  private readonly peers: SimulatedPeers;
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
  private podGeneration = 0;
  /** When the last store call that got a current result was sent. */
  private contactAt = 0;
  private failedAt = 0;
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

  constructor(index: number, pod: string, counter: CounterConfig, { options, timeline, store, leases, peers }: World) {
    const { pods = defaultPods, previousRelease = 0 } = options;
    this.isPreviousRelease = previousRelease > 0 && index >= pods.length - previousRelease;
    this.peers = peers;
    peers.processes.push(this);
    this.index = index;
    this.pod = pod;
    this.counter = counter;
    this.nextCounter = counter;
    this.options = options;
    this.timeline = timeline;
    this.store = store;
    this.leases = leases;
    this.rate = options.wildClocks === true ? 3 ** (2 * timeline.random() - 1) : 0.98 + timeline.random() * 0.04;
    this.pool = options.pool ?? (timeline.random() < 0.5 ? smallBlocks : largeBlocks);
    if (options.outageMs !== undefined) this.tick();
  }

  get reachesApi(): boolean {
    return this.timeline.now() >= this.apiCutUntil;
  }

  start(): void {
    this.pending = [];
    this.counter = this.nextCounter;
    this.incarnation += 1;
    const incarnation = this.incarnation;
    let writes = 0;
    const podUid = `uid-${this.index}.${this.podGeneration}`;
    const identity = { pod: this.pod, podUid, processNonce: `${this.index}.${incarnation}` };
    this.identity = identityText(identity);
    this.allocator = new this.options.core.Allocator({
      ordering: this.options.ordering,
      identity,
      outageMs: this.isPreviousRelease ? 0 : (this.options.outageMs ?? 0),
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
    this.resetConnections();
    this.inbox = undefined;
    this.stoppedAt = undefined;
    this.call += 1;
    this.timer += 1;
    this.timeline.after(downMs + 1, () => {
      if (this.allocator === undefined) this.start();
    });
  }

  replace(downMs: number): void {
    this.podGeneration += 1;
    this.crash(downMs);
  }

  resetConnections(): void {
    this.peers.reset(this);
  }

  isolate(ms: number): this {
    this.isolatedUntil = Math.max(this.isolatedUntil, this.timeline.now() + ms);
    return this;
  }

  cutOffControlPlane(ms: number): void {
    this.cutOff('request', ms);
    this.cutOffApi(ms);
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
      const isCutOff = this.failedAt > this.contactAt && this.timeline.now() - this.contactAt > LEASE_MS * 0.9;
      const isBlind = this.options.outageMs !== undefined && isCutOff;
      const afterLostRenewal = this.store.sinceLossMs < (isBlind ? this.timeline.now() - this.contactAt : 0) + LEASE_MS;
      const { pods = defaultPods } = this.options;
      const isBesideDeletedPod = isBlind && new Set(pods).size < pods.length;
      const { counter } = this;
      const { step } = counter;
      const answer = (): void => {
        const end = this.timeline.now() + this.latency();
        for (const value of valuesOf(taken.ranges, step)) {
          const received = inCycle(value, counter);
          answers.push({ value, received, epoch: taken.epoch, start, end, by, afterLostRenewal, isBesideDeletedPod });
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

  private tick(): void {
    this.timeline.after(HEARTBEAT_MS / this.rate, () => this.tick());
    if (this.allocator === undefined || this.inbox !== undefined) return;
    this.peers.tick(this);
    this.drive();
  }

  now(): Instant {
    const { now } = this.timeline;
    return {
      monotonic: (now() - this.suspended) * this.rate + this.index * 1_000,
      wall: now() * this.rate + this.wallOffset,
    };
  }

  private latency(): number {
    return 0.2 + this.timeline.random() * 3;
  }

  deliver(callback: () => void): void {
    if (this.allocator === undefined) return;
    if (this.inbox === undefined) callback();
    else this.inbox.push(callback);
  }

  drive(): void {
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
    const sentAt = this.timeline.now();
    if (action.kind === 'read') {
      // The floor is read before the ledger, so it is outdated if the request for the ledger is delayed.
      const floor = action.withFloor ? this.leases.floor : undefined;
      const isFloorUnavailable = action.withFloor && this.timeline.now() < this.apiCutUntil;
      const read = () => this.store.read();
      this.callStore(allocator, read, (snapshot) => {
        if (isFloorUnavailable) {
          this.failedAt = this.timeline.now();
          allocator.readFailed(this.now());
        } else {
          if (!this.store.isStale(snapshot)) this.contactAt = sentAt;
          allocator.readDone(this.isPreviousRelease ? withoutRoster(snapshot) : snapshot, floor, this.now());
        }
      });
      return;
    }
    this.callStore(
      allocator,
      () => this.store.write(action.record, action.over),
      (version) => {
        if (version === undefined) allocator.writeConflict();
        else {
          this.contactAt = sentAt;
          this.options.onWrite?.(sentAt);
          allocator.writeDone(version, this.now());
        }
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
        this.failedAt = now();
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
