/** The quantity of every order. Each order has its own price, so a price level shows how often it was placed. */
export const QUANTITY = 1;

export type Level = readonly [price: string, quantity: string];

export interface Discrepancies {
  readonly lost: number;
  readonly duplicates: number;
}

/** Counts the acknowledged prices that `bids` lacks, and the orders in `bids` beyond one per acknowledged price. */
export function compareWithLedger(bids: readonly Level[], acknowledged: readonly number[]): Discrepancies {
  const prices = new Set(bids.map(([price]) => Number(price)));
  const lost = acknowledged.filter((price) => !prices.has(price)).length;
  const orders = bids.reduce((sum, [, quantity]) => sum + Number(quantity) / QUANTITY, 0);
  return { lost, duplicates: orders - (acknowledged.length - lost) };
}

/** Returns the request body of the bid at `price`. Its client order ID makes a retry safe. */
export function bidAt(price: number): object {
  return { symbol: 'BTC-EUR', side: 'buy', price: `${price}`, quantity: `${QUANTITY}`, clientOrderId: `o${price}` };
}
