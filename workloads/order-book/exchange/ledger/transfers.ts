import type { Transfer } from './commands.ts';
import { type KnownTransfer, TRANSFER_IDS_KEPT, TransferIds } from './transfer-ids.ts';

/** The number of transfers that are kept with all their terms. */
export const TRANSFERS_KEPT = 100_000;

/** What the ledger remembers of its transfers. */
export class Transfers {
  /** The most recent transfers by ID, oldest first. */
  readonly recent = new Map<string, Transfer>();
  /** Undefined in version 1 of the ledger, which remembers only the recent transfers. */
  ids: TransferIds | undefined = undefined;
  /** The number of transfers without a creation time since the process started, for metrics. */
  undated = 0;
  /** A new iterator for each eviction would have to skip all the deleted entries again. */
  private oldest: Iterator<string> | undefined;

  get remembered(): number {
    return (this.ids ?? this.recent).size;
  }

  get capacity(): number {
    return this.ids === undefined ? TRANSFERS_KEPT : TRANSFER_IDS_KEPT;
  }

  /** A transfer that was created up to this time may have been forgotten. It is 0 if none has been. */
  get forgottenThroughMs(): number {
    if (this.ids !== undefined) return this.ids.forgottenThroughMs;
    const [first] = this.recent.values();
    return first !== undefined && this.recent.size === TRANSFERS_KEPT ? first.timeMs : 0;
  }

  find(id: string): KnownTransfer | undefined {
    const recent = this.recent.get(id);
    if (recent === undefined) return this.ids?.find(id);
    return { outcome: 'applied', timeMs: recent.timeMs, hasTerms: (other) => hasSameTerms(recent, other) };
  }

  addApplied(transfer: Transfer, createdMs: number | undefined): void {
    const { recent } = this;
    this.ids?.add(transfer, 'applied', createdMs);
    recent.set(transfer.id, transfer);
    if (recent.size <= TRANSFERS_KEPT) return;
    this.oldest ??= recent.keys();
    recent.delete(this.oldest.next().value);
  }

  /** Starts to remember IDs beyond the recent transfers. */
  upgrade(): void {
    const ids = new TransferIds();
    for (const transfer of this.recent.values()) ids.add(transfer, 'applied');
    ids.forgottenThroughMs = this.forgottenThroughMs;
    this.ids = ids;
  }
}

/** Ignores the time, because a retry has a later one. */
export function hasSameTerms({ type, account, asset, amount }: Transfer, other: Transfer | undefined): boolean {
  return other?.type === type && other.account === account && other.asset === asset && other.amount === amount;
}
