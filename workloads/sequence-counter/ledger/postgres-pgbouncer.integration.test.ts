import { randomUUID } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StoreSettings } from '@sluice/contract';
import { Client } from 'pg';
import { afterAll, beforeAll, expect, inject, onTestFinished, test, vi } from 'vitest';
import { startPgBouncer } from '../../../test-harness/servers/pgbouncer.ts';
import { startPostgres } from '../../../test-harness/servers/postgres.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { byTier, LONG_TAG } from '../../../test-harness/tier.ts';
import { emptyRecord } from '../core/record.ts';
import { createPostgresRegister } from '../gapless/postgres-register.ts';
import { runLoadWithFaults } from '../testing/disturbed-load.ts';
import { configure, rowsOf, urlOf } from '../testing/postgres.ts';
import { applyTo, firstOf, takeRequest } from '../testing/register-calls.ts';
import { createReplicaSet } from '../testing/replicas.ts';
import { createMachine } from '../testing/standalone.ts';
import { createPostgresStore } from './postgres-ledger.ts';

const numbers = byTier({ short: 300, long: 5_000 });
let postgres: BrokerServer;
let pgBouncer: BrokerServer;

beforeAll(async () => {
  postgres = await startPostgres();
  await configure(postgres, { synchronous_commit: 'off', wal_writer_delay: '10s' });
  pgBouncer = await startPgBouncer(postgres);
});
afterAll(async () => {
  await pgBouncer?.stop();
  await postgres.stop();
});

/** Closes PgBouncer's server connections, and with them any session state. */
async function dropSessions(): Promise<void> {
  const others = "backend_type = 'client backend' AND pid <> pg_backend_pid()";
  await rowsOf(postgres, `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE ${others}`);
}

const orderings = ['Gapless', 'Strict', 'Unique', 'Confirmed'] as const;

test.for(orderings.slice(0, byTier({ short: 2, long: orderings.length })))(
  'ordering %s works through PgBouncer in transaction mode',
  async (ordering) => {
    const replicas = await createReplicaSet(inject('kubeconfig'));
    const folder = await mkdtemp(join(tmpdir(), 'sluice-pgbouncer-'));
    onTestFinished(async () => {
      await replicas.reset();
      await replicas.close();
      await rm(folder, { recursive: true });
    });
    await writeFile(join(folder, 'url'), urlOf(pgBouncer));
    const place = 'Postgres/logins/ledgers';
    const store: StoreSettings = { type: 'Postgres', place, folder, ledger: randomUUID(), table: 'ledgers' };
    await replicas.createLedger();
    const started = await Promise.all([0, 1].map((ordinal) => replicas.start(ordinal, { ordering, store })));
    await replicas.send(place);

    const load = { baseUrl: started.map(({ url }) => url), numbers, clients: 4, keyed: ordering === 'Gapless' };
    expect(await runLoadWithFaults(load, [dropSessions])).toMatchObject({
      answers: numbers,
      duplicates: 0,
      ...(ordering !== 'Unique' && { inverted: false }),
      ...(ordering === 'Gapless' && { missing: 0 }),
    });
    const high = "(record #>> '{marks,default,high}')::numeric";
    const sql = `SELECT FROM ledgers WHERE name = '${store.ledger}' AND ${high} > ${numbers}`;
    expect(await rowsOf(postgres, sql)).toHaveLength(1);
  },
);

test('a Gapless request takes one round trip from a sole writer, two otherwise, and leaves no session state', async () => {
  const counters = [{ name: 'default', start: 1n, step: 1n }];
  const single = await startPgBouncer(postgres, ['default_pool_size = 1']);
  onTestFinished(() => single.stop());
  const options = { url: async () => urlOf(single), table: 'trips', name: 'a', counters };
  const store = createPostgresStore(options);
  const [a, b] = [createPostgresRegister(options), createPostgresRegister(options)];
  onTestFinished(async () => void (await Promise.all([store, a, b].map((one) => one.close()))));
  await store.make(emptyRecord(counters, 0), new AbortController().signal);
  const query = vi.spyOn(Client.prototype, 'query');
  onTestFinished(() => query.mockRestore());

  const roundTrips: number[] = [];
  for (const [index, register] of [a, a, a, a, b, b, b].entries()) {
    query.mockClear();
    expect((await applyTo(register, counters, [takeRequest(`key-${index}`)])).map(firstOf)).toEqual([
      BigInt(index + 1),
    ]);
    roundTrips.push(query.mock.calls.length);
  }
  // The first request also creates the table.
  expect(roundTrips.slice(1)).toEqual([2, 1, 1, 2, 2, 1]);
  const state = `SELECT name FROM pg_prepared_statements
    UNION SELECT name FROM pg_settings WHERE source = 'session' AND name <> 'application_name'`;
  expect(await rowsOf(single, state)).toEqual([]);
});

test('standalone counters repeat no number through PgBouncer when the server crashes', { tags: LONG_TAG }, async () => {
  // By default, PgBouncer waits 15 seconds after a failed server connection before it tries again.
  const eager = await startPgBouncer(postgres, ['server_login_retry = 0']);
  onTestFinished(() => eager.stop());
  const flags = ['--ledger', urlOf(eager), '--no-state-dir'];
  const machine = createMachine();
  const first = await machine.start(...flags, '--new-ledger');
  const second = await machine.start(...flags);
  const crash = (): Promise<void> => postgres.kill().then(() => postgres.start());
  const figures = await runLoadWithFaults({ baseUrl: [first.url, second.url], numbers: 1_000, clients: 4 }, [crash]);
  expect(figures).toMatchObject({ answers: 1_000, duplicates: 0 });
});
