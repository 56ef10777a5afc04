import { afterAll, beforeAll, expect, it } from 'vitest';
import { MemoryDisk } from '../log/journal/testing/memory-disk.ts';
import { as, Gateway, good } from './rest/testing/gateway.ts';

// Client libraries and their number formatters spell the same request in different ways.

const gateway = new Gateway();
const { call } = gateway;
const alice = as('alice');
const binanceOrder = '/api/v3/order?symbol=BTCEUR&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=5';
const coinbaseOrder = { product_id: 'BTC-EUR', side: 'buy', price: '5', size: '1' };

beforeAll(async () => {
  await gateway.start({ disk: new MemoryDisk() });
  for (let price = 1; price <= 12; price++) {
    await call('POST', '/v1/orders', { ...good, symbol: 'BIG', price: String(price), quantity: '1' }, alice);
  }
});
afterAll(async () => {
  await gateway.stop();
  gateway.remove();
});

it.for(['010', '0010', '%2B10', '10.0', '1e1', '0xa', '%2010'])('limit=%s means ten', async (limit) => {
  expect((await call('GET', `/v1/orders?limit=${limit}`, undefined, alice)).body.orders).toHaveLength(10);
  expect((await call('GET', `/v1/depth?symbol=BIG&limit=${limit}`)).body.bids).toHaveLength(10);
  expect((await call('GET', `/v1/trades?symbol=BIG&limit=${limit}`)).status).toBe(200);
  expect((await call('GET', `/products/BIG/trades?limit=${limit}`)).status).toBe(200);
});

it('level=02 means level 2', async () => {
  expect((await call('GET', '/products/BIG/book?level=02')).body.bids).toHaveLength(12);
});

it.for([
  ['2099-01-01T24:00:00Z', '2099-01-02T00:00:00.000Z'],
  ['9999-12-31T23:59:59-05:00', '9999-12-31T23:59:59.999Z'],
])('expiresTime %s is accepted and shown as %s', async ([expiresTime, shown]) => {
  const { status, body } = await call('POST', '/v1/orders', { ...good, timeInForce: 'GTD', expiresTime }, alice);
  expect([status, body.expiresTime]).toEqual([201, shown]);
  const { expire_time } = (await call('GET', `/orders/${body.id}`, undefined, alice)).body;
  expect(Date.parse(expire_time)).toBe(Date.parse(shown ?? ''));
});

it.for(['utf-8', ''])('an uncompressed body with content-encoding "%s" is read', async (encoding) => {
  expect((await call('POST', '/v1/orders', good, { ...alice, 'content-encoding': encoding })).status).toBe(201);
});

it.for([
  'icebergQty=0E-8',
  'newOrderRespType=full',
  'newOrderRespType=',
  'pegPriceType=',
  'cancelRestrictions=ONLY_NEW',
])('a Binance order with %s is placed', async (parameter) => {
  const { status, body } = await call('POST', `${binanceOrder}&${parameter}`, undefined, alice);
  expect([status, body]).toMatchObject([200, { status: 'NEW', icebergQty: '0.00000000', fills: [] }]);
});

it('an unsupported Binance order parameter is ignored by a read, and still rejects an order', async () => {
  expect((await call('GET', '/api/v3/openOrders?quoteOrderQty=1', undefined, alice)).status).toBe(200);
  expect((await call('POST', `${binanceOrder}&quoteOrderQty=1`, undefined, alice)).body.code).toBe(-1020);
});

it.for([{ funds: '' }, { funds: '0' }, { funds: 0 }, { max_floor: null }, { stop_limit_price: '0.00' }])(
  'a Coinbase order with the unset amount %j is placed',
  async (unset) => {
    expect((await call('POST', '/orders', { ...coinbaseOrder, ...unset }, alice)).body.status).toBe('open');
  },
);

it('a Coinbase price that is a double printed with 17 digits means the short decimal', async () => {
  const place = (price: string) =>
    call('POST', '/orders', `{"product_id":"BTC-EUR","side":"buy","size":1,"price":${price}}`, alice);
  expect((await place('100.09999999999999')).body.price).toBe('100.10');
  expect((await place('1.0009999999999999e2')).body.price).toBe('100.10');
  expect((await place('100.00000000000000001')).body.code).toBe('SLUICE_PRICE_OFF_TICK');
});

it.for(['/api/v3/account', '/accounts'])('%s needs no API key on a book without tokens', async (path) => {
  expect((await call('GET', path)).status).toBe(200);
});
