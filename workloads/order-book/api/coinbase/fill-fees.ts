import { addDecimals, multiplyDecimals } from '@sluice/contract';
import type { Order } from '../../exchange/order.ts';
import { feeOf } from '../../exchange/trade.ts';
import { BUY } from '../../matching/book.ts';

/**
 * Returns the fees of an order in the quote asset, as Coinbase does. A buyer pays in the base asset, so its fee is
 * valued at the price of each trade. Returns undefined if the book no longer retains all trades of the order.
 */
export function fillFeesOf({ id, market, side, filled }: Order): string | undefined {
  if (filled === 0 || market.settlement === undefined) return '0';
  const trades = market.tradesOf(id);
  if (trades.reduce((lots, { quantity }) => lots + quantity, 0) < filled) return undefined;
  const values = trades.map((trade) => {
    const fee = feeOf(market, trade, id)?.fee ?? '0';
    return side === BUY ? multiplyDecimals(fee, market.tick.format(trade.price)) : fee;
  });
  return values.reduce(addDecimals);
}
