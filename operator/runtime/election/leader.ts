import { Registry } from 'prom-client';
import { type Clock, pause, type Random } from '../clock.ts';
import { isConflict, type KubeClient } from '../kube/client.ts';
import type { Logger } from '../telemetry/log.ts';
import { createMetrics } from '../telemetry/metrics.ts';
import type { Leadership } from './leadership.ts';
import type { LeaseRecord } from './lease-record.ts';
import { type HeldLease, LeaseStore } from './lease-store.ts';
import { electionMetrics } from './metrics.ts';
import { Term } from './term.ts';

/** In milliseconds; the defaults are those of client-go. */
export interface LeaseDurations {
  /** How long others respect a Lease that is not renewed. Whole seconds are kept in the Lease. */
  readonly leaseMs: number;
  /** How long a leader goes on without a successful renewal; shorter than `leaseMs` by more than clocks drift apart. */
  readonly renewMs: number;
  /** Pause between renewals. */
  readonly retryMs: number;
}

export interface LeaderElectionOptions {
  readonly client: Pick<KubeClient, 'get' | 'create' | 'replace'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly lease: { readonly namespace: string; readonly name: string };
  /** Unlike that of any other candidate that may be alive; the pod name will do. */
  readonly identity: string;
  readonly durations?: LeaseDurations;
  /** leader_election_master_status goes here. */
  readonly registry?: Registry;
}

export interface LeaderElection {
  /**
   * Stands as a candidate until `signal` aborts, and leads by calling `onElected`. Its signal aborts when `signal` does and
   * when leadership is lost; the function should then end soon. After a loss the candidate stands again. The Lease is
   * released when the work has ended. Resolves when stopped or when the work ended by itself, rejects when it threw.
   */
  run(signal: AbortSignal, onElected: OnElected): Promise<void>;
}

export type OnElected = (leadership: Leadership, leadSignal: AbortSignal) => Promise<void>;

const defaultDurations: LeaseDurations = { leaseMs: 15_000, renewMs: 10_000, retryMs: 2_000 };
/** Candidates look this often: a Lease that was given back is theirs in about as long, at five reads a second each. */
const CANDIDATE_POLL_MS = 200;
const RELEASE_MS = 3_000;

/**
 * Leader election by a Lease, with the rules of client-go. Candidates never compare wall clocks: each measures with its own
 * monotonic clock how long it has seen the Lease unchanged.
 */
export function createLeaderElection(options: LeaderElectionOptions): LeaderElection {
  return new Candidate(options);
}

class Candidate implements LeaderElection {
  private readonly options: LeaderElectionOptions;
  private readonly durations: LeaseDurations;
  private readonly store: LeaseStore;
  private readonly master: { set(value: number): void };
  private readonly fencedWrites: { inc(value?: number): void };

  constructor(options: LeaderElectionOptions) {
    const { client, clock, lease, identity, durations = defaultDurations, registry = new Registry() } = options;
    this.options = options;
    this.durations = durations;
    this.store = new LeaseStore({ client, clock, key: lease, identity, leaseMs: durations.leaseMs });
    const metrics = createMetrics(electionMetrics, registry);
    this.master = metrics.master.labels({ name: lease.name });
    const counters = [metrics.fencedWrites, metrics.refusedWrites].map((one) => one.labels({ name: lease.name }));
    this.fencedWrites = {
      inc: (value) => {
        for (const counter of counters) counter.inc(value);
      },
    };
    this.master.set(0);
    this.fencedWrites.inc(0);
  }

  async run(signal: AbortSignal, onElected: OnElected): Promise<void> {
    while (!signal.aborted) {
      const held = await this.acquire(signal);
      if (held === undefined || !(await this.lead(held, signal, onElected))) return;
    }
  }

  /** Resolves to undefined when `signal` aborts. */
  private async acquire(signal: AbortSignal): Promise<HeldLease | undefined> {
    const { log, lease } = this.options;
    const isOver = this.watchForExpiry();
    while (!signal.aborted) {
      try {
        const held = await this.tryToTake(isOver, signal);
        if (held !== undefined) return held;
      } catch (error) {
        if (!signal.aborted && !isConflict(error))
          log.warn({ err: error, lease }, 'the election Lease is out of reach');
      }
      await this.rest(Math.min(this.durations.retryMs, CANDIDATE_POLL_MS), signal);
    }
    return undefined;
  }

  private async tryToTake(
    isOver: (found: LeaseRecord) => boolean,
    signal: AbortSignal,
  ): Promise<HeldLease | undefined> {
    const { clock, identity } = this.options;
    const { renewMs } = this.durations;
    const found = await this.store.read(renewMs / 2, signal);
    const isFree = found === undefined || isOver(found) || found.holder === '' || found.holder === identity;
    if (!isFree) return undefined;
    const held = await this.store.take(found, renewMs / 2, signal);
    // An answer this late may tell of a lease that has run out meanwhile.
    return clock.monotonic() - held.renewedAt < renewMs ? held : undefined;
  }

  /** Tells whether a Lease has been seen unchanged for as long as its holder may go without a renewal. */
  private watchForExpiry(): (found: LeaseRecord) => boolean {
    let seen: { readonly resourceVersion: string; readonly at: number } | undefined;
    return ({ resourceVersion, durationMs }) => {
      const now = this.options.clock.monotonic();
      if (resourceVersion !== seen?.resourceVersion) seen = { resourceVersion, at: now };
      return now - seen.at >= durationMs;
    };
  }

  /** Resolves to whether leadership was lost before the work ended. */
  private async lead(held: HeldLease, signal: AbortSignal, onElected: OnElected): Promise<boolean> {
    const { log, lease } = this.options;
    const term = this.termOf(held);
    const stop = (): void => term.stop(signal.reason);
    signal.addEventListener('abort', stop, { once: true });
    this.master.set(1);
    log.info({ lease, epoch: held.epoch }, 'leading');
    const kept = this.keep(term, held);
    try {
      if (signal.aborted) stop();
      await onElected(term, term.working);
    } finally {
      signal.removeEventListener('abort', stop);
      this.master.set(0);
      term.end();
      await kept;
      if (!term.isLost) await this.release(held);
    }
    return term.isLost;
  }

  private termOf(held: HeldLease): Term {
    const { clock, log, lease } = this.options;
    return new Term({
      clock,
      held,
      renewMs: this.durations.renewMs,
      onFenced: () => this.fencedWrites.inc(),
      onLost: (why) => {
        this.master.set(0);
        log.error({ lease, epoch: held.epoch, why }, 'leadership lost');
      },
    });
  }

  /** Renews the Lease until the term is over, and ends the term when that fails for too long. */
  private async keep(term: Term, held: HeldLease): Promise<void> {
    const { clock, log, lease } = this.options;
    const { renewMs, retryMs } = this.durations;
    const setDeadline = () => clock.setTimer(term.leftMs(), () => term.loseLate());
    let cancelDeadline = setDeadline();
    term.over.addEventListener('abort', () => cancelDeadline(), { once: true });
    while (!term.over.aborted) {
      await this.rest(retryMs, term.over);
      if (term.over.aborted) return;
      const before = held.renewedAt;
      try {
        const isOurs = await this.store.renew(held, renewMs / 2, term.over);
        if (!isOurs) return term.lose('another candidate holds the Lease');
      } catch (error) {
        if (!term.over.aborted) log.warn({ err: error, lease }, 'the election Lease could not be renewed');
      }
      if (term.over.aborted) return;
      // Timers run late when the event loop was stuck, so the clock has the last word, even after a success.
      if (clock.monotonic() - before >= renewMs) return term.loseLate();
      cancelDeadline();
      cancelDeadline = setDeadline();
    }
  }

  private async release(held: HeldLease): Promise<void> {
    const { log, lease } = this.options;
    try {
      const released = await this.store.release(held, RELEASE_MS);
      if (released) log.info({ lease, epoch: held.epoch }, 'leadership released');
    } catch (error) {
      log.warn({ err: error, lease }, 'the election Lease could not be released, it has to run out');
    }
  }

  /** Rests about `ms`, or until `signal` aborts. */
  private rest(ms: number, signal: AbortSignal): Promise<void> {
    const { clock, random } = this.options;
    return pause(clock, ms * (0.9 + random() * 0.2), signal).catch(() => {});
  }
}
