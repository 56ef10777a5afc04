import { expect, test } from 'vitest';
import { Exchange } from '../exchange/exchange.ts';
import { listing, place } from '../exchange/testing/command-flow.ts';
import { decodeExchange, encodeExchange } from '../log/snapshot.ts';
import { continueHistory } from './continue-history.ts';

/** Makes one trade in each symbol, and returns their IDs and numbers. */
function tradeEverywhere(exchange: Exchange): string[] {
  return Array.from(exchange.markets, ([symbol, market]) => {
    exchange.apply(place({ symbol, account: 'seller', side: 1 }), 1);
    exchange.apply(place({ symbol, account: 'buyer' }), 1);
    return [`${symbol}-${market.latestTrades(1)[0]?.sequence}`, `number ${exchange.tradeNumber}`];
  }).flat();
}

function listedBook(): Exchange {
  const exchange = new Exchange();
  for (const command of listing) exchange.apply(command, 1);
  return exchange;
}

/** Returns the book that starts from a backup of `primary`. Its members read the skip from a snapshot. */
function takeOver(primary: Exchange, promotions = 0): Exchange {
  const exchange = decodeExchange(encodeExchange(primary));
  continueHistory(exchange, { unarchived: { promotions } });
  return decodeExchange(encodeExchange(exchange));
}

test.for([listedBook, () => new Exchange()])(
  'no trade ID repeats in a symbol that was listed after the last backup',
  (book) => {
    const primary = book();
    const issued = [primary, takeOver(primary)].flatMap((exchange) => {
      exchange.apply({ kind: 'symbol', name: 'SOL-EUR', tickSize: '1', lotSize: '1' }, 1);
      const { tradeNumber, markets } = exchange;
      const trades = tradeEverywhere(exchange);
      expect(decodeExchange(encodeExchange(exchange)).tradeNumber).toBe(tradeNumber + markets.size);
      return trades;
    });
    expect([...new Set(issued)]).toEqual(issued);
  },
);

test.for([undefined, {}])('orders with cancel on disconnect cannot trade after a promotion (%o)', (unarchived) => {
  const primary = listedBook();
  primary.apply({ kind: 'armed', account: 'maker', isArmed: true }, 1);
  for (const account of ['maker', 'other']) primary.apply(place({ account }), 1);
  const exchange = decodeExchange(encodeExchange(primary));
  continueHistory(exchange, { unarchived });
  exchange.apply({ kind: 'expire', timeMs: 2_000 }, 1);
  expect([exchange.orders.openCount('maker'), exchange.orders.openCount('other'), exchange.armed.size]).toEqual([
    0, 1, 0,
  ]);
});

test.for([false, true])('no trade ID or number is issued twice (the backups have trades: %s)', (hasTrades) => {
  const primary = listedBook();
  const archived = hasTrades ? tradeEverywhere(primary) : [];
  const promoted = takeOver(primary);
  const afterUndo = takeOver(primary, 1);
  const issued = [...archived, ...[primary, promoted, afterUndo].flatMap(tradeEverywhere)];
  expect([...new Set(issued)]).toEqual(issued);
});

test('the skipped trade numbers extend over a second promotion, unless a trade lies between the two', () => {
  const primary = listedBook();
  tradeEverywhere(primary);
  const promoted = takeOver(primary);
  // Each of the two symbols has one trade, and skips ten billion.
  expect(promoted.skippedTrades).toEqual({ after: 2, through: 2e10 + 2 });
  expect(takeOver(promoted).skippedTrades).toEqual({ after: 2, through: 4e10 + 2 });
  tradeEverywhere(promoted);
  expect(takeOver(promoted).skippedTrades).toEqual({ after: 2e10 + 4, through: 4e10 + 4 });
});
