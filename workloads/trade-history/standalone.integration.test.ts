import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '@sluice/runtime/clock';
import { fastify } from 'fastify';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { run } from '../../hack/local/cluster/command.ts';
import { freePorts } from '../../test-harness/control-plane/free-ports.ts';
import { parseSnippets, root } from '../../test-harness/docs/blocks.ts';
import {
  ccxtBinance,
  installClients,
  load,
} from '../../test-harness/order-book-verification/clients/public-clients.ts';
import { programPath } from '../../test-harness/programs.ts';
import { startPostgres } from '../../test-harness/servers/postgres.ts';
import { startRedis } from '../../test-harness/servers/redis.ts';
import { LONG_TAG } from '../../test-harness/tier.ts';
import { auth, bearer } from '../order-book/api/rest/testing/tokens.ts';
import { patience, read, startHistory, untilIngested } from './testing/drill/environment.ts';

// Runs the commands of docs/trade-history/standalone.md. The tests build on each other.

const snippets = parseSnippets(readFileSync(join(root, 'docs/trade-history/standalone.md'), 'utf8'));
const cleanUp = new AsyncDisposableStack();
const cwd = mkdtempSync(join(tmpdir(), 'sluice-standalone-'));
let [url, env, ports]: [string, NodeJS.ProcessEnv, number[]] = ['', {}, []];
const running = new Map<string, { kill(): Promise<void>; start(): void }>();

function commandsOf(heading: string): string {
  const text = snippets.flatMap((one) => (one.section === heading ? one.text : [])).join('\n');
  return text
    .replaceAll('8082', `${ports[0]}`)
    .replaceAll('8083', `${ports[1]}`)
    .replaceAll('npx sluice-history', `node --max-old-space-size=256 ${programPath('trade-history')}`)
    .replaceAll('npx sluice-orderbook', `node ${programPath('order-book')}`);
}

const shell = (script: string) => run('bash', ['-eo', 'pipefail', '-c', script], { env, cwd });
const request = async (path: string, init: RequestInit & { headers?: object } = {}) =>
  fetch(`${url}${path}`, { ...init, headers: { 'sluice-account': 'alice', ...init.headers } });
const get = async (path: string, headers = {}): Promise<ReturnType<typeof JSON.parse>> =>
  (await request(path, { headers })).json();

async function place(account: string, order: object): Promise<string> {
  const body = JSON.stringify({ symbol: 'BTC-EUR', side: 'buy', price: '100.00', quantity: '0.0001', ...order });
  const response = await request('/v1/orders', {
    method: 'POST',
    body,
    headers: { 'content-type': 'application/json', 'sluice-account': account },
  });
  expect(response.status, await response.text()).toBe(201);
  return response.headers.get('sluice-sequence') ?? '';
}

async function startProcesses(heading: string): Promise<void> {
  const lines = commandsOf(heading).replaceAll('\\\n', '').split('\n');
  await shell(lines.filter((line) => !line.endsWith('&')).join('\n'));
  for (const line of lines.filter((one) => one.endsWith('&'))) {
    const launch = () => spawn('bash', ['-c', `exec ${line.slice(0, -1)}`], { env, cwd, stdio: 'ignore' });
    let child = launch();
    const kill = async () => void (child.kill('SIGKILL') && (await once(child, 'exit')));
    running.set(/ingest|serve/.exec(line)?.[0] ?? 'book', { kill, start: () => (child = launch()) });
    cleanUp.defer(kill);
  }
}

beforeAll(async () => {
  await installClients();
  const [postgres, redis] = [await startPostgres(), await startRedis()];
  for (const server of [postgres, redis]) cleanUp.defer(() => server.stop());
  ports = await freePorts(2);
  url = `http://127.0.0.1:${ports[0]}`;
  env = {
    ...process.env,
    POSTGRES_URL: `${postgres.url}/postgres?user=sluice`,
    BROKER_URL: redis.url,
    SLUICE_PUBLISH_KEEP: '4096',
  };
  await startProcesses('Start the processes');
  await eventually('the history is served', patience, async () => (await get('/v1/history/positions')).asOf);
}, 600_000);
afterAll(async () => {
  await cleanUp.disposeAsync();
  rmSync(cwd, { recursive: true });
});

test('a standalone book and its history serve account routes under one address', async () => {
  expect(JSON.parse(await shell(commandsOf('Trade, and read your own fills')))).toMatchObject({
    positions: [{ symbol: 'BTC-EUR', quantity: '0.5000' }],
    complete: true,
  });
});

test('unmodified ccxt needs one base URL, and its ticker has a bid and an ask', async () => {
  const client = ccxtBinance(new URL(url).host);
  await place('bob', { price: '99.00' });
  await place('bob', { side: 'sell', price: '101.00', quantity: '2' });
  await client.createOrder('BTC/EUR', 'limit', 'buy', 1, 101);
  await expect.poll(() => client.fetchMyTrades('BTC/EUR')).toMatchObject([{ price: 101, amount: 1 }]);
  expect(await client.fetchTicker('BTC/EUR')).toMatchObject({ bid: 99, ask: 101, last: 101 });
  await client.createOrder('BTC/EUR', 'limit', 'buy', 1, 101);
});

test('an unknown symbol is an error, and a listed one without trades is not', async () => {
  for (const path of ['/v1/orders', '/v1/history/orders']) {
    expect(await get(`${path}?symbol=btc-eur`)).toMatchObject({ code: 'SLUICE_UNKNOWN_SYMBOL' });
    expect(await get(`${path}?symbol=ETH-EUR`)).toMatchObject({ orders: [] });
  }
});

test('streams and routes reach beyond the 1,000 trades that the book retains', async () => {
  const terms = { symbol: 'ETH-EUR', price: '10.00', quantity: '1.1' };
  await place('erin', { ...terms, side: 'sell', displayQuantity: '0.001' });
  await get('/v1/history/status', { 'sluice-min-sequence': await place('frank', terms) });
  const socket = new WebSocket(`${url.replace('http', 'ws')}/ws/etheur@ticker`);
  const [{ data }] = await once(socket, 'message');
  socket.close();
  expect(JSON.parse(data)).toMatchObject({ n: 1_100, v: '1.10000000' });
  const { restAPI: api } = new (load('@binance/spot').Spot)({ configurationRestAPI: { basePath: url } });
  expect(await (await api.avgPrice({ symbol: 'ETHEUR' })).data()).toMatchObject({ price: '10.00000000' });
  const [candle] = await (await api.uiKlines({ symbol: 'ETHEUR', interval: '1m' })).data();
  expect(candle[8]).toBe(1_100);
});

test('orders that were acknowledged right before a SIGKILL reach the history once', async () => {
  await running.get('ingest')?.kill();
  await place('carol', { side: 'sell', quantity: '0.0100' });
  const sequences = await Promise.all(Array.from({ length: 100 }, () => place('dave', {})));
  await running.get('book')?.kill();
  for (const name of ['book', 'ingest']) running.get(name)?.start();
  const headers = { 'sluice-account': 'dave', 'sluice-min-sequence': `${Math.max(...sequences.map(Number))}` };
  await expect
    .poll(() => get('/v1/history/fills?limit=1000', headers).catch(String), { timeout: 90_000 })
    .toHaveProperty('fills.length', 100);
});

test("one account's 101,000 IOC orders do not make another's filled order unknown", {
  tags: LONG_TAG,
  timeout: 600_000,
}, async () => {
  const [{ id }] = (await get('/v1/history/orders')).orders;
  const flood = async (lane: number) => {
    for (let sent = 0; sent < 1_010; sent++) await place(`flood-${lane}`, { price: '1.00', timeInForce: 'IOC' });
  };
  await Promise.all(Array.from({ length: 100 }, (_, lane) => flood(lane)));
  expect(await get('/v1/orders?status=filled')).toEqual({ orders: [] });
  await expect.poll(() => get(`/v1/orders/${id}`)).toMatchObject({ id, status: 'filled' });
  for (const key of [`orderId=${id}`, 'origClientOrderId=first'])
    expect(await get(`/api/v3/order?symbol=BTCEUR&${key}`)).toMatchObject({ orderId: Number(id), status: 'FILLED' });
  expect(await get(`/api/v3/order?symbol=BTCEUR&orderId=${id}`, { 'sluice-account': 'bob' })).toMatchObject({
    code: -2013,
  });
});

test('ten icebergs of 100,000 portions fit in a heap of 256 MB, from the stream and from backups', {
  tags: LONG_TAG,
  timeout: 1_800_000,
}, async () => {
  for (let count = 0; count < 10; count++)
    await place(`iceberg-${count}`, { side: 'sell', quantity: '10', displayQuantity: '0.0001' });
  const sequence = Number(await place('whale', { quantity: '100' }));
  const database = [`--database=${env.POSTGRES_URL}`, '--schema=rebuilt'];
  const backups = [`--backup-target=${join(cwd, 'backups')}`, '--book=standalone/book', '--admin-port'];
  const ingest = await startHistory('ingest', () => [...database, ...backups], ['--max-old-space-size=256']);
  const rebuilt = await startHistory('serve', () => [...database, '--allow-anonymous', '--port']);
  for (const server of [ingest, rebuilt]) cleanUp.defer(() => server.stop());
  for (const api of [{ ...rebuilt, url }, rebuilt]) {
    // Ingesting a million trades twice takes five minutes on two idle cores.
    await untilIngested({ api }, sequence, 1_200_000);
    expect(await read(api, 'positions', 'whale')).toMatchObject({ positions: [{ bought: '100.0000' }] });
  }
});

test("the book's backups restore to a new data directory", async () => {
  const { sequence } = await get('/v1/status');
  const restore = `node ${join(root, 'bin/sluice-orderbook.js')} backups restore --target backups --namespace standalone --book book --to-sequence ${sequence} --data`;
  await expect
    .poll(() => shell(`${restore} restored`).catch(String), { timeout: 90_000, interval: 1_000 })
    .toContain(`commands up to ${sequence}`);
  await expect(shell(`${restore} data`)).rejects.toThrow('already exists');
});

test('the book reports a history that is down, and keeps trading', async () => {
  await running.get('serve')?.kill();
  expect(await get('/v1/history/fills')).toMatchObject({ code: 'SLUICE_HISTORY_UNREACHABLE' });
  expect(await get('/api/v3/myTrades?symbol=BTCEUR')).toMatchObject({ code: -1001 });
  await place('alice', { price: '1.00' });
});

test('with authentication, a token reads its own fills and no others, also from the history itself', async () => {
  const issuer = fastify().get('/keys', async () => ('jwks' in auth.jwt ? auth.jwt.jwks : {}));
  const keys = `${await issuer.listen({ host: '127.0.0.1', port: 0 })}/keys`;
  cleanUp.defer(() => issuer.close());
  env = { ...env, ISSUER: auth.jwt.issuer, AUDIENCE: auth.jwt.audience, SLUICE_AUTH_JWKS_URL: keys };
  await running.get('book')?.kill();
  await startProcesses('Authentication');
  const fillsOf = (sub: string) => get('/v1/history/fills', bearer({ sub })).then(({ fills }) => fills.length);
  await expect.poll(() => fillsOf('alice'), { timeout: 90_000 }).toBeGreaterThan(0);
  // Every request of this file names alice in a header.
  expect(await fillsOf('mallory')).toBe(0);
  expect(await get('/v1/history/trades?symbol=BTC-EUR')).toHaveProperty('trades');
  const direct = await fetch(`http://127.0.0.1:${ports[1]}/v1/history/fills`, {
    headers: { 'sluice-account': 'alice' },
  });
  expect(direct.status).toBe(401);
});
