import type { Lease } from '@sluice/runtime/kube';
import type { LedgerRecord } from '../../workloads/sequence-counter/core/record.ts';
import { leaseWith, recordOf } from '../../workloads/sequence-counter/ledger/lease-record.ts';
import type { HomeLedger, HomeSnapshot } from '../../workloads/sequence-counter/ledger/movable-ledger.ts';

/** A ledger in a Lease object without an API server. */
export class MemoryLease implements HomeLedger {
  lease: Lease;
  /** The store that the ledger should move to. */
  destination = 'Lease';
  rejectsWrites = false;

  constructor(lease: Lease) {
    this.lease = lease;
  }

  async read(): Promise<HomeSnapshot> {
    const { lease, destination } = this;
    return { record: recordOf(lease), id: lease.metadata.uid ?? '', version: '1', destination };
  }

  async write(record: LedgerRecord): Promise<string> {
    if (this.rejectsWrites) throw new Error('The Lease rejects writes.');
    this.lease = leaseWith(record, this.lease, 1_700_000_000_000);
    return '1';
  }

  async readFloor(): Promise<undefined> {
    return undefined;
  }

  async close(): Promise<void> {}
}
