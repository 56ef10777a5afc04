import type { OrderBook } from '@sluice/api';
import { assetsOf, stepsOf } from './balances.ts';

const FIRST_MAX_DECIMALS = 15;

/** Describes the first setting with which an image that has only version 1 of the ledger would not start. */
export function firstLedger2Setting({ spec: { balances, symbols } }: OrderBook): string | undefined {
  for (const { name, decimals } of balances?.assets ?? [])
    if (decimals > FIRST_MAX_DECIMALS) return `the ${decimals} decimals of ${name}`;
  const unitOf = new Map(balances?.assets.map(({ name, decimals }) => [name, 10n ** BigInt(18 - decimals)]));
  for (const symbol of symbols) {
    if (symbol.minQuantity !== undefined || symbol.minNotional !== undefined) return `the minimums of ${symbol.name}`;
    for (const field of ['baseAsset', 'quoteAsset'] as const) {
      const asset = assetsOf(symbol)[field];
      const step = stepsOf(symbol)[field];
      const unit = unitOf.get(asset);
      if (unit !== undefined && (step % unit !== 0n || step / unit > Number.MAX_SAFE_INTEGER))
        return `the tickSize and lotSize of ${symbol.name} with the decimals of ${asset}`;
    }
  }
  return undefined;
}
