import { seededRandom } from '@sluice/runtime/testing';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { createBook, depthOf, randomOrders } from '../../../workloads/order-book/api/streams/testing/random-orders.ts';
import { byTier, LONG_TAG } from '../../tier.ts';
import {
  binanceConnector,
  ccxtBinance,
  ccxtClient,
  ccxtCoinbase,
  coinbaseProSync,
  installClients,
  type Levels,
  nodeBinanceApi,
  type PublicClient,
} from './public-clients.ts';

const book = createBook();

beforeAll(async () => {
  await installClients();
  await book.start();
}, 180_000);
afterAll(() => book.remove());

test('third-party clients rebuild the order book, including after the server is killed', {
  tags: LONG_TAG,
  timeout: 120_000,
}, async () => {
  const random = seededRandom(7);
  const clients = [
    ccxtClient('ccxt (binance)', ccxtBinance(book.host)),
    ccxtClient('ccxt (coinbaseexchange)', ccxtCoinbase(book.host)),
    nodeBinanceApi(book.host),
    coinbaseProSync(book.host),
  ];
  // Some orders are placed before the clients connect, and most while they are subscribed.
  await randomOrders(book, 300, random);
  await Promise.all(clients.map((client) => client.start()));
  await randomOrders(book, byTier({ short: 1_000, long: 3_000 }), random);
  await sameBooks(clients);
  await book.end('SIGKILL');
  await book.start();
  await randomOrders(book, byTier({ short: 300, long: 1_000 }), random);
  await sameBooks(clients);
  await Promise.all(clients.map((client) => client.stop()));
});

test.for([
  ['binance', ccxtBinance],
  ['coinbaseexchange', ccxtCoinbase],
] as const)('ccxt (%s) places, finds and cancels orders, and recognizes rejection reasons', async ([, create]) => {
  const exchange = create(book.host);
  await exchange.loadMarkets();
  const bid = await exchange.createOrder('BTC/EUR', 'limit', 'buy', 0.5, 12);
  expect(bid).toMatchObject({ status: 'open', filled: 0 });
  expect((await exchange.fetchOpenOrders('BTC/EUR')).map(({ id }) => id)).toEqual([bid.id]);
  await exchange.cancelOrder(bid.id, 'BTC/EUR');
  expect(await exchange.fetchOpenOrders('BTC/EUR')).toEqual([]);
  await expect(exchange.cancelOrder(bid.id, 'BTC/EUR')).rejects.toMatchObject({ name: 'OrderNotFound' });
  const tooLarge = exchange.createOrder('BTC/EUR', 'limit', 'buy', 1_000_000, 12);
  await expect(tooLarge).rejects.toThrow('quantity must be at most');
  await exchange.createOrder('BTC/EUR', 'limit', 'buy', 0.5, 12);
  await exchange.cancelAllOrders(exchange.id === 'binance' ? 'BTC/EUR' : undefined);
  expect(await exchange.fetchOpenOrders('BTC/EUR')).toEqual([]);
  // An unsupported endpoint must produce an API error that the client understands, not a crash in the client's code.
  expect((await exchange.fetchBalance()).total).toEqual({});
  await expect(exchange.fetchOHLCV('BTC/EUR')).rejects.toThrow(/No route matches GET .*(klines|candles)/);
});

test('@binance/connector places, reads, replaces, streams and cancels orders', async () => {
  const { api, bids, stop } = await binanceConnector(book.host);
  const terms = { price: '41', quantity: '0.5', timeInForce: 'GTC' };
  const [symbol, type] = ['ETHEUR', 'LIMIT'];
  expect((await api.newOrderTest(symbol, 'BUY', type, terms)).data).toEqual({});
  const { orderId } = (await api.newOrder(symbol, 'BUY', type, terms)).data;
  await expect.poll(() => bids.get('41.00000000')).toBe('0.50000000');
  await api.newOrder(symbol, 'SELL', type, { ...terms, price: '41', quantity: '0.2' });
  const read = (await api.getOrder(symbol, { orderId })).data;
  expect(read).toMatchObject({ status: 'PARTIALLY_FILLED', cummulativeQuoteQty: '8.20000' });
  const replace = { ...terms, cancelOrderId: orderId, price: '42' };
  const { newOrderResponse: placed } = (await api.cancelAndReplace(symbol, 'BUY', type, 'STOP_ON_FAILURE', replace))
    .data;
  await expect.poll(() => bids.get('41.00000000')).toBe('0.00000000');
  expect((await api.openOrders({ symbol })).data.map((order) => order.orderId)).toEqual([placed.orderId]);
  expect((await api.cancelOrder(symbol, { orderId: placed.orderId })).data.status).toBe('CANCELED');
  const legs = { abovePrice: '500', belowStopPrice: '12', belowPrice: '11', belowTimeInForce: 'GTC' };
  const oco = (await api.newOCOOrder(symbol, 'SELL', 0.5, 'LIMIT_MAKER', 'STOP_LOSS_LIMIT', legs)).data;
  expect(oco.orderReports.map(({ status }) => status)).toEqual(['NEW', 'NEW']);
  const wrong = api.newOrder(symbol, 'BUY', type, { ...terms, quantity: '0.00001' });
  await expect(wrong).rejects.toMatchObject({ response: { status: 400, data: { code: -1013 } } });
  await api.cancelOrder(symbol, { orderId: oco.orderReports[0]?.orderId });
  expect((await api.openOrders({ symbol })).data).toEqual([]);
  stop();
});

/** Waits until each client's local order book equals the engine's. */
async function sameBooks(clients: readonly PublicClient[]): Promise<void> {
  const { bids, asks } = await depthOf(book);
  const expected = { bids: sorted(bids), asks: sorted(asks) };
  expect(bids.length).toBeGreaterThan(20);
  for (const client of clients) {
    await vi.waitFor(
      () => {
        const found = client.book();
        const side = (levels: Levels | undefined) => sorted(levels ?? []);
        expect({ client: client.name, bids: side(found?.bids), asks: side(found?.asks) }).toEqual({
          client: client.name,
          ...expected,
        });
      },
      { timeout: 20_000, interval: 100 },
    );
  }
}

function sorted(levels: Levels): Levels {
  return levels.map(([price, quantity]) => [price, quantity] as const).sort(([a], [b]) => a - b);
}
