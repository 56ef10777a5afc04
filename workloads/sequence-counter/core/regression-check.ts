import { findRollback } from '@sluice/contract';
import { type CounterConfig, FORMAT_VERSION, type LedgerRecord, marksOf } from './record.ts';

/** The state of a ledger as returned by one read. */
export interface LedgerSnapshot {
  readonly record: LedgerRecord;
  /** The precondition for a write. The store rejects the write if the ledger has changed since this version. */
  readonly version: string;
  /** The UID of the object in the store. A different UID means that the ledger was recreated. */
  readonly id: string;
}

/**
 * A lower bound on the ledger's state, recorded outside the ledger. It may lag behind the ledger but is never ahead of
 * it.
 */
export interface Floor {
  /** The ledger UID that the operator recorded, or absent if it has not recorded one yet. */
  readonly ledgerId?: string;
  /** For each counter, the value from the resource's status that the ledger's high-water mark must exceed. */
  readonly highWater: ReadonlyMap<string, bigint>;
  /** For each counter, the largest high-water mark that any replica has written to its own Lease. See also `EPOCH_MARK`. */
  readonly witnessed?: ReadonlyMap<string, bigint>;
}

/** The ledger must not be used, whatever it contains. The message is the reason, in the form that `regression` returns. */
export class LedgerRefused extends Error {
  override readonly name = 'LedgerRefused';
}

/** The ledger UID, the epoch and the largest high-water marks that this process has seen. */
export interface ObservedLedgerState {
  ledgerId: string | undefined;
  epoch: bigint;
  readonly highs: Map<string, bigint>;
}

export function newMemory(): ObservedLedgerState {
  return { ledgerId: undefined, epoch: 0n, highs: new Map() };
}

/**
 * Returns the reason why `snapshot` must not be trusted, or undefined. Compare-and-swap cannot detect a store that was
 * rolled back or a ledger that was deleted and recreated, but this process's memory and the floor can.
 */
export function regression(
  snapshot: LedgerSnapshot,
  memory: ObservedLedgerState,
  floor: Floor | undefined,
  counters: readonly CounterConfig[],
): string | undefined {
  const { record, id } = snapshot;
  if (record.successor !== undefined) {
    return `the ledger was migrated to ${record.successor}, but this replica cannot find it there`;
  }
  if (record.formatVersion > FORMAT_VERSION) {
    return `the ledger has format version ${record.formatVersion}, but this release supports versions up to ${FORMAT_VERSION}`;
  }
  const known = floor?.ledgerId ?? memory.ledgerId;
  if (known !== undefined && known !== id) return `the ledger was replaced: its UID is ${id} instead of ${known}`;
  return findRollback({ epoch: record.epoch, highs: marksOf(record) }, { ...floor, ...memory }, counters);
}

export function remember(snapshot: LedgerSnapshot, memory: ObservedLedgerState): void {
  memory.ledgerId = snapshot.id;
  memory.epoch = snapshot.record.epoch;
  for (const [name, { high }] of snapshot.record.marks) memory.highs.set(name, high);
}
