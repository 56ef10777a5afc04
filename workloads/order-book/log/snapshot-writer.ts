import type { Clock } from '@sluice/runtime/clock';
import type { Exchange } from '../exchange/exchange.ts';
import { collectGarbage } from '../exchange/storage/spent-buffers.ts';
import type { CopyArray } from '../matching/copy-array.ts';
import { captureExchange, encodeExchange } from './snapshot.ts';
import {
  copyToNewMemory,
  hasRoomForImage,
  imageBytes,
  type Memory,
  prepareCopies,
  processMemory,
  SpareBuffer,
} from './snapshot-memory.ts';
import { BACKGROUND, FOREGROUND, runInSlices, type Steps } from './steps.ts';

/**
 * The minimum interval between snapshots, in milliseconds. Each snapshot writes the whole state, so a busy book should
 * take few.
 */
export const SNAPSHOT_PAUSE_MS = 30_000;
/**
 * The minimum interval between snapshots is ignored when the backlog since the last snapshot reaches this multiple of
 * the snapshot threshold, to bound startup time.
 */
export const SNAPSHOTS_BEHIND = 10;
/** An order book without a command for this long is idle, and not merely waiting for its disk. */
const IDLE_AFTER_MS = 100;

/** Writes the snapshots of a running order book, one at a time. The book pauses only while its arrays are copied. */
export class SnapshotWriter {
  private readonly clock: Clock;
  private readonly memory: () => Memory;
  private readonly spareImage = new SpareBuffer();
  private readonly spareContent = new SpareBuffer();
  private prepared: { readonly buffer: ArrayBuffer; readonly copy: CopyArray } | undefined;

  constructor(clock: Clock, memory: () => Memory = processMemory) {
    this.clock = clock;
    this.memory = memory;
  }

  /** Prepares memory for a copy of the state, and then calls `take`, which should lead to a call of `write`. */
  async prepare<Result>(exchange: Exchange, take: () => Promise<Result>): Promise<Result> {
    if (hasRoomForImage(exchange, this.memory())) {
      const bytes = imageBytes(exchange);
      const buffer = this.spareImage.take(bytes);
      this.prepared = { buffer, copy: await this.runBeside(exchange, prepareCopies(bytes, buffer)) };
    }
    try {
      return await take();
    } finally {
      this.prepared = undefined;
      // The order book grows without allocating objects, so V8 might not free the copy before the memory is needed.
      if (this.isMemoryScarce()) collectGarbage('major');
    }
  }

  /** Captures the state before it returns, and passes the encoded snapshot to `save`, which must not retain it. */
  async write<Result>(exchange: Exchange, save: (content: Uint8Array) => Promise<Result>): Promise<Result> {
    const { prepared, spareImage, spareContent } = this;
    const copy = prepared?.copy ?? (hasRoomForImage(exchange, this.memory()) ? copyToNewMemory : undefined);
    this.prepared = undefined;
    if (copy === undefined) return save(encodeExchange(exchange));
    const steps = captureExchange(exchange, copy, (bytes) => spareContent.take(bytes));
    const content = await this.runBeside(exchange, steps);
    const result = await save(content);
    // A WeakRef keeps its target alive for the rest of this turn, which can include the collection in `prepare`.
    if (this.isMemoryScarce()) return result;
    if (prepared !== undefined) spareImage.keep(prepared.buffer);
    spareContent.keep(content.buffer as ArrayBuffer);
    return result;
  }

  private isMemoryScarce(): boolean {
    const { limitBytes, usedBytes } = this.memory();
    return limitBytes > 0 && usedBytes > limitBytes / 2;
  }

  /** Runs the steps in the background while commands arrive. An idle or stopping order book completes them sooner. */
  private runBeside<Result>(exchange: Exchange, steps: Steps<Result>): Promise<Result> {
    let { sequence } = exchange;
    let commandMs = this.clock.monotonic();
    return runInSlices(this.clock, steps, () => {
      const nowMs = this.clock.monotonic();
      if (exchange.sequence !== sequence) commandMs = nowMs;
      sequence = exchange.sequence;
      return nowMs - commandMs < IDLE_AFTER_MS ? BACKGROUND : FOREGROUND;
    });
  }
}
