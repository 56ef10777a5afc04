import type { OrderStatus } from '../../exchange/record.ts';
import type { OrderType } from '../../exchange/terms.ts';
import { Reason } from '../../matching/reports.ts';
import type { EventOrder } from '../../publishing/events/account-event.ts';
import { REASONS } from '../rest/views.ts';
import { padAmount } from './amount.ts';
import { clientIdOf } from './client-id.ts';
import { binanceName } from './symbols.ts';
import { modeOf, statusOf, typeOf } from './views.ts';

const REASON_NUMBERS = new Map(Array.from(REASONS, ([number, name]) => [name, number]));

/** Returns the order of an account event as `GET /api/v3/order` would have. */
export function binanceOrderOf(order: EventOrder) {
  const { price, stopPrice, quantity, filled, pairId } = order;
  const [status, reason] = [order.status as OrderStatus, REASON_NUMBERS.get(order.reason ?? '') ?? 0];
  const isExpired = pairId !== undefined && reason === Reason.byPartner && order.cancelledWithPair !== true;
  const zeroLike = (amount = '0'): string => padAmount(amount.replace(/^\d+/, '0').replaceAll(/\d/g, '0'));
  return {
    symbol: binanceName(order.symbol),
    orderId: Number(order.id),
    orderListId: Number(pairId ?? -1),
    clientOrderId: clientIdOf(order),
    price: price === undefined ? zeroLike(stopPrice) : padAmount(price),
    origQty: padAmount(quantity),
    executedQty: padAmount(filled),
    cummulativeQuoteQty: order.filledValue ?? '-1',
    status: isExpired || order.hasQuoteLeft ? 'EXPIRED' : statusOf({ status, reason, filled: Number(filled) }),
    timeInForce: order.timeInForce === 'GTD' ? 'GTC' : order.timeInForce,
    type: typeOf({ type: order.type as OrderType, postOnly: order.postOnly }, stopPrice !== undefined),
    side: order.side.toUpperCase(),
    ...(stopPrice !== undefined && { stopPrice: padAmount(stopPrice) }),
    icebergQty: order.displayQuantity === undefined ? zeroLike(quantity) : padAmount(order.displayQuantity),
    time: Date.parse(order.createdTime),
    updateTime: Date.parse(order.updatedTime),
    isWorking: status === 'open' && order.triggered !== false,
    workingTime: Date.parse(order.createdTime),
    origQuoteOrderQty:
      order.quoteQuantity === undefined ? zeroLike(price ?? stopPrice) : padAmount(order.quoteQuantity),
    selfTradePreventionMode: modeOf(order.selfTrade),
  };
}
