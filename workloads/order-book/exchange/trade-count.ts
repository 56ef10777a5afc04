import type { Exchange } from './exchange.ts';

/** Returns the number that precedes the next trade's: the total of an order book's trades and skipped trade IDs. */
export function tradesOf(exchange: Exchange): number {
  let trades = 0;
  for (const { tradeSequence } of exchange.markets.values()) trades += tradeSequence;
  return trades;
}
