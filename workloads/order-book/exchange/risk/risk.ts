import type { Rejection } from '../../rejections.ts';
import type { RiskLimits } from '../command.ts';

/** The fields of an order that risk checks use. */
export interface RiskOrder {
  readonly isSell: boolean;
  /** The limit price in ticks, or 0 for a market order. */
  readonly price: number;
  /** The stop price in ticks, or 0 if this is not a stop order. */
  readonly stopPrice: number;
  /** The quantity in lots. */
  readonly quantity: number;
  /** Whether the order can remain open after its command is applied. */
  readonly stays: boolean;
}

/**
 * The pre-trade risk limits of an exchange. They are part of the state: commands set them, snapshots include them, and
 * replays enforce them.
 */
export class Risk {
  /** True if no limits are set, so that lookups can be skipped. */
  isOff = true;
  /** The limits by account and then by symbol number. The account '' holds the defaults. */
  private readonly limits = new Map<string, Map<number, RiskLimits>>();
  /** Per-account overrides of the maximum number of open orders. */
  readonly maxOrders = new Map<string, number>();

  /** Sets an account's limits for a symbol. If all values are 0, the entry is removed. */
  set(account: string, market: number, limits: RiskLimits): void {
    const { maxQuantity, maxNotional, maxOpenNotional, maxDistance } = limits;
    const own = this.limits.get(account) ?? new Map<number, RiskLimits>();
    if (maxQuantity + maxNotional + maxOpenNotional + maxDistance === 0) own.delete(market);
    else own.set(market, { maxQuantity, maxNotional, maxOpenNotional, maxDistance });
    if (own.size === 0) this.limits.delete(account);
    else this.limits.set(account, own);
    this.isOff = this.limits.size === 0;
  }

  setMaxOrders(account: string, maxOrders: number): void {
    if (maxOrders === 0) this.maxOrders.delete(account);
    else this.maxOrders.set(account, maxOrders);
  }

  /** Returns the effective limits of the account for the symbol. */
  of(account: string, market: number): RiskLimits | undefined {
    return this.limits.get(account)?.get(market) ?? this.limits.get('')?.get(market);
  }

  /** Yields all limits sorted by account and symbol, so that equal states produce the same sequence. */
  *entries(): Iterable<[account: string, market: number, limits: RiskLimits]> {
    for (const [account, markets] of [...this.limits].sort(byName)) {
      for (const [market, limits] of [...markets].sort(([a], [b]) => a - b)) yield [account, market, limits];
    }
  }

  /** Returns the open order overrides, sorted by account. */
  maxOrdersEntries(): [account: string, maxOrders: number][] {
    return [...this.maxOrders].sort(byName);
  }
}

function byName([a]: readonly [string, ...unknown[]], [b]: readonly [string, ...unknown[]]): number {
  return a < b ? -1 : 1;
}

/**
 * Returns the rejection for a limit that the order exceeds, or undefined. `lastPrice` is 0 before the first trade.
 * `openNotional` is called only when needed. Products above 2^53 are rounded, but still exceed every limit, because
 * limits are at most 2^53 − 1.
 */
export function riskRejection(
  limits: RiskLimits,
  order: RiskOrder,
  lastPrice: number,
  openNotional: () => number,
): Rejection | undefined {
  const { isSell, price, stopPrice, quantity, stays } = order;
  if (limits.maxQuantity > 0 && quantity > limits.maxQuantity) return 'orderTooLarge';
  // A stop order is checked against its trigger price instead of the last price.
  const reference = stopPrice > 0 ? stopPrice : lastPrice;
  if (limits.maxNotional + limits.maxOpenNotional > 0) {
    const worth = (price === 0 ? reference : price) * quantity;
    // Without a reference price, the notional limit cannot be enforced, so reject the order.
    if (worth === 0) return 'noLastPrice';
    if (limits.maxNotional > 0 && worth > limits.maxNotional) return 'notionalTooLarge';
    if (stays && limits.maxOpenNotional > 0 && openNotional() + worth > limits.maxOpenNotional) {
      return 'openNotionalTooLarge';
    }
  }
  if (limits.maxDistance === 0 || price === 0 || reference === 0) return undefined;
  const through = isSell ? reference - price : price - reference;
  return through * 10_000 > reference * limits.maxDistance ? 'priceTooFar' : undefined;
}
