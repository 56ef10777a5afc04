import type { EventBatch } from '@sluice/order-book/streams';
import type { State } from '../store/schema.ts';

/** Reads a stream or the backups in order. After a rejection, it is unusable. */
export interface Reader<Item> {
  /** Returns the next items without waiting for new ones. */
  read(): Promise<{ readonly items: readonly Item[]; readonly hasMore: boolean }>;
  /** Resolves when there is more to read, or after about a second. */
  wait?(): Promise<void>;
  close?(): Promise<void> | void;
}

/**
 * Opens a reader at the last message that starts at or before the trade or command `from`, or else at the first one.
 * The overlap shows whether the source belongs to this history.
 */
export type OpenReader<Item> = (from: number, state: State) => Promise<Reader<Item>>;

export interface EventSource {
  /** The name of its task. */
  readonly name: string;
  /** The pause after a read that left nothing. */
  readonly idleMs: number;
  /** The lag beyond which this source has stalled. */
  readonly maxLagMs: number;
  readonly open: OpenReader<EventBatch>;
  /** What to record in the state once its events have been accepted. */
  readonly identity?: () => Partial<State>;
}
