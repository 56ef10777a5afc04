import type { LedgerRecord } from '../core/record.ts';
import type { LedgerSnapshot } from '../core/regression-check.ts';

/**
 * A model of one ledger in PostgreSQL, Redis or etcd. `ledger/store-faults.integration.test.ts` checks that it responds
 * to faults as those servers do.
 */
export class SimulatedStore {
  /** Whether the server is gone, so that every call fails. */
  isLost = false;
  /** Whether a recreated ledger gets the ID of the previous one, as it can in an etcd cluster that was reinitialized. */
  repeatsIds = false;
  private current: LedgerSnapshot | undefined;
  private created = 0;

  read(): LedgerSnapshot | undefined {
    this.connect();
    // Return a new record, as a client library does, because callers use records as keys of weak maps.
    return this.current && { ...this.current, record: { ...this.current.record } };
  }

  /** Creates the ledger. Returns false if it already exists. */
  make(record: LedgerRecord): boolean {
    this.connect();
    if (this.current !== undefined) return false;
    if (!this.repeatsIds) this.created += 1;
    this.current = { record, version: '1', id: `ledger-${this.created}` };
    return true;
  }

  /** Performs a compare-and-swap. Returns the new version, or undefined for a conflict. */
  write(record: LedgerRecord, over: LedgerSnapshot): string | undefined {
    this.connect();
    const { current } = this;
    const isSameVersion = current?.id === over.id && current.version === over.version;
    if (!isSameVersion || current.record.nonce !== over.record.nonce) return undefined;
    this.current = { record, version: String(Number(current.version) + 1), id: current.id };
    return this.current.version;
  }

  /** Returns what a dump or an up-to-date standby contains. */
  backUp(): LedgerSnapshot | undefined {
    return this.current;
  }

  /**
   * Simulates a restored dump or a failover to a stale standby, or an emptied store if `backup` is undefined. The
   * version goes back too, so a write that is based on it succeeds again.
   */
  restore(backup: LedgerSnapshot | undefined): void {
    this.current = backup;
  }

  private connect(): void {
    if (this.isLost) throw new Error('connect ECONNREFUSED');
  }
}
