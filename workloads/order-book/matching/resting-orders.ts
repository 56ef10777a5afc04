import { OrderRecords } from './order-records.ts';

const FIBONACCI = 0x9e3779b1 | 0;
// Sixteen consecutive IDs share a cache line of the index, because IDs are dense and recent ones are used most.
const RUN_BITS = 4;
const RUN_MASK = 15;
/** In a sparse table, nearly every probe ends at its first entry, so the CPU predicts the loop. */
const ENTRIES_PER_ORDER = 8;

/** The order records of a standalone book, with an index from order ID to record. */
export class RestingOrders extends OrderRecords {
  /** A hash table with linear probing. Each entry has two words: the ID's low word and the slot. */
  private table = new Int32Array(2 * 4096);
  private mask = 4095;
  private shift = 32 - 12 + RUN_BITS;

  find(id: number): number {
    const table = this.table;
    const mask = this.mask;
    const low = id | 0;
    let entry = ((Math.imul(low >> RUN_BITS, FIBONACCI) >>> this.shift) << RUN_BITS) | (low & RUN_MASK);
    for (;;) {
      const slot = table[2 * entry + 1] as number;
      if (slot === 0) return 0;
      if (table[2 * entry] === low && this.ids[slot >> 1] === id) return slot;
      entry = (entry + 1) & mask;
    }
  }

  add(id: number): number {
    if (ENTRIES_PER_ORDER * (this.count + 1) > this.mask) this.growTable();
    const slot = this.take(id);
    this.insert(id | 0, slot);
    return slot;
  }

  remove(slot: number): void {
    const low = (this.ids[slot >> 1] as number) | 0;
    const table = this.table;
    const mask = this.mask;
    let hole = ((Math.imul(low >> RUN_BITS, FIBONACCI) >>> this.shift) << RUN_BITS) | (low & RUN_MASK);
    while (table[2 * hole + 1] !== slot) hole = (hole + 1) & mask;
    // Backward-shift deletion: later entries that probed past the hole move into it, so no tombstones are needed.
    let entry = hole;
    for (;;) {
      entry = (entry + 1) & mask;
      const moved = table[2 * entry + 1] as number;
      if (moved === 0) break;
      const key = table[2 * entry] as number;
      const home = ((Math.imul(key >> RUN_BITS, FIBONACCI) >>> this.shift) << RUN_BITS) | (key & RUN_MASK);
      if (((entry - home) & mask) < ((entry - hole) & mask)) continue;
      table[2 * hole] = key;
      table[2 * hole + 1] = moved;
      hole = entry;
    }
    table[2 * hole + 1] = 0;
    this.give(slot);
  }

  emptied(): RestingOrders {
    return new RestingOrders();
  }

  private insert(low: number, slot: number): void {
    const table = this.table;
    const mask = this.mask;
    let entry = ((Math.imul(low >> RUN_BITS, FIBONACCI) >>> this.shift) << RUN_BITS) | (low & RUN_MASK);
    while (table[2 * entry + 1] !== 0) entry = (entry + 1) & mask;
    table[2 * entry] = low;
    table[2 * entry + 1] = slot;
  }

  private growTable(): void {
    const old = this.table;
    this.table = new Int32Array(old.length * 2);
    this.mask = this.mask * 2 + 1;
    this.shift--;
    for (let entry = 0; entry < old.length; entry += 2) {
      const slot = old[entry + 1] as number;
      if (slot !== 0) this.insert(old[entry] as number, slot);
    }
  }
}
