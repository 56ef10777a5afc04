import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterEach, expect, test } from 'vitest';
import { BookProcess } from '../../workloads/order-book/testing/book-process.ts';
import { OrderBookClient } from './client.ts';

let stops: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  await Promise.all(stops.map((stop) => stop()));
  stops = [];
});

async function startBook(): Promise<BookProcess> {
  const book = new BookProcess();
  stops.push(() => book.remove());
  await book.start();
  return book;
}

type Handler = (request: IncomingMessage, response: ServerResponse, body: string) => void | Promise<void>;

/** Starts a proxy between the client and the order book. `handler` simulates network faults. */
async function startBetween(handler: Handler): Promise<string> {
  const server: Server = createServer(async (request, response) => handler(request, response, await text(request)));
  stops.push(async () => {
    server.closeAllConnections();
    server.close();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const order = { symbol: 'BTC-EUR', side: 'buy', price: '100.00', quantity: '0.0010' } as const;

test('places, amends, finds and cancels orders', async () => {
  const { url } = await startBook();
  const client = new OrderBookClient({ addresses: url, account: 'alice' });
  const placed = await client.place(order);
  expect(placed).toMatchObject({ ...order, status: 'open', fills: [] });
  expect(await client.orderOf(placed.clientOrderId ?? '')).toMatchObject({ id: placed.id });
  expect(await client.replace(placed.id, { price: '99.00' })).toMatchObject({ price: '99.00' });
  expect(await client.openOrders({ symbol: 'BTC-EUR' })).toHaveLength(1);
  expect((await client.depth('BTC-EUR')).bids).toEqual([['99.00', '0.0010']]);
  expect(await client.cancel(placed.id)).toMatchObject({ status: 'cancelled' });
  expect(await client.trades('BTC-EUR')).toEqual([]);
  await expect(client.place({ ...order, price: '0' })).rejects.toMatchObject({
    code: 'SLUICE_INVALID_PRICE',
    status: 400,
  });
  await expect(client.cancel(placed.id)).rejects.toMatchObject({ code: 'SLUICE_ORDER_CLOSED' });
});

test('retries after a lost response without placing a second order', async () => {
  const { url } = await startBook();
  let lost = 0;
  // Drop the first response to each write, after the order book has applied it.
  const seen = new Set<string>();
  const between = await startBetween(async ({ method = '', url: path = '' }, response, body) => {
    const upstream = await fetch(`${url}${path}`, {
      method,
      headers: { 'content-type': 'application/json' },
      ...(body !== '' && { body }),
    });
    const key = `${method} ${path} ${body}`;
    if (method !== 'GET' && !seen.has(key)) {
      seen.add(key);
      lost++;
      response.destroy();
      return;
    }
    response.writeHead(upstream.status, { 'content-type': 'application/json' }).end(await upstream.text());
  });
  const client = new OrderBookClient({ addresses: between });
  const placed = await Promise.all(Array.from({ length: 20 }, () => client.place(order)));
  expect(new Set(placed.map(({ id }) => id)).size).toBe(20);
  expect(await client.openOrders()).toHaveLength(20);
  const [first, second] = placed;
  expect(await client.replace(first?.id ?? '', { quantity: '0.002' })).toMatchObject({ quantity: '0.0020' });
  expect(await client.cancel(second?.id ?? '')).toMatchObject({ status: 'cancelled' });
  expect(lost).toBe(22);
});

test('retries when a response is cut off after its headers', async () => {
  const sent: string[] = [];
  const between = await startBetween((_request, response, body) => {
    if (sent.push(body) === 1) response.write('{"id":', () => response.socket?.end());
    else response.end('{"id":"7"}');
  });
  expect(await new OrderBookClient({ addresses: between }).place(order)).toEqual({ id: '7' });
  expect(sent).toEqual([sent[0], sent[0]]);
});

test('fails over to another address when one rejects the order, and eventually gives up', async () => {
  const { url } = await startBook();
  const follower = await startBetween((_request, response) => {
    const body = { code: 'SLUICE_NOT_LEADER', detail: 'Another member leads.' };
    response.writeHead(503, { 'content-type': 'application/problem+json' }).end(JSON.stringify(body));
  });
  const client = new OrderBookClient({ addresses: [follower, url] });
  expect((await client.place(order)).status).toBe('open');
  const impatient = { retryTimeoutMs: 200, timeoutMs: 60_000 };
  await expect(new OrderBookClient({ addresses: follower, ...impatient }).place(order)).rejects.toMatchObject({
    code: 'SLUICE_NOT_LEADER',
    status: 503,
  });
  await expect(
    new OrderBookClient({ addresses: 'http://127.0.0.1:9', ...impatient }).place(order),
  ).rejects.toMatchObject({
    code: 'SLUICE_UNREACHABLE',
    status: 0,
  });
});

test('concurrent calls that fail all move to the next address', async () => {
  const asked: string[] = [];
  const fetch = async (url: string): Promise<Response> => {
    asked.push(new URL(url).host);
    return new Response('{}', { status: url.includes('dead') ? 503 : 200 });
  };
  const client = new OrderBookClient({ addresses: ['http://dead', 'http://alive'], fetch });
  await Promise.all([client.place(order), client.place(order)]);
  expect(asked).toEqual(['dead', 'dead', 'alive', 'alive']);
});

test('a call that gives up does not report a definite rejection if the order may have been placed', async () => {
  const codes = ['SLUICE_OUTCOME_UNKNOWN'];
  const fetch = async () => Response.json({ code: codes.pop() ?? 'SLUICE_NOT_LEADER' }, { status: 503 });
  const client = new OrderBookClient({ addresses: 'http://spot', retryTimeoutMs: 200, fetch });
  await expect(client.place(order)).rejects.toMatchObject({ code: 'SLUICE_OUTCOME_UNKNOWN' });
});

test('session reads send the highest sequence number seen, which another client can reuse', async () => {
  const asked: (string | undefined)[] = [];
  const between = await startBetween((request, response) => {
    asked.push(request.headers['sluice-min-sequence']?.toString());
    response.setHeader('sluice-sequence', String(asked.length * 10));
    response.setHeader('content-type', 'application/json');
    response.end('{"orders":[]}');
  });
  const client = new OrderBookClient({ addresses: between, consistency: 'session' });
  await client.orderOf('a');
  await client.place(order);
  await client.orderOf('b');
  const { sequence } = client;
  await new OrderBookClient({ addresses: between, consistency: 'session', sequence }).orderOf('c');
  await new OrderBookClient({ addresses: between, sequence }).orderOf('d');
  expect(asked).toEqual(['0', undefined, '20', '30', undefined]);
});
