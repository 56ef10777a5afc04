import type { Clock } from '@sluice/runtime/clock';
import { unlessAborted } from '@sluice/runtime/kube';
import type { Logger } from '@sluice/runtime/telemetry';
import type { Allocator, Ask, Taken } from '../core/allocator.ts';
import type { BatchState } from '../core/confirmations.ts';
import type { Instant } from '../core/lease-clock.ts';
import { type Ledger, LedgerConflict } from './ledger.ts';

export interface DriverOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly allocator: Allocator;
  readonly ledger: Ledger;
  /** A store call that takes longer than this, in ms, is given up: its outcome is then unknown. */
  readonly timeoutMs: number;
  /** Called after each answer of the store: requests that wait may be served now. */
  readonly onChange: () => void;
  /** Called with the duration in seconds and the outcome of each store call. */
  readonly onCall?: (operation: 'read' | 'write', outcome: CallOutcome, seconds: number) => void;
}

export type CallOutcome = 'done' | 'conflict' | 'unknown';

/** A read with the floor is up to so many round trips. With the time of one for all of them, nobody could take over while the API server is slow. */
const FLOOR_CALLS = 5;

/** Carries out what the allocator asks for, one store call at a time. */
export class Driver {
  private readonly options: DriverOptions;
  private cancelTimer: () => void = () => undefined;
  private closed = false;
  private onReleased: (() => void) | undefined;

  constructor(options: DriverOptions) {
    this.options = options;
  }

  /** Both clocks, read now. */
  now(): Instant {
    const { clock } = this.options;
    return { monotonic: clock.monotonic(), wall: clock.now() };
  }

  take(counter: string, count: number): Taken {
    const taken = this.options.allocator.take(counter, count, this.now());
    if (taken.kind === 'taken' && (taken.low || taken.batch !== undefined)) this.advance();
    return taken;
  }

  /** Whether numbers that were taken may be answered; asked again after each `onChange`. */
  stateOf(batch: number): BatchState {
    return this.options.allocator.stateOf(batch);
  }

  /** How many numbers of a counter requests wait for in all. */
  want(counter: string, total: number): void {
    this.options.allocator.want(counter, total);
    if (total > 0) this.advance();
  }

  /** Does what is to be done now. Cheap when there is nothing; call it after anything changed. */
  advance(): void {
    if (this.closed) return;
    const ask = this.options.allocator.next(this.now());
    if (ask.kind === 'wait') {
      this.wait(ask.until);
      return;
    }
    this.cancelTimer();
    void this.carryOut(ask).then(() => {
      if (this.options.allocator.released) this.onReleased?.();
      this.options.onChange();
      this.advance();
    });
  }

  /** Gives the ledger up; resolves to whether that was confirmed within `deadlineMs`. The ledger is still followed then. */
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

  async close(): Promise<void> {
    this.closed = true;
    this.cancelTimer();
    await this.options.ledger.close();
  }

  private wait(until: number): void {
    this.cancelTimer();
    if (until === Number.POSITIVE_INFINITY) return;
    const { clock } = this.options;
    // A timer may fire a little early: never wait less than a millisecond, or the loop would spin.
    this.cancelTimer = clock.setTimer(Math.max(until - clock.monotonic(), 1), () => this.advance());
  }

  private async carryOut(ask: Exclude<Ask, { kind: 'wait' }>): Promise<void> {
    const { ledger, clock, onCall } = this.options;
    const timeoutMs = this.options.timeoutMs * (ask.kind === 'read' && ask.withFloor ? FLOOR_CALLS : 1);
    const timeout = new AbortController();
    const startedAt = clock.monotonic();
    const cancel = clock.setTimer(timeoutMs, () => timeout.abort(new Error(`no answer in ${timeoutMs} ms`)));
    try {
      const outcome =
        ask.kind === 'read'
          ? await this.read(ledger, ask, timeout.signal)
          : await this.write(ledger, ask, timeout.signal);
      onCall?.(ask.kind, outcome, (clock.monotonic() - startedAt) / 1000);
    } finally {
      cancel();
    }
  }

  private async read(ledger: Ledger, { withFloor }: Ask & { kind: 'read' }, signal: AbortSignal): Promise<CallOutcome> {
    const { allocator, log } = this.options;
    try {
      // The floor first: it lags behind the ledger, so a ledger read later may only be further on.
      const floor = withFloor ? await unlessAborted(ledger.readFloor(signal), signal) : undefined;
      const snapshot = await unlessAborted(ledger.read(signal), signal);
      const before = allocator.view(this.now()).trouble;
      allocator.readDone(snapshot, floor, this.now());
      const { trouble } = allocator.view(this.now());
      if (trouble !== before) {
        if (trouble === undefined) log.info('the ledger is believed again');
        else log.error({ trouble }, 'the ledger is not believed: no numbers are handed out');
      }
      return 'done';
    } catch (error) {
      log.warn({ err: error }, 'the ledger could not be read');
      allocator.readFailed(this.now());
      return 'unknown';
    }
  }

  private async write(
    ledger: Ledger,
    { record, over }: Ask & { kind: 'write' },
    signal: AbortSignal,
  ): Promise<CallOutcome> {
    const { allocator, log } = this.options;
    try {
      const version = await unlessAborted(ledger.write(record, over, signal), signal);
      allocator.writeDone(version, this.now());
      return 'done';
    } catch (error) {
      if (error instanceof LedgerConflict) {
        allocator.writeConflict();
        return 'conflict';
      }
      log.warn({ err: error }, 'a write to the ledger has an unknown outcome; its numbers are not used');
      allocator.writeUnknown(this.now());
      return 'unknown';
    }
  }
}
