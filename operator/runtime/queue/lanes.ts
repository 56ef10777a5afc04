import { Lane, type Linked } from './lane.ts';

/**
 * Aging thresholds that prevent starvation (controller-runtime#3496). Keys that wait behind higher-priority keys get
 * every fourth dequeue after 20 s and every second dequeue after 40 s. If two lanes have aged keys, they alternate. A
 * key is therefore dequeued within 60 s under any load, provided that the workers need at most 5 s for the keys ahead
 * of it in its own lane and a reconcile takes at most 0.5 s. However many keys have aged, as after a restart, user
 * changes get at least half of the dequeues.
 */
export const AGED_MS = 20_000;
const VERY_AGED_MS = 40_000;
const AGED_TURNS = 4;
const VERY_AGED_TURNS = 2;

/** An element of the priority queue. It waits in the FIFO queue (lane) for its priority. */
export interface Waiter<T> extends Linked<T> {
  /** The element's pending request. `rank` is the index of its lane, and 0 is the highest priority. */
  readonly waiting: { readonly rank: number; readonly sinceMs: number } | undefined;
}

/** A priority queue with one FIFO lane per rank, and aging to prevent starvation. */
export class Lanes<T extends Waiter<T>> {
  private readonly lanes: readonly Lane<T>[];
  private count = 0;
  private turns = 0;
  /** Index of the lane that was most recently served ahead of its priority because its element had waited too long. */
  private lastAged = 0;

  constructor(ranks: number) {
    this.lanes = Array.from({ length: ranks }, () => new Lane<T>());
  }

  get size(): number {
    return this.count;
  }

  push(element: T, rank: number): void {
    this.lanes[rank]?.push(element);
    this.count++;
  }

  remove(element: T, rank: number): void {
    this.lanes[rank]?.remove(element);
    this.count--;
  }

  /** Returns the next element without removing it from its lane. Each call counts as one dequeue for aging. */
  next(nowMs: number): T | undefined {
    const urgent = this.lanes.findIndex(({ head }) => head !== undefined);
    if (urgent < 0) return undefined;
    this.turns++;
    return this.passedOver(urgent, nowMs) ?? this.lanes[urgent]?.head;
  }

  /** Returns an element of a lower-priority lane that has waited long enough to be dequeued now, if there is one. */
  private passedOver(urgent: number, nowMs: number): T | undefined {
    if (this.turns % VERY_AGED_TURNS !== 0) return undefined;
    const agedMs = this.turns % AGED_TURNS === 0 ? AGED_MS : VERY_AGED_MS;
    const aged: number[] = [];
    for (let rank = urgent + 1; rank < this.lanes.length; rank++) {
      const waiting = this.lanes[rank]?.head?.waiting;
      if (waiting !== undefined && nowMs - waiting.sinceMs >= agedMs) aged.push(rank);
    }
    // Rotate through the lanes. Otherwise the oldest element of one lane could wait behind all elements of another.
    const rank = aged.find((candidate) => candidate > this.lastAged) ?? aged[0];
    if (rank === undefined) return undefined;
    this.lastAged = rank;
    return this.lanes[rank]?.head;
  }
}
