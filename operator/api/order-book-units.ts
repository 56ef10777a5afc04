import { decimalUnits, FieldError } from '@sluice/contract';
import type { OrderBookSpec, OrderBookSymbol } from './order-book.ts';
import type { RiskLimits } from './order-book-risk.ts';

// Converts risk limits, assets and fees to the units of the journal, and checks what their schemas cannot express. The
// operator runs this before it replaces a pod, and the order book when it starts.

/** The fields that an OrderBook's spec shares with the configuration file of an order book. */
export type TradingSettings = Pick<OrderBookSpec, 'symbols' | 'delistedSymbols' | 'accounts' | 'balances'>;

/** The limits of one account in one symbol. The account '' stands for all accounts without their own rule. */
export interface RiskRule {
  readonly account: string;
  readonly symbol: string;
  /** In lots, ticks × lots, and hundredths of a percent. 0 means no limit. */
  readonly limits: Readonly<Record<'maxQuantity' | 'maxNotional' | 'maxOpenNotional' | 'maxDistance', number>>;
}

interface Settlement {
  readonly symbol: string;
  readonly base: string;
  readonly quote: string;
  /** In lots, and ticks × lots. 0 means no minimum. */
  readonly minimums?: { readonly quantity: number; readonly notional: number };
}

/** The account '' stands for a symbol's default, and the symbol '' for all symbols. */
interface FeeRule {
  readonly account: string;
  readonly symbol: string;
  /** In parts per million. */
  readonly rates: { readonly maker: number; readonly taker: number };
}

export interface BalanceConfig {
  readonly allowCancelOpenOrders?: boolean;
  readonly feeAccount: string;
  /** The fee account if the user has not named it. No client may act as it. */
  readonly reservedAccount?: string;
  /** The decimals of each asset, by name. */
  readonly assets: ReadonlyMap<string, number>;
  readonly settlements: readonly Settlement[];
  readonly fees: readonly FeeRule[];
}

/** An amount has at most this many decimal places, and so has the product of a tick and a lot size. */
const SCALE = 18;

interface Unit {
  readonly name: string;
  /** As a number of 10^-`SCALE`. */
  readonly size: bigint;
}

/** Throws a FieldError. */
export function riskRulesOf({ symbols, accounts = [] }: TradingSettings): RiskRule[] {
  const rules: RiskRule[] = [];
  for (const [index, symbol] of symbols.entries()) {
    if (symbol.risk === undefined) continue;
    rules.push({ account: '', symbol: symbol.name, limits: limitsOf(symbol.risk, symbol, `symbols[${index}].risk`) });
  }
  for (const [accountIndex, { name: account, risk = [] }] of accounts.entries()) {
    for (const [index, limits] of risk.entries()) {
      const path = `accounts[${accountIndex}].risk[${index}]`;
      const symbol = listedSymbol(symbols, limits.symbol, path);
      rules.push({ account, symbol: symbol.name, limits: limitsOf(limits, symbol, path) });
    }
  }
  return rules;
}

function limitsOf(limits: RiskLimits, symbol: OrderBookSymbol, path: string): RiskRule['limits'] {
  const { quantity, notional } = unitsOf(symbol);
  const count = (field: keyof RiskLimits, { name, size }: Unit): number => {
    const amount = limits[field];
    if (amount === undefined) return 0;
    const units = Number(decimalUnits(amount, SCALE) / size);
    if (units >= 1 && Number.isSafeInteger(units)) return units;
    throw new FieldError(`${path}.${field}`, `${amount} must be at least ${name} and less than 2^53 × ${name}`);
  };
  return {
    // The journal stores this limit in 32 bits. Clamping is harmless, because order quantities fit in 31 bits.
    maxQuantity: Math.min(count('maxQuantity', quantity), 2 ** 32 - 1),
    maxNotional: count('maxNotional', notional),
    maxOpenNotional: count('maxOpenNotional', notional),
    maxDistance: percentage(limits.maxPriceDistance ?? '0%', 2),
  };
}

/** Returns undefined if balances are not enabled. Throws a FieldError. */
export function balanceConfigOf(settings: TradingSettings): BalanceConfig | undefined {
  const { balances, symbols, accounts = [] } = settings;
  if (balances === undefined) {
    rejectFields(symbols, 'symbols', ['baseAsset', 'quoteAsset', 'fees', 'minQuantity', 'minNotional']);
    rejectFields(accounts, 'accounts', ['fees']);
    return undefined;
  }
  const { feeAccount = 'fees' } = balances;
  const assets = new Map(balances.assets.map(({ name, decimals }) => [name, decimals]));
  return {
    feeAccount,
    ...(balances.feeAccount === undefined && { reservedAccount: feeAccount }),
    ...(balances.allowCancelOpenOrders === true && { allowCancelOpenOrders: true }),
    assets,
    settlements: symbols.map((symbol, index) => settlementOf(symbol, assets, `symbols[${index}]`)),
    fees: feeRulesOf(settings),
  };
}

function rejectFields(entries: readonly object[], list: string, fields: readonly string[]): void {
  for (const [index, entry] of entries.entries()) {
    const field = fields.find((name) => name in entry);
    if (field !== undefined) throw new FieldError(`${list}[${index}].${field}`, 'requires balances');
  }
}

/** The assets default to the two parts of the name, and are empty if it has another form. */
export function assetsOf({ name, baseAsset, quoteAsset }: OrderBookSymbol) {
  const parts = name.split(/[._-]/);
  const [base = '', quote = ''] = parts.length === 2 ? parts : [];
  return { name, baseAsset: baseAsset ?? base, quoteAsset: quoteAsset ?? quote };
}

function settlementOf(symbol: OrderBookSymbol, assets: ReadonlyMap<string, number>, path: string): Settlement {
  const assetOf = (field: 'baseAsset' | 'quoteAsset'): string => {
    const asset = assetsOf(symbol)[field];
    if (assets.has(asset)) return asset;
    if (asset !== '') throw new FieldError(`${path}.${field}`, `${asset} is not listed in balances.assets`);
    throw new FieldError(`${path}.${field}`, `is required, because the name ${symbol.name} does not have two parts`);
  };
  const minimumOf = (field: 'minQuantity' | 'minNotional', { name, size }: Unit, bits: number): number => {
    const roundedUp = (decimalUnits(symbol[field] ?? '0', SCALE) + size - 1n) / size;
    if (roundedUp < 2 ** bits) return Number(roundedUp);
    throw new FieldError(`${path}.${field}`, `${symbol[field]} must be less than 2^${bits} × ${name}`);
  };
  const settlement = { symbol: symbol.name, base: assetOf('baseAsset'), quote: assetOf('quoteAsset') };
  if (settlement.base === settlement.quote)
    throw new FieldError(path, `has ${settlement.base} as both baseAsset and quoteAsset`);
  if (symbol.minQuantity === undefined && symbol.minNotional === undefined) return settlement;
  const { quantity, notional } = unitsOf(symbol);
  return {
    ...settlement,
    minimums: { quantity: minimumOf('minQuantity', quantity, 31), notional: minimumOf('minNotional', notional, 53) },
  };
}

function feeRulesOf({ symbols, accounts = [] }: TradingSettings): FeeRule[] {
  const rules = symbols.flatMap(({ name, fees }) => (fees ? [{ account: '', symbol: name, ...fees }] : []));
  for (const [accountIndex, { name: account, fees = [] }] of accounts.entries()) {
    for (const [index, { symbol, ...rates }] of fees.entries()) {
      const path = `accounts[${accountIndex}].fees[${index}]`;
      if (symbol !== undefined) listedSymbol(symbols, symbol, path);
      if (fees.findIndex((other) => other.symbol === symbol) < index)
        throw new FieldError(path, `repeats the fees for ${symbol ?? 'all symbols'}. Remove one of the entries`);
      rules.push({ account, symbol: symbol ?? '', ...rates });
    }
  }
  return rules.map(({ maker, taker, ...rule }) => ({
    ...rule,
    rates: { maker: percentage(maker, 4), taker: percentage(taker, 4) },
  }));
}

function listedSymbol(symbols: readonly OrderBookSymbol[], name: string, path: string): OrderBookSymbol {
  const symbol = symbols.find((candidate) => candidate.name === name);
  if (symbol === undefined) throw new FieldError(`${path}.symbol`, `${name} is not listed in symbols`);
  return symbol;
}

function unitsOf({ tickSize, lotSize }: OrderBookSymbol): Record<'quantity' | 'notional', Unit> {
  const notional = decimalUnits(tickSize, SCALE / 2) * decimalUnits(lotSize, SCALE / 2);
  return {
    quantity: { name: 'lotSize', size: decimalUnits(lotSize, SCALE) },
    notional: { name: 'tickSize × lotSize', size: notional },
  };
}

/** Converts a percentage, such as `2.5%`, to a number of 10^-`scale` percent. */
function percentage(text: string, scale: number): number {
  return Number(decimalUnits(text.slice(0, -1), scale));
}
