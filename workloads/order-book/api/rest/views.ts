import type { ExtraTerms, PhaseName } from '../../exchange/command.ts';
import { tradedValue } from '../../exchange/decimal.ts';
import type { Asset } from '../../exchange/ledger/asset.ts';
import type { Transfer } from '../../exchange/ledger/commands.ts';
import type { Balance } from '../../exchange/ledger/ledger.ts';
import type { Market } from '../../exchange/market.ts';
import { displayedExpiryMs, type Order } from '../../exchange/order.ts';
import type { Trade } from '../../exchange/trade.ts';
import type { MemberStatus } from '../../log/book-store.ts';
import { AUCTION_TRADE } from '../../matching/auction.ts';
import {
  type Book,
  BUY,
  CALL,
  CONTINUOUS,
  HALTED,
  MAX_QUANTITY,
  type Phase,
  SELL,
  type Side,
} from '../../matching/book.ts';
import { MAX_PRICE } from '../../matching/ladder.ts';
import { Reason } from '../../matching/reports.ts';

/** Maps the matching engine's reasons for canceling or rejecting an order to their names in the API. */
export const REASONS: ReadonlyMap<number, string> = new Map([
  [Reason.byRequest, 'ByRequest'],
  [Reason.immediateRemainder, 'NothingLeftToMatch'],
  [Reason.wouldMatch, 'WouldMatch'],
  [Reason.notFillable, 'NotFillable'],
  [Reason.halted, 'Halted'],
  [Reason.notInAuction, 'NotInAuction'],
  [Reason.outOfBand, 'OutOfBand'],
  [Reason.noLastPrice, 'NoLastPrice'],
  [Reason.badPartner, 'BadPartner'],
  [Reason.selfTrade, 'SelfTrade'],
  [Reason.byPartner, 'LinkedOrder'],
  [Reason.expired, 'Expired'],
  [Reason.killed, 'KillSwitch'],
]);

const PHASE_NAMES: ReadonlyMap<Phase, PhaseName> = new Map([
  [CONTINUOUS, 'continuous'],
  [HALTED, 'halted'],
  [CALL, 'call'],
]);

/** The parts of an order that `orderView` reads. */
export type ViewedOrder = Omit<Order, 'account' | 'placed' | 'traded' | 'market'> & {
  readonly market: Pick<Market, 'config' | 'tick' | 'lot' | 'isWaiting'>;
};

/**
 * Returns an order as shown to its owner, with amounts as decimal strings and IDs as strings. This runs for every
 * response, so the object is built field by field.
 */
export function orderView(order: ViewedOrder): Record<string, unknown> {
  const { tick, lot, config } = order.market;
  const view: Record<string, unknown> = { id: String(order.id) };
  if (order.clientOrderId !== '') view.clientOrderId = order.clientOrderId;
  view.symbol = config.name;
  view.side = sideName(order.side);
  view.type = order.type;
  view.timeInForce = (order.extra?.expiresMs ?? 0) > 0 ? 'GTD' : order.timeInForce;
  view.postOnly = order.postOnly;
  if (order.type === 'limit') view.price = tick.format(order.price);
  if (order.extra !== undefined) addExtra(view, order, order.extra);
  view.quantity = lot.format(order.quantity);
  if (order.quoteQuantity !== undefined) view.quoteQuantity = tradedValue(order.market, BigInt(order.quoteQuantity));
  view.filled = lot.format(order.filled);
  view.remaining = lot.format(order.status === 'open' ? order.quantity - order.filled : 0);
  view.status = order.status;
  const reason = REASONS.get(order.reason);
  if (reason !== undefined) view.reason = reason;
  view.createdTime = timeText(order.createdMs);
  view.updatedTime = timeText(order.updatedMs);
  return view;
}

function addExtra(view: Record<string, unknown>, { id, market, status }: ViewedOrder, extra: ExtraTerms): void {
  const { stopPrice, displayQuantity, selfTrade, expiresMs, linkedTo } = extra;
  if (stopPrice > 0) {
    view.stopPrice = market.tick.format(stopPrice);
    if (status === 'open') view.triggered = !market.isWaiting(id);
  }
  if (displayQuantity > 0) view.displayQuantity = market.lot.format(displayQuantity);
  if (selfTrade !== 'allow') view.selfTrade = selfTrade;
  if (expiresMs > 0) view.expiresTime = timeText(displayedExpiryMs(expiresMs));
  if (linkedTo > 0) view.linkedTo = String(linkedTo);
}

/** Caches the last formatted timestamp, because consecutive calls usually fall in the same millisecond. */
const written = { ms: 0, text: new Date(0).toISOString() };

function timeText(ms: number): string {
  if (ms !== written.ms) {
    written.ms = ms;
    written.text = new Date(ms).toISOString();
  }
  return written.text;
}

/**
 * Returns the public view of a trade. Its ID consists of the symbol and a gapless sequence number, so it is stable
 * across replays.
 */
export function tradeView(trade: Trade, { config, tick, lot }: Market): object {
  return {
    id: `${config.name}-${trade.sequence}`,
    sequence: String(trade.sequence),
    price: tick.format(trade.price),
    quantity: lot.format(trade.quantity),
    takerSide: trade.takerSide === AUCTION_TRADE ? 'none' : sideName(trade.takerSide),
    time: timeText(trade.timeMs),
  };
}

export function balanceView({ asset, available, held }: Balance): Record<keyof Balance, string> {
  return { asset: asset.name, available: asset.format(available), held: asset.format(held) };
}

export function transferView({ id, type, account, amount, timeMs }: Transfer, asset: Asset): Record<string, string> {
  return { id, type, account, asset: asset.name, amount: asset.formatUnits(amount), time: timeText(timeMs) };
}

/** The best `limit` levels of each side as [price, quantity]. */
export function depthView({ book, tick, lot }: Market, limit: number): { bids: string[][]; asks: string[][] } {
  const levels = (side: Side): string[][] => {
    const rows: string[][] = [];
    book.levels(side, (price, volume) => rows.push([tick.format(price), lot.format(volume)]) < limit);
    return rows;
  };
  return { bids: levels(BUY), asks: levels(SELL) };
}

/** Returns the public view of an order book member. */
export function memberView({ id, leads, leader }: MemberStatus): object {
  return { id, leads, leader };
}

/** Returns the public view of a symbol. */
export function symbolView(market: Market, trading: boolean): object {
  const { book, config, tick, lot, settlement, minimums } = market;
  const clearing = book.phase === CALL ? book.indicative() : undefined;
  return {
    ...config,
    ...(settlement !== undefined && { baseAsset: settlement.base.name, quoteAsset: settlement.quote.name }),
    ...(minimums.quantity > 0 && { minQuantity: lot.format(minimums.quantity) }),
    ...(minimums.notional > 0 && { minNotional: tradedValue(market, BigInt(minimums.notional)) }),
    maxQuantity: lot.format(MAX_QUANTITY),
    maxPrice: tick.format(MAX_PRICE),
    trading,
    phase: PHASE_NAMES.get(book.phase),
    band: bandView(book.band, market),
    ...(clearing !== undefined && {
      indicative: { price: tick.format(clearing.price), quantity: lot.format(clearing.volume) },
    }),
    ...(book.lastPrice > 0 && { lastPrice: tick.format(book.lastPrice) }),
    openOrders: book.size,
  };
}

/** Returns the bounds of a price band, omitting those that are not set. */
export function bandView({ lowest, highest }: Book['band'], { tick }: Market): object {
  return {
    ...(lowest > 1 && { lowest: tick.format(lowest) }),
    ...(highest < MAX_PRICE && { highest: tick.format(highest) }),
  };
}

export function sideName(side: number): 'buy' | 'sell' {
  return side === BUY ? 'buy' : 'sell';
}
