import { HOME } from '@sluice/contract';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { expect, test } from 'vitest';
import { CLOSED_FORMAT, emptyRecord } from '../core/record.ts';
import type { LeaseLedger } from './lease-ledger.ts';
import type { ExternalLedgerStore } from './ledger.ts';
import type { HomeSnapshot } from './movable-ledger.ts';
import { NamedLedger } from './named-ledger.ts';

const place = 'Postgres/db/sluice_ledger';
const never = new AbortController().signal;
const record = emptyRecord([{ name: 'invoices', start: 1n, step: 1n }], 3_000);
const fresh: HomeSnapshot = { id: 'lease', version: '1', record, destination: HOME, storeKey: 'new' };
const adopted: HomeSnapshot = {
  ...fresh,
  version: '2',
  record: { ...record, formatVersion: CLOSED_FORMAT, successor: `${place} id` },
  destination: place,
  storeKey: 'earlier',
};

test('a late response from before an adoption does not switch back to the key of the new counter', async () => {
  const late = Promise.withResolvers<HomeSnapshot>();
  const responses = [late.promise];
  const lease = { read: async () => responses.shift() ?? adopted } as unknown as LeaseLedger;
  const open = () =>
    ({ read: async () => undefined, make: async () => {}, close: async () => {} }) as unknown as ExternalLedgerStore;
  const log = createLogger('test', 'silent');
  const ledger = new NamedLedger({ clock: systemClock, log, lease, open, place, name: 'shop/numbers', key: 'new' });
  const first = ledger.home.read(never);
  await ledger.home.read(never);
  late.resolve(fresh);
  expect(await first).toBe(adopted);
  expect(ledger.key).toBe('earlier');
});
