import { tradedValue } from '../../exchange/decimal.ts';
import type { Exchange } from '../../exchange/exchange.ts';
import type { Market } from '../../exchange/market.ts';
import { hasQuoteLeft, type Order } from '../../exchange/order.ts';
import type { SelfTrade } from '../../exchange/terms.ts';
import { feeOf, type Trade } from '../../exchange/trade.ts';
import { BUY } from '../../matching/book.ts';
import { Reason } from '../../matching/reports.ts';
import { assetsOf } from '../streams/assets.ts';
import { amountText, padAmount } from './amount.ts';
import { clientIdOf } from './client-id.ts';
import { binanceName } from './symbols.ts';

export const ORDER_TYPES = ['LIMIT', 'LIMIT_MAKER', 'MARKET', 'STOP_LOSS', 'STOP_LOSS_LIMIT'] as const;

export const PREVENTION_MODES: Readonly<Record<string, SelfTrade>> = {
  NONE: 'allow',
  EXPIRE_TAKER: 'cancelNewest',
  EXPIRE_MAKER: 'cancelOldest',
  EXPIRE_BOTH: 'cancelBoth',
  DECREMENT: 'decrement',
};

/**
 * Returns an order in Binance's format. If an older version did not record the traded value, `cummulativeQuoteQty` is
 * -1, as Binance reports for historical orders.
 */
export function orderView(order: Order) {
  const { market, extra } = order;
  const { tick, lot } = market;
  const hasStop = (extra?.stopPrice ?? 0) > 0;
  return {
    symbol: binanceName(market.config.name),
    orderId: order.id,
    orderListId: -1,
    clientOrderId: clientIdOf(order),
    price: amountText(tick, order.price),
    origQty: amountText(lot, order.quantity),
    executedQty: amountText(lot, order.filled),
    cummulativeQuoteQty: order.traded === undefined ? '-1' : tradedValue(market, order.traded),
    status: hasQuoteLeft(order) ? 'EXPIRED' : statusOf(order),
    timeInForce: order.timeInForce,
    type: typeOf(order, hasStop),
    side: order.side === BUY ? 'BUY' : 'SELL',
    ...(hasStop && { stopPrice: amountText(tick, extra?.stopPrice ?? 0) }),
    icebergQty: amountText(lot, extra?.displayQuantity ?? 0),
    time: order.createdMs,
    updateTime: order.updatedMs,
    isWorking: order.status === 'open' && !market.isWaiting(order.id),
    workingTime: order.createdMs,
    origQuoteOrderQty: order.quoteQuantity
      ? padAmount(tradedValue(market, BigInt(order.quoteQuantity)))
      : amountText(tick, 0),
    selfTradePreventionMode: modeOf(extra?.selfTrade),
  };
}

/** Like `orderView`, but sets `orderListId` if the order is part of an order list (see order-lists.ts). */
export function listedOrderView({ orders }: Exchange, order: Order): ReturnType<typeof orderView> {
  const { id, account, extra } = order;
  const isLimit = extra !== undefined && extra.linkedTo > 0 && extra.linkedTo === id - 1;
  const isStop =
    extra !== undefined && extra.stopPrice > 0 && orders.ofAccount(account, id + 1)?.extra?.linkedTo === id;
  if (!isLimit && !isStop) return orderView(order);
  const other = orders.ofAccount(account, isLimit ? id - 1 : id + 1);
  return {
    ...orderView(order),
    orderListId: isLimit ? id - 1 : id,
    ...(isExpiredBy(other, order) && { status: 'EXPIRED' }),
  };
}

/** On Binance, an order of a list expires when the other one trades or triggers, and is canceled when the other one is. */
function isExpiredBy(other: Order | undefined, { reason, updatedMs }: Order): boolean {
  if (reason !== Reason.byPartner || other === undefined) return false;
  const isCanceled = other.reason === Reason.byRequest || other.reason === Reason.killed;
  return !isCanceled || other.filled > 0 || other.updatedMs !== updatedMs;
}

/** Returns the response to a new order, at the requested level of detail. */
export function placedView(order: Order, trades: readonly Trade[], detail: string): object {
  const { market } = order;
  const { tick, lot } = market;
  const ack = {
    symbol: binanceName(market.config.name),
    orderId: order.id,
    orderListId: -1,
    clientOrderId: clientIdOf(order),
    transactTime: order.updatedMs,
  };
  if (detail === 'ACK') return ack;
  const result = { ...orderView(order), ...ack };
  if (detail === 'RESULT') return result;
  const fills = trades.map((trade) => ({
    price: amountText(tick, trade.price),
    qty: amountText(lot, trade.quantity),
    ...commissionOf(market, trade, order.id),
    tradeId: trade.sequence,
  }));
  return { ...result, fills };
}

function commissionOf(market: Market, trade: Trade, orderId: number): object {
  const paid = feeOf(market, trade, orderId);
  if (paid === undefined) return { commission: '0', commissionAsset: assetsOf(market.config.name).quote };
  return { commission: padAmount(paid.fee), commissionAsset: paid.feeAsset };
}

/** One entry of `GET /api/v3/trades`. */
export function tradeView(market: Market, trade: Trade): object {
  return {
    id: trade.sequence,
    price: amountText(market.tick, trade.price),
    qty: amountText(market.lot, trade.quantity),
    quoteQty: tradedValue(market, BigInt(trade.price) * BigInt(trade.quantity)),
    time: trade.timeMs,
    isBuyerMaker: trade.takerSide !== BUY,
    isBestMatch: true,
  };
}

export function statusOf({ status, filled, reason }: Pick<Order, 'status' | 'filled' | 'reason'>): string {
  if (status === 'open') return filled === 0 ? 'NEW' : 'PARTIALLY_FILLED';
  if (status === 'filled') return 'FILLED';
  if (status === 'rejected') return 'REJECTED';
  if (reason === Reason.immediateRemainder || reason === Reason.expired) return 'EXPIRED';
  return reason === Reason.selfTrade ? 'EXPIRED_IN_MATCH' : 'CANCELED';
}

export function typeOf({ type, postOnly }: Pick<Order, 'type' | 'postOnly'>, hasStop: boolean): string {
  if (hasStop) return type === 'market' ? 'STOP_LOSS' : 'STOP_LOSS_LIMIT';
  if (type === 'market') return 'MARKET';
  return postOnly ? 'LIMIT_MAKER' : 'LIMIT';
}

export function modeOf(wanted = 'allow'): string {
  return Object.keys(PREVENTION_MODES).find((mode) => PREVENTION_MODES[mode] === wanted) ?? 'NONE';
}
