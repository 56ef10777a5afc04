import { decimalText } from '../../exchange/decimal.ts';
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
    const fee = parseDecimal(feeOf(market, trade, id)?.fee ?? '0');
    const price = parseDecimal(side === BUY ? market.tick.format(trade.price) : '1');
    return { units: fee.units * price.units, scale: fee.scale + price.scale };
  });
  const scale = Math.max(...values.map((value) => value.scale));
  const total = values.reduce((sum, value) => sum + value.units * 10n ** BigInt(scale - value.scale), 0n);
  return decimalText(total, scale);
}

function parseDecimal(text: string): { readonly units: bigint; readonly scale: number } {
  const [whole = '', fraction = ''] = text.split('.');
  return { units: BigInt(whole + fraction), scale: fraction.length };
}
