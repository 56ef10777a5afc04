import { isDeepStrictEqual } from 'node:util';
import type { RiskRule } from '@sluice/api/internal/units';
import { isSameDecimal } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';
import { type Command, NO_LIMITS, type SymbolConfig } from '../exchange/command.ts';
import type { Exchange } from '../exchange/exchange.ts';
import { BUY, SELL } from '../matching/book.ts';
import type { BookConfig } from './symbols.ts';

/** The number of closed orders that are retained, together with their client order IDs. */
const CLOSED_ORDERS_KEPT = 100_000;
/** How long a retry is recognized even if its order is no longer retained. */
const RETRY_MS = 60_000;

/**
 * Returns the commands that update the configuration in the journal to match the file. Throws SLUICE_SYMBOL_CHANGED if
 * a symbol's tick size or lot size differs from the one in the journal. `mayUpgrade` is false while another member may
 * run the previous release.
 */
export function configuration(exchange: Exchange, config: Omit<BookConfig, 'auth'>, mayUpgrade = true): Command[] {
  return [
    ...symbolCommands(exchange, config.symbols),
    ...limitCommands(exchange, config, mayUpgrade),
    ...riskCommands(exchange, config),
  ];
}

/** Throws SLUICE_SYMBOL_CHANGED if `configuration` would. */
export function checkSymbols(exchange: Exchange, symbols: readonly SymbolConfig[]): void {
  symbolCommands(exchange, symbols);
}

/** Returns a cancellation for each open order in a delisted symbol. */
export function delistingCommands(
  { markets, orders }: Exchange,
  { delistedSymbols = [] }: Pick<BookConfig, 'delistedSymbols'>,
  timeMs: number,
): Command[] {
  const slots: number[] = [];
  const add = (slot: number): void => void slots.push(slot);
  for (const book of delistedSymbols.flatMap((name) => markets.get(name)?.book ?? [])) {
    for (const side of [BUY, SELL] as const) {
      book.eachOrder(side, add);
      book.eachStop(side, add);
    }
    book.eachCalled(add);
  }
  return slots.map((slot) => {
    const { account, id } = orders.view(slot);
    return { kind: 'cancel', timeMs, account, orderId: id };
  });
}

function symbolCommands(exchange: Exchange, symbols: readonly SymbolConfig[]): Command[] {
  return symbols.flatMap((symbol): Command[] => {
    const known = exchange.markets.get(symbol.name)?.config;
    if (known === undefined) return [{ kind: 'symbol', ...symbol }];
    if (isSameDecimal(known.tickSize, symbol.tickSize) && isSameDecimal(known.lotSize, symbol.lotSize)) return [];
    const message = `Symbol ${symbol.name} has tickSize ${known.tickSize} and lotSize ${known.lotSize} in the journal, which cannot be changed to ${symbol.tickSize} and ${symbol.lotSize} because existing orders use those units. Restore the previous values, or use a new symbol name.`;
    throw new CodedError(errors.symbolChanged, message);
  });
}

function limitCommands(
  exchange: Exchange,
  { limits, accounts }: Omit<BookConfig, 'auth'>,
  mayUpgrade: boolean,
): Command[] {
  const { maxOrdersPerAccount } = limits;
  const isUpgraded = mayUpgrade || exchange.isUpgraded;
  const wanted = {
    maxOrdersPerAccount,
    closedOrdersKept: CLOSED_ORDERS_KEPT,
    ...(isUpgraded && { retryMs: RETRY_MS }),
  };
  const commands: Command[] = isDeepStrictEqual(exchange.limits, wanted) ? [] : [{ kind: 'limits', ...wanted }];
  const { maxOrders: known } = exchange.risk;
  for (const account of new Set([...known.keys(), ...(accounts?.keys() ?? [])])) {
    const maxOrders = accounts?.get(account)?.maxOrders ?? 0;
    if (maxOrders !== (known.get(account) ?? 0)) commands.push({ kind: 'accountOrders', account, maxOrders });
  }
  return commands;
}

function riskCommands(exchange: Exchange, { risk = [] }: Omit<BookConfig, 'auth'>): Command[] {
  const key = (account: string, symbol: string): string => JSON.stringify([account, symbol]);
  const wanted = new Map(risk.map((rule) => [key(rule.account, rule.symbol), rule]));
  const removals: RiskRule[] = [];
  for (const [account, market, limits] of exchange.risk.entries()) {
    const symbol = exchange.marketAt(market)?.config.name ?? '';
    const rule = wanted.get(key(account, symbol));
    if (rule === undefined) removals.push({ account, symbol, limits: NO_LIMITS });
    else if (isDeepStrictEqual(rule.limits, limits)) wanted.delete(key(account, symbol));
  }
  return [...removals, ...wanted.values()].map(({ limits, ...scope }) => ({ kind: 'risk', ...scope, ...limits }));
}
