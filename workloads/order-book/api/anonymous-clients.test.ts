import { once } from 'node:events';
import { VirtualClock } from '@sluice/runtime/testing';
import { fastify } from 'fastify';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { startSecuredBook } from './keys/testing/secured-book.ts';
import { binance, createKey, send, signatureOf } from './keys/testing/signing.ts';
import { bearer } from './rest/testing/tokens.ts';
import { CONNECTION_LIMITS } from './streams/connection.ts';
import { opened, upgrade } from './streams/testing/upgrade.ts';

// Anonymous clients of a secured book use up each kind of capacity, and an authenticated client is still served.

const { connectionsPerAddress } = CONNECTION_LIMITS;
const alice = bearer({ sub: 'alice', exp: Math.floor(Date.now() / 1_000) + 3_600 });

async function open(url: string, headers?: Record<string, string>): Promise<WebSocket> {
  const socket = await opened(url, headers);
  onTestFinished(() => socket.terminate());
  return socket;
}

async function call(socket: WebSocket, method: string, params = {}): Promise<number> {
  socket.send(JSON.stringify({ id: 1, method, params }));
  const [data] = await once(socket, 'message');
  return JSON.parse(String(data)).status;
}

async function inBatches<T>(count: number, create: () => Promise<T>): Promise<T[]> {
  const all: T[] = [];
  while (all.length < count) all.push(...(await Promise.all(Array.from({ length: 50 }, create))));
  return all;
}

test('anonymous viewers at their limit leave every private stream to a customer', async () => {
  const { address } = await startSecuredBook({ publicMarketData: true });
  const viewers = await inBatches(connectionsPerAddress, () => open(`${address}/ws/btceur@trade`));
  expect(await upgrade(`${address}/ws/btceur@trade`)).toMatchObject({ status: 503 });
  // These can ping without credentials, which counts as using the connection.
  await inBatches(connectionsPerAddress, async () => call(await open(`${address}/ws-api/v3`), 'ping'));

  const key = await createKey(address, 'hmac');
  const session = await open(`${address}/ws-api/v3`);
  const params = { apiKey: key.id, timestamp: Date.now() };
  const signature = signatureOf(key, `apiKey=${key.id}&timestamp=${params.timestamp}`);
  expect(await call(session, 'userDataStream.subscribe.signature', { ...params, signature })).toBe(200);
  const { listenKey } = (await binance(address, key, 'POST userDataStream', '')).body;
  await open(`${address}/ws/${listenKey}`);
  await open(`${address}/v1/stream`, alice);
  await open(`${address}/ws/btceur@trade`, { 'x-mbx-apikey': key.id });
  expect([session, ...viewers].filter(({ readyState }) => readyState !== WebSocket.OPEN)).toEqual([]);
}, 60_000);

test("anonymous requests that wait for the history or for a sequence number leave room for a customer's", async () => {
  const history = fastify({ forceCloseConnections: true });
  const { promise: released, resolve: release } = Promise.withResolvers<object>();
  history.get('/v1/history/trades', () => released);
  history.get('/v1/history/fills', async () => ({ fills: [] }));
  const url = new URL(await history.listen({ host: '127.0.0.1', port: 0 }));
  onTestFinished(() => history.close());
  const clock = new VirtualClock();
  const { address } = await startSecuredBook({ publicMarketData: true, history: { url }, clock });
  // One request more than the limit of 256, so the only response is the refusal.
  const crowd = (path: string, headers = {}) => Array.from({ length: 257 }, () => send(address + path, { headers }));

  const forwarded = crowd('/v1/history/trades');
  expect((await Promise.race(forwarded)).body.code).toBe('SLUICE_HISTORY_UNREACHABLE');
  const waiting = crowd('/v1/symbols', { 'sluice-min-sequence': '1000' });
  expect((await Promise.race(waiting)).body.code).toBe('SLUICE_MEMBER_BEHIND');
  expect((await send(`${address}/v1/history/fills`, { headers: alice })).body).toEqual({ fills: [] });
  release({});
  await clock.advance(2_000);
  await Promise.all([...forwarded, ...waiting]);
});
