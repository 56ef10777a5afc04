import { SlotColumn } from './storage/slot-column.ts';
import { isFillOrKill } from './terms.ts';

/**
 * The maximum number of visible portions that a new iceberg order may be split into. A journal from an earlier version
 * may contain orders with more.
 */
export const MAX_PORTIONS_PER_ORDER = 100_000;

/**
 * Returns the number of visible portions into which an iceberg order splits `openLots`, which is also the number of
 * trades that it can make with one taker. Returns 0 for other orders.
 */
export function portionsOf(openLots: number, displayQuantity: number): number {
  return displayQuantity === 0 ? 0 : Math.ceil(openLots / displayQuantity);
}

/** Whether an order is a fill-or-kill stop. */
export function isFokStop(terms: number, stopPrice: number): boolean {
  return stopPrice !== 0 && isFillOrKill(terms);
}

/**
 * Counts one kind of work that open orders will cause when a later command matches or triggers them, such as iceberg
 * portions, per account and for the whole exchange. The counts are derived from the open orders and used only to admit
 * new commands, so they are not stored in snapshots and never affect a replay.
 */
export class DeferredWork {
  total = 0;
  private readonly bySlot = new SlotColumn();
  private readonly byAccount = new Map<number, number>();

  ofOrder(slot: number): number {
    return this.bySlot.get(slot);
  }

  ofAccount(account: number): number {
    return this.byAccount.get(account) ?? 0;
  }

  /** Records how much work the order at `slot` will cause when it is matched or triggered. Zero stops counting it. */
  set(slot: number, account: number, work: number): void {
    const growth = work - this.ofOrder(slot);
    if (growth === 0) return;
    this.total += growth;
    this.bySlot.set(slot, work);
    setOrDelete(this.byAccount, account, this.ofAccount(account) + growth);
  }
}

/** Sets a count, and deletes the entry when the count is zero. */
export function setOrDelete<Key>(map: Map<Key, number>, key: Key, value: number): void {
  if (value === 0) map.delete(key);
  else map.set(key, value);
}
