import type { Clock } from '@sluice/runtime/clock';
import type { Archive, Payload, Progress, Watermark } from '../archive.ts';
import type { Point } from '../contents.ts';
import type { Resumption } from '../resume.ts';
import type { EncryptionKey } from '../seal.ts';

/**
 * When more than this many bytes await upload, reading the replicated log pauses until the backup target accepts some
 * of them.
 */
const MAX_BACKLOG_BYTES = 64 << 20;
const SEGMENT_BYTES = 8 << 20;
/** How often a new watermark (the record of how far the log is archived) is written while the order book is idle. */
const IDLE_WATERMARK_MS = 15_000;
const MAX_CLAIMS = 64;

interface PendingSegment extends Payload {
  readonly first: number;
  readonly key: EncryptionKey | undefined;
}

/**
 * Uploads the log to the backup target in segments, and after each batch of segments writes a watermark that records
 * how far the log is archived. It waits only for its own writes.
 */
export class Shipper {
  /** Sequence number of the last archived command. */
  sequence: number;
  /** The newest watermark (record of how far the log is archived) in the backup target. */
  watermark: Watermark | undefined;
  /** The first encrypted snapshot, if the history was unencrypted before it. It is recorded in every watermark. */
  encryptedSince: Point | undefined;
  private currentKey: EncryptionKey | undefined;
  private readonly archive: Archive;
  private readonly clock: Clock;
  /** The position in the replicated log after the last command that was queued for upload. */
  private progress: Progress | undefined;
  private frames: Buffer[] = [];
  private first = 0;
  private openBytes = 0;
  private readonly pending: PendingSegment[] = [];
  private pendingBytes = 0;
  private readonly claims: Point[] = [];
  /** The newest watermark that an earlier backup process wrote. Its encryption key may no longer be available. */
  private readonly inherited: Point | undefined;
  private completeMs: number;
  private watermarkDueMs = Number.NEGATIVE_INFINITY;
  private lastFlush: Promise<unknown> = Promise.resolve();
  private drained: PromiseWithResolvers<void> | undefined;

  constructor(archive: Archive, clock: Clock, { key, end, watermark, contents }: Resumption) {
    this.archive = archive;
    this.clock = clock;
    this.currentKey = key;
    this.sequence = end.sequence;
    this.watermark = watermark;
    this.encryptedSince = key && watermark?.encryptedSince;
    const listed = contents.watermarks.at(-1);
    this.inherited = listed && { sequence: listed.sequence, timeMs: Math.min(listed.timeMs, clock.now()) };
    this.completeMs = watermark?.timeMs ?? 0;
  }

  get key(): EncryptionKey | undefined {
    return this.currentKey;
  }

  append(first: number, frame: Buffer, progress: Progress): void {
    if (this.frames.length === 0) this.first = first;
    this.frames.push(Buffer.from(frame));
    this.openBytes += frame.length;
    this.progress = progress;
    if (this.openBytes >= SEGMENT_BYTES) this.cut();
  }

  /** Ends the open segment. Later segments continue from `progress` and are encrypted with `key`. */
  startSegment(progress: Progress, key: EncryptionKey | undefined): void {
    this.cut();
    this.progress = progress;
    this.currentKey = key;
    this.watermarkDueMs = Number.NEGATIVE_INFINITY;
  }

  /**
   * Records that the order book had acknowledged no command after `claim.sequence` at `claim.timeMs`. `progress` is the
   * position up to which the backup pod has read the replicated log.
   */
  claim(claim: Point, progress: Progress): void {
    this.progress ??= progress;
    if (this.claims.length === MAX_CLAIMS) this.claims.pop();
    this.claims.push(claim);
  }

  /** Returns a promise while the backlog is full. It resolves when the backlog shrinks or `release` is called. */
  room(): Promise<void> | undefined {
    if (this.pendingBytes <= MAX_BACKLOG_BYTES) return undefined;
    this.drained ??= Promise.withResolvers();
    return this.drained.promise;
  }

  release(): void {
    this.drained?.resolve();
    this.drained = undefined;
  }

  /** Uploads all commands that were appended before the call. If it fails, they stay queued for the next call. */
  flush(): Promise<void> {
    const flush = this.lastFlush.then(() => this.write());
    this.lastFlush = flush.catch(() => undefined);
    return flush;
  }

  private async write(): Promise<void> {
    // Upload the queued segments before closing the open one, so that an outage produces a few large segments instead
    // of one per attempt.
    await this.writePending();
    this.cut();
    const { progress, key } = this;
    await this.writePending();
    if (progress !== undefined) await this.writeWatermark(progress, key);
  }

  private async writePending(): Promise<void> {
    for (const segment of [...this.pending]) {
      await this.archive.writeSegment(segment.first, segment, segment.key);
      this.pending.shift();
      this.pendingBytes -= segment.content.length;
      if (this.pendingBytes <= MAX_BACKLOG_BYTES) this.release();
    }
  }

  private async writeWatermark({ lastSequence: sequence, anchor }: Progress, key: EncryptionKey | undefined) {
    while (this.claims[0] !== undefined && this.claims[0].sequence <= sequence) {
      this.completeMs = Math.max(this.completeMs, this.claims.shift()?.timeMs ?? 0);
    }
    const { watermark: previous, encryptedSince, watermarkDueMs } = this;
    const isForced = watermarkDueMs === Number.NEGATIVE_INFINITY;
    const isIdle = previous?.sequence === sequence;
    if (isIdle && !isForced && (this.completeMs <= previous.timeMs || this.clock.monotonic() < watermarkDueMs)) return;
    // Choose a time later than that of any watermark with the same sequence number, so that the new object name is
    // unique and sorts last.
    const taken = [previous, this.inherited].map((other) => (other?.sequence === sequence ? other.timeMs + 1 : 0));
    const timeMs = Math.max(this.completeMs, ...taken);
    const watermark = { sequence, timeMs, anchor, encryptedSince };
    await this.archive.writeWatermark(watermark, key);
    this.watermark = watermark;
    this.sequence = Math.max(this.sequence, sequence);
    const isCurrent = key === this.key && encryptedSince === this.encryptedSince;
    if (isCurrent) this.watermarkDueMs = this.clock.monotonic() + IDLE_WATERMARK_MS;
  }

  private cut(): void {
    const { first, progress, key } = this;
    if (this.frames.length === 0 || progress === undefined) return;
    this.pending.push({ first, progress, key, content: Buffer.concat(this.frames) });
    this.pendingBytes += this.openBytes;
    this.frames = [];
    this.openBytes = 0;
  }
}
