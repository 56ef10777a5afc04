const TWO_16 = 2 ** 16;
const TWO_32 = 2 ** 32;
const ALL_ONES = TWO_32 - 1;

/**
 * What orders traded for, in ticks × lots: sums of up to 2^62, which a JavaScript number does not hold, so two words of 32 bits each. An
 * order is named by its slot in the table of orders.
 */
export class TradedValues {
  private words = new Uint32Array(0);

  /** From 0 on. `length`: words of the table. */
  begin(slot: number, length: number): void {
    if (this.words.length < length >> 3) {
      const grown = new Uint32Array(length >> 3);
      grown.set(this.words);
      this.words = grown;
    }
    this.words[slot >> 3] = this.words[(slot >> 3) + 1] = 0;
  }

  /** Adds price × lots, both below 2^31. Stays unknown where it is. */
  add(slot: number, price: number, lots: number): void {
    const { words } = this;
    const at = slot >> 3;
    if (this.isUnknown(at)) return;
    // In halves of the lots: each product is exact.
    const upper = price * (lots >>> 16);
    const low = (words[at] as number) + price * (lots & (TWO_16 - 1)) + (upper & (TWO_16 - 1)) * TWO_16;
    // A word keeps the low 32 bits of any number. `%` would too, but is slow beyond 2^31.
    words[at] = low;
    words[at + 1] = (words[at + 1] as number) + Math.floor(upper / TWO_16) + Math.floor(low / TWO_32);
  }

  /** Undefined: unknown. */
  of(slot: number): bigint | undefined {
    const at = slot >> 3;
    if (this.isUnknown(at)) return undefined;
    return (BigInt(this.words[at + 1] as number) << 32n) | BigInt(this.words[at] as number);
  }

  set(slot: number, value: bigint | undefined): void {
    const at = slot >> 3;
    this.words[at] = value === undefined ? ALL_ONES : Number(BigInt.asUintN(32, value));
    this.words[at + 1] = value === undefined ? ALL_ONES : Number(value >> 32n);
  }

  private isUnknown(at: number): boolean {
    return this.words[at] === ALL_ONES && this.words[at + 1] === ALL_ONES;
  }
}
