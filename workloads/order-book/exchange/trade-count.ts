import type { Exchange } from './exchange.ts';

/** Returns the total number of trades in an order book, which is also the number of its last trade. */
export function tradesOf(exchange: Exchange): number {
  let trades = 0;
  for (const { tradeSequence } of exchange.markets.values()) trades += tradeSequence;
  return trades;
}
