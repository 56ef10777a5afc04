import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { CodedError } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import { createMetrics, type createRegistry, type Logger, type Metrics } from '@sluice/runtime/telemetry';
import { errors } from '../errors.ts';
import type { SymbolConfig } from '../exchange/command.ts';
import type { Exchange } from '../exchange/exchange.ts';
import { type Disk, disk as realDisk } from '../log/journal/disk.ts';
import type { Sequencer } from '../log/sequencer.ts';
import type { StoreOptions } from '../log/store.ts';
import { publisherMetrics } from './metrics.ts';
import { Outbox } from './outbox.ts';
import type { FileTarget } from './secret-files.ts';
import { SharedProgress } from './shared-progress.ts';
import { TRADE_BYTES } from './trade-record.ts';

export interface PublicationOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly registry: ReturnType<typeof createRegistry>;
  /** The data directory of the book. */
  readonly directory: string;
  readonly target: FileTarget;
  /** The limit on unacknowledged trades, in bytes (48 per trade). New orders are rejected when it is reached. */
  readonly maxOutboxBytes: number;
  /** How many bytes of acknowledged trades the outbox retains. */
  readonly keepBytes: number;
  readonly disk?: Disk;
}

/** The workerData of the publisher thread. */
export interface ThreadData {
  readonly directory: string;
  readonly symbols: readonly SymbolConfig[];
  readonly lastRestore: Exchange['lastRestore'];
  readonly memory: SharedArrayBuffer;
  readonly target: FileTarget;
}

export type FromThread =
  | { readonly kind: 'publishing' }
  | { readonly kind: 'standby' }
  | { readonly kind: 'waiting'; readonly code: string; readonly errorMessage: string }
  | { readonly kind: 'forgotten'; readonly trades: number };

export interface PublicationStatus {
  /** `ok`, `standby` while another member publishes, or the code of the error that prevents publishing. */
  readonly state: string;
  /** Numbers of the last trade of the book and of the last one that the broker has acknowledged. */
  readonly last: string;
  readonly acknowledged: string;
}

/** The publishing status for the administrator of the order book. */
export interface PublicationReport {
  readonly state: string;
  /** Trades that the broker has not acknowledged. */
  readonly waiting: number;
  /** The error message, if publishing is failing. It names the broker, so trading clients must not see it. */
  readonly errorMessage: string | undefined;
}

/** In the container image, each thread is a separate JavaScript bundle. */
const source = import.meta.url.endsWith('.ts') ? './publisher-thread.ts' : './publisher-thread.js';
const SEGMENT_BYTES = 8 * 1024 * 1024;
/** The limit on trades that are buffered in memory until they are written to the outbox. */
const MAX_PENDING_BYTES = 16 * 1024 * 1024;
const DISK_PAUSE_MS = 500;
const RESTART_PAUSE_MS = 1_000;
const DRAIN_MS = 5_000;

export function createOutbox(
  {
    clock,
    directory,
    keepBytes,
    disk = realDisk,
  }: Pick<PublicationOptions, 'clock' | 'directory' | 'keepBytes' | 'disk'>,
  onWritten: (number: number) => void = () => undefined,
): Outbox {
  const pause = (): Promise<void> => new Promise((resolve) => clock.setTimer(DISK_PAUSE_MS, resolve));
  return new Outbox({ disk, directory, keepBytes, segmentBytes: SEGMENT_BYTES, pause, onWritten });
}

/**
 * Publishes the trades of an order book to a broker. The outbox is written in this thread, and the publisher runs in a
 * worker thread.
 */
export class Publication {
  private readonly options: PublicationOptions;
  private readonly outbox: Outbox;
  private readonly progress = new SharedProgress();
  private symbols: readonly SymbolConfig[] = [];
  private lastRestore: Exchange['lastRestore'];
  private worker: Worker | undefined;
  private state = errors.brokerUnavailable.code as string;
  private errorMessage: string | undefined;
  private isLeading = false;
  private trimming = false;
  private stopped = false;
  private readonly metrics: Metrics<typeof publisherMetrics>;

  constructor(options: PublicationOptions) {
    this.options = options;
    const { registry } = options;
    this.metrics = createMetrics(publisherMetrics, registry);
    this.metrics.forgotten.inc(0);
    this.metrics.lostTrades.inc(0);
    // `up` is registered first, so its collect hook updates all gauges before they are scraped.
    Object.assign(this.metrics.up, { collect: () => this.observe() });
    this.outbox = createOutbox(options, (number) => this.progress.setWritten(number));
  }

  /** The options to pass when opening the order book's store. */
  get hooks(): Required<Pick<StoreOptions, 'listeners' | 'beforeSnapshot'>> {
    return {
      listeners: (exchange) => [this.outbox.listen(exchange)],
      beforeSnapshot: () => this.outbox.sync(),
    };
  }

  /** Starts writing trades to the outbox. The store must have caught up. Rejects with the outbox's coded errors. */
  async start(sequencer: Sequencer): Promise<void> {
    await this.outbox.open();
    sequencer.onApplied.add(() => {
      this.outbox.flush();
      this.trim();
    });
  }

  /** Starts publishing. Call it when this process is the leader and the symbols are configured. */
  async lead(exchange: Exchange): Promise<void> {
    this.isLeading = true;
    // The broker may have trades from the previous leader that are not yet in this member's outbox files.
    await this.outbox.sync();
    if (!this.isLeading) return;
    this.progress.setStandby(false);
    this.useSymbols(exchange);
  }

  /**
   * Switches to standby while another member publishes. This member polls the broker's position so that it can trim its
   * outbox.
   */
  follow(exchange: Exchange): void {
    this.isLeading = false;
    this.progress.setStandby(true);
    if (this.worker === undefined) this.useSymbols(exchange);
  }

  /** The error that stopped the outbox from recording trades. Only a restart clears it. */
  get failure(): CodedError | undefined {
    return this.outbox.failure;
  }

  /** Returns the error with which to reject orders that could trade, or undefined if they can be accepted. */
  rejection(): CodedError | undefined {
    const { outbox, options } = this;
    if (outbox.failure !== undefined) return outbox.failure;
    const waiting = outbox.queued - this.acknowledged();
    if (waiting * TRADE_BYTES < options.maxOutboxBytes && outbox.pendingBytes < MAX_PENDING_BYTES) return undefined;
    const errorMessage = `The outbox is full: ${waiting} trades are waiting to be published to the broker (publishing state: ${this.state}). New orders are rejected until publishing catches up. Cancellations are still accepted.`;
    return new CodedError(errors.publishBacklog, errorMessage);
  }

  status(): PublicationStatus {
    return {
      state: this.outbox.failure?.code ?? this.state,
      last: String(this.outbox.queued),
      acknowledged: String(this.acknowledged()),
    };
  }

  /**
   * Returns the publishing status to report. Returns undefined until the first attempt to contact the broker has a
   * result, and while another member publishes.
   */
  report(): PublicationReport | undefined {
    const { state } = this.status();
    const errorMessage = this.outbox.failure?.message ?? this.errorMessage;
    if (state !== 'ok' && errorMessage === undefined) return undefined;
    return { state, waiting: this.outbox.queued - this.acknowledged(), errorMessage };
  }

  /** Publishes the remaining trades for at most a few seconds, then stops the thread. */
  async stop(): Promise<void> {
    this.stopped = true;
    const { worker } = this;
    if (worker === undefined) return;
    const exited = once(worker, 'exit');
    this.outbox.flush();
    worker.postMessage(DRAIN_MS);
    await exited;
  }

  /** Closes the outbox. Call it after closing the store, whose final snapshot waits for the outbox. */
  close(): Promise<void> {
    return this.outbox.close();
  }

  /**
   * Returns the number of the last trade that the broker has acknowledged. Until the publisher thread has queried the
   * broker, only the trades already deleted from the outbox are known to be acknowledged.
   */
  private acknowledged(): number {
    return Math.max(this.progress.acknowledged(), this.outbox.first - 1);
  }

  /**
   * Starts the publisher thread, or restarts it if symbols were added, because the thread knows only the symbols that
   * existed when it started.
   */
  private useSymbols(exchange: Exchange): void {
    const isCurrent = this.symbols.length === exchange.markets.size;
    if (this.worker !== undefined && isCurrent) return;
    this.symbols = Array.from(exchange.markets.values(), ({ config }) => config);
    this.lastRestore = exchange.lastRestore;
    // A running thread is told to stop, and its exit handler starts the replacement.
    if (this.worker === undefined) this.startThread();
    else this.worker.postMessage(0);
  }

  private startThread(): void {
    const { directory, target, clock, log } = this.options;
    const workerData: ThreadData = {
      directory,
      target,
      symbols: this.symbols,
      lastRestore: this.lastRestore,
      memory: this.progress.memory,
    };
    const worker = new Worker(new URL(source, import.meta.url), { workerData });
    this.worker = worker;
    worker.on('message', (message: FromThread) => this.handleThreadMessage(message));
    worker.on('error', (error) => {
      this.state = errors.brokerUnavailable.code;
      this.errorMessage = `The trade publisher failed: ${error.message}`;
      log.error({ err: error }, 'the trade publisher thread failed');
    });
    worker.on('exit', () => {
      this.worker = undefined;
      if (!this.stopped) clock.setTimer(RESTART_PAUSE_MS, () => this.stopped || this.startThread());
    });
  }

  private handleThreadMessage(message: FromThread): void {
    const { log } = this.options;
    switch (message.kind) {
      case 'publishing':
        this.state = 'ok';
        this.errorMessage = undefined;
        log.info(this.status(), 'publishing trades');
        break;
      case 'standby':
        this.state = 'standby';
        this.errorMessage = undefined;
        break;
      case 'waiting':
        this.metrics.failures.inc({ code: message.code });
        // Log only when the state changes, because the publisher retries continuously.
        if (this.state !== message.code) log.warn({ code: message.code }, message.errorMessage);
        this.state = message.code;
        this.errorMessage = message.errorMessage;
        break;
      case 'forgotten':
        this.metrics.forgotten.inc(message.trades);
        this.metrics.lostTrades.inc(message.trades);
        log.warn({ trades: message.trades }, 'the broker lost trades that it had acknowledged; publishing them again');
    }
  }

  private trim(): void {
    if (this.trimming) return;
    this.trimming = true;
    this.outbox
      .trim(this.progress.acknowledged())
      .catch((error: unknown) =>
        this.options.log.warn({ err: error }, 'cannot delete an outbox file whose trades are published'),
      )
      .finally(() => {
        this.trimming = false;
      });
  }

  private observe(): void {
    this.metrics.up.set(['ok', 'standby'].includes(this.status().state) ? 1 : 0);
    this.metrics.lag.set(this.outbox.queued - this.acknowledged());
    this.metrics.outboxBytes.set(this.outbox.bytes);
  }
}
