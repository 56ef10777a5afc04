import { emptyRecord } from '../../../workloads/sequence-counter/core/record.ts';
import {
  createPostgresRegister,
  type PostgresRegisterOptions,
} from '../../../workloads/sequence-counter/gapless/postgres-register.ts';
import type { NumberRegister, Operation } from '../../../workloads/sequence-counter/gapless/register.ts';
import { applyTo } from '../../../workloads/sequence-counter/testing/register-calls.ts';
import { type ExternalStore, executeSql } from '../external-stores.ts';
import type { Files } from '../fixture-file.ts';
import { counters, signal, TABLE } from './ledger-inputs.ts';

const LEDGER = 'gapless';

export const requests = {
  single: { kind: 'take', subject: 'alice', key: 'order-1', counter: 'tickets', count: 1 },
  several: { kind: 'take', subject: 'bob "é"', key: 'order-2', counter: 'tickets', count: 3 },
  invoice: { kind: 'take', subject: 'alice', key: 'order-3', counter: 'invoices', count: 2 },
} as const;

const settlements = [
  { kind: 'settle', isAdministrator: false, subject: 'alice', counter: 'tickets', number: 1n, state: 'Used', note: '' },
  {
    kind: 'settle',
    isAdministrator: false,
    subject: 'bob "é"',
    counter: 'tickets',
    number: 3n,
    state: 'Void',
    note: 'misprint',
  },
] as const;

/** The inputs that need format 3: a family with a formatted number, and a retired series that was raised to 70. */
export const family = {
  name: 'receipts',
  start: 1n,
  step: 1n,
  series: { parts: [{ name: 'year' }] },
  format: { prefix: 'R-', suffix: '/{year}', padding: 3, encoding: 'Decimal' },
} as const;
export const familyOperations = [
  { kind: 'take', subject: 'alice', key: 'order-4', counter: 'receipts', series: '2027', count: 1 },
  { kind: 'update', counter: 'receipts', series: '2026', next: 70n, isRetired: true },
] as const;

/** Writes a gapless counter into an empty PostgreSQL database: three requests, one used number and one voided number. */
export async function writeGaplessTable(postgres: ExternalStore): Promise<Files> {
  const store = await postgres.open(LEDGER);
  await store.make(emptyRecord(counters, 0), signal);
  await store.close();
  await writeOperations(postgres.url);
  // Replace the values that differ between runs, so that dumps can be compared.
  await executeSql(
    postgres.url,
    `UPDATE ${TABLE} SET id = '00000000-0000-4000-8000-000000000000';
    UPDATE ${TABLE}_numbers SET taken_at = '2023-11-14T22:13:20Z'`,
  );
  return new Map([['dump', await postgres.dump()]]);
}

export async function openRegister(
  url: string,
  options: Partial<PostgresRegisterOptions> = {},
): Promise<NumberRegister> {
  return createPostgresRegister({ url: async () => url, table: TABLE, name: LEDGER, counters, ...options });
}

async function writeOperations(url: string): Promise<void> {
  const all = [...counters, family];
  const register = await openRegister(url, { counters: all });
  const operations: readonly Operation[] = [...Object.values(requests), ...settlements, ...familyOperations];
  for (const operation of operations) await applyTo(register, all, [operation]);
  await register.close();
}
