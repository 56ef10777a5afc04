import { expect, test } from 'vitest';
import { MAX_QUANTITY } from '../matching/book.ts';
import { MAX_PRICE } from '../matching/ladder.ts';
import { MAX_TRADE_BYTES, SHORTEST_TRADE_BYTES } from './size-limit.ts';
import { createTradeView } from './trade-message.ts';

function tradeBytes(name: string, step: string, price: number, quantity: number, id: number): number {
  const view = createTradeView([{ name, tickSize: step, lotSize: step }]);
  const trade = { takerSide: 0, price, quantity, sequence: id, makerId: id, takerId: id, timeMs: 0 };
  return JSON.stringify(view(id, { symbol: 0, trade })).length;
}

test('the JSON of every trade is within the bounds that batch sizes are based on', () => {
  expect(tradeBytes('A', '1', 1, 1, 1)).toBeGreaterThanOrEqual(SHORTEST_TRADE_BYTES);
  for (const step of ['999999999', '0.000000001']) {
    const bytes = tradeBytes('A'.repeat(32), step, MAX_PRICE, MAX_QUANTITY, Number.MAX_SAFE_INTEGER);
    expect(bytes).toBeLessThan(MAX_TRADE_BYTES);
  }
});
