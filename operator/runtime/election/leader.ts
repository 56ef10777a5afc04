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

/** Leader election timing in milliseconds. The defaults match client-go. */
interface LeaseDurations {
  /** How long other candidates wait before they take over an unrenewed Lease. The Lease stores it in whole seconds. */
  readonly leaseMs: number;
  /**
   * How long a leader keeps leading without a successful renewal. It must be below `leaseMs` by more than the clock
   * drift.
   */
  readonly renewMs: number;
  /** Interval between renewals. */
  readonly retryMs: number;
}

export interface LeaderElectionOptions {
  readonly client: Pick<KubeClient, 'get' | 'create' | 'replace'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly lease: { readonly namespace: string; readonly name: string };
  /**
   * This candidate's identity. It must be unique among all candidates that may be running. The pod name is sufficient.
   */
  readonly identity: string;
  readonly durations?: LeaseDurations | undefined;
  /** Registry for the `leader_election_*` metrics. */
  readonly registry?: Registry;
}

export type OnElected = (leadership: Leadership, leadSignal: AbortSignal) => Promise<void>;

const defaultDurations: LeaseDurations = { leaseMs: 15_000, renewMs: 10_000, retryMs: 2_000 };
/**
 * Polling interval of candidates. A released Lease is acquired in about this time, at five reads per second per
 * candidate.
 */
const CANDIDATE_POLL_MS = 200;
const RELEASE_MS = 3_000;

/**
 * A Lease-based leader election that follows the rules of client-go. Candidates never compare wall clocks. Each
 * uses its own monotonic clock to measure how long the Lease has been unchanged.
 */
export class LeaderElection {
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
    this.fencedWrites = metrics.fencedWrites.labels({ name: lease.name });
    this.master.set(0);
    this.fencedWrites.inc(0);
  }

  /**
   * Campaigns for leadership until `signal` aborts, and calls `onElected` each time it is elected. The signal passed to
   * `onElected` aborts when `signal` does or leadership is lost, and the function should then return promptly. After
   * losing leadership, the candidate campaigns again. The Lease is released after `onElected` returns. Resolves when
   * stopped or when `onElected` returns on its own, and rejects if it throws.
   */
  async run(signal: AbortSignal, onElected: OnElected): Promise<void> {
    while (!signal.aborted) {
      const held = await this.acquire(signal);
      if (held === undefined || !(await this.lead(held, signal, onElected))) return;
    }
  }

  /** Polls until the Lease is acquired. Resolves to undefined if `signal` aborts first. */
  private async acquire(signal: AbortSignal): Promise<HeldLease | undefined> {
    const { log, lease } = this.options;
    const isExpired = this.watchForExpiry();
    while (!signal.aborted) {
      try {
        const held = await this.tryAcquire(isExpired, signal);
        if (held !== undefined) return held;
      } catch (error) {
        if (!signal.aborted && !isConflict(error))
          log.warn({ err: error, lease }, 'failed to read or acquire the leader election Lease; retrying');
      }
      await this.sleepWithJitter(Math.min(this.durations.retryMs, CANDIDATE_POLL_MS), signal);
    }
    return undefined;
  }

  private async tryAcquire(
    isExpired: (found: LeaseRecord) => boolean,
    signal: AbortSignal,
  ): Promise<HeldLease | undefined> {
    const { clock, identity } = this.options;
    const { renewMs } = this.durations;
    const found = await this.store.read(renewMs / 2, signal);
    const isFree = found === undefined || isExpired(found) || found.holder === '' || found.holder === identity;
    if (!isFree) return undefined;
    const held = await this.store.take(found, renewMs / 2, signal);
    // Discard a response that arrived so late that the Lease may already have expired.
    return clock.monotonic() - held.renewedAt < renewMs ? held : undefined;
  }

  /** Returns a function that reports whether a Lease has been observed unchanged for its full duration. */
  private watchForExpiry(): (found: LeaseRecord) => boolean {
    let seen: { readonly resourceVersion: string; readonly at: number } | undefined;
    return ({ resourceVersion, durationMs }) => {
      const now = this.options.clock.monotonic();
      if (resourceVersion !== seen?.resourceVersion) seen = { resourceVersion, at: now };
      return now - seen.at >= durationMs;
    };
  }

  /** Runs `onElected` for one term. Resolves to true if leadership was lost before it returned. */
  private async lead(held: HeldLease, signal: AbortSignal, onElected: OnElected): Promise<boolean> {
    const { log, lease } = this.options;
    const term = this.termOf(held);
    const stop = (): void => term.stop(signal.reason);
    signal.addEventListener('abort', stop, { once: true });
    this.master.set(1);
    log.info({ lease, epoch: held.epoch }, 'acquired leadership');
    const renewing = this.renewUntilEnd(term, held);
    try {
      if (signal.aborted) stop();
      await onElected(term, term.working);
    } finally {
      signal.removeEventListener('abort', stop);
      this.master.set(0);
      term.end();
      await renewing;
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

  /** Renews the Lease until the term ends. Ends the term if no renewal succeeds within `renewMs`. */
  private async renewUntilEnd(term: Term, held: HeldLease): Promise<void> {
    const { clock, log, lease } = this.options;
    const { renewMs, retryMs } = this.durations;
    const setDeadline = () => clock.setTimer(term.leftMs(), () => term.loseLate());
    let cancelDeadline = setDeadline();
    term.over.addEventListener('abort', () => cancelDeadline(), { once: true });
    while (!term.over.aborted) {
      await this.sleepWithJitter(retryMs, term.over);
      if (term.over.aborted) return;
      const before = held.renewedAt;
      try {
        const isOurs = await this.store.renew(held, renewMs / 2, term.over);
        if (!isOurs) return term.lose('another candidate holds the Lease');
      } catch (error) {
        if (!term.over.aborted) log.warn({ err: error, lease }, 'failed to renew the leader election Lease');
      }
      if (term.over.aborted) return;
      // Timers fire late if the event loop was blocked, so check the clock even after a successful renewal.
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
      log.warn(
        { err: error, lease },
        'failed to release the leader election Lease; another replica can take over after it expires',
      );
    }
  }

  /** Sleeps for `ms` with 10% jitter, or until `signal` aborts. */
  private sleepWithJitter(ms: number, signal: AbortSignal): Promise<void> {
    const { clock, random } = this.options;
    return pause(clock, ms * (0.9 + random() * 0.2), signal).catch(() => {});
  }
}
