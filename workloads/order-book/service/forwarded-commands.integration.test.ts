import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { ClientRequest } from 'node:http';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { recordAccess } from '../../../libraries/kit/testing/record-access.ts';
import { logProgram } from '../../../test-harness/servers/replicated-log.ts';
import {
  asAdmin,
  BINANCE_ORDER,
  createKey,
  createRootSecret,
  native,
  ORDER,
  signed,
} from '../api/keys/testing/signing.ts';
import { auth, bearer } from '../api/rest/testing/tokens.ts';
import { until } from '../log/replicated/testing/until.ts';
import { leaderAmong, pauseFollower, startPods } from '../members/testing/pods.ts';
import { parseSymbols } from './symbols.ts';

beforeAll(async () => void (await logProgram()), 300_000);

const config = parseSymbols(`
balances: { assets: [{ name: BTC, decimals: 8 }, { name: EUR, decimals: 6 }] }
symbols: [{ name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001" }]
`);
const OCO = 'symbol=BTCEUR&side=BUY&quantity=0.001';

/** Starts a secured book, and waits until a follower has its command link. `proxied` lists its later HTTP commands. */
async function start() {
  const { accessLog, lines } = recordAccess();
  const overrides = { auth, config, accessLog, apiKeySecret: createRootSecret().file };
  const { members } = await startPods(3, undefined, undefined, overrides);
  onTestFinished(async () => void (await Promise.all(members.map((member) => member.stop()))));
  const leader = leaderAmong(members).book.address;
  const follower = members.find(({ book }) => book.address !== leader)?.book.address ?? '';
  const proxied: string[] = [];
  const record = (message: unknown) => {
    const { request } = message as { request: ClientRequest };
    if (request.hasHeader('sluice-received-time')) proxied.push(request.path);
  };
  subscribe('http.client.request.start', record);
  onTestFinished(() => void unsubscribe('http.client.request.start', record));
  await until('the link is open', async () => {
    await asAdmin(`${follower}/v1/orders/1`, 'DELETE');
    return proxied.splice(0).length === 0;
  });
  return { members, leader, follower, proxied, lines };
}

/** Sends every command of every API. Returns the responses with their IDs masked, and their times reduced to the unit. */
async function sendEveryCommand(address: string, account: string) {
  const transcript: string[] = [];
  const send = async (status: number, line: string, json?: object, given?: object) => {
    const [method = '', path] = line.split(' ');
    const headers = {
      'content-type': 'application/json',
      ...(given ?? bearer({ sub: account, scope: 'order-book.admin' })),
    };
    const response = await fetch(`${address}${path}`, { method, headers, body: JSON.stringify(json) });
    const text = await response.text();
    expect(response.status, `${line}: ${text}`).toBe(status);
    const kept = [...response.headers].filter(([name]) => name !== 'date');
    const masked = `${kept.join(' ')} ${text}`.replaceAll(/[\da-f-]{32,}/g, '<id>').replaceAll(/\d{16}/g, '<µs>');
    transcript.push(masked.replaceAll(/\d+/g, '0'));
    return JSON.parse(text);
  };
  for (const asset of ['BTC', 'EUR'])
    await send(201, 'POST /v1/transfers', { id: account + asset, type: 'deposit', account, asset, amount: '100' });
  await send(200, 'PUT /v1/symbols/BTC-EUR/phase', { phase: 'continuous' });
  await send(200, 'PUT /v1/symbols/BTC-EUR/band', { lowest: '1' });

  const { id } = await send(201, 'POST /v1/orders', { ...ORDER, clientOrderId: 'a' });
  await send(200, 'POST /v1/orders', { ...ORDER, clientOrderId: 'a' });
  await send(200, `PATCH /v1/orders/${id}`, { quantity: '0.002' });
  await send(201, 'POST /v1/orders', { ...ORDER, side: 'sell' });
  await send(200, `DELETE /v1/orders/${id}`);
  await send(409, `DELETE /v1/orders/${id}`);
  await send(201, 'POST /v1/order-pairs', {
    ...ORDER,
    price: undefined,
    stop: { stopPrice: '200', price: '200' },
    limit: { price: '90' },
  });
  await send(200, 'DELETE /v1/orders?all=true');

  const placed = await send(200, 'POST /orders', { product_id: 'BTC-EUR', side: 'buy', price: 90, size: '0.001' });
  await send(200, `DELETE /orders/${placed.id}`);
  await send(400, `DELETE /orders/${placed.id}`);
  await send(200, 'DELETE /orders');

  const key = await send(201, 'POST /v1/api-keys', { account });
  // This read waits until the member has the key.
  await native(address, key, 'GET /v1/status');
  const binance = (status: number, line: string, query = 'symbol=BTCEUR') =>
    send(status, `${line.replace(' ', ' /api/v3/')}?${signed(key, `${query}&timestamp=${Date.now()}`)}`, undefined, {
      'x-mbx-apikey': key.id,
      'x-mbx-time-unit': 'MICROSECOND',
    });
  await binance(200, 'POST order/test', BINANCE_ORDER);
  await binance(400, 'POST order', `${BINANCE_ORDER}&trailingDelta=1`);
  await binance(200, 'POST order', `${BINANCE_ORDER}&newClientOrderId=b`);
  await binance(200, 'PUT order/amend/keepPriority', 'symbol=BTCEUR&origClientOrderId=b&newQty=0.0005');
  const replace = `${BINANCE_ORDER}&cancelReplaceMode=STOP_ON_FAILURE&cancelOrigClientOrderId=b&newClientOrderId=c`;
  await binance(200, 'POST order/cancelReplace', `${replace}&unknown=1&orderRateLimitExceededMode=OTHER`);
  await binance(400, 'POST order/cancelReplace', replace);
  await binance(200, 'DELETE order', 'symbol=BTCEUR&origClientOrderId=c');
  const list = await binance(200, 'POST order/oco', `${OCO}&price=90&stopPrice=200&stopLimitPrice=200`);
  await binance(200, 'DELETE orderList', `symbol=BTCEUR&orderListId=${list.orderListId}`);
  const legs = 'aboveType=STOP_LOSS_LIMIT&aboveStopPrice=200&abovePrice=200&belowType=LIMIT_MAKER&belowPrice=90';
  await binance(200, 'POST orderList/oco', `${OCO}&${legs}`);
  await binance(200, 'DELETE openOrders');
  const { listenKey } = await binance(200, 'POST userDataStream');
  await binance(200, 'PUT userDataStream', `listenKey=${listenKey}`);
  await binance(200, 'DELETE userDataStream', `listenKey=${listenKey}`);

  await send(200, `DELETE /v1/api-keys/${key.id}`);
  await send(200, 'POST /v1/kill-switch');
  await send(200, `PUT /v1/accounts/${account}/kill-switch`, { on: false });
  return transcript;
}

test('every command gets the same response over a command link as from the leader', async () => {
  const { leader, follower, proxied, lines } = await start();
  expect(await sendEveryCommand(follower, 'account1')).toEqual(await sendEveryCommand(leader, 'account2'));
  expect(proxied).toEqual([]);

  const { paths } = (await asAdmin(`${leader}/openapi.json`)).body as { paths: Record<string, object> };
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path.replaceAll(/\{(\w+)\}/g, ':$1')}`),
  );
  const forwarded = lines.filter((line) => line.forwarded && Number(line.status) < 300);
  const sent = new Set(forwarded.map(({ method, route }) => `${method} ${route}`));
  expect(routes.filter((route) => !route.startsWith('GET') && !sent.has(route))).toEqual([]);
  const order = forwarded.find(({ route }) => route === '/api/v3/order');
  expect(order).toMatchObject({ subject: 'account1', sequence: expect.any(String), orderId: order?.sequence });
});

test('the leader refuses a revoked key that a lagging follower has verified', async () => {
  const { members, leader, follower, proxied } = await start();
  const key = await createKey(leader, 'hmac');
  await native(follower, key, 'GET /v1/status');
  onTestFinished(pauseFollower(members).resume);
  expect((await native(follower, key, 'DELETE /v1/orders?all=true')).status).toBe(200);
  await asAdmin(`${leader}/v1/api-keys/${key.id}`, 'DELETE');
  expect((await native(follower, key, 'DELETE /v1/orders?all=true')).status).toBe(401);
  expect(proxied).toEqual([]);
});
