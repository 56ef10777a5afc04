import type { DecimalStep } from '../decimal.ts';
import { amountOfSteps, unitOf } from './asset.ts';

// The limits of version 1 of the ledger. They decide the outcome of every command before `upgradeLedger`, so that old
// journals replay with their old results, and members of different releases agree during a rolling upgrade.

/** The maximum total of an asset, in its smallest unit. */
export const FIRST_MAX_SUPPLY = BigInt(Number.MAX_SAFE_INTEGER);
const FIRST_MAX_DECIMALS = 15;

/** Whether version 1 can settle the product of `steps` in an asset with `decimals`. */
export function fitsFirstVersion(decimals: number, ...steps: readonly DecimalStep[]): boolean {
  const amount = amountOfSteps(...steps);
  const unit = unitOf(decimals);
  return decimals <= FIRST_MAX_DECIMALS && amount % unit === 0n && amount / unit <= FIRST_MAX_SUPPLY;
}
