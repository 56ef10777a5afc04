import type { BalancesStatus, OrderBook, OrderBookSymbol } from '@sluice/api';
import type { Rejection } from '../../framework/acceptance.ts';
import { units } from '../limits.ts';
import { withFormerSymbols } from './symbols.ts';

// Validates the balance settings that the API server cannot check and that would prevent the order book from starting.

const MAX_LOTS = 2n ** 31n - 1n;

type SymbolAssets = BalancesStatus['symbols'][number];

/** Rejects a spec whose assets or fees are invalid, or differ from those in effect, naming the first such field. */
export function balancesRejection(book: OrderBook): Rejection | undefined {
  const wrong = problemsOf(book).next().value;
  if (wrong === undefined) return undefined;
  return { reason: 'InvalidBalances', message: `${wrong}. The last accepted spec stays in effect.` };
}

/** Returns `status.balances`. `isRunning` is true if all members run the spec. */
export function balancesInEffect(book: OrderBook, isRunning: boolean): BalancesStatus | undefined {
  const { spec, status } = book;
  if (!isRunning || spec.balances === undefined) return status?.balances;
  const symbols = withFormerSymbols(book, spec.symbols.map(assetsOf), status?.balances?.symbols ?? []);
  return { assets: spec.balances.assets, symbols };
}

export function assetsOf({ name, baseAsset, quoteAsset }: OrderBookSymbol): SymbolAssets {
  const parts = name.split(/[._-]/);
  const [base = '', quote = ''] = parts.length === 2 ? parts : [];
  return { name, baseAsset: baseAsset ?? base, quoteAsset: quoteAsset ?? quote };
}

function* problemsOf({ spec: { balances, symbols, accounts = [] }, status }: OrderBook): Generator<string, undefined> {
  const decimals = new Map(balances?.assets.map((asset) => [asset.name, asset.decimals]));
  for (const asset of status?.balances?.assets ?? []) {
    if (decimals.get(asset.name) !== asset.decimals)
      yield `spec.balances.assets must keep ${asset.name} with ${asset.decimals} decimals, because its transfers are stored in these units`;
  }
  if (balances === undefined) {
    const index = symbols.findIndex(({ minQuantity, minNotional }) => (minQuantity ?? minNotional) !== undefined);
    if (index >= 0) yield `minQuantity and minNotional of spec.symbols[${index}] require spec.balances`;
    return;
  }
  const inEffect = new Map(status?.balances?.symbols.map((symbol) => [symbol.name, symbol]));
  for (const [index, symbol] of symbols.entries())
    yield* symbolProblems(symbol, `spec.symbols[${index}]`, decimals, inEffect.get(symbol.name));
  const names = new Set(symbols.map(({ name }) => name));
  for (const [accountIndex, { fees = [] }] of accounts.entries()) {
    const seen = new Set<string | undefined>();
    for (const [index, { symbol }] of fees.entries()) {
      const where = `spec.accounts[${accountIndex}].fees[${index}]`;
      if (symbol !== undefined && !names.has(symbol)) yield `${where}.symbol ${symbol} is not listed in spec.symbols`;
      if (seen.has(symbol)) yield `${where} repeats the fees for ${symbol ?? 'all symbols'}. Remove one of the entries`;
      seen.add(symbol);
    }
  }
}

function* symbolProblems(
  symbol: OrderBookSymbol,
  where: string,
  decimals: ReadonlyMap<string, number>,
  inEffect: SymbolAssets | undefined,
): Generator<string> {
  const assets = assetsOf(symbol);
  for (const field of ['baseAsset', 'quoteAsset'] as const) {
    const asset = assets[field];
    if (asset === '') yield `${where}.${field} is required, because the name ${symbol.name} does not have two parts`;
    else if (inEffect !== undefined && inEffect[field] !== asset)
      yield `${where}.${field} of ${symbol.name} cannot change from ${inEffect[field]} to ${asset}. Use a new symbol name`;
    else if (!decimals.has(asset)) yield `${where}.${field} ${asset} is not listed in spec.balances.assets`;
  }
  if (assets.baseAsset === assets.quoteAsset) yield `${where} has ${assets.baseAsset} as both baseAsset and quoteAsset`;
  const { minQuantity = '0', minNotional = '0' } = symbol;
  const steps = stepsOf(symbol);
  if (units(minQuantity, 18) > MAX_LOTS * steps.baseAsset)
    yield `${where}.minQuantity ${minQuantity} must be less than 2^31 × lotSize`;
  if (units(minNotional, 18) > BigInt(Number.MAX_SAFE_INTEGER) * steps.quoteAsset)
    yield `${where}.minNotional ${minNotional} must be less than 2^53 × tickSize × lotSize`;
}

/** Returns the smallest amount of each asset that the symbol trades, in units of 10^-18. */
export function stepsOf({ tickSize, lotSize }: OrderBookSymbol): Record<'baseAsset' | 'quoteAsset', bigint> {
  return { baseAsset: units(lotSize, 18), quoteAsset: units(tickSize, 9) * units(lotSize, 9) };
}
