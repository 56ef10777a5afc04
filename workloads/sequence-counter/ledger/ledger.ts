import type { LedgerRecord } from '../core/record.ts';
import type { Floor, LedgerSnapshot } from '../core/regression-check.ts';

/** The counter's only requirement of a store: one object with compare-and-swap and quorum reads. */
export interface LedgerStore {
  /** Reads the current ledger from the store, never from a cache. Resolves to undefined if it does not exist. */
  read(signal: AbortSignal): Promise<LedgerSnapshot | undefined>;
  /**
   * Replaces the record if the ledger is unchanged since `over`, and resolves to the new version. Otherwise it rejects
   * with `LedgerConflict`. After any other rejection or an abort, the outcome is unknown.
   */
  write(record: LedgerRecord, over: LedgerSnapshot, signal: AbortSignal): Promise<string>;
  close(): Promise<void>;
}

/**
 * A ledger store outside the Kubernetes API. A replica may create the ledger in it, because the Kubernetes cluster
 * records whether a ledger existed before.
 */
export interface ExternalLedgerStore extends LedgerStore {
  /** Creates the ledger. Rejects with `LedgerConflict` if it already exists. */
  make(record: LedgerRecord, signal: AbortSignal): Promise<void>;
}

/** A ledger store together with the records that are used to detect its rollback. */
export interface Ledger extends LedgerStore {
  /** Reads the high-water marks that are recorded outside the ledger. Resolves to undefined if none are kept. */
  readFloor(signal: AbortSignal): Promise<Floor | undefined>;
}

/** A call to the external store failed, or the store cannot take the ledger. */
export class ExternalStoreError extends Error {
  override readonly name = 'OutsideError';
}

/** The external store is available, but another SequenceCounter uses the ledger. */
export class LedgerInUse extends ExternalStoreError {}

/** A write was rejected because the ledger has changed since it was read. */
export class LedgerConflict extends Error {
  override readonly name = 'LedgerConflict';
}

/** Reads a ledger that the caller has just opened. Rejects if it no longer exists. */
export async function readExisting(ledger: LedgerStore): Promise<LedgerSnapshot> {
  const snapshot = await ledger.read(new AbortController().signal);
  if (snapshot === undefined) throw new Error('the ledger was deleted');
  return snapshot;
}
