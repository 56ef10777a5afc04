/**
 * A set of integers in [0, size), stored as a tree of 32-bit words. A set bit in an upper level means that the
 * corresponding word below is nonzero. Insertion, removal and nearest-neighbor search take time proportional to the
 * number of levels (log32 of the size), regardless of gaps.
 */
class Bitmap {
  private readonly levels: Int32Array[] = [];

  /** Creates an empty set for the integers in [0, size). `size` must be in 1 … 2^31. */
  constructor(size: number) {
    let bits = size;
    do {
      bits = Math.ceil(bits / 32);
      this.levels.push(new Int32Array(bits));
    } while (bits > 1);
  }

  /** Returns whether the set was empty. */
  add(value: number): boolean {
    let index = value;
    for (const words of this.levels) {
      const word = index >>> 5;
      const before = words[word] as number;
      words[word] = before | (1 << (index & 31));
      if (before !== 0) return false;
      index = word;
    }
    return true;
  }

  /** Returns whether the set is now empty. */
  remove(value: number): boolean {
    let index = value;
    for (const words of this.levels) {
      const word = index >>> 5;
      const after = (words[word] as number) & ~(1 << (index & 31));
      words[word] = after;
      if (after !== 0) return false;
      index = word;
    }
    return true;
  }

  /** The smallest or the largest member of a set that is not empty. */
  extreme(pick: (word: number) => number): number {
    return this.descend(this.levels.length, 0, pick);
  }

  /** The smallest member > `value`, or -1. */
  above(value: number): number {
    let index = value;
    for (let level = 0; level < this.levels.length; level++) {
      const word = index >>> 5;
      // Shift in two steps, because JavaScript treats a shift by 32 as a shift by 0.
      const rest = (((this.levels[level] as Int32Array)[word] as number) & ((-1 << (index & 31)) << 1)) | 0;
      if (rest !== 0) return this.descend(level, (word << 5) | lowestBit(rest), lowestBit);
      index = word;
    }
    return -1;
  }

  /** The largest member < `value`, or -1. */
  below(value: number): number {
    let index = value;
    for (let level = 0; level < this.levels.length; level++) {
      const word = index >>> 5;
      const rest = ((this.levels[level] as Int32Array)[word] as number) & ((1 << (index & 31)) - 1);
      if (rest !== 0) return this.descend(level, (word << 5) | highestBit(rest), highestBit);
      index = word;
    }
    return -1;
  }

  private descend(level: number, found: number, pick: (word: number) => number): number {
    let index = found;
    for (let below = level - 1; below >= 0; below--) {
      index = (index << 5) | pick((this.levels[below] as Int32Array)[index] as number);
    }
    return index;
  }
}

/** A Bitmap that allocates memory only for the chunks of 2^`bits` integers that it uses. */
export class ChunkedBitmap {
  private readonly bits: number;
  private readonly mask: number;
  /** The numbers of the chunks that have a member. */
  private readonly occupied: Bitmap;
  private readonly chunks = new Map<number, Bitmap>();
  /** The chunk that was used last. Most books have only one. */
  private last: Bitmap;
  private lastNumber = 0;

  constructor(size: number, bits: number) {
    this.bits = bits;
    this.mask = (1 << bits) - 1;
    this.occupied = new Bitmap(size >>> bits);
    this.last = new Bitmap(1 << bits);
    this.chunks.set(0, this.last);
  }

  add(value: number): void {
    const number = value >>> this.bits;
    if (number !== this.lastNumber && !this.chunks.has(number)) this.chunks.set(number, new Bitmap(1 << this.bits));
    if (this.chunk(number)?.add(value & this.mask) === true) this.occupied.add(number);
  }

  remove(value: number): void {
    const number = value >>> this.bits;
    if (this.chunk(number)?.remove(value & this.mask) === true) this.occupied.remove(number);
  }

  above(value: number): number {
    const near = this.chunk(value >>> this.bits)?.above(value & this.mask) ?? -1;
    if (near >= 0) return (value & ~this.mask) | near;
    const number = this.occupied.above(value >>> this.bits);
    return number < 0 ? -1 : (number << this.bits) | (this.chunk(number) as Bitmap).extreme(lowestBit);
  }

  below(value: number): number {
    const near = this.chunk(value >>> this.bits)?.below(value & this.mask) ?? -1;
    if (near >= 0) return (value & ~this.mask) | near;
    const number = this.occupied.below(value >>> this.bits);
    return number < 0 ? -1 : (number << this.bits) | (this.chunk(number) as Bitmap).extreme(highestBit);
  }

  private chunk(number: number): Bitmap | undefined {
    if (number === this.lastNumber) return this.last;
    const chunk = this.chunks.get(number);
    if (chunk === undefined) return undefined;
    this.last = chunk;
    this.lastNumber = number;
    return chunk;
  }
}

/** Index of the lowest set bit; `word` is not 0. */
export function lowestBit(word: number): number {
  return 31 - Math.clz32(word & -word);
}

/** Index of the highest set bit; `word` is not 0. */
export function highestBit(word: number): number {
  return 31 - Math.clz32(word);
}
