import { on, once } from 'node:events';
import { VirtualClock } from '@sluice/runtime/testing';
import { fastify } from 'fastify';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { type FundedBook, startFundedBook } from './testing/funded-book.ts';

type Json = ReturnType<typeof JSON.parse>;

const NOW_MS = Date.parse('2027-01-01T10:00:30Z');
const NOW_US = NOW_MS * 1_000;
const ORDER = 'symbol=BTCEUR&type=LIMIT&side=BUY&quantity=1&price=5';

async function connect(url: string) {
  const socket = new WebSocket(url.replace('http', 'ws'));
  onTestFinished(() => socket.terminate());
  const messages = on(socket, 'message');
  const [{ headers }] = await once(socket, 'upgrade');
  /** Skips to the next message that has this text. */
  const next = async (text: string): Promise<Json> => {
    for (;;) {
      const message = String((await messages.next()).value?.[0]);
      if (message.includes(text)) return JSON.parse(message);
    }
  };
  return { socket, next, ignored: headers['sluice-ignored'] };
}

async function trade({ limit }: FundedBook, quantity = 0.01, more = ''): Promise<void> {
  await limit('bob', 'SELL', quantity, 100, more);
  await limit('alice', 'BUY', quantity, 100);
}

/** Trades more often than the book retains. */
const tradeOften = (book: FundedBook): Promise<void> => trade(book, 0.1001, '&icebergQty=0.0001');

test('a stream that cannot be served is named in a header, and the other streams of the URL arrive', async () => {
  const book = await startFundedBook();
  await tradeOften(book);
  const unserved = ['btceur@kline_1s', 'nope@trade', '!miniTicker@arr', 'btceur@ticker'];
  const mixed = await connect(`${book.url}/stream?streams=btceur@trade/${unserved.join('/')}`);
  expect(mixed.ignored).toBe(unserved.join(', '));
  const empty = await connect(`${book.url}/ws/my-connection?timeUnit=SECOND`);
  expect(empty.ignored).toBe('timeUnit, my-connection');
  await trade(book);
  expect(await mixed.next('stream')).toMatchObject({ stream: 'btceur@trade', data: { p: '100.00000000' } });
});

test('trades arrive while the history is down, and the ticker of the same URL starts when it is back', async () => {
  let requests = 0;
  const history = fastify().get('/v1/history/recent-candles', async (_request, reply) =>
    ++requests === 1 ? reply.code(503).send({}) : { candles: [], asOf: { sequence: '1000000' } },
  );
  const url = new URL(await history.listen({ host: '127.0.0.1', port: 0 }));
  onTestFinished(() => history.close());
  const clock = new VirtualClock(NOW_MS);
  const book = await startFundedBook(undefined, { clock, history: { url } });
  await tradeOften(book);
  const { next, ignored } = await connect(`${book.url}/stream?streams=btceur@trade/btceur@ticker`);
  expect(ignored).toBeUndefined();
  await trade(book);
  let hasTicker = false;
  void next('@trade').then(() => next('@ticker').then(() => (hasTicker = true)));
  await expect.poll(() => clock.advance(1_000).then(() => hasTicker), { timeout: 20_000 }).toBe(true);
});

test('responses have microseconds on request, and JSON for a client that prefers SBE', async () => {
  const { url } = await startFundedBook(undefined, { clock: new VirtualClock(NOW_MS) });
  const send = (method: string, path: string, headers: object = { 'x-mbx-time-unit': 'MICROSECOND' }) =>
    fetch(`${url}/api/v3/${path}`, { method, headers: { 'x-mbx-apikey': 'alice', ...headers } });
  expect(await (await send('GET', 'time')).json()).toEqual({ serverTime: NOW_US });
  const { orderId, transactTime } = (await (await send('POST', `order?${ORDER}`)).json()) as Json;
  expect(transactTime).toBe(NOW_US);
  expect(await (await send('GET', 'openOrders')).json()).toMatchObject([
    { orderId, time: NOW_US, updateTime: NOW_US, workingTime: NOW_US },
  ]);
  for (const [name, value] of Object.entries({ accept: 'application/sbe', 'x-mbx-time-unit': 'SECOND' })) {
    const response = await send('GET', 'time', { [name]: value });
    expect([await response.json(), response.headers.get('sluice-ignored')]).toEqual([{ serverTime: NOW_MS }, name]);
  }
});

test('streams have microseconds on request, and keep their IDs', async () => {
  const clock = new VirtualClock(NOW_MS);
  const book = await startFundedBook(undefined, { clock });
  await trade(book);
  const open = (path: string) => connect(`${book.url}${path}?timeUnit=microsecond`);
  const minuteUs = Date.parse('2027-01-01T10:00:00Z') * 1_000;
  expect(await (await open('/ws/btceur@kline_1m')).next('kline')).toMatchObject({
    E: NOW_US,
    k: { t: minuteUs, T: minuteUs + 59_999_999, f: 1 },
  });
  expect(await (await open('/ws/btceur@ticker')).next('Ticker')).toMatchObject({ C: NOW_US, F: 1 });
  const trades = await open('/ws/btceur@trade');
  const inMilliseconds = await connect(`${book.url}/ws/btceur@trade`);
  const user = await open('/ws-api/v3');
  user.socket.send(JSON.stringify({ id: 1, method: 'userDataStream.subscribe.signature', params: { apiKey: 'bob' } }));
  await user.next('subscriptionId');
  await trade(book);
  await clock.advance(0);
  expect(await trades.next('trade')).toMatchObject({ E: NOW_US, T: NOW_US, t: 2 });
  expect(await inMilliseconds.next('trade')).toMatchObject({ T: NOW_MS });
  expect((await user.next('executionReport')).event).toMatchObject({ E: NOW_US, T: NOW_US, O: NOW_US, W: NOW_US });
  expect((await user.next('outboundAccountPosition')).event).toMatchObject({ E: NOW_US, u: NOW_US });
});

test('computeCommissionRates returns the rates that the order would pay', async () => {
  const { call } = await startFundedBook();
  const none = { maker: '0.00000000', taker: '0.00000000' };
  expect(await call('alice', `POST order/test?${ORDER}&computeCommissionRates=true`)).toEqual({
    standardCommissionForOrder: { maker: '0.00100000', taker: '0.00200000' },
    specialCommissionForOrder: none,
    taxCommissionForOrder: none,
    discount: { enabledForAccount: false, enabledForSymbol: false, discountAsset: '', discount: '0.00000000' },
  });
  expect(await call('alice', `POST order/test?${ORDER}&computeCommissionRates=false`)).toEqual({});
});

test('cancelReplace with CANCEL_ONLY replaces an order, and above the rate limit still cancels it', async () => {
  const config = {
    symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
    limits: { maxOrdersPerAccount: 100, ordersPerSecondPerAccount: 4 },
  };
  const { url, call, limit } = await startFundedBook([], { clock: new VirtualClock(NOW_MS), config });
  const replace = async (id: string, newId: string, mode: string, onFailure = 'STOP_ON_FAILURE') => {
    const query = `${ORDER}&cancelOrigClientOrderId=${id}&newClientOrderId=${newId}&cancelReplaceMode=${onFailure}&orderRateLimitExceededMode=${mode}`;
    const init = { method: 'POST', headers: { 'x-mbx-apikey': 'alice' } };
    const response = await fetch(`${url}/api/v3/order/cancelReplace?${query}`, init);
    return { status: response.status, ...((await response.json()) as Json) };
  };
  for (const id of ['a', 'b', 'c']) await limit('alice', 'BUY', 1, 5, `&newClientOrderId=${id}`);
  expect(await replace('a', 'd', 'CANCEL_ONLY')).toMatchObject({ status: 200, newOrderResult: 'SUCCESS' });

  await replace('b', 'e', 'DO_NOTHING');
  expect(await call('alice', 'GET openOrders')).toHaveLength(3);
  const canceled = { code: -2021, data: { cancelResult: 'SUCCESS', newOrderResponse: { code: -1015 } } };
  expect(await replace('b', 'e', 'CANCEL_ONLY')).toMatchObject({ status: 429, ...canceled });
  expect(await replace('c', 'e', 'CANCEL_ONLY', 'ALLOW_FAILURE')).toMatchObject({ status: 409, ...canceled });
  expect(await replace('d', 'd', 'CANCEL_ONLY')).toMatchObject({ status: 429, ...canceled });
  expect(await call('alice', 'GET openOrders')).toEqual([]);
});
