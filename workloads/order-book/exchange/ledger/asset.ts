import { decimalText } from '@sluice/contract';
import type { DecimalStep } from '../decimal.ts';

/**
 * Balances, trades and fees are whole numbers of 10^-18 in every asset. A tick size and a lot size each have at most
 * nine decimals, so no trade is rounded, whichever symbols are listed later.
 */
const SETTLEMENT_DECIMALS = 18;
export const MAX_ASSETS = 1_024;
export const MILLION = 1_000_000n;

/** The smallest amount of an asset that a symbol trades. */
export interface Increment {
  readonly asset: Asset;
  readonly amount: bigint;
  /** The amount in the asset's current `step`s. It is rounded above 2^53. */
  steps: number;
}

/** Returns the amount of `ticks` × `lots` increments. */
export function amountOf({ amount }: Increment, ticks: number, lots: number): bigint {
  // V8 converts a 32-bit integer to a BigInt without calling the runtime.
  return BigInt(ticks | 0) * BigInt(lots | 0) * amount;
}

/** A currency or security. */
export class Asset {
  readonly name: string;
  /** The precision of transfers and fees. */
  readonly decimals: number;
  /** The asset's zero-based index, in the order in which assets were configured. */
  readonly number: number;
  /** The amount of the smallest transfer, which is 10^-`decimals`. */
  readonly unit: bigint;
  readonly unitInMillionths: bigint;
  /** Deposits minus withdrawals, which is also the sum of all balances. */
  total = 0n;
  /** A power of ten that divides every increment. See `AvailableAmounts`. */
  step = unitOf(0);
  private readonly increments: Increment[] = [];

  constructor(name: string, decimals: number, number: number) {
    this.name = name;
    this.decimals = decimals;
    this.number = number;
    this.unit = unitOf(decimals);
    this.unitInMillionths = this.unit * MILLION;
  }

  /** Registers an increment of a symbol, which may reduce `step`. */
  addIncrement(amount: bigint): Increment {
    const added = { asset: this, amount, steps: 0 };
    this.increments.push(added);
    while (amount % this.step !== 0n) this.step /= 10n;
    for (const increment of this.increments) increment.steps = Number(increment.amount / this.step);
    return added;
  }

  format(amount: bigint): string {
    return amountText(amount, this.decimals);
  }

  /** Formats a number of `unit`s, such as that of a transfer. */
  formatUnits(units: bigint): string {
    return decimalText(units, this.decimals);
  }
}

/** Returns 10^-`decimals` as an amount. */
export function unitOf(decimals: number): bigint {
  return 10n ** BigInt(SETTLEMENT_DECIMALS - decimals);
}

/** Formats an amount with `decimals` decimal places, or with as many more as it needs to be exact. */
export function amountText(amount: bigint, decimals: number): string {
  const text = decimalText(amount, SETTLEMENT_DECIMALS);
  const shortest = text.length - SETTLEMENT_DECIMALS + decimals;
  let end = text.length;
  while (end > shortest && text[end - 1] === '0') end--;
  return text.slice(0, text[end - 1] === '.' ? end - 1 : end);
}

/** The assets that a symbol's trades exchange. */
export interface Settlement {
  readonly base: Asset;
  readonly quote: Asset;
  /** The amount of the base asset in one lot. */
  readonly baseUnit: Increment;
  /** The amount of the quote asset that one lot costs at a price of one tick. */
  readonly quoteUnit: Increment;
}

/** Returns the product of `steps` as an amount. */
export function amountOfSteps(...steps: readonly DecimalStep[]): bigint {
  const decimals = steps.reduce((sum, { scale }) => sum + scale, 0);
  return steps.reduce((product, { units }) => product * units, unitOf(decimals));
}
