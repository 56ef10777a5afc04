import type { CopyArray } from '../../matching/copy-array.ts';
import { HostedOrders } from '../../matching/hosted-orders.ts';
import { float64View } from '../../matching/int32-arrays.ts';
import { TradedValues } from '../risk/traded-values.ts';
import { RecentIds } from './recent-ids.ts';

/**
 * The number of 32-bit words per order record, which fills one cache line. The first three pairs of words each hold a
 * float64: the ID, the creation time and the last update time.
 */
export const ORDER_WORDS = 16;
export const CREATED = 2;
export const UPDATED = 4;
/** The index of the record word that holds an order's terms, status, flags and symbol number as bit fields. */
export const STATE = 6;
/** The account index (see Accounts), or 0 in an unused record. */
export const ACCOUNT = 7;
export const PRICE = 8;
export const QUANTITY = 9;
export const FILLED = 10;
/** The low and high words of a numeric client order ID. */
export const CLIENT_LOW = 11;
export const CLIENT_HIGH = 12;
/** The order's slot in its book, or 0 if it is not in the book. The book maintains this word (see HostedOrders). */
const IN_BOOK = 13;
/** The links of the account's doubly linked list of open orders. */
export const PREVIOUS = 14;
export const NEXT = 15;
/** A closed order reuses this word for the matching engine's close reason. */
const REASON = PREVIOUS;

/** STATE holds, from the lowest bit: the terms byte as in a command record, the status, flags and the symbol number. */
export const TERMS_MASK = 255;
export const STATUS_SHIFT = 8;
const STATUS_MASK = 3 << STATUS_SHIFT;
/** The flag that is set if the order has extra terms (ExtraTerms) that are not stored in the STATE word. */
export const HAS_EXTRA = 1 << 10;
/** Set if the client order ID is a non-numeric string. */
export const HAS_TEXT = 1 << 11;
/** Set if the price or quantity has changed since the order was placed. */
const IS_CHANGED = 1 << 12;
/** Set if the traded value is stored separately, because it may differ from price × filled quantity. */
const HAS_VALUE = 1 << 13;
export const MARKET_SHIFT = 14;

export const OPEN = 0;
export const FILLED_STATUS = 1;
export const CANCELLED = 2;
export const REJECTED = 3;
export type StatusNumber = typeof OPEN | typeof FILLED_STATUS | typeof CANCELLED | typeof REJECTED;

// malloc places a large buffer 16 bytes after a page boundary. Skipping 12 words, plus one record that reserves slot 0,
// aligns every record to a single cache line.
const FIRST = 12 + ORDER_WORDS;

/** Returns the slot of a record from its index, which is below the table's `footprint`. */
export const slotOfRecord = (index: number): number => FIRST + index * ORDER_WORDS;

/** The records of an OrderTable at one instant. It has no index, so it cannot find an order by its ID. */
export type OrderTableImage = Pick<
  OrderTable,
  | 'words'
  | 'doubles'
  | 'count'
  | 'footprint'
  | 'idOf'
  | 'statusOf'
  | 'marketOf'
  | 'reasonOf'
  | 'placedPrice'
  | 'placedQuantity'
  | 'tradedOf'
>;

/**
 * Stores all order records in one Int32Array, with an index from order ID to record. There is no object per order, so a
 * million orders add no garbage collection cost. A record is addressed by its slot, which is its offset in `words`; 0
 * means no record. Freed records are reused in LIFO order, so that they are likely to be in the CPU cache.
 */
export class OrderTable {
  words = new Int32Array(1_024 * ORDER_WORDS);
  /** A float64 view of `words`. The ID of the order at `slot` is `doubles[slot >> 1]`. */
  doubles = new Float64Array(this.words.buffer);
  /** Number of orders. */
  count = 0;
  private readonly ids = new RecentIds(this);
  /** The original price and quantity of orders with IS_CHANGED, two words per record. It is allocated on first use. */
  private placed = new Int32Array(0);
  /** The traded values of orders with HAS_VALUE. A maker trades at its own price, so most orders need no entry. */
  private readonly values = new TradedValues();
  private free = 0;
  private fresh = FIRST;

  /** The table's current capacity, in orders. */
  get room(): number {
    return Math.floor((this.words.length - FIRST) / ORDER_WORDS);
  }

  /** The most orders that the table has held at once. */
  get footprint(): number {
    return (this.fresh - FIRST) / ORDER_WORDS;
  }

  image(copy: CopyArray): OrderTableImage {
    const { fresh } = this;
    const image = new OrderTable();
    image.words = copy(this.words.subarray(0, fresh));
    image.doubles = float64View(image.words);
    image.placed = copy(this.placed.subarray(0, fresh >> 3));
    image.values.copyFrom(this.values, fresh, copy);
    image.count = this.count;
    image.fresh = fresh;
    return image;
  }

  /** Reserves capacity for `orders` orders. */
  reserve(orders: number): void {
    this.ids.reserve(orders);
    const words = FIRST + orders * ORDER_WORDS;
    if (words > this.words.length) this.resize(words);
  }

  /** Returns the slot of order `id`, or 0 if there is none. */
  find(id: number): number {
    return this.ids.find(id);
  }

  /**
   * Allocates a record for order `id`, which must not exist yet. The caller fills in all other fields except IN_BOOK.
   */
  add(id: number): number {
    let slot = this.free;
    if (slot !== 0) {
      this.free = this.words[slot + NEXT] as number;
    } else {
      slot = this.fresh;
      this.fresh += ORDER_WORDS;
      if (this.fresh > this.words.length) this.resize(2 * this.words.length);
    }
    this.doubles[slot >> 1] = id;
    this.ids.add(id, slot);
    this.count++;
    return slot;
  }

  remove(slot: number): void {
    const { words } = this;
    this.ids.remove(this.doubles[slot >> 1] as number, slot);
    words[slot + ACCOUNT] = 0;
    words[slot + NEXT] = this.free;
    this.free = slot;
    this.count--;
  }

  /** Returns the slots of all orders, in ascending order of ID. */
  byId(): Int32Array {
    const { words, doubles, fresh } = this;
    const ids = new Float64Array(this.count);
    let count = 0;
    for (let slot = FIRST; slot < fresh; slot += ORDER_WORDS) {
      if (words[slot + ACCOUNT] !== 0) ids[count++] = doubles[slot >> 1] as number;
    }
    ids.sort();
    // Int32Array.from would first copy the IDs to the JavaScript heap.
    const slots = new Int32Array(ids.length);
    for (let index = 0; index < ids.length; index++) slots[index] = this.find(ids[index] as number);
    return slots;
  }

  /** Returns the probable slot of order `id`, which may belong to another order. The low 32 bits of the ID suffice. */
  likelySlot(id: number): number {
    return this.ids.likelySlot(id);
  }

  /** Creates the order storage for one book, which identifies orders by their slots in this table. */
  hostBook(): HostedOrders {
    return new HostedOrders(this, IN_BOOK);
  }

  idOf(slot: number): number {
    return this.doubles[slot >> 1] as number;
  }

  statusOf(slot: number): number {
    return ((this.words[slot + STATE] as number) & STATUS_MASK) >> STATUS_SHIFT;
  }

  /** Returns the order's symbol number. */
  marketOf(slot: number): number {
    return (this.words[slot + STATE] as number) >>> MARKET_SHIFT;
  }

  /** Returns the matching engine's reason for closing the order, or 0 while it is open. */
  reasonOf(slot: number): number {
    return this.statusOf(slot) === OPEN ? 0 : (this.words[slot + REASON] as number);
  }

  /**
   * Sets the final status of an order that has been removed from its book and from its account's list of open orders.
   */
  close(slot: number, status: Exclude<StatusNumber, typeof OPEN>, reason: number): void {
    const { words } = this;
    words[slot + STATE] = ((words[slot + STATE] as number) & ~STATUS_MASK) | (status << STATUS_SHIFT);
    words[slot + REASON] = reason;
  }

  /** Saves the original price and quantity. Call it before changing either. */
  keepPlaced(slot: number): void {
    const { words } = this;
    if (((words[slot + STATE] as number) & IS_CHANGED) !== 0) return;
    this.setPlaced(slot, words[slot + PRICE] as number, words[slot + QUANTITY] as number);
  }

  /** Records the original price and quantity of an order that has since been changed. */
  setPlaced(slot: number, price: number, quantity: number): void {
    const { words } = this;
    if (this.placed.length < words.length >> 3) {
      const grown = new Int32Array(words.length >> 3);
      grown.set(this.placed);
      this.placed = grown;
    }
    words[slot + STATE] = (words[slot + STATE] as number) | IS_CHANGED;
    this.placed[slot >> 3] = price;
    this.placed[(slot >> 3) + 1] = quantity;
  }

  /** Returns the price with which the order was originally placed. */
  placedPrice(slot: number): number {
    const { words } = this;
    return (
      ((words[slot + STATE] as number) & IS_CHANGED) === 0 ? words[slot + PRICE] : this.placed[slot >> 3]
    ) as number;
  }

  placedQuantity(slot: number): number {
    const { words } = this;
    const isChanged = ((words[slot + STATE] as number) & IS_CHANGED) !== 0;
    return (isChanged ? this.placed[(slot >> 3) + 1] : words[slot + QUANTITY]) as number;
  }

  /** Records a fill. The caller must not have added `lots` to FILLED already. */
  fill(slot: number, price: number, lots: number): void {
    const { words } = this;
    const isOwnPrice = price === words[slot + PRICE] && ((words[slot + STATE] as number) & HAS_VALUE) === 0;
    if (!isOwnPrice) {
      this.keepTraded(slot);
      this.values.add(slot, price, lots);
    }
    words[slot + FILLED] = (words[slot + FILLED] as number) + lots;
  }

  /**
   * Starts storing the traded value separately. Call it before the price changes or the order trades at another price.
   */
  keepTraded(slot: number): void {
    const { words } = this;
    if (((words[slot + STATE] as number) & HAS_VALUE) !== 0) return;
    words[slot + STATE] = (words[slot + STATE] as number) | HAS_VALUE;
    this.values.begin(slot, words.length);
    this.values.add(slot, words[slot + PRICE] as number, words[slot + FILLED] as number);
  }

  /** Returns the order's traded value in ticks × lots, or undefined if an older version did not record it. */
  tradedOf(slot: number): bigint | undefined {
    const { words } = this;
    const filled = words[slot + FILLED] as number;
    if (filled === 0) return 0n;
    if (((words[slot + STATE] as number) & HAS_VALUE) !== 0) return this.values.of(slot);
    return BigInt(words[slot + PRICE] as number) * BigInt(filled);
  }

  /** Restores the traded value from a snapshot. PRICE and FILLED must already be set. */
  setTraded(slot: number, value: bigint | undefined): void {
    if (value === this.tradedOf(slot)) return;
    this.keepTraded(slot);
    this.values.set(slot, value);
  }

  private resize(words: number): void {
    const grown = new Int32Array(words);
    grown.set(this.words);
    this.words = grown;
    this.doubles = new Float64Array(grown.buffer);
  }
}
