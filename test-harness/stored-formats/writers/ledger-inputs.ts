import { acquire, type LedgerRecord, release } from '../../../workloads/sequence-counter/core/record.ts';
import type { LedgerStore } from '../../../workloads/sequence-counter/ledger/ledger.ts';

// The inputs of all ledger fixtures. Committed fixtures depend on them, so they must not change.

export const TABLE = 'sluice_ledger';

const tickets = { name: 'tickets', start: 1n, step: 1n } as const;
/** A counter that starts above 2^53, where a JSON number would lose precision. */
const invoices = { name: 'invoices', start: 9_007_199_254_740_993n, step: 10n } as const;
export const counters = [tickets, invoices] as const;

export const { signal } = new AbortController();

/**
 * One replica reserves 1,000 tickets and 50 invoices, and releases the ledger with 21 tickets unused.
 * A second replica takes over and reserves 5 more invoices.
 */
export async function reserveNumbers(ledger: LedgerStore, afterFirstWrite?: () => Promise<void>): Promise<void> {
  const update = async (change: (record: LedgerRecord) => LedgerRecord): Promise<void> => {
    const snapshot = await ledger.read(signal);
    if (snapshot === undefined) throw new Error('The ledger does not exist.');
    await ledger.write(change(snapshot.record), snapshot, signal);
  };
  const first = { identity: 'numbers-0/uid/a', leaseMs: 3_000, nonce: 'nonce-1' };
  const endpoint = { address: '192.0.2.7:8443', pin: 'pin-1' };
  const second = { identity: 'numbers-1/uid/b', leaseMs: 3_000, nonce: 'nonce-2', endpoint };
  const demands = [
    { counter: tickets, count: 1_000 },
    { counter: invoices, count: 50 },
  ];
  await update((record) => acquire(record, first, demands, true).record);
  await afterFirstWrite?.();
  await update((record) => release(record, first, new Map([[tickets.name, { first: 980n, count: 21 }]]), counters));
  await update((record) => acquire(record, second, [{ counter: invoices, count: 5 }], true).record);
}
