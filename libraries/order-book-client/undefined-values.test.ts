import type { Fetch } from '@sluice/http-client';
import { expect, onTestFinished, test, vi } from 'vitest';
import { OrderBookClient, type OrderBookClientOptions } from './client.ts';

/** A client whose first `lostResponses` requests get no response. */
function setUp(lostResponses: number, options: object = {}) {
  const requests: { url: string; body: { clientOrderId?: string } }[] = [];
  const fetch: Fetch = async (url, { body = '{}' }) => {
    if (requests.push({ url, body: JSON.parse(body) }) <= lostResponses) throw new Error('connection reset');
    return Response.json({ orders: [] });
  };
  const all: OrderBookClientOptions = { addresses: 'http://book.invalid', fetch, ...options };
  return { requests, client: new OrderBookClient(all) };
}

test('clientOrderId: undefined gets a generated ID that the retry repeats', async () => {
  const { requests, client } = setUp(1);
  await client.place({ symbol: 'BTC-EUR', side: 'buy', price: '1', quantity: '1', clientOrderId: undefined });
  const [first, second] = requests.map(({ body }) => body.clientOrderId);
  expect(first).toEqual(expect.any(String));
  expect(second).toBe(first);
});

test('undefined filters are left out of the query', async () => {
  const { requests, client } = setUp(0);
  await client.openOrders({ symbol: undefined, after: undefined });
  await client.openOrders({ symbol: 'BTC-EUR', after: undefined });
  expect(requests.map(({ url }) => new URL(url).search)).toEqual(['?limit=1000', '?symbol=BTC-EUR&limit=1000']);
});

test('timeoutMs: undefined keeps the default of the order book client', async () => {
  const timeout = vi.spyOn(AbortSignal, 'timeout');
  onTestFinished(() => timeout.mockRestore());
  await setUp(0, { timeoutMs: undefined }).client.openOrders();
  expect(timeout).toHaveBeenCalledExactlyOnceWith(2_000);
});
