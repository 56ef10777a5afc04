import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { GaplessNumbers } from '../../workloads/sequence-counter/gapless/gapless-numbers.ts';
import { NUMBERS_TABLE_FORMAT } from '../../workloads/sequence-counter/gapless/numbers-table.ts';
import type { NumberRegister, Take } from '../../workloads/sequence-counter/gapless/register.ts';
import { applyTo, firstOf } from '../../workloads/sequence-counter/testing/register-calls.ts';
import { fixturesOf } from './catalog.ts';
import { type ExternalStore, executeSql, externalStores } from './external-stores.ts';
import { fileMatching, readFixture } from './fixture-file.ts';
import { family, familyOperations, openRegister, requests, writeGaplessTable } from './writers/gapless-table.ts';
import { counters } from './writers/ledger-inputs.ts';

const fixtures = fixturesOf('gapless-table').map((fixture) => ({
  ...fixture,
  dump: fileMatching(readFixture(fixture.name).files, /^dump$/),
}));
const newest = fixtures.at(-1)?.dump ?? Buffer.alloc(0);
let postgres: ExternalStore;

beforeAll(async () => {
  postgres = await externalStores.postgres();
  await executeSql(postgres.url, 'CREATE ROLE replica LOGIN');
});
afterAll(() => postgres.stop());

/** Restores `dump` and connects as a role that can neither create nor alter a table. */
async function open(dump: Buffer): Promise<NumberRegister> {
  await postgres.restore(dump);
  const grants = 'GRANT SELECT, INSERT, UPDATE ON ALL TABLES IN SCHEMA public TO replica';
  await executeSql(postgres.url, grants);
  const register = await openRegister(postgres.url.replace('user=sluice', 'user=replica'));
  onTestFinished(() => register.close());
  return register;
}

const take = async (register: NumberRegister, request: Take) =>
  firstOf((await applyTo(register, counters, [request]))[0]);
const list = (register: NumberRegister, counter: string) =>
  register.listNumbers({ counter, after: { series: undefined, number: -1n }, limit: 100 });
const settlement = { kind: 'settle', isAdministrator: false, counter: 'tickets', state: 'Used', note: '' } as const;
const newRequest = (key: string): Take => ({ kind: 'take', subject: 'carol', key, counter: 'tickets', count: 2 });

describe.for(fixtures)('$name', ({ dump }) => {
  test('lists its numbers', async () => {
    const register = await open(dump);
    const unsettled = { state: 'Open', note: '', takenAt: new Date('2023-11-14T22:13:20Z') };
    const bob = { ...unsettled, subject: 'bob "é"', key: 'order-2' };
    expect(await list(register, 'tickets')).toMatchObject([
      { ...unsettled, subject: 'alice', key: 'order-1', number: 1n, state: 'Used' },
      { ...bob, number: 2n },
      { ...bob, number: 3n, state: 'Void', note: 'misprint' },
      { ...bob, number: 4n },
    ]);
    expect(await list(register, 'invoices')).toMatchObject([
      { ...unsettled, subject: 'alice', key: 'order-3', number: 9_007_199_254_740_993n },
      { ...unsettled, subject: 'alice', key: 'order-3', number: 9_007_199_254_741_003n },
    ]);
  });

  test('continues without a gap and recognizes old and new keys', async () => {
    const register = await open(dump);
    // Take several numbers in a row, after which the gapless number register tries to write without reading first.
    for (const first of [5n, 7n, 9n, 11n]) {
      expect(await take(register, newRequest(`new-${first}`))).toBe(first);
    }
    expect(await take(register, requests.several)).toBe(2n);
    expect(await take(register, newRequest('new-7'))).toBe(7n);
    expect(await take(register, { ...requests.invoice, key: 'new' })).toBe(9_007_199_254_741_013n);
    const [settled] = await applyTo(register, counters, [{ ...settlement, subject: 'bob "é"', number: 2n }]);
    expect(settled).toMatchObject({ state: 'Used' });
    const numbers = (await list(register, 'tickets')).map(({ number }) => Number(number));
    expect(numbers).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]);
  });

  test('is upgraded by its owner, and then repeats old and new responses after a change of format', async () => {
    await postgres.restore(dump);
    const register = await openRegister(postgres.url);
    onTestFinished(() => register.close());
    const takeWith = async (prefix: string | undefined, request: Take) => {
      const format = prefix === undefined ? {} : { format: { prefix, padding: 0, encoding: 'Decimal' } as const };
      const [grant] = await applyTo(
        register,
        counters.map((counter) => ({ ...counter, ...format })),
        [request],
      );
      return grant;
    };
    // A replica reads the ledger while it is idle. The first read upgrades the table, and the second records the formats.
    for (const _ of [1, 2]) await applyTo(register, counters, []);
    expect(await takeWith('A-', newRequest('new'))).toMatchObject({ stored: { texts: ['A-5', 'A-6'] } });
    expect(await takeWith('B-', newRequest('new'))).toMatchObject({ stored: { texts: ['A-5', 'A-6'] } });
    expect(await takeWith('B-', requests.invoice)).toMatchObject({ stored: { step: 10n, texts: undefined } });
  });
});

test('the series of a family open with their positions and responses', async () => {
  await postgres.restore(newest);
  const register = await openRegister(postgres.url, { counters: [family] });
  onTestFinished(() => register.close());
  expect(await register.listSeries('receipts', '', 10)).toEqual([
    { counter: 'receipts', series: '2026', next: 70n, isRetired: true },
    { counter: 'receipts', series: '2027', next: 2n, isRetired: false },
  ]);
  const [retried] = await applyTo(register, [family], [familyOperations[0]]);
  expect(retried).toEqual({
    ranges: [{ first: 1n, count: 1 }],
    epoch: 0n,
    stored: { step: 1n, texts: ['R-001/2027'] },
  });
});

test('a new table equals the first fixture of that version', async () => {
  await postgres.restore(Buffer.alloc(0));
  const lines = (dump: Buffer | undefined): string[] => String(dump).split('\n');
  const written = lines(fileMatching(await writeGaplessTable(postgres), /^dump$/));
  const first = fixtures.find(({ versions }) => versions.gaplessTable?.includes(NUMBERS_TABLE_FORMAT));
  expect(new Set(written)).toEqual(new Set(lines(first?.dump)));
});

test('a comment by an administrator does not affect the table', async () => {
  const register = await open(newest);
  await executeSql(postgres.url, "COMMENT ON TABLE sluice_ledger_numbers IS 'Invoices, keep for 10 years'");
  expect(await take(register, newRequest('new'))).toBe(5n);
});

describe('a table of a later format', () => {
  const later = NUMBERS_TABLE_FORMAT + 1;
  const migration = `COMMENT ON TABLE sluice_ledger_numbers IS 'sluice.dev/format-version=${later}';
    UPDATE sluice_ledger SET version = version + 1`;
  const cause = expect.stringContaining(`Table sluice_ledger_numbers has format version ${later}`);
  const refusal = { code: 'SLUICE_LEDGER_LATER_VERSION', message: cause };

  test.for([
    { columns: 'the same columns', change: '' },
    { columns: 'a renamed column', change: 'ALTER TABLE sluice_ledger_numbers RENAME request TO request_id' },
  ])('with $columns is refused by a running replica and left unchanged', async ({ change }) => {
    const register = await open(newest);
    for (const key of ['a', 'b', 'c']) await take(register, newRequest(key));
    await executeSql(postgres.url, `${migration}; ${change}`);
    const before = await postgres.dump();
    await expect(take(register, newRequest('d'))).rejects.toMatchObject(refusal);
    await expect(list(register, 'tickets')).rejects.toMatchObject(refusal);
    await expect(applyTo(register, counters, [{ ...settlement, subject: 'carol', number: 5n }])).rejects.toMatchObject(
      refusal,
    );
    expect(await postgres.dump()).toEqual(before);
  });

  test('is reported to clients and in the status of the replica', async () => {
    const register = await open(newest);
    await executeSql(postgres.url, migration);
    const numbers = new GaplessNumbers({
      ...{ clock: systemClock, log: createLogger('test', 'silent'), counters, register },
      ...{ readFloor: async () => undefined, witness: { write: async () => undefined } },
      ...{ timeoutMs: 60_000, maxWaiting: 10 },
    });
    numbers.start();
    await expect(numbers.submit(newRequest('new'))).rejects.toMatchObject(refusal);
    expect(numbers.view()).toMatchObject({ refusalReason: cause });
    await numbers.close();
  });
});
