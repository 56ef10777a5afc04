import { emptyRecord } from '../../../workloads/sequence-counter/core/record.ts';
import { type Files, jsonFile } from '../fixture-file.ts';
import { MemoryLease } from '../memory-lease.ts';
import { counters, reserveNumbers } from './ledger-inputs.ts';

/** Writes a ledger that has never left its Lease. */
export async function writeLeaseLedger(): Promise<Files> {
  const home = await createLease();
  await reserveNumbers(home);
  return new Map([['lease.json', jsonFile(home.lease)]]);
}

/** Creates a Lease with an empty ledger. */
export async function createLease(): Promise<MemoryLease> {
  const metadata = { name: 'numbers-ledger', uid: 'lease-uid' };
  const home = new MemoryLease({ apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata });
  await home.write(emptyRecord(counters, 3_000));
  return home;
}
