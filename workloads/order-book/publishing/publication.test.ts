import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Worker } from 'node:worker_threads';
import { createRateLimit } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger, createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { Admission } from '../admission/admission.ts';
import { createOrderGateway } from '../admission/order-gateway.ts';
import { listing, place } from '../exchange/testing/command-flow.ts';
import { Sequencer } from '../log/sequencer.ts';
import { Store } from '../log/store.ts';
import { orderBookMetrics } from '../metrics.ts';
import { Publication } from './publication.ts';
import { TRADE_BYTES } from './trade-record.ts';

const log = createLogger('test', 'silent');
let directory = '';

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'sluice-publication-'));
});
afterEach(() => rmSync(directory, { recursive: true }));

/** Opens an order book whose broker is unreachable and whose outbox is limited to ten trades. */
async function openBook({ clock = systemClock, isFollower = false } = {}) {
  const registry = createRegistry();
  const publication = new Publication({
    clock,
    log,
    registry,
    directory,
    target: {
      url: 'nats://127.0.0.1:1',
      subject: 'trades',
      credentialsFile: undefined,
      caFile: undefined,
      replicas: 1,
      maxBytes: 1e6,
      maxTrades: 1e4,
    },
    maxOutboxBytes: TRADE_BYTES * 10,
    keepBytes: 0,
  });
  const store = await Store.start({ directory, log, ...publication.hooks });
  const { exchange } = store;
  const sequencer = new Sequencer({ exchange, log: store.log, maxPending: 100 });
  await publication.start(sequencer);
  if (isFollower) publication.follow(exchange);
  if (exchange.sequence === 0) for (const command of listing) await sequencer.submit(command);
  if (!isFollower) await publication.lead(exchange);
  const admission = new Admission({
    clock: systemClock,
    exchange,
    sequencer,
    listed: new Set(['BTC-EUR']),
    rateLimit: createRateLimit(systemClock, 1_000_000),
    maxOpenOrders: 1_000,
    rejection: () => publication.rejection(),
    metrics: createMetrics(orderBookMetrics, registry),
  });
  const gateway = createOrderGateway(admission);
  const close = async (): Promise<void> => {
    await sequencer.stop();
    await publication.stop();
    await store.close();
    await publication.close();
  };
  return { publication, exchange, sequencer, gateway, registry, close };
}

it('without a broker, orders are accepted until the outbox is full, and then only cancellations, even after a restart', async () => {
  const book = await openBook();
  const { publication, sequencer, gateway } = book;
  const body = { symbol: 'BTC-EUR', side: 'buy', price: '0.50', quantity: '0.0001' } as const;
  const resting = await gateway.place('a', body);
  for (let trade = 0; trade < 10; trade++) {
    expect(publication.rejection()).toBeUndefined();
    for (const side of [0, 1] as const) await sequencer.submit(place({ side }));
  }
  await expect(gateway.place('a', body)).rejects.toMatchObject({ code: 'SLUICE_PUBLISH_BACKLOG', status: 503 });
  await expect(gateway.replace('a', resting.order.id, { price: '0.60' })).rejects.toMatchObject({
    code: 'SLUICE_PUBLISH_BACKLOG',
  });
  expect((await gateway.cancel('a', resting.order.id)).order.status).toBe('cancelled');
  expect(publication.status()).toEqual({ state: 'SLUICE_BROKER_UNAVAILABLE', last: '10', acknowledged: '0' });
  await expect
    .poll(() => publication.report(), { timeout: 30_000 })
    .toEqual({
      state: 'SLUICE_BROKER_UNAVAILABLE',
      waiting: 10,
      errorMessage: expect.stringContaining('Cannot publish to the subject trades of nats://127.0.0.1:1 ('),
    });
  const metrics = await book.registry.metrics();
  expect(metrics).toMatch(/^sluice_orderbook_publish_up 0$/m);
  expect(metrics).toMatch(/^sluice_orderbook_publish_lag_trades 10$/m);
  expect(metrics).toMatch(/^sluice_orderbook_outbox_bytes 480$/m);
  await book.close();

  const again = await openBook();
  expect(again.publication.rejection()?.code).toBe('SLUICE_PUBLISH_BACKLOG');
  expect(again.publication.status()).toMatchObject({ last: '10', acknowledged: '0' });
  await again.close();
}, 60_000);

it('a follower replaces its publisher thread as soon as symbols are listed, and keeps it in a failover', async () => {
  const threads: Worker[] = [];
  const record = (thread: Worker) => threads.push(thread);
  process.on('worker', record);
  onTestFinished(() => void process.off('worker', record));
  const { publication, exchange, close } = await openBook({ clock: new VirtualClock(), isFollower: true });
  try {
    // The first thread writes the journal.
    await expect.poll(() => threads.length).toBe(3);
    const stopThread = vi.spyOn(threads[2] as Worker, 'postMessage');
    await publication.lead(exchange);
    expect(stopThread).not.toHaveBeenCalled();
  } finally {
    await close();
  }
});

it('logs why the first connection to the broker fails', async () => {
  using warn = vi.spyOn(log, 'warn');
  const book = await openBook();
  await expect
    .poll(() => warn.mock.calls, { timeout: 20_000 })
    .toContainEqual([{ code: 'SLUICE_BROKER_UNAVAILABLE' }, expect.stringContaining('127.0.0.1:1')]);
  await book.close();
}, 30_000);
