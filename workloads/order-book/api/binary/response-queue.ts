import { RESPONSE_BYTES } from './response-frame.ts';

/** A batch of commands accepted together: indexes [from, to) in the connection's command sequence. */
export interface CommandBatch {
  readonly from: number;
  readonly to: number;
  /** Whether the results have been written to the ring buffer. */
  isCompleted: boolean;
}

/**
 * The results of one connection, in command order. A ring buffer has one slot per in-flight command, so nothing is
 * allocated per command. A command holds its slot from when it is accepted until its result has been written to the
 * kernel.
 */
export class ResponseQueue {
  /** Maximum number of in-flight commands. */
  readonly window: number;
  readonly view: DataView;
  private readonly bytes: Buffer;
  /** Batches that are accepted but not yet sent, oldest first. */
  private readonly batches: CommandBatch[] = [];
  /** Running totals of commands accepted, results passed to the socket, and results written to the kernel. */
  private taken = 0;
  private sent = 0;
  private released = 0;

  constructor(window: number) {
    this.window = window;
    this.bytes = Buffer.allocUnsafeSlow(window * RESPONSE_BYTES);
    this.view = new DataView(this.bytes.buffer, this.bytes.byteOffset, this.bytes.length);
  }

  /** Number of commands that hold a slot because their results have not left this process. */
  get inFlight(): number {
    return this.taken - this.released;
  }

  /** Whether the results of all accepted commands have been passed to the socket. */
  get isSent(): boolean {
    return this.sent === this.taken;
  }

  /** Returns the offset in `view` of the result of the connection's command number `index`. */
  offsetOf(index: number): number {
    return (index % this.window) * RESPONSE_BYTES;
  }

  /** Reserves slots for the next `count` commands. */
  take(count: number): CommandBatch {
    const batch = { from: this.taken, to: this.taken + count, isCompleted: false };
    this.taken = batch.to;
    this.batches.push(batch);
    return batch;
  }

  /**
   * Returns the results that are ready to send, in order, as up to two buffers, and their count. Their slots stay
   * reserved until `release`.
   */
  takeCompleted(): { readonly pieces: readonly Buffer[]; readonly count: number } {
    const from = this.sent;
    for (let [oldest] = this.batches; oldest?.isCompleted; [oldest] = this.batches) {
      this.sent = oldest.to;
      this.batches.shift();
    }
    const count = this.sent - from;
    if (count === 0) return { pieces: [], count };
    const start = this.offsetOf(from);
    const end = start + count * RESPONSE_BYTES;
    const { bytes } = this;
    const isWhole = end <= bytes.length;
    const pieces = isWhole
      ? [bytes.subarray(start, end)]
      : [bytes.subarray(start), bytes.subarray(0, end - bytes.length)];
    return { pieces, count };
  }

  /** Frees the slots of the oldest `count` sent results, after they have been written to the kernel. */
  release(count: number): void {
    this.released += count;
  }
}
