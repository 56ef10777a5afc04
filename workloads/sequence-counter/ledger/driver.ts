import type { Clock } from '@sluice/runtime/clock';
import { KubeApiError, unlessAborted } from '@sluice/runtime/kube';
import type { Logger } from '@sluice/runtime/telemetry';
import type { Allocator, AllocatorAction, TakeResult } from '../core/allocator.ts';
import type { Claim } from '../core/claim.ts';
import type { BatchState } from '../core/confirmations.ts';
import type { Instant } from '../core/lease-clock.ts';
import { LedgerRefused } from '../core/regression-check.ts';
import { withDeadline } from './deadline.ts';
import { type Ledger, LedgerConflict, LedgerInUse } from './ledger.ts';
import type { Witness } from './witness.ts';

export interface DriverOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly allocator: Allocator;
  readonly ledger: Ledger;
  /** Where blocks are claimed. A standalone process has no such place, and uses its blocks at once. */
  readonly witness?: Pick<Witness, 'claim'> | undefined;
  /** The timeout for a store call, in ms. The outcome of a call that times out is unknown. */
  readonly timeoutMs: number;
  /** Called after each store call, because waiting requests may then be servable. */
  readonly onChange: () => void;
  /** Called with the duration in seconds and the outcome of each store call. */
  readonly onCall?: (operation: 'read' | 'write', outcome: CallOutcome, seconds: number) => void;
}

export type CallOutcome = 'done' | 'conflict' | 'unknown';

/**
 * The maximum number of round trips in a ledger read that also reads the high-water marks for rollback detection. The
 * read's timeout is multiplied by it, because a single call's timeout would prevent takeovers while the API server is
 * slow.
 */
const FLOOR_CALLS = 5;
/** A write error expires unless it is repeated, because a replica that is not the holder may never write again. */
const WRITE_ERROR_MS = 5_000;

/** Performs the actions that the allocator requests, one store call at a time. */
export class Driver {
  private readError: string | undefined;
  private writeError: { readonly message: string; readonly until: number } | undefined;
  private readonly options: DriverOptions;
  private cancelTimer: () => void = () => undefined;
  private closed = false;
  private onReleased: (() => void) | undefined;

  constructor(options: DriverOptions) {
    this.options = options;
  }

  /** Returns the current monotonic and wall-clock times. */
  now(): Instant {
    const { clock } = this.options;
    return { monotonic: clock.monotonic(), wall: clock.now() };
  }

  /** Why store calls are failing, or undefined if they are not. */
  get storeError(): string | undefined {
    const isCurrent = this.options.clock.monotonic() < (this.writeError?.until ?? 0);
    return this.readError ?? (isCurrent ? this.writeError?.message : undefined);
  }

  take(counter: string, count: number): TakeResult {
    const taken = this.options.allocator.take(counter, count, this.now());
    if (taken.kind === 'taken' && (taken.low || taken.batch !== undefined)) this.advance();
    return taken;
  }

  /** Reports whether the numbers of a batch may be returned to clients. Check again after each `onChange`. */
  stateOf(batch: number): BatchState {
    return this.options.allocator.stateOf(batch);
  }

  /** Sets the total count of a counter's numbers that requests are waiting for. */
  want(counter: string, total: number): void {
    this.options.allocator.want(counter, total);
    if (total > 0) this.advance();
  }

  /** Performs the allocator's next action. Call it after any change. It is cheap when there is nothing to do. */
  advance(): void {
    if (this.closed) return;
    const action = this.options.allocator.next(this.now());
    if (action.kind === 'wait') {
      this.wait(action.until);
      return;
    }
    this.cancelTimer();
    const result = action.kind === 'claim' ? this.claim(action.claim) : this.perform(action);
    void result.then(() => {
      if (this.options.allocator.released) this.onReleased?.();
      this.options.onChange();
      this.advance();
    });
    if (action.kind === 'claim') this.advance();
  }

  /**
   * Releases the ledger and resolves to whether the release was confirmed within `deadlineMs`. The driver keeps polling
   * the ledger afterward.
   */
  release(deadlineMs: number): Promise<boolean> {
    const { allocator, clock } = this.options;
    allocator.stop();
    return new Promise((resolve) => {
      const cancel = clock.setTimer(deadlineMs, () => resolve(allocator.released));
      this.onReleased = () => {
        cancel();
        resolve(true);
      };
      this.advance();
      if (allocator.released) this.onReleased();
    });
  }

  /** Makes no further store calls. */
  halt(): void {
    this.closed = true;
    this.cancelTimer();
  }

  async close(): Promise<void> {
    this.halt();
    await this.options.ledger.close();
  }

  private wait(until: number): void {
    this.cancelTimer();
    if (until === Number.POSITIVE_INFINITY) return;
    const { clock } = this.options;
    // A timer may fire a little early: never wait less than a millisecond, or the loop would spin.
    this.cancelTimer = clock.setTimer(Math.max(until - clock.monotonic(), 1), () => this.advance());
  }

  private async claim(claim: Claim): Promise<void> {
    const { allocator, clock, log, witness, timeoutMs } = this.options;
    const limit = { signal: undefined, timeoutMs: timeoutMs * FLOOR_CALLS, what: "the replicas' Leases" };
    try {
      const others = witness && (await withDeadline(clock, limit, (signal) => witness.claim(claim.after, signal)));
      allocator.claimDone(claim, others ?? new Map(), this.now());
    } catch (error) {
      log.warn({ err: error }, 'Cannot record the reserved numbers in the Lease of this replica. Retrying.');
      allocator.claimFailed(claim, this.now());
    }
  }

  private async perform(action: Extract<AllocatorAction, { kind: 'read' | 'write' }>): Promise<void> {
    const { clock, onCall } = this.options;
    const timeoutMs = this.options.timeoutMs * (action.kind === 'read' && action.withFloor ? FLOOR_CALLS : 1);
    const timeout = new AbortController();
    const startedAt = clock.monotonic();
    const cancel = clock.setTimer(timeoutMs, () =>
      timeout.abort(new Error(`The ledger store did not respond within ${timeoutMs} ms.`)),
    );
    try {
      const outcome =
        action.kind === 'read' ? await this.read(action, timeout.signal) : await this.write(action, timeout.signal);
      // A write clears a read error too, because a `Strict` holder may never read again.
      if (outcome !== 'unknown') this.readError = undefined;
      if (outcome !== 'unknown' && action.kind === 'write') this.writeError = undefined;
      onCall?.(action.kind, outcome, (clock.monotonic() - startedAt) / 1000);
    } finally {
      cancel();
    }
  }

  private async read({ withFloor }: AllocatorAction & { kind: 'read' }, signal: AbortSignal): Promise<CallOutcome> {
    const { allocator, ledger, log } = this.options;
    try {
      // Read the externally recorded high-water marks (the floor) first. They lag behind the ledger, so a ledger that
      // is read later is below them only after a rollback.
      const floor = withFloor ? await unlessAborted(ledger.readFloor(signal), signal) : undefined;
      const snapshot = await unlessAborted(ledger.read(signal), signal);
      const before = allocator.view(this.now()).refusalReason;
      allocator.readDone(snapshot, floor, this.now());
      const { refusalReason } = allocator.view(this.now());
      if (refusalReason !== before) {
        if (refusalReason === undefined) log.info('The ledger is consistent again, and numbers can be issued.');
        else
          log.error(
            { trouble: refusalReason },
            'The ledger cannot be trusted, for example because it was rolled back. No numbers are issued.',
          );
      }
      return 'done';
    } catch (error) {
      if (error instanceof LedgerRefused) return this.refuse(error.message);
      log.warn({ err: error }, 'Cannot read the ledger. Retrying.');
      this.readError = (error as Error).message;
      allocator.readFailed(this.now(), isRejection(error));
      return 'unknown';
    }
  }

  private refuse(refusalReason: string): CallOutcome {
    const { allocator, log } = this.options;
    if (allocator.view(this.now()).refusalReason !== refusalReason)
      log.error(
        { trouble: refusalReason },
        'The ledger is missing or cannot be verified. No numbers are issued until it is advanced.',
      );
    allocator.readRefused(refusalReason, this.now());
    return 'done';
  }

  private async write(
    { record, over }: AllocatorAction & { kind: 'write' },
    signal: AbortSignal,
  ): Promise<CallOutcome> {
    const { allocator, ledger, log } = this.options;
    try {
      const version = await unlessAborted(ledger.write(record, over, signal), signal);
      allocator.writeDone(version, this.now());
      return 'done';
    } catch (error) {
      if (error instanceof LedgerConflict) {
        allocator.writeConflict();
        return 'conflict';
      }
      log.warn(
        { err: error },
        'A ledger write has an unknown outcome. The numbers that it reserves stay unused unless a read confirms it.',
      );
      const until = this.now().monotonic + this.options.timeoutMs + WRITE_ERROR_MS;
      this.writeError = { message: (error as Error).message, until };
      allocator.writeUnknown(this.now(), isRejection(error));
      return 'unknown';
    }
  }
}

/** Whether the error shows that this process may have been replaced, such as the revoked token of a deleted pod. */
function isRejection(error: unknown): boolean {
  if (error instanceof KubeApiError) return error.status === 401 || error.status === 403;
  return error instanceof LedgerInUse || (error instanceof Error && isRejection(error.cause));
}
