import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startPostgres } from '../../../test-harness/servers/postgres.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { emptyRecord } from '../core/record.ts';
import type { LedgerSnapshot } from '../core/regression-check.ts';
import { createPostgresRegister } from '../gapless/postgres-register.ts';
import { runCounterLoad } from '../testing/load/run-counter-load.ts';
import { configure, rowsOf, urlOf } from '../testing/postgres.ts';
import { applyTo, firstOf, takeRequest } from '../testing/register-calls.ts';
import { createMachine } from '../testing/standalone.ts';
import { LedgerConflict } from './ledger.ts';
import { createPostgresStore } from './postgres-ledger.ts';

const counters = [{ name: 'default', start: 1n, step: 1n }];
const { signal } = new AbortController();
let server: BrokerServer;

beforeAll(async () => {
  server = await startPostgres();
  await configure(server, { synchronous_commit: 'off', wal_writer_delay: '10s' });
});
afterAll(() => server.stop());

function open(table: string, parameters = '') {
  const options = { url: async () => urlOf(server) + parameters, table, name: 'a' };
  const [store, register] = [createPostgresStore(options), createPostgresRegister({ ...options, counters })];
  onTestFinished(() => store.close().then(() => register.close()));
  const take = async (key: string) => firstOf((await applyTo(register, counters, [takeRequest(key)]))[0]);
  const settlement = { kind: 'settle', isAdministrator: false, subject: '', counter: 'default', number: 1n } as const;
  const settle = async () =>
    (await applyTo(register, counters, [{ ...settlement, state: 'Used', note: "it's $1 \\" }]))[0];
  return { store, take, settle, read: async () => (await store.read(signal)) as LedgerSnapshot };
}

test('a URL with options repeats no number after a crash of a server with synchronous_commit=off', async () => {
  await rowsOf(server, 'CREATE SCHEMA x');
  const flags = ['--ledger', `${urlOf(server)}&options=-c search_path=x`, '--no-state-dir'];
  const machine = createMachine();
  const first = await machine.start(...flags, '--new-ledger');
  const figures = await runCounterLoad({ baseUrl: first.url, numbers: 2_000, clients: 4 });
  expect(figures).toMatchObject({ answers: 2_000, duplicates: 0, missing: 0 });
  await Promise.all([server.kill(), first.end('SIGKILL')]);
  await server.start();
  expect(Number(await (await machine.start(...flags)).next())).toBeGreaterThan(2_000);
  expect(await rowsOf(server, 'SELECT name FROM x.sluice_ledger')).toEqual([{ name: 'default' }]);
});

test.for([
  ['off', 'on'],
  ['local', 'on'],
  ['remote_write', 'on'],
  ['remote_apply', 'remote_apply'],
])('every write of a session with synchronous_commit=%s commits with %s', async ([session, expected]) => {
  const table = `commit_${session}`;
  const { store, take, settle, read } = open(table, `&options=-c%20synchronous_commit%3D${session}`);
  await store.make(emptyRecord(counters, 0), signal);
  await take('creates the table');
  const trigger = (on: string): string => `CREATE CONSTRAINT TRIGGER audit AFTER INSERT OR UPDATE ON ${on}
    INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION ${table}_audit()`;
  await rowsOf(
    server,
    `CREATE TABLE ${table}_log (setting text);
    CREATE FUNCTION ${table}_audit() RETURNS trigger LANGUAGE plpgsql AS
      $$ BEGIN INSERT INTO ${table}_log VALUES (current_setting('synchronous_commit')); RETURN NULL; END $$;
    ${trigger(table)}; ${trigger(`${table}_numbers`)}`,
  );
  for (const key of ['a', 'b', 'c']) await take(key);
  expect(await settle()).toMatchObject({ state: 'Used', note: "it's $1 \\" });
  const snapshot = await read();
  await store.write(snapshot.record, snapshot, signal);
  const settings = await rowsOf(server, `SELECT setting, count(*)::int FROM ${table}_log GROUP BY setting`);
  expect(settings).toEqual([{ setting: expected, count: 9 }]);
});

const fsync = (value: string) => () => configure(server, { fsync: value });
const alter = (change: string) => () => rowsOf(server, `ALTER TABLE ${change}`);

test.for([
  { table: 'a', cause: 'fsync is off', harm: fsync('off'), repair: fsync('on') },
  { table: 'b', cause: 'table b is unlogged', harm: alter('b SET UNLOGGED'), repair: alter('b SET LOGGED') },
  {
    table: 'c',
    cause: 'table c_numbers is unlogged',
    harm: alter('c_numbers SET UNLOGGED'),
    repair: alter('c_numbers SET LOGGED'),
  },
])('a running replica writes nothing while $cause', async ({ table, cause, harm, repair }) => {
  const { store, take, settle, read } = open(table);
  await store.make(emptyRecord(counters, 0), signal);
  for (const key of ['a', 'b', 'c']) await take(key);
  const before = await read();
  await harm();
  const refusal = { code: 'SLUICE_LEDGER_NOT_DURABLE', message: expect.stringContaining(cause) };
  for (const call of [
    read,
    () => store.write(before.record, before, signal),
    () => take('d'),
    () => take('d'),
    settle,
  ]) {
    await expect(call()).rejects.toMatchObject(refusal);
  }
  const accepting = open(table, '&sluice_verify_durability=false');
  expect(await accepting.read()).toEqual(before);
  expect(await accepting.take('e')).toBe(4n);
  await repair();
  expect(await take('d')).toBe(5n);
});

test('a write fails if a restored ledger has reached the same version with other content', async () => {
  const { store, read } = open('restored');
  await store.make({ ...emptyRecord(counters, 0), nonce: 'before' }, signal);
  const before = await read();
  await rowsOf(server, `UPDATE restored SET record = record || '{"nonce":"after"}'`);
  await expect(store.write(before.record, before, signal)).rejects.toBeInstanceOf(LedgerConflict);
});
