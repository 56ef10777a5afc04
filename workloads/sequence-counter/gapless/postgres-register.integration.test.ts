import { seededRandom } from '@sluice/runtime/testing';
import { Pool } from 'pg';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startPostgres } from '../../../test-harness/servers/postgres.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { emptyRecord } from '../core/record.ts';
import { createPostgresStore } from '../ledger/postgres-ledger.ts';
import { applyTo, firstOf } from '../testing/register-calls.ts';
import { createPostgresRegister } from './postgres-register.ts';
import type { NumberRegister, Take } from './register.ts';

const counters = ['default', 'other'].map((name) => ({ name, start: 10n, step: 5n, max: 5_000n }));
let server: BrokerServer;
let url: string;

beforeAll(async () => {
  server = await startPostgres();
  url = `${server.url}/postgres?user=sluice`;
});
afterAll(() => server.stop());

async function openTwo(name: string): Promise<[NumberRegister, NumberRegister]> {
  const options = { url: async () => url, table: 'numbers', name };
  const store = createPostgresStore(options);
  await store.make(emptyRecord(counters, 0), new AbortController().signal);
  await store.close();
  return [createPostgresRegister({ ...options, counters }), createPostgresRegister({ ...options, counters })];
}

const take = async (register: NumberRegister, requests: readonly Take[]) =>
  (await applyTo(register, counters, requests)).map(firstOf);
const request = (key: string, count = 1): Take => ({
  kind: 'take',
  subject: '\\"\u0000{é',
  key,
  counter: 'default',
  count,
});

it('assigns numbers to each request once and without gaps, across writers and retries', async () => {
  const registers = await openTwo('mixed');
  const random = seededRandom(3);
  const pick = (below: number): number => Math.floor(random() * below);
  const first = new Map<string, bigint>();
  for (let round = 0; round < 400; round++) {
    // Use the same store instance for most rounds in a row, so that it writes from its cached ledger without reading.
    const register = registers[round % 8 < 5 ? 0 : pick(2)] as NumberRegister;
    const keys = new Set(Array.from({ length: 1 + pick(3) }, () => `key-${pick(1_200)}`));
    const requests = [...keys].map((key) => {
      return { ...request(key, 1 + (key.length % 3)), counter: /[02468]$/.test(key) ? 'other' : 'default' };
    });
    const answers = await take(register, requests).catch((error: Error) => expect.fail(error.message));
    for (const [index, answer] of answers.entries()) {
      const { key = '' } = requests[index] ?? {};
      if (typeof answer !== 'bigint') throw new Error(answer);
      expect(first.get(key) ?? answer).toBe(answer);
      first.set(key, answer);
    }
  }
  const [{ listNumbers, close }, other] = registers;
  for (const { name } of counters) {
    const numbers = (await listNumbers({ counter: name, after: { series: undefined, number: 0n }, limit: 10_000 })).map(
      ({ number }) => number,
    );
    expect(numbers.length).toBeGreaterThan(10);
    expect(numbers).toEqual(numbers.map((_, index) => 10n + 5n * BigInt(index)));
  }
  await Promise.all([close(), other.close()]);
});

it('returns the original numbers to a retried request after the counter is nearly exhausted', async () => {
  const [register, other] = await openTwo('full');
  const [before] = await take(register, [request('large', 900)]);
  for (const key of ['a', 'b', 'c']) await take(register, [request(key)]);
  expect(await take(register, [request('large', 900), request('d')])).toEqual([before, 4_525n]);
  expect(await take(register, [request('other', 900)])).toEqual(['SLUICE_COUNTER_EXHAUSTED']);
  await Promise.all([register.close(), other.close()]);
});

it('a sole writer finds the open number of a key that was sent before authentication was enabled', async () => {
  const [register, other] = await openTwo('anonymous');
  for (const key of ['a', 'b', 'c']) await take(register, [{ ...request(key), subject: '' }]);
  expect(await take(register, [request('a')])).toEqual([10n]);
  expect(await take(other, [request('a'), { ...request('a'), subject: 'second' }])).toEqual([10n, 25n]);
  await Promise.all([register.close(), other.close()]);
});

it('waits for another writer and then succeeds, even if transactions are serializable by default', async () => {
  const pool = new Pool({ connectionString: url });
  await pool.query("ALTER ROLE sluice SET default_transaction_isolation = 'serializable'");
  const [register, other] = await openTwo('strict');
  for (const key of ['a', 'b']) await take(register, [request(key)]);
  const writer = await pool.connect();
  await writer.query(`BEGIN; UPDATE numbers SET version = version + 1 WHERE name = 'strict'`);
  const taken = take(register, [request('c')]).catch((error: unknown) => error);
  const waiting = async () => (await writer.query('SELECT FROM pg_locks WHERE NOT granted')).rowCount;
  await expect.poll(waiting, { timeout: 30_000 }).toBe(1);
  await writer.query('COMMIT');
  writer.release();
  expect(await taken).toEqual([20n]);
  await Promise.all([register.close(), other.close(), pool.end()]);
});
