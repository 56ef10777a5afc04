import type * as Records from '../../../workloads/sequence-counter/core/record.ts';
import type * as LeaseRecords from '../../../workloads/sequence-counter/ledger/lease-record.ts';
import { type Files, jsonFile } from '../fixture-file.ts';
import { MemoryLease } from '../memory-lease.ts';
import type { SourceTree } from '../source-tree.ts';
import { COUNTER, counters, reserveNumbers } from './ledger-inputs.ts';

/** Writes a ledger that has never left its Lease. */
export async function writeLeaseLedger(tree: SourceTree): Promise<Files> {
  const home = await createLease(tree);
  await reserveNumbers(tree, home);
  return new Map([['lease.json', jsonFile(home.lease)]]);
}

/** Creates a Lease with an empty ledger. */
export async function createLease(tree: SourceTree): Promise<MemoryLease> {
  const { emptyRecord } = await tree.load<typeof Records>(`${COUNTER}/core/record.ts`);
  const codec = await tree.load<typeof LeaseRecords>(`${COUNTER}/ledger/lease-record.ts`);
  const metadata = { name: 'numbers-ledger', uid: 'lease-uid' };
  const home = new MemoryLease(codec, { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata });
  await home.write(emptyRecord(counters, 3_000));
  return home;
}
