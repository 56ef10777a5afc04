import { randomInt } from 'node:crypto';
import type { CopyArray } from '../../matching/copy-array.ts';
import { ACCOUNT, CLIENT_HIGH, CLIENT_LOW, HAS_TEXT, type OrderTable, STATE } from './order-table.ts';
import { SlotIndex } from './slot-index.ts';
import { SlotTexts } from './slot-texts.ts';

const TWO_32 = 2 ** 32;
const NUMBER = /^[1-9]\d{0,19}$/;
const MAX_NUMBER = 2n ** 64n - 1n;

/**
 * A client order ID: either a 64-bit number (even if the client sent it as a decimal string) or any other string. All
 * fields are 0 or '' if the order has none.
 */
export interface ClientId {
  low: number;
  high: number;
  text: string;
}

export function hasId({ low, high, text }: ClientId): boolean {
  return (low | high) !== 0 || text !== '';
}

export function parseClientId(text: string, into: ClientId): void {
  into.low = into.high = 0;
  into.text = text;
  if (!NUMBER.test(text)) return;
  const number = Number(text);
  if (number <= Number.MAX_SAFE_INTEGER) {
    into.low = number | 0;
    into.high = Math.floor(number / TWO_32);
  } else {
    const exact = BigInt(text);
    if (exact > MAX_NUMBER) return;
    into.low = Number(BigInt.asIntN(32, exact));
    into.high = Number(BigInt.asIntN(32, exact >> 32n));
  }
  into.text = '';
}

/** Formats a numeric ID as a decimal string, or '' for 0. The two words may be signed or unsigned. */
export function clientIdText(low: number, high: number): string {
  const upper = high >>> 0;
  if (upper < 2 ** 21) return low === 0 && upper === 0 ? '' : String(upper * TWO_32 + (low >>> 0));
  return String((BigInt(upper) << 32n) | BigInt(low >>> 0));
}

/** An index from account and client order ID to order. It keeps nothing per order on the JavaScript heap. */
export class ClientIds {
  /** The slots of orders with numeric IDs, indexed by `key`. */
  readonly numbers = new SlotIndex();
  private readonly table: OrderTable;
  private readonly texts = new SlotIndex();
  private readonly textOf = new SlotTexts();
  // Clients choose the IDs, so a random seed prevents them from forcing hash collisions.
  private readonly seed = randomInt(2 ** 32);

  constructor(table: OrderTable) {
    this.table = table;
  }

  get textCapacity(): number {
    return this.textOf.capacity;
  }

  /** Returns an image of the IDs of the orders with HAS_TEXT. */
  textImage(copy: CopyArray): Pick<SlotTexts, 'get'> {
    return this.textOf.image(copy);
  }

  /** Reserves capacity for the IDs of `orders` orders. */
  reserve(orders: number): void {
    this.numbers.reserve(orders);
    this.texts.reserve(orders);
  }

  /** Returns the slot of the order of `account` with this ID, or 0 if there is none. */
  find(account: number, { low, high, text }: ClientId): number {
    if (text !== '') return this.findText(account, text);
    return this.findNumber(account, low, high, 0);
  }

  /** Indexes the order at `slot`. Its record must already contain the account and any numeric ID. */
  add(slot: number, text: string): void {
    const { words } = this.table;
    const low = words[slot + CLIENT_LOW] as number;
    const high = words[slot + CLIENT_HIGH] as number;
    if ((low | high) !== 0) {
      this.numbers.add(this.keyOf(slot), slot);
    } else if (text !== '') {
      words[slot + STATE] = (words[slot + STATE] as number) | HAS_TEXT;
      this.texts.add(this.textKey(words[slot + ACCOUNT] as number, text), slot);
      this.textOf.set(slot, text);
    }
  }

  remove(slot: number): void {
    const { words } = this.table;
    const low = words[slot + CLIENT_LOW] as number;
    const high = words[slot + CLIENT_HIGH] as number;
    if ((low | high) !== 0) {
      this.numbers.remove(this.keyOf(slot), slot);
    } else if (((words[slot + STATE] as number) & HAS_TEXT) !== 0) {
      this.texts.remove(this.textKey(words[slot + ACCOUNT] as number, this.textOf.get(slot)), slot);
    }
  }

  /** Returns the hash key of the order at `slot`. */
  keyOf(slot: number): number {
    const { words } = this.table;
    return this.key(
      words[slot + ACCOUNT] as number,
      words[slot + CLIENT_LOW] as number,
      words[slot + CLIENT_HIGH] as number,
    );
  }

  /** Copies the ID of the order at `slot` to `into`. */
  read(slot: number, into: ClientId): void {
    const { words } = this.table;
    into.low = words[slot + CLIENT_LOW] as number;
    into.high = words[slot + CLIENT_HIGH] as number;
    into.text = ((words[slot + STATE] as number) & HAS_TEXT) === 0 ? '' : this.textOf.get(slot);
  }

  /** Returns the ID of the order at `slot` as the client sent it, or '' if it has none. */
  text(slot: number): string {
    const { words } = this.table;
    if (((words[slot + STATE] as number) & HAS_TEXT) !== 0) return this.textOf.get(slot);
    return clientIdText(words[slot + CLIENT_LOW] as number, words[slot + CLIENT_HIGH] as number);
  }

  /**
   * Returns the slot of the order of `account` with this numeric ID, or 0 if there is none. `hint` is a slot to check
   * first, or 0. It may hold a different order or be unused.
   */
  findNumber(account: number, low: number, high: number, hint: number): number {
    // 0 is not a valid ID, but it would match the records of orders that have no numeric ID.
    if ((low | high) === 0) return 0;
    if (hint !== 0 && this.isAt(hint, account, low, high)) return hint;
    const { numbers } = this;
    const { table } = numbers;
    const key = this.key(account, low, high);
    for (let entry = numbers.home(key); ; entry = numbers.next(entry)) {
      const slot = table[2 * entry + 1] as number;
      if (slot === 0) return 0;
      if (table[2 * entry] === key && this.isAt(slot, account, low, high)) return slot;
    }
  }

  /**
   * Computes the hash key. Runs of 16 consecutive IDs of an account map to adjacent entries: clients use counters, so
   * IDs that are close in time are close in memory. A Murmur-style hash determines the position of each run.
   */
  key(account: number, low: number, high: number): number {
    let hash = this.seed ^ (low >>> 4);
    hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b) ^ high;
    hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35) ^ account;
    hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
    return ((hash ^ (hash >>> 13)) << 4) | (low & 15);
  }

  /**
   * Whether the order at `slot` belongs to `account` and has this nonzero numeric ID. The record may have been freed.
   */
  private isAt(slot: number, account: number, low: number, high: number): boolean {
    const { words } = this.table;
    return words[slot + CLIENT_LOW] === low && words[slot + CLIENT_HIGH] === high && words[slot + ACCOUNT] === account;
  }

  private findText(account: number, text: string): number {
    const { texts } = this;
    const key = this.textKey(account, text);
    for (let entry = texts.home(key); ; entry = texts.next(entry)) {
      const slot = texts.table[2 * entry + 1] as number;
      if (slot === 0) return 0;
      const isCandidate = texts.table[2 * entry] === key && this.table.words[slot + ACCOUNT] === account;
      if (isCandidate && this.textOf.get(slot) === text) return slot;
    }
  }

  private textKey(account: number, text: string): number {
    let hash = Math.imul(this.seed ^ account, 0xc2b2ae35);
    for (let index = 0; index < text.length; index++) {
      hash = Math.imul(hash ^ (hash >>> 15), 0x85ebca6b) ^ text.charCodeAt(index);
    }
    return Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  }
}
