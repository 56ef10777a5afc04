import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { eventually } from '@sluice/runtime/clock';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import type { TestKey } from '../../../workloads/order-book/api/keys/testing/signing.ts';
import { type Json, Venue } from '../../../workloads/order-book/api/private/testing/venue.ts';
import { pythonWith } from '../../python-env.ts';
import { LONG_TAG } from '../../tier.ts';
import { installClients, load } from './public-clients.ts';

// Unmodified clients on the user data stream of a secured order book.

const SYMBOL = 'BTC/EUR';
const FILLS_PER_ORDER = 5;
const WORKERS = 10;

beforeAll(installClients, 600_000);

const until = <T>(what: string, look: () => T) => eventually(what, { limitMs: 60_000, everyMs: 10 }, look);
const hostOf = (url: string): string => new URL(url).host;

async function start(members: 1 | 3): Promise<Venue> {
  const venue = new Venue();
  onTestFinished(() => venue.stop());
  await venue.start(members);
  await venue.fund('bot', 'taker');
  return venue;
}

/** Replaces the host of every URL in `urls`. */
function pointAt(urls: Json, host: string): Json {
  if (typeof urls === 'string') return urls.replace(/^(http|ws)s?:\/\/[^/]+/, `$1://${host}`);
  return Object.fromEntries(Object.entries(urls).map(([name, url]) => [name, pointAt(url, host)]));
}

/** Runs ccxt's three watch methods in loops, as its manual does, and keeps what they return. */
async function watchWithCcxt(key: TestKey, url: string, urlAfterError = url) {
  const options = { tradesLimit: 20_000, ordersLimit: 20_000, recvWindow: 60_000 };
  const settings = { apiKey: key.id, secret: key.secret, enableRateLimit: false, timeout: 30_000, options };
  const ccxt = new (load('ccxt').pro.binance)(settings);
  const moveTo = (other: string): void => void Object.assign(ccxt.urls, { api: pointAt(ccxt.urls.api, hostOf(other)) });
  moveTo(url);
  await ccxt.loadHttpProxyAgent();
  await ccxt.loadMarkets();
  await ccxt.authenticate();
  const seen = {
    orders: new Map<string, Json>(),
    trades: [] as Json[],
    balance: {} as Json,
    errors: 0,
    pausedLoops: 0,
  };
  let isWatching = true;
  const watch = async (once: () => Promise<unknown>): Promise<void> => {
    while (isWatching) {
      await once().catch(async () => {
        seen.errors++;
        moveTo(urlAfterError);
        seen.pausedLoops++;
        await ccxt.sleep(50);
        seen.pausedLoops--;
      });
    }
  };
  void watch(async () => {
    for (const order of await ccxt.watchOrders(SYMBOL)) seen.orders.set(order.id, order);
  });
  void watch(async () => seen.trades.push(...(await ccxt.watchMyTrades(SYMBOL))));
  void watch(async () => Object.assign(seen, { balance: await ccxt.watchBalance() }));
  onTestFinished(async () => {
    isWatching = false;
    await ccxt.close();
  });
  return { ccxt, seen };
}

const orderState = ({ id, status, price, amount, filled, cost }: Json) => ({ id, status, price, amount, filled, cost });
const balanceState = ({ BTC, EUR }: Json) => ({ BTC, EUR });

async function fillsThroughFailover(count: number): Promise<void> {
  const venue = await start(3);
  const { leader, followers } = venue.roles;
  const [follower] = followers;
  const key = await venue.createKey('bot');
  const { ccxt, seen } = await watchWithCcxt(key, follower.book.address);
  const displaced = await watchWithCcxt(key, leader.book.address, follower.book.address);
  const ids: string[] = [];
  const fills: Json[] = [];
  const round = async (number: number, takes: number): Promise<void> => {
    const create = number % 2 === 0 ? ccxt.createOrder : ccxt.createOrderWs;
    const params = { clientOrderId: `bot-${number}` };
    ids.push((await create.call(ccxt, SYMBOL, 'limit', 'buy', 0.005, 100 + (number % 7), params)).id);
    for (let take = 0; take < takes; take++) {
      const order = { clientOrderId: `${number}-${take}` };
      const sell = () => venue.place('taker', 'sell', '100', '0.001', order).catch(() => false);
      fills.push(...(await until('the taker sells', sell)).fills);
    }
  };
  const rounds = count / FILLS_PER_ORDER;
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < rounds) {
      const number = next++;
      if (number === rounds / 2) await venue.kill(leader);
      await round(number, FILLS_PER_ORDER);
    }
  };
  await Promise.all(Array.from({ length: WORKERS }, work));
  // ccxt returns an update that arrives between two calls only with the next one, so the run ends with a lone fill.
  await until('ccxt has read all fills', () => ccxt.myTrades?.length >= count);
  // Binance's protocol cannot resume, so the client of the killed member must be told that it lost its stream.
  await until('the other client watches again', () => displaced.seen.errors > 0 && displaced.seen.pausedLoops === 0);
  await displaced.ccxt.authenticate();
  await round(rounds, 1);
  const balance = balanceState(await ccxt.fetchBalance());

  expect(fills).toHaveLength(count + 1);
  for (const client of [seen, displaced.seen]) {
    await expect.poll(() => balanceState(client.balance)).toEqual(balance);
    await expect.poll(() => client.trades.at(-1)?.id).toBe(`${count + 1}`);
  }
  const reported = fills.toSorted((a, b) => a.sequence - b.sequence);
  expect(seen.trades.map(({ id, price, amount }) => [id, price, amount]).sort((a, b) => a[0] - b[0])).toEqual(
    reported.map(({ sequence, price, quantity }) => [sequence, Number(price), Number(quantity)]),
  );
  const satoshis = (amount: number): number => Math.round(amount * 1e8);
  const received = seen.trades.reduce((sum, { amount, fee }) => sum + satoshis(amount) - satoshis(fee.cost), 0);
  expect(satoshis(100) + received).toBe(satoshis(balance.BTC.total));
  expect([...seen.orders.keys()].sort()).toEqual(ids.toSorted());
  for (const id of ids) expect(orderState(seen.orders.get(id))).toEqual(orderState(await ccxt.fetchOrder(id, SYMBOL)));
  expect(seen.errors).toBe(0);
  console.log(
    `${seen.trades.length} fills and ${ids.length} orders; the client that reconnected saw ${displaced.seen.trades.length} fills`,
  );
}

test(
  "ccxt's watched orders, trades and balance agree with REST after 200 fills and a failover",
  { timeout: 120_000 },
  () => fillsThroughFailover(200),
);

test(
  "ccxt's watched orders, trades and balance agree with REST after 10,000 fills and a failover",
  { tags: LONG_TAG, timeout: 600_000 },
  () => fillsThroughFailover(10_000),
);

test('@binance/spot logs on, subscribes and trades over the WebSocket API', { timeout: 60_000 }, async () => {
  const venue = await start(1);
  const key = await venue.createEd25519Key('bot');
  const configurationWebsocketAPI = {
    apiKey: key.id,
    privateKey: key.secret,
    wsURL: `ws://${hostOf(venue.url)}/ws-api/v3`,
  };
  const api = await new (load('@binance/spot').Spot)({ configurationWebsocketAPI }).websocketAPI.connect();
  onTestFinished(() => api.disconnect());
  const order = { symbol: 'BTCEUR', side: 'BUY', type: 'LIMIT', timeInForce: 'GTC', price: 100, quantity: 1 };
  await api.orderTest({ ...order, newClientOrderId: 'signed:one' });
  await api.sessionLogon();
  const events: Json[] = [];
  (await api.userDataStreamSubscribe()).stream.on('message', (event: Json) => events.push(event));
  const { orderId } = (await api.orderPlace(order)).data;
  const id = { symbol: 'BTCEUR', orderId };
  await venue.place('taker', 'sell', '100', '0.25');
  expect((await api.exchangeInfo({ symbols: ['BTCEUR'] })).data.symbols).toHaveLength(1);
  expect((await api.depth({ symbol: 'BTCEUR' })).data.bids).toEqual([['100.00000000', '0.75000000']]);
  expect((await api.orderStatus(id)).data.status).toBe('PARTIALLY_FILLED');
  await api.orderAmendKeepPriority({ ...id, newQty: 0.5 });
  expect((await api.openOrdersStatus()).data).toMatchObject([{ orderId, origQty: '0.50000000' }]);
  await api.orderCancel(id);
  await expect(api.orderCancel(id)).rejects.toMatchObject({ code: -2011 });
  expect((await api.accountStatus()).data.balances).toHaveLength(2);
  expect(events.flatMap(({ x }) => x ?? [])).toEqual(['NEW', 'TRADE', 'REPLACED', 'CANCELED']);
});

test("python-binance's user socket reports an order and its balance", {
  tags: LONG_TAG,
  timeout: 360_000,
}, async () => {
  const python = pythonWith(join(import.meta.dirname, 'python/clients.txt'));
  const venue = await start(1);
  const { id, secret } = await venue.createKey('bot');
  const script = join(import.meta.dirname, 'python/user_socket.py');
  const { stdout } = await promisify(execFile)(python, [script, hostOf(venue.url), id, secret], { timeout: 50_000 });
  expect(JSON.parse(stdout)).toMatchObject([
    { e: 'executionReport', x: 'NEW', q: '2.00000000' },
    { e: 'outboundAccountPosition', B: [{ a: 'EUR', l: '14.00000000' }] },
    { e: 'executionReport', x: 'CANCELED' },
    { e: 'outboundAccountPosition', B: [{ a: 'EUR', l: '0.00000000' }] },
  ]);
});
