import { seededRandom } from '@sluice/runtime/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  ccxtBinance,
  installClients,
} from '../../../../test-harness/order-book-verification/clients/public-clients.ts';
import { LONG_TAG } from '../../../../test-harness/tier.ts';
import { judge, type Outcome, tradeUnderFaults } from './drill.ts';
import { type Environment, startEnvironment } from './environment.ts';
import { Trader } from './trader.ts';
import { fundedBook } from './wallet.ts';

const TRADES = 2_500;
const cleanUp = new AsyncDisposableStack();
let environment: Environment;
let trader: Trader;
let outcome: Outcome;

beforeAll(async () => {
  await installClients();
  const random = seededRandom(1);
  environment = await startEnvironment(cleanUp, 3, fundedBook);
  trader = new Trader(environment, random, ['ccxt-binance', 'other']);
  outcome = await tradeUnderFaults(environment, trader, { trades: TRADES, rounds: 1, random, report: () => undefined });
}, 900_000);
afterAll(() => cleanUp.disposeAsync(), 120_000);

test("the history equals the client's ledger after kills, a data loss and a restore", { tags: LONG_TAG }, async () => {
  expect(outcome.responses).toBeGreaterThan(100);
  expect(outcome.falseClaims).toBe(0);
  expect(await judge(environment, trader.ledger)).toEqual({
    missing: 0,
    doubled: 0,
    wrongPositions: 0,
    wrongCandles: 0,
  });
});

test('reconcile resends the undone transfers, finds no difference, and finds a changed row', { tags: LONG_TAG }, () => {
  expect(outcome.resent).toBeGreaterThan(0);
  expect(outcome).toMatchObject({ isReconciled: true, findsChangedRow: true });
});

test("unmodified ccxt pages through an account's trades, and reads orders, candles and the ticker", {
  tags: LONG_TAG,
}, async () => {
  const { ledger } = trader;
  const book = ccxtBinance(new URL(environment.book.pods.members[0]?.book.address ?? '').host);
  const history = ccxtBinance(new URL(environment.api.url).host);
  history.setMarkets(await book.loadMarkets());
  const fills = ledger.fills('ccxt-binance').map(({ number, side, price, quantity, orderId }) => ({
    id: `${number}`,
    side,
    price,
    amount: quantity,
    order: orderId,
  }));
  expect(fills).toHaveLength(TRADES);
  for (const paginationDirection of ['backward', 'forward']) {
    const paged = await history.fetchMyTrades('BTC/EUR', 1, undefined, { paginate: true, paginationDirection });
    expect(paged.toSorted((a, b) => Number(a.id) - Number(b.id))).toMatchObject(fills);
  }
  const orders = await history.fetchClosedOrders('BTC/EUR');
  expect(orders.map(({ id }) => id)).toEqual(ledger.closedOrders('ccxt-binance').map(({ id }) => id));
  const candles = ledger.minuteCandles();
  expect(((await history.fetchOHLCV('BTC/EUR')) as number[][]).filter((candle) => candle[5] !== 0)).toEqual(
    candles.map(({ startTime, open, high, low, close, volume }) => [
      Date.parse(`${startTime}`),
      open,
      high,
      low,
      close,
      volume,
    ]),
  );
  const last = candles.at(-1)?.close;
  expect(await history.fetchTicker('BTC/EUR')).toMatchObject({ symbol: 'BTC/EUR', open: candles[0]?.open, last });
  expect((await history.fetchTrades('BTC/EUR')).at(-1)).toMatchObject({ id: `${ledger.lastTrade}`, price: last });
});
