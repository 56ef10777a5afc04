import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { signatureOf, type TestKey } from '../../keys/testing/signing.ts';
import { StreamClient } from '../../private/testing/stream-client.ts';
import { type Json, Venue } from '../../private/testing/venue.ts';
import { Gateway } from '../../rest/testing/gateway.ts';
import { bearer } from '../../rest/testing/tokens.ts';
import { upgrade } from '../../streams/testing/upgrade.ts';

const venue = new Venue();
/** Stands in for the trade history, and responds with what it was asked. */
const history = createServer(({ url, headers }, response) =>
  response.end(JSON.stringify([url, headers['x-mbx-apikey']])),
);
beforeAll(async () => {
  await once(history.listen(0, '127.0.0.1'), 'listening');
  const url = new URL(`http://127.0.0.1:${(history.address() as AddressInfo).port}`);
  await venue.start(1, { history: { url, ca: undefined } });
});
afterAll(async () => {
  await venue.stop();
  history.close();
});

const ORDER = { symbol: 'BTCEUR', side: 'BUY', type: 'LIMIT', timeInForce: 'GTC', price: '100', quantity: '1' };
const SUBSCRIBE = 'userDataStream.subscribe.signature';
const connect = (headers?: Record<string, string>) => StreamClient.open(`${venue.url}/ws-api/v3`, headers);
const eventsOf = ({ messages }: StreamClient) => messages.flatMap(({ event }) => event ?? []);
const refusal = ({ status, error }: Json) => [status, error?.code];

function signed(key: TestKey, params: object = {}, encode = (text: string) => text) {
  const all: Json = { apiKey: key.id, timestamp: Date.now(), ...params };
  const payload = Object.keys(all)
    .sort()
    .map((name) => `${name}=${encode(all[name])}`)
    .join('&');
  return { ...all, signature: signatureOf(key, payload) };
}

async function listenKeyRequest(method: string, apiKey: string, query = '', url = venue.url): Promise<Json> {
  const response = await fetch(`${url}/api/v3/userDataStream${query}`, { method, headers: { 'x-mbx-apikey': apiKey } });
  return response.json();
}

test("reports an account's transfers, orders, fills with commissions, and balances, and no other account's", async () => {
  const [key, client] = [await venue.createKey('maker'), await connect()];
  expect(await client.request(SUBSCRIBE, signed(key))).toEqual({
    id: 1,
    status: 200,
    result: { subscriptionId: 0 },
    rateLimits: [],
  });
  await venue.fund('taker');
  await venue.transfer('maker', 'EUR', '500');
  const { orderId } = (await client.request('order.place', signed(key, { ...ORDER, newClientOrderId: 'a' }))).result;
  await venue.place('taker', 'sell', '100', '0.4');
  await client.request('order.cancel', signed(key, { symbol: 'BTCEUR', orderId }));
  await venue.transfer('maker', 'EUR', '60', 'withdrawal');
  await client.find(({ event }) => event?.B?.[0].f === '400.00000000' && event.B[0].l === '0.00000000');
  const position = (...B: object[]) => ({ e: 'outboundAccountPosition', B });
  const report = { e: 'executionReport', s: 'BTCEUR', i: orderId, c: 'a', S: 'BUY', o: 'LIMIT', q: '1.00000000' };
  const fill = { l: '0.40000000', L: '100.00000000', Y: '40.00000000', n: '0.00040000', N: 'BTC', m: true, t: 1 };
  expect(eventsOf(client)).toMatchObject([
    { e: 'balanceUpdate', a: 'EUR', d: '500.00000000' },
    position({ a: 'EUR', f: '500.00000000', l: '0.00000000' }),
    { ...report, x: 'NEW', X: 'NEW', t: -1, N: null, w: true },
    position({ a: 'EUR', f: '400.00000000', l: '100.00000000' }),
    { ...report, x: 'TRADE', X: 'PARTIALLY_FILLED', z: '0.40000000', ...fill },
    { B: expect.arrayContaining([{ a: 'BTC', f: '0.39960000', l: '0.00000000' }]) },
    { ...report, x: 'CANCELED', X: 'CANCELED', C: 'a', w: false },
    position({ a: 'EUR', f: '460.00000000', l: '0.00000000' }),
    { e: 'balanceUpdate', a: 'EUR', d: '-60.00000000' },
    position({ a: 'EUR', f: '400.00000000' }),
  ]);
});

test('reports the start and the end of an order list', async () => {
  await venue.fund('lists');
  await venue.place('lists', 'sell', '100', '0.1');
  await venue.place('lists', 'buy', '100', '0.1');
  const [key, client] = [await venue.createKey('lists'), await connect()];
  await client.request(SUBSCRIBE, signed(key));
  const legs = { aboveType: 'LIMIT_MAKER', abovePrice: '200', belowType: 'STOP_LOSS', belowStopPrice: '50' };
  const list = { symbol: 'BTCEUR', side: 'SELL', quantity: '1', listClientOrderId: 'mine', ...legs };
  const { orderListId: g } = (await client.request('orderList.place.oco', signed(key, list))).result;
  await client.request('orderList.cancel', signed(key, { symbol: 'BTCEUR', orderListId: g }));
  const reports = eventsOf(client).filter((event) => event.g === g);
  expect(reports.map(({ x, l }) => x ?? l)).toEqual(['NEW', 'NEW', 'EXEC_STARTED', 'CANCELED', 'CANCELED', 'ALL_DONE']);
  expect(reports.at(-1)).toMatchObject({ C: 'mine', O: [{ i: g }, { i: g + 1 }] });
});

test('refuses a wrong, stale or missing signature, and orders of a read-only key', async () => {
  const [key, reader, client] = [await venue.createKey('a'), await venue.createKey('a', true), await connect()];
  const other = await venue.createKey('b');
  for (const method of [SUBSCRIBE, 'order.place', 'openOrders.status']) {
    const params = method === 'order.place' ? ORDER : {};
    const responses = await Promise.all([
      client.request(method, signed({ ...key, secret: other.secret }, params)),
      client.request(method, { ...signed(key, params), recvWindow: 6_000 }),
      client.request(method, signed(key, { ...params, timestamp: Date.now() - 60_000 })),
      client.request(method, { ...signed(key, params), signature: undefined }),
    ]);
    expect(responses.map(({ error }) => error?.code)).toEqual([-1022, -1022, -1021, -1102]);
  }
  expect(refusal(await client.request('userDataStream.subscribe'))).toEqual([401, -1002]);
  expect(refusal(await client.request('order.place', { ...ORDER, timestamp: Date.now() }))).toEqual([401, -2015]);
  expect(refusal(await client.request('order.place', signed(reader, ORDER)))).toEqual([401, -2015]);
  expect(refusal(await client.request('session.logon', signed(key)))).toEqual([400, -2015]);
  expect((await client.request(SUBSCRIBE, signed(reader))).status).toBe(200);
});

test('verifies a payload with or without percent-encoding, and a number as it was written', async () => {
  const [key, client] = [await venue.createKey('a'), await connect()];
  const params = { ...ORDER, newClientOrderId: 'a:b', quantity: '1.50' };
  expect((await client.request('order.test', signed(key, params))).status).toBe(200);
  expect((await client.request('order.test', signed(key, params, encodeURIComponent))).status).toBe(200);
  const text = JSON.stringify({ id: 'n', method: 'v3/order.test', params: signed(key, params) });
  client.socket.send(text.replace('"1.50"', '1.50'));
  expect(await client.find(({ id }) => id === 'n')).toMatchObject({ status: 200 });
});

test('a logon covers later requests and one subscription, until the logout', async () => {
  await venue.fund('session');
  const [key, other, client] = [await venue.createEd25519Key('session'), await venue.createKey('b'), await connect()];
  const [logon, subscribed, placed] = await Promise.all([
    client.request('session.logon', signed(key)),
    client.request('userDataStream.subscribe'),
    client.request('order.place', { ...ORDER, price: '1', timestamp: Date.now() }),
  ]);
  expect([logon.result.apiKey, subscribed.result, placed.result.status]).toEqual([
    key.id,
    { subscriptionId: 0 },
    'NEW',
  ]);
  expect(refusal(await client.request('userDataStream.subscribe'))).toEqual([400, -2035]);
  // The logon must not sign for another key.
  const borrowed = { apiKey: other.id, timestamp: Date.now() };
  expect(refusal(await client.request('openOrders.status', borrowed))).toEqual([400, -1102]);
  await client.request(SUBSCRIBE, signed(other));
  expect((await client.request('session.logout')).result).toMatchObject({ apiKey: null, userDataStream: true });
  expect((await client.request('session.subscriptions')).result).toEqual([{ subscriptionId: 1 }]);
  expect(refusal(await client.request('openOrders.status', { timestamp: Date.now() }))).toEqual([401, -2015]);
  expect(refusal(await client.request('userDataStream.unsubscribe', { subscriptionId: 0 }))).toEqual([400, -2036]);
  await client.request('userDataStream.unsubscribe', { subscriptionId: 1 });
  const ended = client.messages.filter(({ event }) => event?.e === 'eventStreamTerminated');
  expect(ended.map(({ subscriptionId }) => subscriptionId)).toEqual([0, 1]);
});

test("forwards the trade history's methods for the signing account", async () => {
  const [key, client] = [await venue.createKey('a'), await connect()];
  const { result } = await client.request('myTrades', signed(key, { symbol: 'BTCEUR', limit: 5 }));
  expect(result).toEqual(['/api/v3/myTrades?limit=5&symbol=BTCEUR', 'a']);
});

test('a token in the upgrade request authenticates the connection', async () => {
  await venue.fund('token');
  const client = await connect(bearer({ sub: 'token' }));
  await client.request('userDataStream.subscribe');
  await client.request('order.place', { ...ORDER, price: '1' });
  await client.find(({ event }) => event?.x === 'NEW');
  expect(await upgrade(`${venue.url}/ws-api/v3`, bearer({ sub: 'token', exp: 1 }))).toMatchObject({ status: 401 });
});

test("refuses what it does not serve in Binance's format, and stays open", async () => {
  const client = await connect();
  for (const text of ['{', 'null', '{"id":{}}']) client.socket.send(text);
  for (const method of ['sor.order.place', 'constructor'])
    expect((await client.request(method)).error.code).toBe(-1020);
  expect(client.messages.slice(0, 3).map(refusal)).toEqual(Array(3).fill([400, -1135]));
  expect(refusal(await client.request('depth', []))).toEqual([400, -1135]);
  expect(refusal(await client.request('depth', { symbol: '\ud800' }))).toEqual([400, -1121]);
  expect(await client.request('ping', { color: 1 })).toMatchObject({ status: 200, result: {}, ignored: 'color' });
  expect(await upgrade(`${venue.url}/ws-api/v3?responseFormat=sbe`)).toMatchObject({
    status: 400,
    body: { code: -1020 },
  });
});

test('a listen key opens the stream of its API key, until it is closed', async () => {
  const [key, other] = [await venue.createKey('listener', true), await venue.createKey('b')];
  const { listenKey } = await listenKeyRequest('POST', key.id);
  const client = await StreamClient.open(`${venue.url}/ws/${listenKey}`);
  await venue.transfer('listener', 'EUR', '1');
  await client.find(({ e }) => e === 'balanceUpdate');
  expect(await listenKeyRequest('PUT', key.id, `?listenKey=${listenKey}`)).toEqual({});
  expect(await listenKeyRequest('DELETE', other.id, `?listenKey=${listenKey}`)).toMatchObject({ code: -1125 });
  for (const wrong of [other.id.slice(0, 32) + listenKey.slice(32), `${listenKey}00`, key.id])
    expect(await upgrade(`${venue.url}/ws/${wrong}`)).toMatchObject({ status: 400, body: { code: -1125 } });
  expect(await listenKeyRequest('DELETE', key.id, `?listenKey=${listenKey}`)).toEqual({});
  expect(await client.closed).toMatch(/^1000 /);
});

test('a revoked key receives no further event', async () => {
  const [key, api] = [await venue.createKey('revoked'), await connect()];
  const { listenKey } = await listenKeyRequest('POST', key.id);
  const listener = await StreamClient.open(`${venue.url}/ws/${listenKey}`);
  await api.request(SUBSCRIBE, signed(key));
  await venue.revoke(key);
  await venue.transfer('revoked', 'EUR', '1');
  for (const { closed } of [api, listener]) expect(await closed).toMatch(/^1008 SLUICE_UNAUTHENTICATED/);
  expect([eventsOf(api), listener.messages]).toEqual([[], []]);
  expect(await upgrade(`${venue.url}/ws/${listenKey}`)).toMatchObject({ body: { code: -1125 } });
});

test('without authentication, the API key names the account', async () => {
  const gateway = new Gateway();
  await gateway.with({}, async () => {
    const { address } = gateway.service;
    const { listenKey } = await listenKeyRequest('POST', 'alice', '', address);
    const listener = await StreamClient.open(`${address}/ws/${listenKey}`);
    const api = await StreamClient.open(`${address}/ws-api/v3`);
    const key = { id: 'alice', secret: 'unused' };
    await api.request(SUBSCRIBE, signed(key));
    await api.request('order.place', signed(key, { ...ORDER, timeInForce: 'IOC' }));
    await listener.find(({ x }) => x === 'EXPIRED');
    expect(eventsOf(api).map(({ x }) => x)).toEqual(['NEW', 'EXPIRED']);
  });
  gateway.remove();
});

test('a quoteOrderQty that exceeds the offers is reported as partially filled, and then as expired', async () => {
  const key = await venue.createKey('spender');
  const client = await connect();
  await client.request(SUBSCRIBE, signed(key));
  for (const account of ['spender', 'taker']) await venue.fund(account);
  await venue.place('taker', 'sell', '200', '0.1');
  await client.request(
    'order.place',
    signed(key, { symbol: 'BTCEUR', side: 'BUY', type: 'MARKET', quoteOrderQty: '90000' }),
  );
  await client.find(({ event }) => event?.x === 'EXPIRED');
  expect(
    eventsOf(client)
      .filter(({ e }) => e === 'executionReport')
      .slice(-2),
  ).toMatchObject([
    { x: 'TRADE', X: 'PARTIALLY_FILLED' },
    { x: 'EXPIRED', X: 'EXPIRED' },
  ]);
});
