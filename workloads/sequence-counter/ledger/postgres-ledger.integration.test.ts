import { afterAll, beforeAll, expect, it } from 'vitest';
import { startPostgres } from '../../../test-harness/servers/postgres.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { emptyRecord } from '../core/record.ts';
import { LedgerConflict } from './ledger.ts';
import { createPostgresStore, openPostgresLedger } from './postgres-ledger.ts';

const counters = [{ name: 'default', start: 1n, step: 1n }];
const never = new AbortController().signal;
let server: BrokerServer;
let url: string;

beforeAll(async () => {
  server = await startPostgres();
  url = `${server.url}/postgres?user=sluice`;
});
afterAll(() => server.stop());

const open = (name: string, isNew = false) => openPostgresLedger({ url, name, counters, isNew });

it('keeps its writes after a server kill, and accepts one of several concurrent writes of the same version', async () => {
  const ledger = await open('a', true);
  const before = await ledger.read(never);
  if (before === undefined) throw new Error('no ledger');
  const others = await Promise.all(Array.from({ length: 5 }, () => open('a')));
  const record = (epoch: number) => ({
    ...before.record,
    epoch: BigInt(epoch),
    marks: new Map([['default', { high: 2n ** 63n, rest: 7n }]]),
  });
  const written = await Promise.allSettled(others.map((other, index) => other.write(record(index), before, never)));
  const lost = written.flatMap((one) => (one.status === 'rejected' ? [one.reason] : []));
  expect(lost).toHaveLength(4);
  expect(lost.every((reason) => reason instanceof LedgerConflict)).toBe(true);
  const winner = written.findIndex(({ status }) => status === 'fulfilled');
  await server.kill();
  await expect(ledger.write(record(9), before, never)).rejects.not.toBeInstanceOf(LedgerConflict);
  await server.start();
  await expect
    .poll(() => ledger.read(never).catch(() => undefined))
    .toEqual({ id: before.id, version: '1', record: record(winner) });
  await Promise.all([ledger, ...others].map((one) => one.close()));
});

it('creates a ledger only on request, and never over an existing one', async () => {
  await expect(open('b')).rejects.toThrow('no ledger named b');
  await (await open('b', true)).close();
  await expect(open('b', true)).rejects.toThrow('already');
  await expect(
    openPostgresLedger({ url: 'postgres://127.0.0.1:1/x', name: 'b', counters, isNew: false }),
  ).rejects.toMatchObject({
    code: 'SLUICE_LEDGER_UNREADABLE',
  });
});

it('creates the ledger exactly once when several processes create it and its table concurrently', {
  tags: LONG_TAG,
}, async () => {
  for (let round = 0; round < 40; round++) {
    const options = { url: async () => url, table: `race_${round}`, name: 'a' };
    const stores = Array.from({ length: 6 }, () => createPostgresStore(options));
    // Connect first, so that the `make` calls reach the server at the same time.
    await Promise.all(stores.map((store) => store.read(never)));
    const made = await Promise.allSettled(stores.map((store) => store.make(emptyRecord(counters, 0), never)));
    const reasons = made.flatMap((one) => (one.status === 'rejected' ? [one.reason as unknown] : []));
    expect(reasons.filter((reason) => !(reason instanceof LedgerConflict))).toEqual([]);
    expect(reasons).toHaveLength(5);
    await Promise.all(stores.map((store) => store.close()));
  }
});
