import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { seededRandom } from '@sluice/runtime/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { pythonWith } from '../../../hack/python-env.ts';
import { createBook, depthOf, randomOrders } from '../../order-book/api/streams/testing/random-orders.ts';

// Clients of PyPI as their authors publish them. Two of them call their package `binance`: each has an environment of its own.

const folder = join(import.meta.dirname, 'python');
const book = createBook();
let python: { readonly connector: string; readonly clients: string };

beforeAll(async () => {
  python = {
    connector: pythonWith(join(folder, 'connector.txt')),
    clients: pythonWith(join(folder, 'clients.txt')),
  };
  await book.start();
}, 300_000);
afterAll(() => book.remove());

const run = (interpreter: string, script: string): unknown =>
  JSON.parse(execFileSync(interpreter, [join(folder, script), book.host], { encoding: 'utf8', timeout: 60_000 }));

test('binance-connector places, reads, changes, follows and cancels orders', { timeout: 90_000 }, () => {
  expect(run(python.connector, 'connector.py')).toEqual({
    tested: {},
    seen: '0.50000000',
    read: 'NEW',
    open: 1,
    replaced: ['SUCCESS', 'SUCCESS'],
    gone: '0.00000000',
    rejected: [400, -1013],
    cancelled: ['CANCELED'],
  });
});

test('ccxt knows what an order cost and its average price, in both shapes', { timeout: 90_000 }, () => {
  // 1 at 100, 0.4 sold into it; 0.4 bought at 90 under a limit of 100.
  const order = { status: 'open', filled: 0.4, cost: 40, average: 100, listed: true, better: [36, 90] };
  expect(run(python.clients, 'ccxt_orders.py')).toEqual({ binance: order, coinbaseexchange: order });
});

test('the DepthCacheManager of python-binance holds the levels of the book, and none that are gone', {
  timeout: 90_000,
}, async () => {
  const child = spawn(python.clients, [join(folder, 'depth_cache.py'), book.host], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  try {
    const lines = linesOf(child);
    expect(await lines()).toEqual({ read: 'NEW' });
    await randomOrders(book, 1_000, seededRandom(11));
    const last = { symbol: 'BTC-EUR', side: 'buy', price: '1.00', quantity: '0.0001' };
    const headers = { 'content-type': 'application/json', 'sluice-account': 'flow' };
    await fetch(`${book.url}/v1/orders`, { method: 'POST', headers, body: JSON.stringify(last) });
    const found = await lines();
    const { bids, asks } = await depthOf(book);
    expect(bids.length).toBeGreaterThan(20);
    expect(found).toEqual({ bids, asks });
  } finally {
    child.kill();
  }
});

/** Reads the next line as JSON; rejects when the program ends without one. */
function linesOf(child: ChildProcess): () => Promise<unknown> {
  if (child.stdout === null) throw new Error('a program without an output');
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return async () => {
    const { value, done } = await lines.next();
    if (done === true) throw new Error('the program ended');
    return JSON.parse(value);
  };
}
