import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';
import type { Exchange } from '../exchange/exchange.ts';
import type { ExchangeListener } from '../exchange/listener.ts';
import { SharedProgress } from './shared-progress.ts';

export interface OutboxBaseOptions {
  readonly directory: string;
  /** How many acknowledged bytes to retain, in case the broker loses them. */
  readonly keepBytes: number;
}

/**
 * The on-disk queue of what awaits publication: its progress, retention and failure rules. A subclass writes one file
 * format. Positions count trades, or commands for account events.
 *
 * The files are derived data. Journal replay regenerates what is missing from their end, provided that `sync` was called
 * before each snapshot. Call `listen` before the replay, `open` afterward, and then `flush` after each commit.
 */
export abstract class OutboxBase<Options extends OutboxBaseOptions = OutboxBaseOptions> {
  readonly progress = new SharedProgress();
  /** The position up to which the files are complete. */
  written = 0;
  /** The error that permanently stopped writes. Snapshots then stop too, so a restart finds the rest in the journal. */
  failure: CodedError | undefined;
  protected readonly options: Options;
  /** The numbers in the names of the files, in ascending order. */
  protected starts: number[] = [];

  constructor(options: Options) {
    this.options = options;
  }

  /** Returns a listener that records `exchange` from its current state on, instead of an earlier exchange. */
  abstract listen(exchange: Exchange): ExchangeListener;
  abstract open(): Promise<void> | void;
  /** Starts writing what was recorded. Call it only between commands. */
  abstract flush(): void;
  abstract close(): Promise<void> | void;
  /** The number of bytes waiting to be written. It grows when the disk is full or slow. */
  abstract get pendingBytes(): number;
  /** Returns the size of what the outbox holds from a file or position on. */
  abstract bytesFrom(start: number): number;
  /** Writes everything that was recorded, unless that fails permanently. Throws if the disk is full. */
  protected abstract writeAll(): Promise<void> | void;
  protected abstract syncFiles(): Promise<void>;
  protected abstract remove(start: number): Promise<void>;

  /** Resolves when everything that was recorded is on stable storage. */
  async sync(): Promise<void> {
    await this.writeAll();
    // Never retry after a failure: the kernel may have dropped the unwritten data and report success the next time.
    if (this.failure === undefined) await this.syncFiles().catch((error) => this.fail(error));
    if (this.failure !== undefined) throw this.failure;
  }

  /** Deletes the files that the broker has acknowledged, except for the end of the stream and `keepBytes` before it. */
  async trim(acknowledged: number): Promise<void> {
    for (;;) {
      const [oldest, next] = this.starts;
      if (oldest === undefined || next === undefined || next >= acknowledged) return;
      if (this.bytesFrom(next) - this.bytesFrom(acknowledged) < this.options.keepBytes) return;
      this.starts.shift();
      await this.remove(oldest);
    }
  }

  protected fail(error: unknown): void {
    const reason = error instanceof Error ? error.message : String(error);
    const message = `The outbox in ${this.options.directory} could not be written (${reason}). No trades are lost, because a restart regenerates them from the journal. Check the disk, then restart the order book.`;
    this.failure = error instanceof CodedError ? error : new CodedError(errors.outboxFailed, message, { cause: error });
  }

  protected diskFull(): CodedError {
    const message = `The disk that holds ${this.options.directory} is full, so unpublished trades and account events are buffered in memory. Free some space or expand the volume.`;
    return new CodedError(errors.diskFull, message);
  }
}
