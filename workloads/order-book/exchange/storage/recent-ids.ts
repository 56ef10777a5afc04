import { SlotIndex } from './slot-index.ts';

const FIRST_LENGTH = 4_096;
/** The ring grows to at least this many entries per order before colliding orders move to the overflow index. */
const SPREAD = 8;

/** Provides the ID of the order at `slot` as `doubles[slot >> 1]`. */
export interface IdsBySlot {
  readonly doubles: Float64Array;
}

/**
 * Maps order IDs to slots. IDs are dense, increasing command sequence numbers, so their low bits index a ring buffer
 * with better locality than a hash: consecutive IDs are adjacent, and inserts and evictions usually hit the CPU cache.
 * When the ring wraps around to an occupied entry, it doubles in size. If it is already large for the number of orders,
 * the older order moves to an overflow hash index instead.
 */
export class RecentIds {
  private readonly records: IdsBySlot;
  private ring: Int32Array;
  private mask: number;
  private readonly others = new SlotIndex();
  private count = 0;

  /** `length` is the initial number of ring entries, and must be a power of two. */
  constructor(records: IdsBySlot, length = FIRST_LENGTH) {
    this.records = records;
    this.ring = new Int32Array(length);
    this.mask = length - 1;
  }

  /** Grows the ring to the largest size that it can reach with `orders` orders. */
  reserve(orders: number): void {
    let { length } = this.ring;
    while (length < SPREAD * orders) length *= 2;
    if (length > this.ring.length) this.resize(length);
  }

  /** The slot of order `id`, or 0. */
  find(id: number): number {
    const slot = this.ring[id & this.mask] as number;
    if (slot !== 0 && this.records.doubles[slot >> 1] === id) return slot;
    return this.others.isEmpty ? 0 : this.findOther(id);
  }

  /** Maps the new order `id` to `slot`. The record at `slot` must already contain the ID. */
  add(id: number, slot: number): void {
    this.count++;
    const before = this.ring[id & this.mask] as number;
    if (before === 0) this.ring[id & this.mask] = slot;
    else this.insert(id, slot, before);
  }

  remove(id: number, slot: number): void {
    this.count--;
    if (this.ring[id & this.mask] === slot) this.ring[id & this.mask] = 0;
    else this.others.remove(id | 0, slot);
  }

  /**
   * Returns the slot in the ID's ring entry without reading the record, so it may belong to another order. See
   * Prefetcher.
   */
  likelySlot(id: number): number {
    return this.ring[id & this.mask] as number;
  }

  private findOther(id: number): number {
    const { others } = this;
    const { table } = others;
    const key = id | 0;
    for (let entry = others.home(key); ; entry = others.next(entry)) {
      const slot = table[2 * entry + 1] as number;
      if (slot === 0 || (table[2 * entry] === key && this.records.doubles[slot >> 1] === id)) return slot;
    }
  }

  /** Resolves a collision: `before` occupies the ring entry for `id`. */
  private insert(id: number, slot: number, before: number): void {
    if (this.ring.length < SPREAD * this.count) {
      this.resize(2 * this.ring.length);
      this.count--;
      this.add(id, slot);
      return;
    }
    const idBefore = this.records.doubles[before >> 1] as number;
    if (idBefore > id) {
      this.others.add(id | 0, slot);
    } else {
      this.others.add(idBefore | 0, before);
      this.ring[id & this.mask] = slot;
    }
  }

  private resize(length: number): void {
    const { ring } = this;
    this.ring = new Int32Array(length);
    this.mask = length - 1;
    for (let at = 0; at < ring.length; at++) {
      const slot = ring[at] as number;
      if (slot !== 0) this.ring[(this.records.doubles[slot >> 1] as number) & this.mask] = slot;
    }
  }
}
