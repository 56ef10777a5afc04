import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { freePorts } from '../../../test-harness/control-plane/free-ports.ts';
import { type BookService, type BookServiceOptions, startBook } from './book-service.ts';
import { parseSymbols } from './symbols.ts';

let folder = '';
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'sluice-book-service-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

function start(tickSize: string, more: Partial<BookServiceOptions> = {}): Promise<BookService> {
  return startBook({
    version: 'test',
    clock: systemClock,
    log: createLogger('test', 'silent'),
    config: {
      symbols: [{ name: 'BTC-EUR', tickSize, lotSize: '0.0001' }],
      limits: { maxOrdersPerAccount: 100, ordersPerSecondPerAccount: 100 },
    },
    store: { directory: join(folder, 'data') },
    host: '127.0.0.1',
    port: 0,
    adminPort: 0,
    maxPending: 100,
    maxOpenOrders: 100,
    auth: undefined,
    ...more,
  });
}

async function stop({ stopSteps }: BookService): Promise<void> {
  for (const { run } of stopSteps) await run();
}

it('a failed start releases the directory and every port', async () => {
  const [adminPort = 0, port = 0] = await freePorts(2);
  const ports = { adminPort, binary: { port } };
  await stop(await start('0.01', ports));
  await expect(start('0.05', ports)).rejects.toMatchObject({ code: 'SLUICE_SYMBOL_CHANGED' });
  // With both protocols on one port, the second listener fails after everything else has started.
  await expect(start('0.01', { ...ports, port })).rejects.toMatchObject({ code: 'EADDRINUSE' });
  const again = await start('0.01', ports);
  expect(again.adminPort).toBe(ports.adminPort);
  await stop(again);
});

it('a file journal does not start empty on a volume with a replicated log, but an existing one continues', async () => {
  const volume = join(folder, 'volume');
  await stop(await start('0.01', { store: { directory: join(volume, 'existing') } }));
  mkdirSync(join(volume, 'log'));
  writeFileSync(join(volume, 'log/member.json'), '{}');
  await expect(start('0.01', { store: { directory: join(volume, 'book') } })).rejects.toMatchObject({
    code: 'SLUICE_VOLUME_REPLICATED',
    message: expect.stringContaining('Set spec.journal.type to Replicated'),
  });
  await stop(await start('0.01', { store: { directory: join(volume, 'existing') } }));
});

it('stops its components in reverse start order', async () => {
  const service = await start('0.01', { binary: { port: 0 } });
  const names = service.stopSteps.map(({ name }) => name);
  expect(names).toEqual(['binary port', 'orders', 'service', 'publisher', 'store', 'admin', 'certificate']);
  await stop(service);
});

it('journals the limits of many accounts in a few group commits, within maxPending', async () => {
  const accounts = new Map(Array.from({ length: 1_000 }, (_, index) => [`account-${index}`, { maxOrders: 5 }]));
  const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }];
  const config = { symbols, accounts, limits: { maxOrdersPerAccount: 100, ordersPerSecondPerAccount: 100 } };
  const service = await start('0.01', { config, store: { directory: join(folder, 'accounts') } });
  const metrics = await (await fetch(`http://127.0.0.1:${service.adminPort}/metrics`)).text();
  expect(service.store.exchange.risk.maxOrders.size).toBe(1_000);
  await stop(service);
  expect(/_commit_commands_count (\d+)/.exec(metrics)?.[1]).toBe('11');
});

it('delisting cancels the orders of a symbol, keeps its history, and frees one of the 256 places', async () => {
  const store = { directory: join(folder, 'delisting'), snapshotEvery: 1 };
  const startWith = (first: number, delistedSymbols: string[]) => {
    const symbols = Array.from({ length: 256 }, (_, n) => ({ name: `S${first + n}-EUR`, tickSize: '1', lotSize: '1' }));
    return start('1', { config: parseSymbols(JSON.stringify({ symbols, delistedSymbols })), store });
  };
  const call = async ({ address }: BookService, path: string, order?: object) => {
    const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(order) };
    return (await fetch(`${address}/v1/${path}`, order && post)).json() as Promise<Record<string, unknown>>;
  };
  const bid = { symbol: 'S0-EUR', side: 'buy', price: '5', quantity: '2' };
  const before = await startWith(0, []);
  const resting = await call(before, 'orders', bid);
  expect(await call(before, 'orders', { ...bid, side: 'sell', quantity: '1' })).toMatchObject({ status: 'filled' });
  await call(before, 'orders', { ...bid, stopPrice: '9' });
  await call(before, 'orders', { ...bid, symbol: 'S1-EUR' });
  expect(before.store.exchange.orders.open).toBe(3);
  await stop(before);
  for (const open of [2, 3]) {
    const after = await startWith(1, ['S0-EUR']);
    expect(await call(after, `orders/${resting.id}`)).toMatchObject({ status: 'cancelled', filled: '1' });
    expect(JSON.stringify(await call(after, 'trades?symbol=S0-EUR'))).toContain('"price":"5"');
    expect(await call(after, 'orders', bid)).toMatchObject({ code: 'SLUICE_UNKNOWN_SYMBOL' });
    expect(await call(after, 'orders', { ...bid, symbol: 'S256-EUR' })).toMatchObject({ symbol: 'S256-EUR' });
    expect(after.store.exchange.orders.open).toBe(open);
    await stop(after);
  }
});
