import { tradedValue } from '../../exchange/decimal.ts';
import type { Executed } from '../../exchange/exchange.ts';
import type { Order } from '../../exchange/order.ts';
import type { Trade } from '../../exchange/trade.ts';

/**
 * Returns the total quantity and value of the trades of `order` that are missing from `listed`, or undefined if none is
 * missing. Trades that are already counted in the totals `before` are excluded.
 */
export function omittedFillsView(order: Order, before: Executed, listed: readonly Trade[]): object | undefined {
  const { market, filled, traded } = order;
  const lots = listed.reduce((left, { quantity }) => left - quantity, filled - before.filled);
  if (lots <= 0) return undefined;
  const listedValue = listed.reduce((sum, { price, quantity }) => sum + BigInt(price) * BigInt(quantity), 0n);
  return {
    quantity: market.lot.format(lots),
    ...(traded !== undefined && { value: tradedValue(market, traded - (before.traded ?? 0n) - listedValue) }),
  };
}
