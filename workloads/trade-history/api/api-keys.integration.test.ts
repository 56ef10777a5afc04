import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../../test-harness/control-plane/free-ports.ts';
import { startPostgres } from '../../../test-harness/servers/postgres.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { startSecuredBook } from '../../order-book/api/keys/testing/secured-book.ts';
import {
  binance,
  createKey,
  createRootSecret,
  native,
  send,
  signed,
} from '../../order-book/api/keys/testing/signing.ts';
import { auth, bearer } from '../../order-book/api/rest/testing/tokens.ts';
import { trade } from '../testing/archived-book.ts';
import { startHistory } from '../testing/drill/environment.ts';
import { HistoryRig } from '../testing/history-rig.ts';

let postgres: BrokerServer;
let database = '';

beforeAll(async () => {
  postgres = await startPostgres();
  database = `${postgres.url}/postgres?user=sluice`;
  const rig = new HistoryRig(database, 'redis://127.0.0.1:1', 'trade_history');
  await rig.database.create();
  await rig.book.snapshot();
  await rig.book.append([...trade(), ...trade({ buyer: 'alice|é@shop', seller: 'bob|é@shop' })]);
  await rig.ingest();
  await rig.close();
}, 600_000);
afterAll(() => postgres.stop());

/** Starts a history with one trade between alice and bob, and one between two other subjects, and a secured book in front of it. */
async function start(isSecured: boolean) {
  const [port = 0] = await freePorts(1);
  const authFile = join(createRootSecret().folder, 'auth.json');
  writeFileSync(authFile, JSON.stringify(auth));
  const secured = [`--auth-file=${authFile}`, `--book-url=http://127.0.0.1:${port}`, '--public-market-data'];
  const history = await startHistory('serve', () => [
    `--database=${database}`,
    ...(isSecured ? secured : ['--allow-anonymous']),
    '--port',
  ]);
  onTestFinished(() => history.stop());
  const book = await startSecuredBook({ port, publicMarketData: true, history: { url: new URL(history.url) } });
  return { history, address: book.address };
}

test.each([true, false])("a key reads only its account's history (secured history: %s)", async (isSecured) => {
  const { address } = await start(isSecured);
  const [alice, carol] = [await createKey(address, 'ed25519'), await createKey(address, 'hmac', { account: 'carol' })];
  const query = signed(alice, `symbol=BTCEUR&recvWindow=60000&timestamp=${Date.now()}`);
  expect((await binance(address, alice, 'GET myTrades', query)).body).toMatchObject([{ isBuyer: true }]);
  expect((await binance(address, alice, 'GET allOrders', query)).body).toMatchObject([{ status: 'FILLED' }]);
  expect((await binance(address, alice, 'GET myTrades', 'symbol=BTCEUR')).body.code).toBe(-1102);
  expect((await native(address, alice, 'GET /v1/history/fills')).body.fills).toHaveLength(1);
  const asAlice = { 'sluice-account': 'alice' };
  expect((await native(address, carol, 'GET /v1/history/fills', undefined, asAlice)).body.fills).toEqual([]);
  for (const headers of [{}, { 'x-mbx-apikey': carol.id }]) {
    for (const path of ['/api/v3/klines?symbol=BTCEUR&interval=1d', '/v1/history/trades?symbol=BTC-EUR'])
      expect((await send(address + path, { headers })).status, path).toBe(200);
  }
});

test("a token reads only its account's history from an anonymous history, whatever the headers name", async () => {
  const { address } = await start(false);
  const asAlice = { 'sluice-account': 'alice', 'x-mbx-apikey': 'alice', 'sluice-subject': 'alice' };
  const read = (path: string, sub: string, more = {}) =>
    send(address + path, { headers: { ...bearer({ sub }), ...more } }).then(({ body }) => body);
  const native = ['fills', 'orders', 'positions'].map((name) => `/v1/history/${name}`);
  for (const path of [...native, '/api/v3/myTrades?symbol=BTCEUR', '/api/v3/allOrders?symbol=BTCEUR']) {
    const count = (body: Record<string, unknown[]>) => (body[path.split('/')[3] ?? ''] ?? body).length;
    expect(count(await read(path, 'carol', asAlice)), path).toBe(0);
    for (const sub of ['alice', 'alice|é@shop']) expect(count(await read(path, sub)), `${sub} ${path}`).toBe(1);
    expect((await send(address + path, { headers: asAlice })).status, path).toBe(401);
  }
  const [{ id }] = (await read('/v1/history/orders', 'alice')).orders;
  expect(await read(`/v1/history/orders/${id}`, 'alice')).toMatchObject({ id });
  // No ingest is running, so the history refuses to say that an order is missing.
  const missing = await read('/v1/history/orders/999', 'carol');
  expect(missing).toMatchObject({ code: 'SLUICE_HISTORY_BEHIND' });
  expect(await read(`/v1/history/orders/${id}`, 'carol', asAlice)).toEqual(missing);
});

test('anonymous requests that hold all their database connections do not delay an account', async () => {
  const rig = new HistoryRig(database, '', 'trade_history');
  const anonymousDatabase = rig.connect(60_000);
  onTestFinished(() => rig.close().then(() => anonymousDatabase.close()));
  const app = rig.serve({ anonymousDatabase, admitsWithoutToken: () => true });
  const locker = rig.connect(60_000);
  onTestFinished(() => locker.close());
  const requests = await locker.update(async (query) => {
    await query('LOCK history.trades');
    const waiting = Array.from({ length: 16 }, async () => app.inject('/v1/history/trades?symbol=BTC-EUR'));
    await expect.poll(() => query('SELECT FROM pg_locks WHERE NOT granted')).toHaveLength(8);
    expect((await rig.get('fills')).fills).toHaveLength(1);
    return waiting;
  });
  await Promise.all(requests);
});

test("an anonymous client cannot use up an account's rate limit", async () => {
  const rig = new HistoryRig(database, 'redis://127.0.0.1:1', 'trade_history');
  onTestFinished(() => rig.close());
  const app = rig.serve({ requestsPerSecond: 1, admitsWithoutToken: () => true });
  const anonymous = () => app.inject({ url: '/v1/history/status', headers: { 'x-forwarded-for': 'alice' } });
  expect([(await anonymous()).statusCode, (await anonymous()).statusCode]).toEqual([200, 429]);
  expect((await rig.request('/v1/history/fills', 'alice')).statusCode).toBe(200);
});

test("a secured history still verifies tokens, and refuses one that only claims to be the book's", async () => {
  const { history, address } = await start(true);
  const fills = (url: string, headers: Record<string, string>) => send(`${url}/v1/history/fills`, { headers });
  expect((await fills(address, bearer({ sub: 'bob' }))).body.fills).toHaveLength(1);
  const claimed = bearer({ sub: 'bob', iss: 'urn:sluice:order-book', aud: 'urn:sluice:trade-history' });
  for (const headers of [claimed, { 'sluice-account': 'bob' }])
    expect((await fills(history.url, headers)).status).toBe(401);
});
