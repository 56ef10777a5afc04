import { hash } from 'node:crypto';
import type { CopyArray } from '../matching/copy-array.ts';
import { doubleCapacity } from '../matching/int32-arrays.ts';

/** The maximum number of accounts that can be assigned an account number. */
const MAX_NUMBERED = 2 ** 20;

export interface AccountsImage {
  /** The names by account index. */
  readonly names: readonly string[];
  /** The indexes of the numbered accounts, in ascending order of account number. */
  readonly numbered: Int32Array;
}

/**
 * Assigns a small, unique index to each account that has orders or an account number. An account without a number is
 * removed with its last order. An account with a number is kept, because command records refer to it by that number.
 */
export class Accounts {
  /** The number of open orders, by account index. */
  open = new Int32Array(64);
  /** The slots of each account's first and last open orders, in insertion order. */
  first = new Int32Array(64);
  last = new Int32Array(64);
  private readonly names: string[] = [''];
  private readonly indexes = new Map<string, number>();
  /** The reference count of each account: one per open or closed order, plus one if it has an account number. */
  private holds = new Int32Array(64);
  /** Four words for each account: three of the hash of its name, and 1 once those are computed. */
  private hashes = new Int32Array(4 * 64);
  private readonly freeIndexes: number[] = [];
  /** Maps account numbers, which start at 1, to indexes. */
  private byNumber = new Int32Array(64);
  private readonly numbers = new Map<string, number>();

  /** Returns the account's index, or 0 if it has neither orders nor an account number. */
  find(name: string): number {
    return this.indexes.get(name) ?? 0;
  }

  /** Returns the index of the account with this account number, or 0 if there is none. */
  ofNumber(number: number): number {
    return number < this.byNumber.length ? (this.byNumber[number] as number) : 0;
  }

  name(index: number): string {
    return this.names[index] ?? '';
  }

  /** Returns the account's number, or 0 if it has none. */
  numberOf(name: string): number {
    return this.numbers.get(name) ?? 0;
  }

  /** Writes 96 bits of the hash of the account's name to `into`. `name` is used if `index` is 0. */
  readHash(index: number, name: string, into: Int32Array): void {
    const { hashes } = this;
    const at = 4 * index;
    if (index === 0 || hashes[at + 3] === 0) {
      const digest = hash('sha256', this.name(index) || name, 'buffer');
      hashes.set([digest.readInt32LE(0), digest.readInt32LE(4), digest.readInt32LE(8), 1], at);
    }
    for (let word = 0; word < 3; word++) into[word] = hashes[at + word] as number;
  }

  image(copy: CopyArray): AccountsImage {
    return { names: this.names.slice(), numbered: copy(this.byNumber.subarray(1, this.numbers.size + 1)) };
  }

  /** Returns the account's number, assigning one if necessary. Returns 0 if all numbers are in use. */
  assignNumber(name: string): number {
    const known = this.numberOf(name);
    if (known !== 0) return known;
    if (this.numbers.size === MAX_NUMBERED) return 0;
    const number = this.numbers.size + 1;
    if (number === this.byNumber.length) this.byNumber = doubleCapacity(this.byNumber);
    const index = this.add(name);
    this.byNumber[number] = index;
    this.numbers.set(name, number);
    this.hold(index);
    return number;
  }

  /** Returns the account's index, assigning one if necessary. */
  add(name: string): number {
    const known = this.indexes.get(name);
    if (known !== undefined) return known;
    const index = this.freeIndexes.pop() ?? this.names.length;
    if (index === this.open.length) this.grow();
    this.names[index] = name;
    this.hashes[4 * index + 3] = 0;
    this.indexes.set(name, index);
    return index;
  }

  /** Increments the account's reference count when one of its orders is stored. */
  hold(index: number): void {
    this.holds[index] = (this.holds[index] as number) + 1;
  }

  /** Decrements the account's reference count when one of its orders is evicted, and frees the index at zero. */
  release(index: number): void {
    const left = (this.holds[index] as number) - 1;
    this.holds[index] = left;
    if (left > 0) return;
    this.indexes.delete(this.name(index));
    this.names[index] = '';
    this.freeIndexes.push(index);
  }

  private grow(): void {
    this.open = doubleCapacity(this.open);
    this.first = doubleCapacity(this.first);
    this.last = doubleCapacity(this.last);
    this.holds = doubleCapacity(this.holds);
    this.hashes = doubleCapacity(this.hashes);
  }
}
