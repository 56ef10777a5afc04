import { type Asset, MILLION } from './asset.ts';

/** Fee rates in parts per million of the amount that an account receives. */
export interface FeeRates {
  readonly maker: number;
  readonly taker: number;
}

const FREE: FeeRates = { maker: 0, taker: 0 };
/** In place of a symbol number, stands for all symbols. */
export const ALL_SYMBOLS = 65_535;

/** The fee rates of the symbols, and the overrides of accounts. */
export class Fees {
  private readonly defaults: (FeeRates | undefined)[] = [];
  private readonly overrides = new Map<string, Map<number, FeeRates>>();

  /** Sets or removes an account's override, or a symbol's default if `account` is ''. */
  set(account: string, market: number, rates: FeeRates | undefined): void {
    if (account === '') {
      this.defaults[market] = rates;
      return;
    }
    const own = this.overrides.get(account) ?? new Map<number, FeeRates>();
    if (rates === undefined) own.delete(market);
    else own.set(market, rates);
    if (own.size === 0) this.overrides.delete(account);
    else this.overrides.set(account, own);
  }

  /** Returns the rates that the account pays in the symbol. */
  of(account: string, market: number): FeeRates {
    const own = this.overrides.size === 0 ? undefined : this.overrides.get(account);
    return own?.get(market) ?? own?.get(ALL_SYMBOLS) ?? this.defaults[market] ?? FREE;
  }

  /** Yields all settings sorted by account and symbol, so that equal states produce the same sequence. */
  *entries(): Iterable<[account: string, market: number, rates: FeeRates]> {
    for (const [market, rates] of this.defaults.entries()) if (rates !== undefined) yield ['', market, rates];
    for (const [account, own] of [...this.overrides].sort(([a], [b]) => (a < b ? -1 : 1))) {
      for (const [market, rates] of [...own].sort(([a], [b]) => a - b)) yield [account, market, rates];
    }
  }
}

export interface Charge {
  readonly fee: bigint;
  /** What the account still owes, in millionths of an amount. */
  readonly unpaid: bigint;
}

/**
 * Adds the exact fee for `received` to what the account owes, and charges the whole units of the sum, but never more
 * than it has received. The rest is carried to its next fill, so that splitting an order does not avoid the fee.
 */
export function charge(rate: number, received: bigint, asset: Asset, unpaid: bigint): Charge {
  const owed = received * BigInt(rate | 0) + unpaid;
  const whole = (owed / asset.unitInMillionths) * asset.unit;
  const fee = whole > received ? received : whole;
  return { fee, unpaid: owed - fee * MILLION };
}
