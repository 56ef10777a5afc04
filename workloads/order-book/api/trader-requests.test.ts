import { afterAll, afterEach, beforeEach, expect, it } from 'vitest';
import { NO_LIMITS } from '../exchange/command.ts';
import { MemoryDisk } from '../log/journal/testing/memory-disk.ts';
import { as, Gateway, good, symbols } from './rest/testing/gateway.ts';

const gateway = new Gateway();
const { call } = gateway;
const alice = as('alice');
const get = async (path: string) => (await call('GET', path, undefined, alice)).body;
const ignored = async (path: string) => (await call('GET', path)).headers.get('sluice-ignored');
const place = async (terms = {}, account = alice) =>
  (await call('POST', '/v1/orders', { ...good, ...terms }, account)).body.id;
const ids = async (query: string) => (await get(`/v1/orders?${query}`)).orders.map(({ id }: { id: string }) => id);

beforeEach(() =>
  gateway.start({
    disk: new MemoryDisk(),
    symbols: [...symbols, { name: 'BTC-EUR-PERP', tickSize: '1', lotSize: '1' }],
    risk: [
      { account: '', symbol: 'BIG', limits: { ...NO_LIMITS, maxQuantity: 7, maxNotional: 900, maxDistance: 250 } },
    ],
  }),
);
afterEach(() => gateway.stop());
afterAll(() => gateway.remove());

it("cancel-all cancels only the account's orders in the requested scope", async () => {
  const [btc, big] = [await place(), await place({ symbol: 'BIG', quantity: '1' }), await place({}, as('bob'))];
  const cancel = async (suffix: string) => (await call('DELETE', `/v1/orders${suffix}`, undefined, alice)).body;
  for (const suffix of ['', '?all=false', '?all=true&side=sell', '?all=true&symbol=BIG']) {
    expect(await cancel(suffix), suffix).toMatchObject({ code: 'SLUICE_INVALID_REQUEST' });
  }
  expect(await cancel('?symbol=TYPO')).toMatchObject({ code: 'SLUICE_UNKNOWN_SYMBOL' });
  expect(await cancel('?symbol=BIG')).toEqual({ cancelled: [big] });
  expect(await cancel('?all=true')).toEqual({ cancelled: [btc] });
  expect(await get('/v1/status')).toMatchObject({ openOrders: 1 });
});

it('the status parameter selects closed orders, and a parameter without effect is reported', async () => {
  const [filled, open, cancelled] = [await place(), await place(), await place({ timeInForce: 'IOC' })];
  await place({ side: 'sell' }, as('bob'));
  expect(await ids('status=filled')).toEqual([filled]);
  expect(await ids('status=canceled,filled&status=open')).toEqual([filled, open, cancelled]);
  expect(await ids('status=filled&symbol=BIG')).toEqual([]);
  expect(await ids('status=other')).toEqual([open]);
  expect(await ignored('/v1/orders?status=other&side%0A=buy')).toBe('side?, status');
  expect(await ignored('/v1/orders?status=open')).toBeNull();
});

it('Coinbase trades are paged with after and before', async () => {
  for (let count = 0; count < 12; count++) await place({ side: count % 2 === 0 ? 'buy' : 'sell' });
  const path = '/products/BTC-EUR/trades?limit=2';
  const { body, headers } = await call('GET', `${path}&after=4`);
  expect([body, headers.get('cb-after')]).toMatchObject([[{ trade_id: 3 }, { trade_id: 2 }], '2']);
  expect(await get(`${path}&before=2`)).toMatchObject([{ trade_id: 4 }, { trade_id: 3 }]);
  expect(await ignored(`${path}&after=yesterday`)).toBe('after');
});

it.each([
  ['halted', 'HALT', { cancel_only: true, auction_mode: false }],
  ['call', 'AUCTION_MATCH', { cancel_only: false, auction_mode: true }],
])('symbol metadata shows the phase %s and the risk limits', async (phase, status, product) => {
  await call('PUT', '/v1/symbols/BIG/phase', { phase });
  const filters = [
    {},
    { maxQty: '7.00000000' },
    {},
    { maxNotional: '900' },
    { bidMultiplierUp: '1.025', askMultiplierDown: '0.975' },
  ];
  expect((await get('/api/v3/exchangeInfo?symbol=BIG')).symbols).toMatchObject([{ status, filters }]);
  expect(await get('/products/BIG')).toMatchObject(product);
});

it('a product precedes the one whose ID it extends, so that ccxt resolves BTC/EUR to the spot market', async () => {
  expect(await get('/products')).toMatchObject([{ id: 'BTC-EUR-PERP' }, { id: 'BTC-EUR' }, { id: 'BIG' }]);
});

it('the other order of a filled OCO list expires, and the list keeps its client ID', async () => {
  await place();
  await place({ side: 'sell' });
  const oco = '/api/v3/order/oco?symbol=BTCEUR&side=SELL&quantity=0.5&price=110&stopPrice=90&listClientOrderId=exit';
  const { orderListId } = (await call('POST', oco, undefined, alice)).body;
  await place({ price: '110' }, as('bob'));
  expect(await get(`/api/v3/order?symbol=BTCEUR&orderId=${orderListId}`)).toMatchObject({ status: 'EXPIRED' });
  expect(await get(`/api/v3/orderList?orderListId=${orderListId}`)).toMatchObject({ listClientOrderId: 'exit' });
  const second = (await call('POST', oco, undefined, alice)).body.orderListId;
  const { body } = await call('DELETE', `/api/v3/orderList?symbol=BTCEUR&orderListId=${second}`, undefined, alice);
  expect(body.orderReports).toMatchObject([{ status: 'CANCELED' }, { status: 'CANCELED' }]);
  const named = await call('POST', `${oco}&stopClientOrderId=a&limitClientOrderId=b`, undefined, alice);
  expect(named.headers.get('sluice-ignored')).toBe('listClientOrderId');
});
