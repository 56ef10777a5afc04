import { SlotColumn } from './slot-column.ts';

type BySlot = (slot: number) => number;

/**
 * An indexed binary heap of the slots of the open orders that have an expiry, ordered by expiry time and then by age. An
 * expiry sweep runs before any command with a later timestamp, so it must not visit orders that have not expired.
 */
export class ExpiryQueue {
  private readonly heap: number[] = [];
  /** Each order's index in the heap plus one, or 0 if it is not in the queue. */
  private readonly positions = new SlotColumn();
  private readonly expiryOf: BySlot;
  private readonly idOf: BySlot;

  constructor(expiryOf: BySlot, idOf: BySlot) {
    this.expiryOf = expiryOf;
    this.idOf = idOf;
  }

  /** The earliest expiry time, or Infinity if the queue is empty. */
  get nextMs(): number {
    return this.heap.length === 0 ? Number.POSITIVE_INFINITY : this.expiryOf(this.heap[0] as number);
  }

  add(slot: number): void {
    this.rise(this.heap.push(slot) - 1);
  }

  /** Removes an order. Does nothing if the order is not in the queue. */
  remove(slot: number): void {
    const at = this.positions.get(slot) - 1;
    if (at < 0) return;
    this.positions.set(slot, 0);
    const last = this.heap.pop() as number;
    if (last === slot) return;
    this.put(last, at);
    this.sink(at);
    this.rise(at);
  }

  /** Returns the slots of the orders that have expired by `timeMs`, in queue order, without removing them. */
  due(timeMs: number): number[] {
    const found: number[] = [];
    const visit = (at: number): void => {
      const slot = this.heap[at];
      if (slot === undefined || this.expiryOf(slot) > timeMs) return;
      found.push(slot);
      visit(2 * at + 1);
      visit(2 * at + 2);
    };
    visit(0);
    return found.sort((a, b) => this.compare(a, b));
  }

  private compare(a: number, b: number): number {
    return this.expiryOf(a) - this.expiryOf(b) || this.idOf(a) - this.idOf(b);
  }

  private rise(from: number): void {
    const slot = this.heap[from] as number;
    let at = from;
    while (at > 0) {
      const above = (at - 1) >> 1;
      if (this.compare(slot, this.heap[above] as number) > 0) break;
      this.put(this.heap[above] as number, at);
      at = above;
    }
    this.put(slot, at);
  }

  private sink(from: number): void {
    const slot = this.heap[from] as number;
    let at = from;
    for (;;) {
      const left = this.heap[2 * at + 1];
      const right = this.heap[2 * at + 2];
      if (left === undefined) break;
      const isRight = right !== undefined && this.compare(right, left) < 0;
      const below = isRight ? right : left;
      if (this.compare(below, slot) > 0) break;
      this.put(below, at);
      at = 2 * at + (isRight ? 2 : 1);
    }
    this.put(slot, at);
  }

  private put(slot: number, at: number): void {
    this.heap[at] = slot;
    this.positions.set(slot, at + 1);
  }
}
