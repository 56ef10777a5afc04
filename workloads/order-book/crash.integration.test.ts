import { readdirSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { runOrderLoad } from '../../test-harness/order-book-verification/load/run-order-load.ts';
import { byTier } from '../../test-harness/tier.ts';
import { BookProcess, type BookProcessOptions } from './testing/book-process.ts';

const books: BookProcess[] = [];

function createBook(options?: BookProcessOptions): BookProcess {
  const book = new BookProcess(options);
  books.push(book);
  return book;
}

afterEach(async () => {
  for (const book of books.splice(0)) await book.remove();
});

it('repeated SIGKILL under load neither loses nor duplicates an acknowledged order', async () => {
  const book = createBook();
  await book.start();
  const acknowledged: { readonly id: string; readonly clientOrderId: string; readonly account: string }[] = [];
  const { aim, kills } = byTier({ short: { aim: 900, kills: 2 }, long: { aim: 1_500, kills: 4 } });
  const controller = new AbortController();
  const load = runOrderLoad({
    url: book.url,
    commands: 1_000_000,
    connections: 16,
    run: 'crash',
    signal: controller.signal,
    onAcknowledged: (order) => {
      acknowledged.push(order);
      if (acknowledged.length === aim) controller.abort();
    },
  });
  for (let kill = 1; kill <= kills; kill++) {
    await expect
      .poll(() => acknowledged.length, { timeout: 60_000, interval: 5 })
      .toBeGreaterThan((kill * aim) / (kills + 1));
    await book.end('SIGKILL');
    await book.start();
  }
  const figures = await load;
  expect(figures.failed).toBeLessThanOrEqual(16);
  expect(acknowledged.length).toBeGreaterThanOrEqual(aim);

  expect(new Set(acknowledged.map(({ id }) => id)).size).toBe(acknowledged.length);
  for (let from = 0; from < acknowledged.length; from += 100) {
    const part = acknowledged.slice(from, from + 100);
    const orders = await Promise.all(part.map(({ id, account }) => book.get(`/v1/orders/${id}`, account)));
    expect(orders.map((order) => ({ id: order?.id, clientOrderId: order?.clientOrderId }))).toEqual(
      part.map(({ id, clientOrderId }) => ({ id, clientOrderId })),
    );
  }

  // Trade sequence numbers are consecutive, which shows that no trade is duplicated or missing.
  const { trades } = (await book.get('/v1/trades?symbol=BTC-EUR&limit=1000')) as {
    trades: { sequence: string }[];
  };
  const newest = Number(trades[0]?.sequence);
  expect(trades.map(({ sequence }) => Number(sequence))).toEqual(trades.map((_, index) => newest - index));

  const depth = await book.get('/v1/depth?symbol=BTC-EUR&limit=5000');
  expect(await book.end('SIGTERM')).toMatchObject({ code: 0 });
  await book.start();
  expect(await book.get('/v1/depth?symbol=BTC-EUR&limit=5000')).toEqual(depth);
}, 180_000);

it('a second process cannot use the same data directory, and reports why', async () => {
  const first = createBook();
  await first.start();
  await expect(createBook({ data: first.data }).start()).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/^SLUICE_DIRECTORY_IN_USE: .* in use by another process.*\n$/),
  });
}, 30_000);

it('a port in use causes a one-line error and exit code 1, and creates no data directory', async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const book = createBook({ port });
  await expect(book.start()).rejects.toMatchObject({
    code: 1,
    stderr: `Port ${port} on 127.0.0.1 is in use: stop the process that is using it, or choose another port.\n`,
  });
  server.close();
  expect(readdirSync(book.folder)).toEqual(['symbols.yaml']);
}, 30_000);

it.each([
  ['symbols: []', 'symbols must NOT have fewer than 1 items'],
  ['symbols: [{name: A, tickSize: -0.01, lotSize: "1"}]', 'symbols[0].tickSize must be a positive decimal number'],
  ['symbols: [{name: a, tickSize: "1", lotSize: "1"}]', 'symbols[0].name must be'],
  [
    'symbols: [{name: A, tickSize: "1", lotSize: "1"}, {name: A, tickSize: "1", lotSize: "1"}]',
    'symbols[1].name A is listed twice',
  ],
  ['symbols: [{name: A, tickSize: "1", lotSize: "1", fee: 1}]', 'symbols[0].fee is an unknown field'],
  ['symbols: [{name: A, tickSize: "0", lotSize: "1"}]', 'symbols[0].tickSize must be'],
  [
    'symbols: [{name: A, tickSize: "1", lotSize: "1"}]\nlimits: {maxOrdersPerAccount: 0}',
    'limits.maxOrdersPerAccount must be',
  ],
  ['symbols: [', '--symbols'],
])(
  'the invalid symbols file %j causes a one-line error and exit code 2, and creates no data directory',
  async (text, message) => {
    const book = createBook({ symbols: text });
    const ended = expect.objectContaining({ code: 2, stderr: expect.stringContaining(message) });
    await expect(book.start()).rejects.toEqual(ended);
    expect(book.stderr.trim()).not.toContain('\n');
    expect(readdirSync(book.folder)).toEqual(['symbols.yaml']);
  },
  30_000,
);

it('a changed tick or lot size causes a one-line error and exit code 1, and the original file still works', async () => {
  const good = 'symbols: [{name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001"}]';
  const book = createBook({ symbols: good });
  await book.start();
  await book.end('SIGTERM');
  book.writeSymbols(good.replace('0.01', '0.05'));
  await expect(book.start()).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/^SLUICE_SYMBOL_CHANGED: Symbol BTC-EUR has tickSize 0.01 .*\n$/),
  });
  book.writeSymbols(good);
  await book.start();
}, 30_000);
