import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { logProgram } from '../../../test-harness/servers/replicated-log.ts';
import { until } from '../log/replicated/testing/until.ts';
import { startBook } from '../service/book-service.ts';
import { leaderAmong, place, startPods } from './testing/pods.ts';

beforeAll(async () => void (await logProgram()), 300_000);

/** Runs a book with a file journal in `directory`, and returns the ID of the order that it accepted. */
async function writeJournal(directory: string): Promise<string | undefined> {
  const book = await startBook({
    version: 'test',
    clock: systemClock,
    log: createLogger('book', 'silent'),
    config: {
      symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
      limits: { maxOrdersPerAccount: 10, ordersPerSecondPerAccount: 10 },
    },
    store: { directory },
    host: '127.0.0.1',
    port: 0,
    maxPending: 100,
    maxOpenOrders: 100,
    auth: undefined,
  });
  const id = await place({ book }, 'before');
  for (const { run } of book.stopSteps) await run();
  return id;
}

test.for([1, 3])('%i members start over a volume with a file journal, and all have its orders', async (count) => {
  let id: string | undefined;
  const { members } = await startPods(count, undefined, async (directory) => {
    id = await writeJournal(directory);
  });
  onTestFinished(async () => void (await Promise.all(members.map((member) => member.stop()))));
  expect(id).toMatch(/^\d+$/);
  for (const { book } of members) {
    const order = () => fetch(`${book.address}/v1/orders/${id}`).then((response) => response.json());
    await expect.poll(order).toMatchObject({ id, clientOrderId: 'before' });
  }
  expect(Number(await place(leaderAmong(members), 'after'))).toBeGreaterThan(Number(id));
  const files = () => readdirSync(join(members[0]?.directory ?? '', 'data'));
  await until('the journal is removed', () => !files().some((name) => name.startsWith('journal')));
});
