import { CodedError } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { TakeResult } from '../core/allocator.ts';
import type { BatchState } from '../core/confirmations.ts';
import type { Grant } from '../core/value.ts';
import { counterErrors, rejections } from '../errors.ts';

/** The local source of numbers: the driver of the allocator. */
interface LocalSource {
  take(counter: string, count: number): TakeResult;
  /** Reports the total count of numbers that queued requests need. */
  want(counter: string, total: number): void;
  /** Returns whether the numbers of a batch may be returned to clients. */
  stateOf(batch: number): BatchState;
}

/** The connection to the holder, when that is another replica. */
export interface RemoteSource {
  readonly connected: boolean;
  /**
   * Requests numbers from the replica that holds the ledger. Resolves to undefined if that replica does not respond or
   * is no longer the holder. The caller should then retry after the holder or the connection changes.
   */
  request(counter: string, count: number): Promise<Grant | undefined>;
}

interface Waiter {
  readonly counter: string;
  readonly count: number;
  /** The monotonic time in ms at which the request times out. */
  readonly deadline: number;
  /**
   * Whether the request must not be forwarded. True for requests that another replica has already forwarded, because
   * that replica finds the ledger's holder itself if this process is not the holder.
   */
  readonly localOnly: boolean;
  /**
   * Resolves the request with its numbers, or with undefined if it is `localOnly` and this process is not the holder.
   */
  readonly resolve: (grant: Grant | undefined) => void;
  readonly reject: (error: Error) => void;
}

/** A request whose numbers have been taken but not yet confirmed. */
interface Unconfirmed {
  readonly waiter: Waiter;
  readonly grant: Grant;
  readonly batch: number;
}

export interface DispenserOptions {
  readonly clock: Clock;
  readonly local: LocalSource;
  readonly remote?: RemoteSource;
  /** How long a request waits for numbers, in ms. */
  readonly timeoutMs: number;
  /** The maximum number of waiting requests. Further requests are rejected. */
  readonly maxWaiting: number;
  /** Called for each request that was forwarded to the holder. */
  readonly onForwarded?: (result: 'granted' | 'retried') => void;
}

const SWEEP_MS = 50;

/**
 * Serves requests locally or forwards them to the holder. Requests that cannot be served yet are queued, so that they
 * wait instead of failing during a refill, handover or failover.
 */
export class Dispenser {
  private readonly options: DispenserOptions;
  private waiters: Waiter[] = [];
  private unconfirmed: Unconfirmed[] = [];
  /** The total count of numbers that the requests in `waiters` need, by counter. */
  private readonly wanted = new Map<string, number>();
  private forwardedInFlight = 0;
  private sweeping = false;
  private closeReason: Error | undefined;

  constructor(options: DispenserOptions) {
    this.options = options;
  }

  /** The number of requests that are currently waiting. */
  get waiting(): number {
    return this.waiters.length + this.unconfirmed.length + this.forwardedInFlight;
  }

  /**
   * Resolves to `count` numbers of a counter. Rejects with SLUICE_COUNTER_EXHAUSTED, SLUICE_LEDGER_REGRESSED,
   * SLUICE_NO_NUMBERS (after the timeout) or SLUICE_OVERLOADED.
   */
  async next(counter: string, count: number): Promise<Grant> {
    const grant = await this.enqueue(counter, count, false);
    if (grant === undefined)
      throw new Error('A client request completed without numbers, which only a forwarded request may do.');
    return grant;
  }

  /**
   * Serves a request forwarded by another replica. Resolves to undefined if this process is not the holder. Rejects
   * like `next`.
   */
  nextLocal(counter: string, count: number): Promise<Grant | undefined> {
    return this.enqueue(counter, count, true);
  }

  private enqueue(counter: string, count: number, localOnly: boolean): Promise<Grant | undefined> {
    const { clock, maxWaiting, timeoutMs } = this.options;
    return new Promise((resolve, reject) => {
      if (this.waiting >= maxWaiting) {
        reject(rejections.overloaded(maxWaiting));
        return;
      }
      const waiter = { counter, count, deadline: clock.monotonic() + timeoutMs, localOnly, resolve, reject };
      // Queue behind requests that wait for a refill, so that a stream of small requests cannot starve a large one.
      if (this.wanted.has(counter)) this.queue(waiter);
      else this.serve(waiter);
    });
  }

  /** Retries the queued requests. Call it after a refill, a change of holder, or a new connection to the holder. */
  changed(): void {
    const retry = [...this.settle(), ...this.waiters];
    this.waiters = [];
    for (const counter of this.wanted.keys()) this.options.local.want(counter, 0);
    this.wanted.clear();
    for (const waiter of retry) this.serve(waiter);
  }

  /** Rejects with `reason` every request that has to wait, now or later. None of them has received numbers. */
  close(reason: Error): void {
    this.closeReason = reason;
    this.changed();
  }

  /** Resolves the confirmed requests. Returns the requests whose numbers are void, which must be served again. */
  private settle(): Waiter[] {
    const byState = Object.groupBy(this.unconfirmed, ({ batch }) => this.options.local.stateOf(batch));
    this.unconfirmed = byState.open ?? [];
    for (const { waiter, grant } of byState.confirmed ?? []) waiter.resolve(grant);
    return (byState.void ?? []).map(({ waiter }) => waiter);
  }

  private serve(waiter: Waiter): void {
    const taken = this.options.local.take(waiter.counter, waiter.count);
    if (taken.kind === 'taken' && taken.batch !== undefined) {
      this.unconfirmed.push({ waiter, grant: taken, batch: taken.batch });
      this.startSweep();
    } else if (taken.kind === 'taken') waiter.resolve(taken);
    else if (taken.kind === 'refill') this.queue(waiter);
    else if (taken.kind === 'elsewhere') this.forward(waiter);
    else if (taken.kind === 'exhausted') waiter.reject(rejections.exhausted(waiter.counter));
    else waiter.reject(rejections.regressed(taken.reason));
  }

  private forward(waiter: Waiter): void {
    const { remote, onForwarded } = this.options;
    if (waiter.localOnly) {
      waiter.resolve(undefined);
      return;
    }
    if (remote?.connected !== true) {
      this.queue(waiter);
      return;
    }
    this.forwardedInFlight += 1;
    remote.request(waiter.counter, waiter.count).then(
      (grant) => {
        this.forwardedInFlight -= 1;
        onForwarded?.(grant === undefined ? 'retried' : 'granted');
        if (grant !== undefined) waiter.resolve(grant);
        else this.queue(waiter);
      },
      (error: CodedError) => {
        this.forwardedInFlight -= 1;
        waiter.reject(error);
      },
    );
  }

  private queue(waiter: Waiter): void {
    const { local } = this.options;
    if (this.closeReason !== undefined) {
      waiter.reject(this.closeReason);
      return;
    }
    this.waiters.push(waiter);
    const total = (this.wanted.get(waiter.counter) ?? 0) + waiter.count;
    this.wanted.set(waiter.counter, total);
    local.want(waiter.counter, total);
    this.startSweep();
  }

  /** Starts the single timer that rejects all requests that have timed out. */
  private startSweep(): void {
    if (this.sweeping) return;
    this.sweeping = true;
    this.options.clock.setTimer(SWEEP_MS, () => {
      this.sweeping = false;
      this.sweep();
    });
  }

  private sweep(): void {
    const now = this.options.clock.monotonic();
    const isLate = ({ deadline }: Waiter): boolean => deadline <= now;
    const late = [...this.waiters, ...this.unconfirmed.map(({ waiter }) => waiter)].filter(isLate);
    if (late.length > 0) {
      this.waiters = this.waiters.filter((waiter) => !isLate(waiter));
      // The numbers taken for these requests become a gap.
      this.unconfirmed = this.unconfirmed.filter(({ waiter }) => !isLate(waiter));
      for (const { reject, counter } of late) reject(timeoutError(counter));
    }
    // Retry the remaining requests too, so that none waits for a change that happened before it was queued.
    this.changed();
    if (this.waiters.length + this.unconfirmed.length > 0) this.startSweep();
  }
}

function timeoutError(counter: string): CodedError {
  const message = `Timed out waiting for counter ${counter} to reserve numbers. Its ledger store may be unavailable, or a failover may be in progress. Retry the request.`;
  return new CodedError(counterErrors.noNumbers, message, { retryAfterSeconds: 1 });
}
