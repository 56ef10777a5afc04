import { once } from 'node:events';
import { expect, test } from 'vitest';
import { opened, upgrade } from '../streams/testing/upgrade.ts';
import { startFundedBook } from './testing/funded-book.ts';

const MARKET_BUY = 'POST order?symbol=BTCEUR&type=MARKET&side=BUY';

test('an order reports its commission, and the account its balances and rates', async () => {
  const { call, limit } = await startFundedBook();
  await limit('bob', 'SELL', 2, 100);
  expect((await limit('alice', 'BUY', 1, 100)).fills).toMatchObject([
    { commission: '0.00200000', commissionAsset: 'BTC' },
  ]);
  expect(await call('bob', 'GET account')).toMatchObject({
    takerCommission: 26,
    commissionRates: { maker: '0.00100000', taker: '0.00255000' },
    balances: [
      { asset: 'BTC', free: '8.00000000', locked: '1.00000000' },
      { asset: 'EUR', free: '1099.90000000', locked: '0.00000000' },
      { asset: 'XAU', free: '0.00000000', locked: '0.00000000' },
    ],
  });
  expect((await call('bob', 'GET account?omitZeroBalances=True')).balances).toHaveLength(2);
  expect((await call('bob', 'GET account/commission?symbol=BTCEUR')).standardCommission).toMatchObject({
    maker: '0.00100000',
    taker: '0.00200000',
  });
  expect(await limit('alice', 'BUY', 100, 99)).toEqual({
    code: -2010,
    msg: 'Account has insufficient balance for requested action.',
  });
});

test('quoteOrderQty sizes a market order, and no other', async () => {
  const { call, limit } = await startFundedBook();
  expect(await call('alice', `${MARKET_BUY}&quoteOrderQty=50`)).toMatchObject({
    code: -2010,
    msg: expect.stringContaining('liquidity'),
  });
  await limit('bob', 'SELL', 1, 100);
  await limit('bob', 'SELL', 1, 200);
  const placed = await call('alice', `${MARKET_BUY}&quoteOrderQty=150`);
  const order = { status: 'FILLED', executedQty: '1.25000000', origQuoteOrderQty: '150.00000000' };
  expect(placed).toMatchObject(order);
  expect(await call('alice', `GET order?symbol=BTCEUR&orderId=${placed.orderId}`)).toMatchObject(order);
  expect((await call('alice', `${MARKET_BUY}&quoteOrderQty=1&quantity=1`)).code).toBe(-1020);
  expect((await call('alice', MARKET_BUY)).code).toBe(-1102);
});

test('exchangeInfo names the assets that settle a symbol, and honors its filters', async () => {
  const { call } = await startFundedBook([]);
  const [gold] = (await call('a', 'GET exchangeInfo?symbol=GOLD&showPermissionSets=false')).symbols;
  expect(gold).toMatchObject({ baseAsset: 'XAU', baseAssetPrecision: 3, quoteAsset: 'EUR', permissionSets: [] });
  expect(gold.filters).toContainEqual(expect.objectContaining({ filterType: 'NOTIONAL', minNotional: '0.1' }));
  const filters = ['permissions=SPOT', 'permissions=MARGIN', 'symbolStatus=TRADING', 'symbolStatus=HALT'];
  const responses = await Promise.all(filters.map((filter) => call('a', `GET exchangeInfo?${filter}`)));
  expect(responses.map(({ symbols }) => symbols.length)).toEqual([2, 0, 2, 0]);
  expect((await call('a', 'GET depth?symbol=GOLD&symbolStatus=HALT')).code).toBe(-1220);
});

test('a keep-priority amendment only reduces an order, also next to another one', async () => {
  const { call, limit } = await startFundedBook();
  const { orderId } = await limit('bob', 'SELL', 5, 100, '&newClientOrderId=first');
  await limit('bob', 'SELL', 1, 100);
  const amend = (more: string) => call('bob', `PUT order/amend/keepPriority?symbol=BTCEUR&orderId=${orderId}&${more}`);
  const refused = await Promise.all(['newQty=6', 'newQty=5', 'newQty=1&newClientOrderId=other'].map(amend));
  expect(refused.map(({ code }) => code)).toEqual([-2038, -2038, -1020]);
  await Promise.all(['newQty=2', 'newQty=3', 'newQty=4'].map(amend));
  await limit('alice', 'BUY', 1, 100);
  expect(await call('bob', `GET order?symbol=BTCEUR&orderId=${orderId}`)).toMatchObject({
    origQty: '2.00000000',
    executedQty: '1.00000000',
  });
});

test('a form that is labeled as JSON is read as a form, and JSON still as JSON', async () => {
  const { url } = await startFundedBook();
  const order = { symbol: 'BTCEUR', type: 'LIMIT', side: 'BUY', quantity: '1', price: '5' };
  const headers = { 'content-type': 'application/json', 'x-mbx-apikey': 'alice' };
  for (const body of [String(new URLSearchParams(order)), JSON.stringify(order)]) {
    const response = await fetch(`${url}/api/v3/order`, { method: 'POST', headers, body });
    expect(await response.json()).toMatchObject({ status: 'NEW' });
  }
});

test("a route or parameter that is not served is refused in Binance's format", async () => {
  const { url, call } = await startFundedBook([]);
  const refusal = { code: -1020, msg: expect.any(String) };
  for (const path of ['/sapi/v1/asset/assetDetail', '/fapi/v2/account', '/api/v1/ping', '/api/v3/ticker/tradingDay'])
    expect(await (await fetch(`${url}${path}`)).json(), path).toEqual(refusal);
  expect(await call('a', 'POST orderList/oco?quoteOrderQty=1')).toEqual(refusal);
});

test('requests that clients send today stay accepted', async () => {
  const { url } = await startFundedBook([]);
  const headers = { 'x-mbx-time-unit': 'millisecond' };
  const response = await fetch(`${url}/api/v3/ping?timestamp=1&recvWindow=5000&signature=a&strategyId=1`, { headers });
  expect([response.status, response.headers.get('sluice-ignored')]).toEqual([200, 'strategyId']);
  for (const path of ['/ws/0', '/ws/', '/stream?streams=', '/ws/btceur@trade?timeUnit=millisecond'])
    (await opened(`${url}${path}`)).terminate();
});

test('without a history, what needs more than the retained trades is refused', async () => {
  const { url, call, limit } = await startFundedBook();
  await limit('bob', 'SELL', 0.1001, 100, '&icebergQty=0.0001');
  await limit('alice', 'BUY', 0.1001, 100);
  const refusal = { code: -1020, msg: expect.stringContaining('Configure a trade history') };
  expect(await call('a', 'GET avgPrice?symbol=BTCEUR')).toEqual(refusal);
  expect(await upgrade(`${url}/ws/btceur@ticker`)).toMatchObject({ status: 400, body: refusal });
  const socket = await opened(`${url}/ws/gold@kline_1m`);
  const request = async (message: object) => {
    socket.send(JSON.stringify(message));
    return JSON.parse(String(await once(socket, 'message').then(([data]) => data)));
  };
  expect(await request({ method: 'SUBSCRIBE', params: ['btceur@miniTicker'], id: 1 })).toEqual({
    error: { ...refusal, code: 2 },
    id: 1,
  });
  expect(await request({ method: 'LIST_SUBSCRIPTIONS', id: 2 })).toEqual({ result: ['gold@kline_1m'], id: 2 });
  socket.terminate();
});
