const FIBONACCI = 0x9e3779b1 | 0;
// A run is a group of 16 consecutive keys whose entries share two cache lines. Keys are grouped because IDs are dense
// and nearby IDs are used together.
const RUN_BITS = 4;
const RUN = 16;
const RUN_MASK = 15;
const FIRST_BITS = 12;
/** The maximum number of runs probed on insert. With the table at most half full, only adversarial keys reach it. */
const FAR = 64;

/**
 * A hash index from 32-bit keys to record slots. It uses open addressing without tombstones and is at most half full.
 * Several slots can share a key, so callers must compare the records. Slot 0 marks an empty entry. On a collision,
 * probing continues at the same position in the next run, so consecutive keys move together and do not probe past each
 * other one by one.
 */
export class SlotIndex {
  /**
   * Each entry is two words: key and slot. The probe sequence for `key` starts at `home(key)`, continues with `next`,
   * and ends at the first slot of 0.
   */
  table = new Int32Array(2 << FIRST_BITS);
  mask = (1 << FIRST_BITS) - 1;
  private shift = 32 - FIRST_BITS + RUN_BITS;
  private count = 0;

  get isEmpty(): boolean {
    return this.count === 0;
  }

  /**
   * Grows the table to hold `slots` entries. Untouched memory costs nothing, whereas a later resize takes tens of
   * milliseconds.
   */
  reserve(slots: number): void {
    let { bits } = this;
    while (1 << bits <= 2 * slots) bits++;
    if (1 << bits > this.mask + 1) this.resize(bits);
  }

  home(key: number): number {
    const run = Math.imul(key >> RUN_BITS, FIBONACCI);
    // Mix in some bits of the run's hash. Otherwise, all multiples of 16 would have the same position within a run.
    return ((run >>> this.shift) << RUN_BITS) | ((key ^ (run >>> 8)) & RUN_MASK);
  }

  next(entry: number): number {
    return (entry + RUN) & this.mask;
  }

  /** Returns the first slot with this key, or 0 if there is none. */
  first(key: number): number {
    const { table } = this;
    for (let entry = this.home(key); ; entry = this.next(entry)) {
      const slot = table[2 * entry + 1] as number;
      if (slot === 0 || table[2 * entry] === key) return slot;
    }
  }

  add(key: number, slot: number): void {
    if (2 * ++this.count > this.mask) this.reserve(this.count);
    while (!this.insert(key, slot)) this.resize(this.bits + 1);
  }

  /** Removes the entry for `key` and `slot`, which must exist. */
  remove(key: number, slot: number): void {
    const { table, mask } = this;
    let hole = this.home(key);
    for (let found = table[2 * hole + 1]; found !== slot; found = table[2 * hole + 1]) {
      if (found === 0) throw new Error(`slot ${slot} is not in the index`);
      hole = (hole + RUN) & mask;
    }
    // Backward-shift deletion: move later entries that probed past the hole into it.
    for (let entry = (hole + RUN) & mask; ; entry = (entry + RUN) & mask) {
      const moved = table[2 * entry + 1] as number;
      if (moved === 0) break;
      const movedKey = table[2 * entry] as number;
      if (((entry - this.home(movedKey)) & mask) < ((entry - hole) & mask)) continue;
      table[2 * hole] = movedKey;
      table[2 * hole + 1] = moved;
      hole = entry;
    }
    table[2 * hole + 1] = 0;
    this.count--;
  }

  private get bits(): number {
    return 32 - this.shift + RUN_BITS;
  }

  /** Inserts an entry. Returns false if there is no free position within the probe limit. */
  private insert(key: number, slot: number): boolean {
    const { table, mask } = this;
    let entry = this.home(key);
    for (let runs = 0; table[2 * entry + 1] !== 0; runs++) {
      if (runs === FAR) return false;
      entry = (entry + RUN) & mask;
    }
    table[2 * entry] = key;
    table[2 * entry + 1] = slot;
    return true;
  }

  private resize(bits: number): void {
    const old = this.table;
    let size = bits;
    do {
      this.table = new Int32Array(2 << size);
      this.mask = (1 << size) - 1;
      this.shift = 32 - size + RUN_BITS;
      size++;
    } while (!this.insertAll(old));
  }

  private insertAll(entries: Int32Array): boolean {
    for (let entry = 0; entry < entries.length; entry += 2) {
      const slot = entries[entry + 1] as number;
      if (slot !== 0 && !this.insert(entries[entry] as number, slot)) return false;
    }
    return true;
  }
}
