import {
  BUY,
  KEEP_PRIORITY,
  MAX_QUANTITY,
  MAX_RESTING,
  marketPrice,
  POST_ONLY,
  SELF_TRADE,
  type Side,
} from '../matching/book.ts';
import { Reason } from '../matching/reports.ts';
import { type Rejection, rejectionOf } from '../rejections.ts';
import type { ExchangeLimits, ExtraTerms } from './command.ts';
import type { EntryResult } from './entry-result.ts';
import { minimumsRejection, NO_MINIMUMS } from './ledger/minimums.ts';
import type { OrderFunds } from './ledger/order-funds.ts';
import type { Market } from './market.ts';
import { avoidedOwner, type Placement } from './placement.ts';
import { Risk, riskRejection } from './risk/risk.ts';
import type { Fills } from './storage/fills.ts';
import type { OrderRegistry } from './storage/order-registry.ts';
import { ACCOUNT, FILLED, OPEN, PRICE, QUANTITY, REJECTED, STATE, TERMS_MASK } from './storage/order-table.ts';
import { ENGINE_FLAGS, MARKET_BIT, mayRest, SIDE_BIT } from './terms.ts';

const FIRST_LIMITS: ExchangeLimits = { maxOrdersPerAccount: 10_000, closedOrdersKept: 100_000 };
/** The number of orders between checks of the books' memory. */
const COMPACT_EVERY = 8_192;
/** The number of unused order records that the books may always keep. */
const SPARE_RECORDS = 32_768;

/**
 * Places, cancels and amends orders for clients. The methods return their result in one shared `EntryResult`, which the
 * caller must clear before each call.
 */
export class OrderEntry {
  limits = FIRST_LIMITS;
  /** Accounts whose kill switch is on. */
  readonly blocked = new Set<string>();
  readonly risk = new Risk();
  private placed = 0;
  private readonly result: EntryResult;
  private readonly markets: readonly Market[];
  private readonly orders: OrderRegistry;
  private readonly fills: Fills;
  private readonly funds: OrderFunds;

  constructor(markets: readonly Market[], orders: OrderRegistry, fills: Fills, result: EntryResult, funds: OrderFunds) {
    this.funds = funds;
    this.result = result;
    this.markets = markets;
    this.orders = orders;
    this.fills = fills;
  }

  /** Places the order with the ID `id`. `account` is the account's name, which is needed if it has no index yet. */
  place(id: number, placement: Placement, account = ''): EntryResult {
    const { result } = this;
    result.slot = this.orders.clientIds.find(placement.account, placement.clientId);
    result.repeated = result.slot !== 0;
    result.rejection = result.repeated ? this.repeat(placement) : this.placeNew(id, placement, account);
    return result;
  }

  /**
   * Places a one-cancels-the-other (OCO) pair: the stop order with the ID `id` and the limit order with `id + 1`. Both
   * are validated before either is placed. If the book then rejects the limit order, the stop order is canceled before
   * any client has seen it. The two client order IDs must be both known or both new.
   */
  placeOco(id: number, stop: Placement, limit: Placement, account: string): EntryResult {
    const { result } = this;
    const { clientIds } = this.orders;
    result.slot = clientIds.find(stop.account, stop.clientId);
    result.partner = clientIds.find(limit.account, limit.clientId);
    result.repeated = result.slot !== 0 || result.partner !== 0;
    result.rejection = result.repeated ? this.repeatOco(stop, limit) : this.placeNewOco(id, stop, limit, account);
    return result;
  }

  /** Cancels the order at `slot`, which must belong to the command's account. Slot 0 means that no order was found. */
  cancel(slot: number, timeMs: number): EntryResult {
    const { result } = this;
    result.slot = slot;
    result.rejection = this.closedRejection(slot);
    if (result.rejection === undefined) this.withdraw(slot, Reason.byRequest, timeMs);
    return result;
  }

  /**
   * Cancels the orders at `slots`, skipping closed ones: canceling one order may cancel its partner later in the list.
   */
  cancelAll(slots: Iterable<number>, reason: number, timeMs: number): void {
    for (const slot of slots) if (this.isOpen(slot)) this.withdraw(slot, reason, timeMs);
  }

  /** Changes the price and total quantity of the order at `slot`. A value of 0 leaves that field unchanged. */
  replace(slot: number, newPrice: number, newQuantity: number, timeMs: number): EntryResult {
    const { result } = this;
    result.slot = slot;
    result.rejection = this.closedRejection(slot) ?? this.change(slot, newPrice, newQuantity, timeMs);
    return result;
  }

  private closedRejection(slot: number): Rejection | undefined {
    if (slot === 0) return 'orderNotFound';
    return this.isOpen(slot) ? undefined : 'orderClosed';
  }

  private change(slot: number, newPrice: number, newQuantity: number, timeMs: number): Rejection | undefined {
    const { orders, fills } = this;
    const { words } = orders.table;
    if (this.isBlocked(words[slot + ACCOUNT] as number, '')) return 'accountBlocked';
    const price = newPrice === 0 ? (words[slot + PRICE] as number) : newPrice;
    const quantity = newQuantity === 0 ? (words[slot + QUANTITY] as number) : newQuantity;
    const filled = words[slot + FILLED] as number;
    if (quantity <= filled) return 'quantityBelowFilled';
    const market = this.marketOf(slot);
    const risky = this.risk.isOff ? undefined : this.replaceRisk(market, slot, price, quantity);
    const rejection = this.amendedSizeRejection(market, slot, price, quantity) ?? risky;
    if (rejection !== undefined) return rejection;
    const { settlement } = market;
    if (settlement !== undefined && !this.funds.admitsAmendment(settlement, slot, price, quantity - filled))
      return 'insufficientFunds';
    const kept = (ENGINE_FLAGS[(words[slot + STATE] as number) & TERMS_MASK] as number) & (POST_ONLY | SELF_TRADE);
    fills.begin(market, timeMs);
    market.book.replace(slot, price, quantity - filled, KEEP_PRIORITY | kept);
    const reason = fills.takeRejection();
    if (reason !== Reason.none) return rejectionOf(reason);
    fills.apply(market, timeMs);
    return undefined;
  }

  private amendedSizeRejection(
    { minimums }: Market,
    slot: number,
    price: number,
    quantity: number,
  ): Rejection | undefined {
    if (minimums === NO_MINIMUMS) return undefined;
    const lots = Math.min(quantity, this.orders.extraOf(slot).displayQuantity || quantity);
    return minimumsRejection(minimums, lots, price * lots);
  }

  private wasEvicted({ account, clientId, timeMs }: Placement, name: string): boolean {
    return this.orders.evictedIds.has(account, name, clientId, timeMs);
  }

  private placeNew(id: number, placement: Placement, account: string): Rejection | undefined {
    if (this.wasEvicted(placement, account)) return 'alreadyPlaced';
    const market = this.markets[placement.market];
    if (market === undefined) return 'unknownSymbol';
    if (placement.quoteQuantity > 0) {
      placement.quantity = quantityFor(market, placement);
      if (placement.quantity === 0) return 'noLiquidity';
    }
    return this.rejection(market, placement, account, 1) ?? this.enter(market, id, placement, account);
  }

  private placeNewOco(id: number, stop: Placement, limit: Placement, account: string): Rejection | undefined {
    const { result } = this;
    if (this.wasEvicted(stop, account) || this.wasEvicted(limit, account)) return 'alreadyPlaced';
    const market = this.markets[stop.market];
    if (market === undefined) return 'unknownSymbol';
    const rejection =
      this.rejection(market, stop, account, 2) ??
      this.rejection(market, limit, account, 2) ??
      (wouldTriggerAt(stop, market.book.lastPrice) ? 'wouldTrigger' : undefined) ??
      this.enter(market, id, stop, account);
    if (rejection !== undefined) return rejection;
    const stopSlot = result.slot;
    limit.account = stop.account;
    limit.linkedTo = id;
    const limitRejection = this.enter(market, id + 1, limit, account);
    result.partner = result.slot;
    result.slot = stopSlot;
    if (limitRejection !== undefined) this.withdraw(stopSlot, Reason.byPartner, stop.timeMs);
    return limitRejection;
  }

  /** Registers an order that has passed validation and submits it to the book, which may still reject it. */
  private enter(market: Market, id: number, placement: Placement, account: string): Rejection | undefined {
    const { orders, fills } = this;
    const { table } = orders;
    if (++this.placed % COMPACT_EVERY === 0) this.compactBooks();
    if (placement.account === 0) placement.account = orders.accounts.add(account);
    const slot = orders.add(id, placement);
    this.result.slot = slot;
    fills.begin(market, placement.timeMs);
    this.send(market, slot, placement);
    fills.apply(market, placement.timeMs);
    return table.statusOf(slot) === REJECTED ? rejectionOf(table.reasonOf(slot)) : undefined;
  }

  /**
   * A book keeps the memory of its largest size. If one symbol after another has been large, this frees it, so that
   * memory depends on the orders that were open at the same time.
   */
  private compactBooks(): void {
    const footprint = this.markets.reduce((sum, { book }) => sum + book.footprint, 0);
    if (footprint <= this.orders.table.footprint + SPARE_RECORDS) return;
    for (const { book } of this.markets) if (book.footprint > 1.1 * book.size + 64) book.compact();
  }

  /** Returns the reason to reject the order, if any. `count` is the number of orders that the command would place. */
  private rejection(market: Market, placement: Placement, name: string, count: number): Rejection | undefined {
    const { account, terms, stopPrice, expiresMs, linkedTo, timeMs } = placement;
    const { accounts } = this.orders;
    if (this.isBlocked(account, name)) return 'accountBlocked';
    if (expiresMs > 0 && expiresMs <= timeMs) return 'alreadyExpired';
    const mayStay = mayRest(terms, stopPrice);
    if (mayStay && (accounts.open[account] as number) + count > this.maxOrders(account, name))
      return 'tooManyOpenOrders';
    if (market.book.size + count > MAX_RESTING) return 'bookFull';
    if (linkedTo > 0 && !this.isPartner(linkedTo, account, market)) return 'badPartner';
    const risky = this.risk.isOff ? undefined : this.placeRisk(market, placement, name, mayStay);
    return sizeRejection(market, placement) ?? risky ?? this.funds.rejectionOf(market, placement);
  }

  private placeRisk(market: Market, placement: Placement, name: string, stays: boolean): Rejection | undefined {
    const { account, terms, price, stopPrice, quantity } = placement;
    const limits = this.risk.of(this.nameOf(account, name), market.number);
    if (limits === undefined) return undefined;
    const order = { isSell: (terms & SIDE_BIT) !== 0, price, stopPrice, quantity, stays };
    return riskRejection(limits, order, market.book.lastPrice, () => this.openNotional(account, market, 0));
  }

  /**
   * Checks an amendment against the risk limits. Size limits apply only if the order grows, and the price distance
   * limit only if the price changes, so an order can always be reduced.
   */
  private replaceRisk(market: Market, slot: number, price: number, quantity: number): Rejection | undefined {
    const { words } = this.orders.table;
    const account = words[slot + ACCOUNT] as number;
    const limits = this.risk.of(this.nameOf(account, ''), market.number);
    if (limits === undefined) return undefined;
    const open = quantity - (words[slot + FILLED] as number);
    const isNewPrice = price !== words[slot + PRICE];
    const grows =
      quantity > (words[slot + QUANTITY] as number) || price * open > Number(this.orders.notional.ofOrder(slot));
    const counted = {
      maxQuantity: grows ? limits.maxQuantity : 0,
      maxNotional: grows ? limits.maxNotional : 0,
      maxOpenNotional: grows ? limits.maxOpenNotional : 0,
      maxDistance: isNewPrice ? limits.maxDistance : 0,
    };
    const isSell = ((words[slot + STATE] as number) & SIDE_BIT) !== 0;
    const order = { isSell, price, stopPrice: 0, quantity: open, stays: true };
    return riskRejection(counted, order, market.book.lastPrice, () => this.openNotional(account, market, slot));
  }

  /** Returns the notional value (ticks × lots) of the account's open orders in the market, excluding the slot `without`. */
  private openNotional(account: number, market: Market, without: number): number {
    const { notional, accounts } = this.orders;
    return notional.of(account, accounts.first[account] as number, market.number, without);
  }

  private maxOrders(account: number, name: string): number {
    const { risk, limits } = this;
    const own = risk.maxOrders.size === 0 ? undefined : risk.maxOrders.get(this.nameOf(account, name));
    return own ?? limits.maxOrdersPerAccount;
  }

  /** Returns the name of the account with this index, or `name` if the account has no index yet. */
  private nameOf(account: number, name: string): string {
    return account === 0 ? name : this.orders.accounts.name(account);
  }

  private isBlocked(account: number, name: string): boolean {
    return this.blocked.size > 0 && this.blocked.has(this.nameOf(account, name));
  }

  private isPartner(linkedTo: number, account: number, market: Market): boolean {
    const partner = this.orders.findOwn(account, linkedTo);
    return partner !== 0 && this.marketOf(partner) === market;
  }

  private send(market: Market, slot: number, placement: Placement): void {
    const { terms, price, quantity, account, stopPrice: stop, displayQuantity: peak, linkedTo } = placement;
    const side: Side = (terms & SIDE_BIT) === 0 ? BUY : 1;
    const limit = (terms & MARKET_BIT) === 0 ? price : placement.worstPrice || marketPrice(side);
    const flags = ENGINE_FLAGS[terms] as number;
    if (stop + peak + linkedTo === 0) market.book.place(slot, side, limit, quantity, flags, account);
    else {
      const partner = linkedTo === 0 ? 0 : this.orders.table.find(linkedTo);
      market.book.placeSpecial({ id: slot, side, price: limit, quantity, flags, owner: account, stop, peak, partner });
    }
  }

  /**
   * Handles a repeated client order ID. An identical order gets the original's current state, and a different one is
   * rejected.
   */
  private repeat(placement: Placement): Rejection | undefined {
    const { table } = this.orders;
    const { slot } = this.result;
    const isSame =
      table.marketOf(slot) === placement.market &&
      ((table.words[slot + STATE] as number) & TERMS_MASK) === placement.terms &&
      table.placedPrice(slot) === placement.price &&
      (this.orders.quoteQuantities.get(slot) ?? 0) === placement.quoteQuantity &&
      (placement.quoteQuantity > 0 || table.placedQuantity(slot) === placement.quantity) &&
      sameExtra(this.orders.extraOf(slot), placement);
    if (!isSame) return 'duplicateClientOrderId';
    return table.statusOf(slot) === REJECTED ? rejectionOf(table.reasonOf(slot)) : undefined;
  }

  /**
   * Handles a repeated OCO. If only one of its client order IDs is known, that ID normally belongs to another order.
   */
  private repeatOco(stop: Placement, limit: Placement): Rejection | undefined {
    const { result } = this;
    const { slot: stopSlot, partner } = result;
    if (stopSlot === 0) return 'duplicateClientOrderId';
    // If the book rejected the stop order, the limit order was never placed.
    const isAlone = partner === 0 && this.orders.table.statusOf(stopSlot) === REJECTED;
    if (partner === 0 && !isAlone) return 'duplicateClientOrderId';
    const rejection = this.repeat(stop);
    if (rejection !== undefined) return rejection;
    limit.linkedTo = this.orders.idOf(stopSlot);
    result.slot = partner;
    const limitRejection = this.repeat(limit);
    result.slot = stopSlot;
    return limitRejection;
  }

  private withdraw(slot: number, reason: number, timeMs: number): void {
    const market = this.marketOf(slot);
    market.book.cancel(slot, reason);
    this.fills.apply(market, timeMs);
  }

  private isOpen(slot: number): boolean {
    return this.orders.table.statusOf(slot) === OPEN;
  }

  private marketOf(slot: number): Market {
    const market = this.markets[this.orders.table.marketOf(slot)];
    if (market === undefined) throw new Error(`order ${this.orders.idOf(slot)} refers to an unknown symbol`);
    return market;
  }
}

/** A market order is valued at its stop price, or else at the last price. */
function sizeRejection({ minimums, book }: Market, placement: Placement): Rejection | undefined {
  if (minimums === NO_MINIMUMS) return undefined;
  const lots = placement.displayQuantity || placement.quantity;
  const price = placement.price || placement.stopPrice || book.lastPrice;
  return minimumsRejection(minimums, lots, placement.quoteQuantity || price * lots);
}

/** Returns the number of lots that a market order trades for at most its `quoteQuantity`. */
function quantityFor({ book }: Market, placement: Placement): number {
  const side = (placement.terms & SIDE_BIT) as Side;
  const avoided = avoidedOwner(placement);
  return book.sweep({ side, maxLots: MAX_QUANTITY, maxValue: placement.quoteQuantity, avoided }).lots;
}

/** Returns whether the stop order would trigger immediately at `lastPrice`. */
function wouldTriggerAt({ terms, stopPrice }: Placement, lastPrice: number): boolean {
  if (lastPrice === 0) return false;
  return (terms & SIDE_BIT) === 0 ? stopPrice <= lastPrice : stopPrice >= lastPrice;
}

function sameExtra(known: ExtraTerms, placement: Placement): boolean {
  return (
    known.stopPrice === placement.stopPrice &&
    known.displayQuantity === placement.displayQuantity &&
    sameLifetime(known, placement) &&
    known.linkedTo === placement.linkedTo
  );
}

type Expiry = Pick<ExtraTerms, 'expiresMs' | 'lifetime'>;

/**
 * Compares two lifetimes. A relative lifetime is compared as the client specified it, because the resulting expiry time
 * differs on every retry.
 */
function sameLifetime(left: Expiry, right: Expiry): boolean {
  return left.expiresMs === right.expiresMs || (left.lifetime !== 'until' && left.lifetime === right.lifetime);
}
