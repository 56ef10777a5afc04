import { expect } from 'vitest';
import { acquire, type LedgerRecord } from '../../../workloads/sequence-counter/core/record.ts';
import { newMemory, regression } from '../../../workloads/sequence-counter/core/regression-check.ts';
import type { LedgerStore } from '../../../workloads/sequence-counter/ledger/ledger.ts';
import { counters, signal } from '../writers/ledger-inputs.ts';

/** The ledger record expected after `reserveNumbers`, without the endpoint, which a SQLite ledger does not store. */
export const expectedRecord: LedgerRecord = {
  formatVersion: 1,
  epoch: 2n,
  holder: 'numbers-1/uid/b',
  leaseMs: 3_000,
  nonce: 'nonce-2',
  marks: new Map([
    ['tickets', { high: 1_001n, rest: 980n }],
    ['invoices', { high: 9_007_199_254_741_543n }],
  ]),
};

export const endpoint = { address: '192.0.2.7:8443', pin: 'pin-1' };

/** Asserts that `ledger` holds `record`, that a replica trusts it, and that the next reservation continues it. */
export async function expectLedger(ledger: LedgerStore, record: LedgerRecord): Promise<void> {
  const snapshot = (await ledger.read(signal)) ?? expect.unreachable('The ledger does not exist.');
  expect(snapshot.record).toEqual(record);
  expect(regression(snapshot, newMemory(), undefined, counters)).toBeUndefined();
  const author = { identity: 'numbers-2/uid/c', leaseMs: 3_000, nonce: 'nonce-3' };
  const next = acquire(
    snapshot.record,
    author,
    counters.map((counter) => ({ counter, count: 100 })),
    true,
  );
  expect(Object.fromEntries(next.blocks)).toEqual({
    tickets: { first: 980n, count: 100 },
    invoices: { first: 9_007_199_254_741_543n, count: 100 },
  });
  await ledger.write(next.record, snapshot, signal);
  expect((await ledger.read(signal))?.record).toEqual(next.record);
}
