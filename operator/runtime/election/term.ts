import type { Clock } from '../clock.ts';
import { Deposed, type Leadership } from './leadership.ts';
import type { HeldLease } from './lease-store.ts';

export interface TermOptions {
  readonly clock: Clock;
  readonly held: HeldLease;
  /** How long the term lasts without a successful renewal. */
  readonly renewMs: number;
  readonly onLost: (why: string) => void;
  /** Called when a write is blocked because the term has ended. */
  readonly onFenced: () => void;
}

/** One leadership term. It ends when the Lease is lost or may have expired, or when the leader's work has finished. */
export class Term implements Leadership {
  readonly epoch: number;
  private readonly options: TermOptions;
  private readonly workEnd = new AbortController();
  private readonly termEnd = new AbortController();
  private lost = false;

  constructor(options: TermOptions) {
    this.options = options;
    this.epoch = options.held.epoch;
  }

  /** Aborts when the leader's work must stop. */
  get working(): AbortSignal {
    return this.workEnd.signal;
  }

  /**
   * A signal that aborts when the Lease no longer needs renewing. On shutdown, it aborts later than the `working`
   * signal, because the Lease is held until the leader's work has finished.
   */
  get over(): AbortSignal {
    return this.termEnd.signal;
  }

  /** Whether leadership was lost before the work finished. */
  get isLost(): boolean {
    return this.lost;
  }

  /** A lost term has already ended for the listeners of `working`, which run before `over` aborts. */
  private get hasEnded(): boolean {
    return this.lost || this.over.aborted;
  }

  /** Signals the work to stop. */
  stop(reason: unknown): void {
    this.workEnd.abort(reason);
  }

  /** Ends the term after the work has finished. */
  end(): void {
    this.termEnd.abort();
  }

  lose(why: string): void {
    if (this.hasEnded) return;
    this.lost = true;
    this.options.onLost(why);
    this.workEnd.abort(new Error(`leadership lost: ${why}`));
    this.termEnd.abort();
  }

  loseLate(): void {
    this.lose(`the Lease was not renewed within ${this.options.renewMs} ms`);
  }

  /** Milliseconds until the term is lost unless it is renewed. */
  leftMs(): number {
    const { clock, held, renewMs } = this.options;
    return held.renewedAt + renewMs - clock.monotonic();
  }

  isHeld(): boolean {
    if (this.leftMs() <= 0) this.loseLate();
    return !this.hasEnded;
  }

  assertMayWrite(): void {
    if (this.isHeld()) return;
    this.options.onFenced();
    throw new Deposed(`write not sent: leadership term ${this.epoch} of this process has ended`);
  }
}
