import type { CodedError } from '@sluice/kit';
import { type Clock, systemClock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { CreateListeners, Exchange } from '../exchange/exchange.ts';
import type { BookStore, StoreEvents } from './book-store.ts';
import type { CommandLog } from './command-log.ts';
import { type DataDirectory, takeDirectory } from './data-directory.ts';
import { type Disk, disk as realDisk } from './journal/disk.ts';
import { FileJournal } from './journal/file-journal.ts';
import type { Journal } from './journal/journal.ts';
import { JournalLog } from './journal/journal-log.ts';
import { SnapshotStore } from './journal/snapshot-store.ts';
import { ThreadedJournal } from './journal/threaded-journal.ts';
import { type Replayed, replayDirectory } from './replay.ts';
import { encodeExchange } from './snapshot.ts';
import type { Memory } from './snapshot-memory.ts';
import { SNAPSHOT_PAUSE_MS, SNAPSHOTS_BEHIND, SnapshotWriter } from './snapshot-writer.ts';

export interface StoreOptions {
  readonly directory: string;
  readonly log: Logger;
  /** The size in bytes at which the journal rolls over to a new segment file. Defaults to 64 MiB. */
  readonly segmentBytes?: number;
  /**
   * The number of commands or trades, whichever is greater, after which a snapshot is due. Defaults to SNAPSHOT_EVERY.
   */
  readonly snapshotEvery?: number;
  /**
   * The minimum time between snapshots in milliseconds, unless the backlog is very large. Defaults to
   * SNAPSHOT_PAUSE_MS.
   */
  readonly snapshotPauseMs?: number;
  readonly clock?: Clock;
  readonly memory?: () => Memory;
  /** Replaces the real disk in tests. The journal then runs in the calling thread instead of a worker thread. */
  readonly disk?: Disk;
  /** Creates the listeners. They start from the snapshot's state and also receive the replay of the journal. */
  readonly listeners?: CreateListeners;
  /**
   * A hook that is awaited before a snapshot is written. Starting from a snapshot does not replay earlier commands, so
   * data derived from them must be on disk first. If the hook rejects, the snapshot is not written.
   */
  readonly beforeSnapshot?: () => Promise<void>;
}

/** The default number of commands between snapshots. Replaying this many takes less than a second. */
export const SNAPSHOT_EVERY = 1_000_000;

/**
 * The store of a single-member order book: the data directory's lock, snapshots and journal, and the exchange built
 * from them.
 */
export class Store implements BookStore {
  readonly exchange: Exchange;
  /** The command log. Its epoch is higher than that of every earlier process that wrote to the journal. */
  readonly log: CommandLog;
  private readonly journal: Journal;
  private readonly options: StoreOptions;
  private readonly directory: DataDirectory;
  private readonly writer: SnapshotWriter;
  private snapshotSequence: number;
  /** The sequence number of the last snapshot attempt, so that a failed snapshot is not retried after every group. */
  private triedSequence: number;
  /**
   * The exchange's trade count at the last snapshot and at the last snapshot attempt. Both count from the snapshot that
   * was loaded at startup.
   */
  private snapshotTrades = 0;
  private triedTrades = 0;
  private saving: Promise<void> | undefined;
  private triedAtMs = Number.NEGATIVE_INFINITY;

  private constructor(options: StoreOptions, directory: DataDirectory, journal: Journal, replayed: Replayed) {
    const { exchange, snapshotSequence } = replayed;
    this.options = options;
    this.exchange = exchange;
    this.journal = journal;
    this.log = new JournalLog(journal, exchange.epoch + 1);
    this.directory = directory;
    this.writer = new SnapshotWriter(options.clock ?? systemClock, options.memory);
    this.snapshotSequence = snapshotSequence;
    this.triedSequence = snapshotSequence;
  }

  /**
   * Locks the directory, creating it and its parents if they are missing. Then loads the newest intact snapshot and
   * replays the journal after it. Rejects with the coded errors of the lock, journal and snapshots, in which case
   * nothing was modified except for an incomplete last frame.
   */
  static async start(options: StoreOptions): Promise<Store> {
    const { directory, log, listeners, disk = realDisk, segmentBytes = 64 * 1024 * 1024 } = options;
    const taken = await takeDirectory(directory, disk);
    try {
      const warn = (error: CodedError): void => log.warn({ code: error.code }, error.message);
      const mayReadAhead = options.disk === undefined;
      const replayed = await replayDirectory({ disk, directory, warn, mayReadAhead, listeners });
      const { exchange, snapshotSequence, tail, report } = replayed;
      const place = { directory, segmentBytes, tail };
      const journal =
        options.disk === undefined
          ? await ThreadedJournal.open(place)
          : await FileJournal.open({ ...place, disk }, tail);
      if (report.tornBytes > 0) {
        log.warn(
          { bytes: report.tornBytes },
          'truncated an incomplete, unacknowledged write at the end of the journal',
        );
      }
      const store = new Store(options, taken, journal, replayed);
      const { epoch } = store.log;
      log.info({ sequence: exchange.sequence, epoch, snapshot: snapshotSequence, ...report }, 'journal open');
      return store;
    } catch (error) {
      // `abandon` deletes only a newly created directory, which holds no acknowledged commands.
      await taken.abandon();
      throw error;
    }
  }

  /** Starts a snapshot in the background if one is due. Must be called when the exchange is at the end of a group. */
  snapshotIfDue(): void {
    const { snapshotEvery = SNAPSHOT_EVERY, snapshotPauseMs = SNAPSHOT_PAUSE_MS, clock = systemClock } = this.options;
    const { sequence } = this.exchange;
    // Trades count too: with icebergs, a few commands can take as long to replay as millions of ordinary ones.
    const { trades } = this.exchange.tally;
    const sinceTried = Math.max(sequence - this.triedSequence, trades - this.triedTrades);
    if (this.saving !== undefined || sinceTried < snapshotEvery) return;
    const behind = Math.max(sequence - this.snapshotSequence, trades - this.snapshotTrades);
    const isEarly = clock.monotonic() - this.triedAtMs < snapshotPauseMs;
    if (isEarly && behind < SNAPSHOTS_BEHIND * snapshotEvery) return;
    this.triedSequence = sequence;
    this.triedTrades = trades;
    const { exchange, writer } = this;
    // A group is applied in one turn of the event loop, so the exchange is still at the end of one after `prepare`.
    const take = (): Promise<void> => writer.write(exchange, this.saver());
    this.saving = this.trySnapshot(() => writer.prepare(exchange, take)).finally(() => {
      this.saving = undefined;
      this.triedAtMs = clock.monotonic();
    });
  }

  /** A single member is the leader from the start. */
  open(events: StoreEvents): Promise<void> {
    return events.lead();
  }

  async verifyFiles(): Promise<void> {
    await this.journal.verifyFiles?.();
  }

  /**
   * Writes a final snapshot if commands were applied since the last one, and releases the directory. The caller must
   * have stopped submitting commands.
   */
  async close(): Promise<void> {
    await this.saving;
    const { exchange } = this;
    if (exchange.sequence > this.snapshotSequence) await this.trySnapshot(() => this.saver()(encodeExchange(exchange)));
    await this.journal.close();
    this.directory.release();
  }

  /**
   * Writes a snapshot and only logs a failure. The journal holds every command, so a failure just slows the next
   * startup.
   */
  private async trySnapshot(write: () => Promise<void>): Promise<void> {
    try {
      await write();
    } catch (error) {
      this.options.log.warn({ err: error, failing: 'snapshot' }, 'the snapshot could not be written');
    }
  }

  /** Returns the function that saves a snapshot of the current state, even if more commands have been applied by then. */
  private saver(): (content: Uint8Array) => Promise<void> {
    const { directory, disk = realDisk, log } = this.options;
    const { sequence } = this.exchange;
    const { trades } = this.exchange.tally;
    return async (content) => {
      await this.options.beforeSnapshot?.();
      const discardableThrough = await new SnapshotStore(disk, directory).save({ sequence, content });
      this.snapshotSequence = sequence;
      this.snapshotTrades = trades;
      await this.journal.discardThrough(discardableThrough);
      log.info({ sequence, bytes: content.length, recovered: 'snapshot' }, 'snapshot written');
    };
  }
}
