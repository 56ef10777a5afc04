import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { seededRandom } from '@sluice/runtime/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createBook, depthOf, randomOrders } from '../../../workloads/order-book/api/streams/testing/random-orders.ts';
import { pythonWith } from '../../python-env.ts';
import { LONG_TAG } from '../../tier.ts';

// Tests unmodified clients from PyPI. Two of them name their package `binance`, so they need separate Python
// environments.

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

test('binance-connector places, reads, replaces, streams and cancels orders', { timeout: 90_000 }, () => {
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

test('ccxt reads the cost and average price of an order through both compatibility APIs', { timeout: 90_000 }, () => {
  // One order buys 1 at 100 and is filled for 0.4. Another has a limit of 100 and buys 0.4 at 90.
  const order = { status: 'open', filled: 0.4, cost: 40, average: 100, listed: true, better: [36, 90] };
  expect(run(python.clients, 'ccxt_orders.py')).toEqual({ binance: order, coinbaseexchange: order });
});

test('the DepthCacheManager of python-binance has the current price levels and no stale ones', {
  tags: LONG_TAG,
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

/** Returns a function that reads the child's next output line as JSON, and rejects if the child exits without one. */
function linesOf(child: ChildProcess): () => Promise<unknown> {
  if (child.stdout === null) throw new Error('the program has no stdout');
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  return async () => {
    const { value, done } = await lines.next();
    if (done === true) throw new Error('the program exited');
    return JSON.parse(value);
  };
}
