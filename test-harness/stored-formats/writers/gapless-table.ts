import type * as Records from '../../../workloads/sequence-counter/core/record.ts';
import type * as Registers from '../../../workloads/sequence-counter/gapless/postgres-register.ts';
import type { NumberRegister, Operation } from '../../../workloads/sequence-counter/gapless/register.ts';
import type * as Calls from '../../../workloads/sequence-counter/testing/register-calls.ts';
import { type ExternalStore, executeSql } from '../external-stores.ts';
import type { Files } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';
import { COUNTER, counters, signal, TABLE } from './ledger-inputs.ts';

const LEDGER = 'gapless';
const FORMAT_3_CALLS = `${COUNTER}/testing/register-calls.ts`;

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
export async function writeGaplessTable(tree: SourceTree, postgres: ExternalStore): Promise<Files> {
  const { emptyRecord } = await tree.load<typeof Records>(`${COUNTER}/core/record.ts`);
  const store = await postgres.open(tree, LEDGER);
  await store.make(emptyRecord(counters, 0), signal);
  await store.close();
  if (tree.has(FORMAT_3_CALLS)) await writeOperations(tree, postgres.url);
  else await writeBeforeFormat3(tree, postgres.url);
  // Replace the values that differ between runs, so that dumps can be compared.
  await executeSql(
    postgres.url,
    `UPDATE ${TABLE} SET id = '00000000-0000-4000-8000-000000000000';
    UPDATE ${TABLE}_numbers SET taken_at = '2023-11-14T22:13:20Z'`,
  );
  return new Map([['dump', await postgres.dump()]]);
}

export async function openRegister(
  tree: SourceTree,
  url: string,
  options: Partial<Registers.PostgresRegisterOptions> = {},
): Promise<NumberRegister> {
  const paths = ['gapless', 'ledger'].map((folder) => `${COUNTER}/${folder}/postgres-register.ts`);
  const { createPostgresRegister } = await tree.load<typeof Registers>(...paths);
  return createPostgresRegister({ url: async () => url, table: TABLE, name: LEDGER, counters, ...options });
}

async function writeOperations(tree: SourceTree, url: string): Promise<void> {
  const { applyTo } = await tree.load<typeof Calls>(FORMAT_3_CALLS);
  const all = [...counters, family];
  const register = await openRegister(tree, url, { counters: all });
  const operations: readonly Operation[] = [...Object.values(requests), ...settlements, ...familyOperations];
  for (const operation of operations) await applyTo(register, all, [operation]);
  await register.close();
}

interface EarlierRegister {
  transact(requests: readonly object[], decide: (state: { record: object; given: object }) => object): Promise<void>;
  settle(settlement: object): Promise<void>;
  close(): Promise<void>;
}

async function writeBeforeFormat3(tree: SourceTree, url: string): Promise<void> {
  const { assign } = await tree.load<{ assign(...inputs: readonly object[]): object }>(`${COUNTER}/core/assignment.ts`);
  const register = (await openRegister(tree, url)) as unknown as EarlierRegister;
  for (const request of Object.values(requests)) {
    await register.transact([request], ({ record, given }) => ({ write: assign(record, counters, given, [request]) }));
  }
  for (const settlement of settlements) await register.settle(settlement);
  await register.close();
}
