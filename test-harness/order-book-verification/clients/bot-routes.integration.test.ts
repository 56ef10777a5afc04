import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { run } from '../../../hack/local/cluster/command.ts';
import { startFundedBook } from '../../../workloads/order-book/api/binance/testing/funded-book.ts';
import { pythonWith } from '../../python-env.ts';
import { LONG_TAG } from '../../tier.ts';
import { installClients, load } from './public-clients.ts';

beforeAll(installClients, 600_000);

/** Returns ccxt with its default options. Every URL that it keeps points at the book. */
async function ccxtAt(url: string) {
  const client = new (load('ccxt').pro.binance)({ apiKey: 'alice', secret: 'unused' });
  const rest = Object.entries(client.urls.api).filter(([, value]) => typeof value === 'string');
  client.urls.api = {
    ...Object.fromEntries(rest.map(([name, value]) => [name, `${url}${new URL(String(value)).pathname}`])),
    ws: { spot: `${url.replace('http', 'ws')}/ws` },
  };
  await client.loadHttpProxyAgent();
  onTestFinished(() => client.close());
  return client;
}

test('a ccxt market order with a price or a cost works, and reports its fee', async () => {
  const { url, limit } = await startFundedBook();
  const client = await ccxtAt(url);
  await limit('bob', 'SELL', 5, 100);
  const order = { status: 'closed', filled: 0.5, cost: 50, fee: { cost: 0.001, currency: 'BTC' } };
  expect(await client.createMarketBuyOrderWithCost('BTC/EUR', 50)).toMatchObject(order);
  expect(await client.createOrder('BTC/EUR', 'market', 'buy', 0.5, 100)).toMatchObject(order);
  expect((await client.fetchBalance()).free).toEqual({ BTC: 10.998, EUR: 900, XAU: 0 });
  await expect(client.createOrder('BTC/EUR', 'limit', 'buy', 99, 99)).rejects.toMatchObject({
    name: 'InsufficientFunds',
  });
});

test("ccxt's watchTicker and watchOHLCV start with earlier trades, and follow new ones", async () => {
  const { url, limit } = await startFundedBook();
  const client = await ccxtAt(url);
  await limit('bob', 'SELL', 5, 100);
  await limit('alice', 'BUY', 1, 100);
  expect(await client.watchTicker('BTC/EUR')).toMatchObject({ last: 100, baseVolume: 1 });
  const [candle] = await client.watchOHLCV('BTC/EUR', '1M');
  expect(candle.slice(1)).toEqual([100, 100, 100, 100, 1]);
  const next = Promise.all([client.watchTicker('BTC/EUR'), client.watchOHLCV('BTC/EUR', '1M')]);
  await limit('alice', 'BUY', 2, 100);
  await next;
  await expect.poll(() => client.tickers['BTC/EUR'].baseVolume).toBe(3);
  await expect.poll(() => client.ohlcvs['BTC/EUR']['1M'].at(-1)[5]).toBe(3);
});

test('@binance/spot reads avgPrice and openOrderList, and amends an order with its priority', async () => {
  const { url, limit, call } = await startFundedBook();
  const configurationRestAPI = { apiKey: 'bob', apiSecret: 'unused', basePath: url };
  const { restAPI: api } = new (load('@binance/spot').Spot)({ configurationRestAPI });
  const symbol = 'BTCEUR';
  const { orderId } = await limit('bob', 'SELL', 5, 100);
  await limit('bob', 'SELL', 1, 100);
  expect(await (await api.orderAmendKeepPriority({ symbol, orderId, newQty: 2 })).data()).toMatchObject({
    amendedOrder: { orderId, qty: '2.00000000', status: 'NEW' },
  });
  const { transactTime } = await limit('alice', 'BUY', 2, 100);
  expect(await (await api.getOrder({ symbol, orderId })).data()).toMatchObject({ status: 'FILLED' });
  expect(await (await api.avgPrice({ symbol })).data()).toEqual({
    mins: 5,
    price: '100.00000000',
    closeTime: transactTime,
  });

  const list = await call('bob', 'POST order/oco?symbol=BTCEUR&side=SELL&quantity=1&price=200&stopPrice=50');
  const { orderListId } = list;
  expect(await (await api.openOrderList()).data()).toMatchObject([{ orderListId, orders: list.orders }]);
  await expect(api.orderAmendKeepPriority({ symbol, orderId: orderListId + 1, newQty: 0.5 })).rejects.toThrow('list');
  await api.deleteOrderList({ symbol, orderListId });
  expect(await (await api.openOrderList()).data()).toEqual([]);
});

test("python-binance's kline and ticker sockets deliver a message", { tags: LONG_TAG, timeout: 300_000 }, async () => {
  const folder = join(import.meta.dirname, 'python');
  const python = pythonWith(join(folder, 'clients.txt'));
  const { url, limit } = await startFundedBook();
  await limit('bob', 'SELL', 1, 100);
  await limit('alice', 'BUY', 1, 100);
  expect(JSON.parse(await run(python, [join(folder, 'kline_socket.py'), new URL(url).host]))).toMatchObject([
    { e: 'kline', k: { i: '1m', c: '100.00000000' } },
    { e: '24hrTicker', n: 1 },
    { e: '24hrMiniTicker', v: '1.00000000' },
  ]);
});

test("ccxt's fetchTradingFee and npm binance's getBalances return the true values", async () => {
  const { url, limit } = await startFundedBook();
  const ccxt = await ccxtAt(url);
  expect(await ccxt.fetchTradingFee('BTC/EUR')).toMatchObject({ maker: 0.001, taker: 0.002 });
  expect(await ccxt.fetchTradingFees()).toMatchObject({ 'XAU/EUR': { maker: 0, taker: 0.00255 } });
  await limit('alice', 'BUY', 1, 100);
  const client = new (load('binance').MainClient)({ api_key: 'alice', api_secret: 'unused', baseUrl: url });
  expect(await client.getBalances()).toMatchObject([
    { coin: 'BTC', free: '10.00000000' },
    { coin: 'EUR', free: '900.00000000', locked: '100.00000000' },
    { coin: 'XAU', free: '0.00000000' },
  ]);
});
