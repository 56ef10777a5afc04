import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { CodedError } from '@sluice/kit';
import { type Archive, framesAfter } from '../backup/archive.ts';
import { type Contents, segmentAfter } from '../backup/contents.ts';
import { laterTimeline } from '../backup/histories.ts';
import { restore } from '../backup/restore.ts';
import { errors } from '../errors.ts';
import type { Exchange } from '../exchange/exchange.ts';
import type { Frame } from '../log/journal/frame.ts';
import { applyFrame } from '../log/replay.ts';
import { type EventBatch, formatPosition, isOrderEvent, isTransferEvent } from '../publishing/events/account-event.ts';
import { type Chunk, createEventDecoder } from '../publishing/events/chunk.ts';
import { EventRecorder } from '../publishing/events/recorder.ts';
import { restoreView } from '../publishing/trade-message.ts';
import { stateBeforeFirstSnapshot } from './earliest-state.ts';

/** A read returns at most this many chunks, of about 1,000 events each. */
const CHUNKS_PER_READ = 8;
/** A listing during a merge can miss a segment, so commands count as missing only after this many listings. */
const LISTINGS_PER_GAP = 3;
const FASTEST = { params: { [constants.ZSTD_c_compressionLevel]: 1 } };

/** Replays an order book's backups, and returns the account events that the book would have published. */
export class BackupEventReader {
  private readonly archive: Archive;
  private readonly from: number;
  private exchange: Exchange;
  private recorder: EventRecorder | undefined;
  /** Compressed, because a single command can cause millions of events. */
  private readonly chunks: Chunk[] = [];
  private contents: Contents | undefined;
  /** The rest of the segment that is being replayed. */
  private frames: Iterator<{ readonly frame: Frame }> | undefined;
  private misses = 0;
  private timeMs = 0;

  private constructor(archive: Archive, from: number, exchange: Exchange) {
    this.archive = archive;
    this.from = from;
    this.exchange = exchange;
    // Nothing that a history needs has happened before the first trade or transfer.
    if (from === 0 && exchange.tradeNumber === 0 && (exchange.ledger.transfers.ids?.size ?? 0) === 0)
      this.add({ ...emptyChunk(exchange.sequence), after: emptyChunk(0).after });
  }

  /** Opens a reader whose first batch starts at or before command `from`, if the backups reach back that far. */
  static async open(archive: Archive, from: number): Promise<BackupEventReader> {
    const contents = await archive.contents();
    const usable = contents.snapshots.findLast(({ sequence }) => sequence <= from);
    const snapshot = usable ?? contents.snapshots[0];
    if (snapshot === undefined)
      throw new CodedError(errors.backupNone, `There is no snapshot of ${archive.description} yet.`);
    const earlier = usable === undefined ? await stateBeforeFirstSnapshot(archive, contents) : undefined;
    const exchange = earlier ?? (await restore(archive, { toSequence: snapshot.sequence })).exchange;
    return new BackupEventReader(archive, from, exchange);
  }

  /**
   * Returns the next batches. If commands are missing from the backups, a batch starts later than the previous one
   * ended. Rejects with the errors of `restore` or with SLUICE_BACKUP_SUPERSEDED, and is then unusable.
   */
  async read(): Promise<{ batches: EventBatch[]; hasMore: boolean }> {
    if (this.chunks.length === 0) this.frames ??= await this.nextSegment();
    const hasMore = this.chunks.length > 0 || (this.frames === undefined ? await this.checkEnd() : this.applyFrames());
    const { markets, lastRestore } = this.exchange;
    const configs = Array.from(markets.values(), ({ config }) => config);
    const decode = createEventDecoder(configs, `${lastRestore?.sequence ?? 0}`);
    const batches = this.chunks.splice(0, CHUNKS_PER_READ).map((chunk): EventBatch => {
      const events = decode({ ...chunk, records: zstdDecompressSync(chunk.records) });
      this.timeMs = Math.max(this.timeMs, Date.parse(events.at(-1)?.time ?? '') || 0);
      return {
        after: formatPosition(chunk.after),
        through: formatPosition(chunk.through),
        time: new Date(this.timeMs).toISOString(),
        lastRestore: restoreView(lastRestore),
        symbols: [...markets.keys()],
        events: events.filter(isOrderEvent),
        transfers: events.filter(isTransferEvent),
      };
    });
    return { batches, hasMore };
  }

  private add(chunk: Chunk): void {
    // Copy the compressed bytes, because zstd returns a view of a larger buffer.
    this.chunks.push({ ...chunk, records: new Uint8Array(zstdCompressSync(chunk.records, FASTEST)) });
  }

  private applyFrames(): true {
    while (this.frames !== undefined && this.chunks.length < CHUNKS_PER_READ) {
      const next = this.frames.next();
      if (next.done) this.frames = undefined;
      else this.apply(next.value.frame);
    }
    this.recorder?.flush();
    return true;
  }

  private apply(frame: Frame): void {
    if (this.recorder === undefined && frame.firstSequence + frame.count - 1 > this.from) {
      this.recorder = new EventRecorder(this.exchange, (chunk) => this.add(chunk));
      this.exchange.listeners.push(this.recorder);
    }
    applyFrame(this.exchange, frame);
  }

  private async nextSegment(): Promise<BackupEventReader['frames']> {
    const { sequence } = this.exchange;
    if (this.contents === undefined || segmentAfter(this.contents, sequence) === undefined)
      this.contents = await this.archive.contents();
    const segment = segmentAfter(this.contents, sequence);
    const stored = segment && (await this.archive.readSegment(segment));
    // The segment may have been merged into another one.
    if (segment !== undefined && stored === undefined) this.contents = await this.archive.contents();
    if (segment === undefined || stored === undefined) return undefined;
    this.misses = 0;
    return framesAfter(segment, stored.content, sequence);
  }

  /** Distinguishes an idle book from backups that continue elsewhere. Resolves to whether more can be read. */
  private async checkEnd(): Promise<boolean> {
    const { archive } = this;
    const { sequence } = this.exchange;
    const { snapshots = [], watermarks = [], end = 0 } = this.contents ?? {};
    if (end > sequence) {
      if (++this.misses < LISTINGS_PER_GAP) return true;
      const next = snapshots.find((snapshot) => snapshot.sequence > sequence);
      const message = `Command ${sequence + 1} is missing from ${archive.description}. Create a backup to continue from.`;
      if (next === undefined) throw new CodedError(errors.backupGap, message);
      this.exchange = (await restore(archive, { toSequence: next.sequence })).exchange;
      [this.recorder, this.misses] = [undefined, 0];
      return true;
    }
    const later = laterTimeline(archive.history, await archive.siblings());
    if (later !== undefined) {
      const message = `The order book was restored in place or accepted a data loss, and no longer backs up to ${archive.description}. Pass --backup-uid ${later}.`;
      throw new CodedError(errors.backupSuperseded, message);
    }
    this.timeMs = Math.max(this.timeMs, watermarks.at(-1)?.timeMs ?? 0);
    this.add(emptyChunk(sequence));
    return false;
  }
}

function emptyChunk(sequence: number): Chunk {
  const position = { sequence, index: 0 };
  return { after: position, through: position, records: new Uint8Array(0) };
}
