import type { BalancesStatus, OrderBook } from '@sluice/api';
import { assetsOf, balanceConfigOf } from '@sluice/api/internal/units';
import { FieldError } from '@sluice/contract';
import type { Rejection } from '../../framework/acceptance.ts';
import { readReport } from '../members/leader-report.ts';
import type { Effective } from '../observed.ts';
import { runsPreviousRelease } from '../spec/previous-release.ts';
import { fieldRejection } from './risk-limits.ts';
import { withFormerSymbols } from './symbols.ts';

/** Rejects a spec whose assets or fees are invalid, or differ from those in effect, naming the first such field. */
export function balancesRejection(book: OrderBook): Rejection | undefined {
  return fieldRejection('InvalidBalances', () => {
    checkUndatedTransfers(book);
    checkAssetsInEffect(book);
    balanceConfigOf(book.spec);
    checkSymbolsInEffect(book);
  });
}

/** Rejects enabling balances, without consent, on an order book that has run without them and may have open orders. */
export function enablingRejection({ book: { spec, status }, lease }: Effective): Rejection | undefined {
  const isEnabling = spec.balances !== undefined && status?.balances === undefined && status?.symbols !== undefined;
  const hasCommands = (readReport(lease)?.sequence ?? status?.sequence ?? '0') !== '0';
  if (!isEnabling || !hasCommands || spec.balances?.allowCancelOpenOrders === true) return undefined;
  const message =
    'Enabling balances cancels all open orders, because they hold no funds. To confirm, set spec.balances.allowCancelOpenOrders: true.';
  return { reason: 'InvalidBalances', message };
}

/** Returns `status.balances`. `isRunning` is true if all members run the spec. */
export function balancesInEffect(book: OrderBook, isRunning: boolean): BalancesStatus | undefined {
  const { spec, status } = book;
  if (!isRunning || spec.balances === undefined) return status?.balances;
  const symbols = withFormerSymbols(book, spec.symbols.map(assetsOf), status?.balances?.symbols ?? []);
  return { assets: spec.balances.assets, symbols };
}

function checkUndatedTransfers(book: OrderBook): void {
  if (book.spec.balances?.acceptUndatedTransfers === undefined || runsPreviousRelease(book)) return;
  const problem = `is not supported by version ${book.spec.version}. Make every wallet send createdTime, and remove the field`;
  throw new FieldError('balances.acceptUndatedTransfers', problem);
}

function checkAssetsInEffect({ spec, status }: OrderBook): void {
  const wanted = new Map(spec.balances?.assets.map(({ name, decimals }) => [name, decimals]));
  for (const { name, decimals } of status?.balances?.assets ?? []) {
    if (wanted.get(name) === decimals) continue;
    const problem = `must keep ${name} with ${decimals} decimals, because its transfers are stored in these units`;
    throw new FieldError('balances.assets', problem);
  }
}

function checkSymbolsInEffect({ spec, status }: OrderBook): void {
  const inEffect = new Map(status?.balances?.symbols.map((symbol) => [symbol.name, symbol]));
  for (const [index, symbol] of spec.symbols.map(assetsOf).entries()) {
    for (const field of ['baseAsset', 'quoteAsset'] as const) {
      const asset = inEffect.get(symbol.name)?.[field];
      if (asset === undefined || asset === symbol[field]) continue;
      const problem = `of ${symbol.name} cannot change from ${asset} to ${symbol[field]}. Use a new symbol name`;
      throw new FieldError(`symbols[${index}].${field}`, problem);
    }
  }
}
