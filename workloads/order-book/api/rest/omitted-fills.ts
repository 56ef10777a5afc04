import type { Order } from '../../exchange/order.ts';
import type { Trade } from '../../exchange/trade.ts';
import { tradedValue } from '../streams/trade-value.ts';

/** Totals of the trades of `order` that are not in `listed`; undefined when none is missing. */
export function omittedFillsView({ market, filled, traded }: Order, listed: readonly Trade[]): object | undefined {
  const lots = listed.reduce((left, { quantity }) => left - quantity, filled);
  if (lots <= 0) return undefined;
  const listedValue = listed.reduce((sum, { price, quantity }) => sum + BigInt(price) * BigInt(quantity), 0n);
  return {
    quantity: market.lot.format(lots),
    ...(traded !== undefined && { value: tradedValue(market, traded - listedValue) }),
  };
}
