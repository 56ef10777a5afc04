import type { OrderExtras } from '../storage/order-extras.ts';
import { ACCOUNT, FILLED, NEXT, type OrderTable, PRICE, QUANTITY } from '../storage/order-table.ts';

/** Above every symbol number. */
const MARKETS = 2 ** 16;

/**
 * The notional value (ticks × lots) of each account's open orders in each symbol. A total is computed when a risk limit
 * first needs it and is then kept current, so that accounts without such a limit pay nothing.
 */
export class OpenNotional {
  private readonly table: OrderTable;
  private readonly extras: OrderExtras;
  /** The totals by account index and symbol number. An account that has an entry has all of its symbols counted. */
  private readonly totals = new Map<number, bigint>();
  private readonly counted = new Set<number>();

  constructor(table: OrderTable, extras: OrderExtras) {
    this.table = table;
    this.extras = extras;
  }

  /** `first` is the slot of the account's first open order. The order at `without`, if not 0, is left out. */
  of(account: number, first: number, market: number, without: number): number {
    if (first !== 0 && !this.counted.has(account)) {
      this.counted.add(account);
      for (let slot = first; slot !== 0; slot = this.table.words[slot + NEXT] as number) this.count(slot, 1);
    }
    const total = this.totals.get(account * MARKETS + market) ?? 0n;
    return Number(without === 0 ? total : total - this.ofOrder(without));
  }

  /** Adds or subtracts an order. Subtract it before its price or open quantity changes, and add it again afterward. */
  count(slot: number, sign: 1 | -1): void {
    if (this.counted.size === 0) return;
    const account = this.table.words[slot + ACCOUNT] as number;
    if (!this.counted.has(account)) return;
    const key = account * MARKETS + this.table.marketOf(slot);
    const total = (this.totals.get(key) ?? 0n) + (sign === 1 ? this.ofOrder(slot) : -this.ofOrder(slot));
    if (total === 0n) this.totals.delete(key);
    else this.totals.set(key, total);
  }

  /** The value of an order's open quantity. A stop-market order uses its stop price. */
  ofOrder(slot: number): bigint {
    const { words } = this.table;
    const open = (words[slot + QUANTITY] as number) - (words[slot + FILLED] as number);
    return BigInt(words[slot + PRICE] || this.extras.stopPrice.get(slot)) * BigInt(open);
  }
}
