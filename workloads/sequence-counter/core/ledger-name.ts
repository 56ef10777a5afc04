import type { LedgerRecord } from './record.ts';

// A ledger's key in an external store is the UID of the SequenceCounter that created it, and is lost with the cluster.
// The store therefore also maps the ledger's name, which the user wrote, to its key. All functions here are pure.

/** Whether no replica has used the ledger since the operator created or advanced it, and no store is known to hold it. */
export function isUnplaced({ nonce, moves, successor }: LedgerRecord): boolean {
  return nonce === '' && moves === undefined && (successor === undefined || successor.endsWith(' ?'));
}

/** A ledger that the store has under the name, and its record, if the store still has that. */
export interface EarlierLedger {
  readonly key: string;
  readonly record: LedgerRecord | undefined;
}

export type Start =
  /** The counter starts from its Lease, and takes the name. */
  | { readonly kind: 'new' }
  | { readonly kind: 'continue'; readonly key: string }
  | { readonly kind: 'stop'; readonly reason: string };

/** Decides how a counter with the unplaced ledger `home` starts, given the other ledgers that have its `name`. */
export function chooseStart(home: LedgerRecord, name: string, earlier: readonly EarlierLedger[]): Start {
  const [first, second] = earlier;
  if (first === undefined) return { kind: 'new' };
  // Only a migration sets `moves`, so the ledger of a standalone counter is never taken over.
  const isOpen = first.record?.moves !== undefined && first.record.successor === undefined;
  if (isOpen && second === undefined) return { kind: 'continue', key: first.key };
  // The operator raises the epoch when a user advances the ledger, and that user has said where to continue.
  if (home.epoch > 0n) return { kind: 'new' };
  if (second !== undefined) {
    const keys = earlier.map(({ key }) => key).join(', ');
    return {
      kind: 'stop',
      reason: `several ledgers in the store are named ${name}. To continue one instead, set spec.store.ledgerName to its key: ${keys}`,
    };
  }
  return {
    kind: 'stop',
    reason: `an earlier counter named ${name} may have issued numbers that the store does not record. To start over instead, set spec.store.ledgerName to a new name`,
  };
}
