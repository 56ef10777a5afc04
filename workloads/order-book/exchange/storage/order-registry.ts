import type { CopyArray } from '../../matching/copy-array.ts';
import { Accounts, type AccountsImage } from '../accounts.ts';
import { type ExtraTerms, NO_EXTRA } from '../command.ts';
import { DeferredWork, isFokStop, MAX_PORTIONS_PER_ORDER, portionsOf } from '../deferred-work.ts';
import type { Market } from '../market.ts';
import type { Order } from '../order.ts';
import type { Placement } from '../placement.ts';
import { STATUSES } from '../record.ts';
import { OpenNotional } from '../risk/open-notional.ts';
import { termsOf } from '../terms.ts';
import { type ClientId, ClientIds, parseClientId } from './client-ids.ts';
import { EvictedIds } from './evicted-ids.ts';
import { ExpiryQueue } from './expiry-queue.ts';
import { OrderExtras } from './order-extras.ts';
import {
  ACCOUNT,
  CLIENT_HIGH,
  CLIENT_LOW,
  CREATED,
  FILLED,
  HAS_EXTRA,
  MARKET_SHIFT,
  NEXT,
  OPEN,
  OrderTable,
  type OrderTableImage,
  PREVIOUS,
  PRICE,
  QUANTITY,
  STATE,
  STATUS_SHIFT,
  type StatusNumber,
  TERMS_MASK,
  UPDATED,
} from './order-table.ts';
import type { SlotTexts } from './slot-texts.ts';

/** What a snapshot stores of an OrderRegistry, at one instant. */
export interface OrdersImage {
  readonly table: OrderTableImage;
  readonly accounts: AccountsImage;
  readonly extras: Pick<OrderExtras, 'get'>;
  readonly texts: Pick<SlotTexts, 'get'>;
  readonly quoteQuantities: ReadonlyMap<number, number>;
  /** The slots of the closed orders in closing order, in the two parts of their ring buffer. */
  readonly closed: readonly [Int32Array, Int32Array];
}

/**
 * Holds all open orders and the most recently closed ones, indexed by ID, account and client order ID. Internally, an
 * order is identified by its slot in `table`.
 */
export class OrderRegistry {
  readonly table = new OrderTable();
  readonly accounts = new Accounts();
  readonly clientIds = new ClientIds(this.table);
  readonly evictedIds = new EvictedIds(this.accounts);
  /**
   * The number of visible portions that open iceberg orders had left when they were placed, last amended or loaded from
   * a snapshot.
   */
  readonly icebergPortions = new DeferredWork();
  /** The fill-or-kill stop orders that are waiting for their stop price. */
  readonly fokStops = new DeferredWork();
  /** The `quoteQuantity` of the orders that were placed with one, by slot. */
  readonly quoteQuantities = new Map<number, number>();
  /** The number of retained closed orders. */
  closedCount = 0;
  /** The number of closed orders that have been evicted since the process started. */
  forgotten = 0;
  private readonly markets: readonly Market[];
  private readonly extras = new OrderExtras();
  readonly notional = new OpenNotional(this.table, this.extras);
  private readonly expiring = new ExpiryQueue(
    (slot) => this.extras.expiresMs.get(slot),
    (slot) => this.idOf(slot),
  );
  /**
   * A ring buffer of the slots of closed orders, in closing order. It holds `closedCount` entries from `firstClosed`
   * on.
   */
  private closed = new Int32Array(1_024);
  private firstClosed = 0;
  private readonly clientId: ClientId = { low: 0, high: 0, text: '' };

  /** `markets` is indexed by market number, and may grow after construction. */
  constructor(markets: readonly Market[]) {
    this.markets = markets;
  }

  /** Number of open orders. */
  get open(): number {
    return this.table.count - this.closedCount;
  }

  /** The earliest expiry time of any open order, or Infinity if none expires. */
  get nextExpiryMs(): number {
    return this.expiring.nextMs;
  }

  /** Reserves capacity for `orders` orders, open or closed. */
  reserve(orders: number): void {
    this.table.reserve(orders);
    this.clientIds.reserve(orders);
  }

  image(copy: CopyArray): OrdersImage {
    const { closed, firstClosed } = this;
    const end = firstClosed + this.closedCount;
    return {
      table: this.table.image(copy),
      accounts: this.accounts.image(copy),
      extras: this.extras.image(copy),
      texts: this.clientIds.textImage(copy),
      quoteQuantities: new Map(this.quoteQuantities),
      closed: [copy(closed.subarray(firstClosed, end)), copy(closed.subarray(0, Math.max(0, end - closed.length)))],
    };
  }

  get(id: number): Order | undefined {
    return this.copy(this.table.find(id));
  }

  /** Returns the order if it belongs to `account`. Orders of other accounts are treated as nonexistent. */
  ofAccount(account: string, id: number): Order | undefined {
    return this.copy(this.findOwn(this.accounts.find(account), id));
  }

  byClientId(account: string, clientOrderId: string): Order | undefined {
    parseClientId(clientOrderId, this.clientId);
    return this.copy(this.clientIds.find(this.accounts.find(account), this.clientId));
  }

  openCount(account: string): number {
    return this.accounts.open[this.accounts.find(account)] ?? 0;
  }

  /** Open orders of `account`, oldest first. */
  openOf(account: string): Order[] {
    return this.openSlots(this.accounts.find(account)).map((slot) => this.view(slot));
  }

  /** IDs of the open orders of `account` in `symbol` or in all symbols, oldest first. Unlike `openOf`, it creates no object per order. */
  openIds(account: string, symbol?: string): number[] {
    const isWanted = (slot: number): boolean =>
      symbol === undefined || this.markets[this.table.marketOf(slot)]?.config.name === symbol;
    return this.openSlots(this.accounts.find(account))
      .filter(isWanted)
      .map((slot) => this.idOf(slot));
  }

  /** Like `openIds`, but for the retained closed orders that have one of `statuses`, in closing order. */
  closedIds(account: string, symbol: string | undefined, statuses: readonly string[]): number[] {
    const { table } = this;
    const owner = this.accounts.find(account);
    const ids: number[] = [];
    for (let index = 0; index < this.closedCount; index++) {
      const slot = this.closedAt(index);
      if (table.words[slot + ACCOUNT] !== owner || !statuses.includes(STATUSES[table.statusOf(slot)] ?? '')) continue;
      if (symbol === undefined || this.markets[table.marketOf(slot)]?.config.name === symbol) ids.push(this.idOf(slot));
    }
    return ids;
  }

  /** Returns the retained closed orders, in closing order. */
  closedOrders(): Order[] {
    return Array.from({ length: this.closedCount }, (_, index) => this.view(this.closedAt(index)));
  }

  /** Returns the number that identifies the account in command records, or 0 if it has none. */
  numberOf(account: string): number {
    return this.accounts.numberOf(account);
  }

  /** Returns the name of the account with this number. */
  nameOf(number: number): string | undefined {
    return this.accounts.name(this.accounts.ofNumber(number)) || undefined;
  }

  /** Returns the order's slot if it belongs to the account with the index `account`, and otherwise 0. */
  findOwn(account: number, id: number): number {
    const slot = this.table.find(id);
    return slot !== 0 && this.table.words[slot + ACCOUNT] === account ? slot : 0;
  }

  /** Returns the slot of the closed order at `index`. Index 0 is the next order to be evicted. */
  closedAt(index: number): number {
    return this.closed[(this.firstClosed + index) & (this.closed.length - 1)] as number;
  }

  /** Slots of the open orders of an account, the oldest first. */
  openSlots(account: number): number[] {
    const { words } = this.table;
    const slots: number[] = [];
    for (let slot = this.accounts.first[account] as number; slot !== 0; slot = words[slot + NEXT] as number) {
      slots.push(slot);
    }
    return slots.sort((a, b) => this.idOf(a) - this.idOf(b));
  }

  /** Returns the slots of the open orders that expire at or before `timeMs`, sorted by expiry time and then by age. */
  expired(timeMs: number): number[] {
    return this.expiring.due(timeMs);
  }

  /** Gives an open order an expiry time in the past, so that the next expiry sweep cancels it. */
  markExpired(slot: number): void {
    const { words, doubles } = this.table;
    const expiresMs = Math.max(1, doubles[(slot + CREATED) >> 1] as number);
    this.expiring.remove(slot);
    this.extras.set(slot, { ...this.extraOf(slot), expiresMs, lifetime: 'until' });
    words[slot + STATE] = (words[slot + STATE] as number) | HAS_EXTRA;
    this.expiring.add(slot);
  }

  idOf(slot: number): number {
    return this.table.idOf(slot);
  }

  /** Returns the terms that are stored outside the order's record. The self-trade mode is stored in the record. */
  extraOf(slot: number): ExtraTerms {
    return ((this.table.words[slot + STATE] as number) & HAS_EXTRA) === 0 ? NO_EXTRA : this.extras.get(slot);
  }

  /** Registers the open order that `placement` describes, and returns its slot. */
  add(id: number, placement: Placement): number {
    const { table, accounts } = this;
    const { account, timeMs, price, quantity, stopPrice, displayQuantity, expiresMs, linkedTo } = placement;
    const slot = table.add(id);
    const { words, doubles } = table;
    const half = slot >> 1;
    doubles[half + (CREATED >> 1)] = timeMs;
    doubles[half + (UPDATED >> 1)] = timeMs;
    words[slot + ACCOUNT] = account;
    words[slot + STATE] = placement.terms | (OPEN << STATUS_SHIFT) | (placement.market << MARKET_SHIFT);
    words[slot + PRICE] = price;
    words[slot + QUANTITY] = quantity;
    words[slot + FILLED] = 0;
    words[slot + CLIENT_LOW] = placement.clientId.low;
    words[slot + CLIENT_HIGH] = placement.clientId.high;
    this.clientIds.add(slot, placement.clientId.text);
    accounts.hold(account);
    this.enlist(slot, account);
    if (stopPrice + displayQuantity + expiresMs + linkedTo > 0) this.addExtra(slot, placement);
    if (placement.quoteQuantity > 0) this.quoteQuantities.set(slot, placement.quoteQuantity);
    this.notional.count(slot, 1);
    return slot;
  }

  /** Updates `icebergPortions` for an open order. An oversized iceberg from an earlier version counts as the largest one allowed. */
  countPortions(slot: number): void {
    const { words } = this.table;
    if (((words[slot + STATE] as number) & HAS_EXTRA) === 0) return;
    const open = (words[slot + QUANTITY] as number) - (words[slot + FILLED] as number);
    const portions = Math.min(portionsOf(open, this.extras.displayQuantity.get(slot)), MAX_PORTIONS_PER_ORDER);
    this.icebergPortions.set(slot, words[slot + ACCOUNT] as number, portions);
  }

  /** Marks an order that has left the book as closed. It is retained until `forget` evicts it. */
  close(slot: number, status: Exclude<StatusNumber, typeof OPEN>, reason: number): void {
    const { table } = this;
    this.notional.count(slot, -1);
    this.delist(slot);
    table.close(slot, status, reason);
    if (((table.words[slot + STATE] as number) & HAS_EXTRA) !== 0) this.closeExtra(slot);
    if (this.closedCount === this.closed.length) this.growClosed();
    this.closed[(this.firstClosed + this.closedCount) & (this.closed.length - 1)] = slot;
    this.closedCount++;
  }

  /** Evicts the oldest closed orders until at most `keep` remain. */
  forget(keep: number): void {
    while (this.closedCount > keep) {
      const slot = this.closedAt(0);
      const { words } = this.table;
      this.rememberClientId(slot);
      this.firstClosed = (this.firstClosed + 1) & (this.closed.length - 1);
      this.forgotten++;
      this.closedCount--;
      this.clientIds.remove(slot);
      if (this.quoteQuantities.size > 0) this.quoteQuantities.delete(slot);
      this.accounts.release(words[slot + ACCOUNT] as number);
      this.table.remove(slot);
    }
  }

  /** Returns a copy of the order at `slot` as an Order object. */
  view(slot: number): Order {
    const { table } = this;
    const { words, doubles } = table;
    const state = words[slot + STATE] as number;
    const terms = termsOf(state & TERMS_MASK);
    const market = this.markets[table.marketOf(slot)];
    if (terms === undefined || market === undefined)
      throw new Error(`the in-memory record of order ${this.idOf(slot)} is corrupt`);
    const { selfTrade, side, type, timeInForce, postOnly } = terms;
    const hasExtra = (state & HAS_EXTRA) !== 0 || selfTrade !== 'allow';
    const quoteQuantity = type === 'market' ? this.quoteQuantities.get(slot) : undefined;
    return {
      id: this.idOf(slot),
      account: this.accounts.name(words[slot + ACCOUNT] as number),
      clientOrderId: this.clientIds.text(slot),
      market,
      placed: { price: table.placedPrice(slot), quantity: table.placedQuantity(slot) },
      side,
      type,
      timeInForce,
      postOnly,
      price: words[slot + PRICE] as number,
      quantity: words[slot + QUANTITY] as number,
      ...(quoteQuantity !== undefined && { quoteQuantity }),
      ...(hasExtra && { extra: { ...this.extraOf(slot), selfTrade } }),
      filled: words[slot + FILLED] as number,
      traded: table.tradedOf(slot),
      status: STATUSES[table.statusOf(slot)] ?? 'open',
      reason: table.reasonOf(slot),
      createdMs: doubles[(slot + CREATED) >> 1] as number,
      updatedMs: doubles[(slot + UPDATED) >> 1] as number,
    };
  }

  private rememberClientId(slot: number): void {
    const { words, doubles } = this.table;
    const placedMs = doubles[(slot + CREATED) >> 1] as number;
    const nowMs = doubles[(this.closedAt(this.closedCount - 1) + UPDATED) >> 1] as number;
    if (!this.evictedIds.needs(placedMs, nowMs)) return;
    this.clientIds.read(slot, this.clientId);
    this.evictedIds.add(words[slot + ACCOUNT] as number, this.clientId, placedMs, nowMs);
  }

  private growClosed(): void {
    const grown = new Int32Array(this.closed.length * 2);
    grown.set(this.closed.subarray(this.firstClosed));
    grown.set(this.closed.subarray(0, this.firstClosed), this.closed.length - this.firstClosed);
    this.closed = grown;
    this.firstClosed = 0;
  }

  private copy(slot: number): Order | undefined {
    return slot === 0 ? undefined : this.view(slot);
  }

  private addExtra(slot: number, placement: Placement): void {
    const { stopPrice, displayQuantity, expiresMs } = placement;
    const { words } = this.table;
    words[slot + STATE] = (words[slot + STATE] as number) | HAS_EXTRA;
    this.extras.set(slot, placement);
    if (expiresMs > 0) this.expiring.add(slot);
    if (displayQuantity > 0) this.countPortions(slot);
    if (isFokStop(placement.terms, stopPrice)) this.fokStops.set(slot, placement.account, 1);
  }

  private closeExtra(slot: number): void {
    const account = this.table.words[slot + ACCOUNT] as number;
    this.expiring.remove(slot);
    this.icebergPortions.set(slot, account, 0);
    this.fokStops.set(slot, account, 0);
  }

  /** Appends the order to its account's linked list of open orders. */
  private enlist(slot: number, account: number): void {
    const { words } = this.table;
    const { open, first, last } = this.accounts;
    const before = last[account] as number;
    words[slot + PREVIOUS] = before;
    words[slot + NEXT] = 0;
    if (before === 0) first[account] = slot;
    else words[before + NEXT] = slot;
    last[account] = slot;
    open[account] = (open[account] as number) + 1;
  }

  private delist(slot: number): void {
    const { words } = this.table;
    const { open, first, last } = this.accounts;
    const account = words[slot + ACCOUNT] as number;
    const before = words[slot + PREVIOUS] as number;
    const after = words[slot + NEXT] as number;
    if (before === 0) first[account] = after;
    else words[before + NEXT] = after;
    if (after === 0) last[account] = before;
    else words[after + PREVIOUS] = before;
    open[account] = (open[account] as number) - 1;
  }
}
