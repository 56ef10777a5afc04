import { CodedError } from '@sluice/kit';
import { type Clock, pause } from '@sluice/runtime/clock';
import { errors } from '../errors.ts';
import { BROKER_TIMEOUT_MS, type Broker, type Connection } from './broker.ts';

const FIRST_PAUSE_MS = 100;
const MAX_PAUSE_MS = 5_000;
/** How often a standby member reads the broker's position, so that it can trim its own outbox. */
const STANDBY_MS = 5_000;

/** Tells the publisher how far the outbox has been written. */
export interface OutboxProgress {
  /** Returns the number of the last trade or command written to the outbox files. */
  written(): number;
  /** Resolves when `written` exceeds `number`, or soon after `wake` is called. */
  above(number: number): Promise<void>;
  wake(): void;
  /** Reports whether another member is responsible for publishing. A change resolves pending `above` calls. */
  isStandby(): boolean;
}

export type PublisherState =
  | { readonly state: 'publishing' }
  | { readonly state: 'standby' }
  /** Publishing failed with `error` and will be retried. */
  | { readonly state: 'waiting'; readonly error: CodedError };

export interface PublisherLoopOptions<Session> {
  readonly clock: Clock;
  readonly broker: Broker<Session>;
  readonly source: OutboxProgress;
  /** Called on each state change and each error. */
  readonly onState: (state: PublisherState) => void;
}

/** Runs one broker session after another until it is stopped, with a growing pause after each failure. */
export abstract class PublisherLoop<Session extends Connection, Options extends PublisherLoopOptions<Session>> {
  /** What is published, for error messages. */
  protected abstract readonly items: string;
  protected readonly options: Options;
  protected stopping = false;
  private readonly running: Promise<void>;
  /** Aborted when the drain timeout expires. */
  private readonly ended = new AbortController();
  private session: Session | undefined;

  constructor(options: Options) {
    this.options = options;
    this.running = this.run();
  }

  /** Publishes the rest of the outbox for at most `drainMs`, and then stops. */
  async stop(drainMs: number): Promise<void> {
    const { clock, source } = this.options;
    this.stopping = true;
    source.wake();
    const cancel = clock.setTimer(drainMs, () => {
      this.ended.abort();
      void this.session?.close();
    });
    await this.running;
    cancel();
  }

  /** Records how far another member has published. */
  protected abstract follow(session: Session): void;

  /** Resolves when this member is on standby, or is stopping and has published everything. Rejects on the first failure. */
  protected abstract publish(session: Session, onProgress: () => void): Promise<void>;

  private async run(): Promise<void> {
    let pauseMs = FIRST_PAUSE_MS;
    for (;;) {
      try {
        await this.runSession(() => {
          pauseMs = FIRST_PAUSE_MS;
        });
        if (!this.stopping) await this.standBy();
        if (this.stopping) return;
        continue;
      } catch (error) {
        this.options.onState({ state: 'waiting', error: this.coded(error) });
      }
      if (this.stopping) return;
      await pause(this.options.clock, pauseMs, this.ended.signal).catch(() => undefined);
      pauseMs = Math.min(pauseMs * 2, MAX_PAUSE_MS);
    }
  }

  /** Waits until this member must publish, the publisher stops, or it is time to poll the broker again. */
  private async standBy(): Promise<void> {
    const { clock, source } = this.options;
    let isOver = false;
    // The timer calls `source.wake` to resolve the pending `source.above` call, which would otherwise stay registered
    // until the next write.
    const cancel = clock.setTimer(STANDBY_MS, () => {
      isOver = true;
      source.wake();
    });
    while (source.isStandby() && !this.stopping && !isOver) await source.above(Number.POSITIVE_INFINITY);
    cancel();
  }

  private async runSession(onProgress: () => void): Promise<void> {
    const session = await this.connect();
    this.session = session;
    try {
      if (!this.options.source.isStandby()) return await this.publish(session, onProgress);
      this.follow(session);
      this.options.onState({ state: 'standby' });
    } finally {
      this.session = undefined;
      await session.close();
    }
  }

  private async connect(): Promise<Session> {
    const controller = new AbortController();
    const cancel = this.options.clock.setTimer(BROKER_TIMEOUT_MS, () => controller.abort());
    try {
      return await this.options.broker.connect(controller.signal);
    } finally {
      cancel();
    }
  }

  protected withTimeout(promise: Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      const cancel = this.options.clock.setTimer(BROKER_TIMEOUT_MS, () => {
        reject(new Error(`no acknowledgement within ${BROKER_TIMEOUT_MS / 1_000} s`));
      });
      promise.then(resolve, reject).finally(cancel);
    });
  }

  private coded(error: unknown): CodedError {
    if (error instanceof CodedError) return error;
    const reason = error instanceof Error ? error.message.trim() : String(error);
    const message = `Cannot publish to the ${this.options.broker.description} (${reason}). ${this.items} wait in the outbox while the order book retries.`;
    return new CodedError(errors.brokerUnavailable, message, { cause: error });
  }
}

/**
 * Returns a function that waits for a promise and rejects once the connection was lost; it serves one wait at a time. `Promise.race` with
 * `session.lost` would leak, because every race stays attached to that promise until the session ends.
 */
export function watchLoss(session: Connection, onLost: () => void): (promise: Promise<void>) => Promise<void> {
  let loss: Error | undefined;
  let interrupt: ((error: Error) => void) | undefined;
  void session.lost.then(() => {
    loss = new Error('the connection was lost');
    interrupt?.(loss);
    onLost();
  });
  return (promise) =>
    new Promise((resolve, reject) => {
      interrupt = reject;
      promise.then(resolve, reject);
      // Defer the rejection, so that a broker acknowledgment that has already arrived still resolves the wait.
      if (loss !== undefined) queueMicrotask(() => reject(loss));
    });
}
