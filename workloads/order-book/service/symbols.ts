import { orderBookSpec } from '@sluice/api';
import { type BalanceConfig, balanceConfigOf, type RiskRule, riskRulesOf } from '@sluice/api/internal/units';
import { FieldError } from '@sluice/contract';
import {
  type AuthSection,
  authConfigOf,
  authSchema,
  OPTIONAL_AUTH_FIELDS,
  parseConfig,
  readTextFile,
  UsageError,
} from '@sluice/kit';
import * as Type from 'typebox';
import type { SymbolConfig } from '../exchange/command.ts';

/** The contents of the `--symbols` file: the traded symbols, account limits and authentication settings. */
export interface BookConfig {
  readonly symbols: readonly SymbolConfig[];
  readonly limits: AccountLimits;
  /** Pre-trade risk limits for individual symbols. */
  readonly risk?: readonly RiskRule[];
  /** Per-account overrides of `limits`. */
  readonly accounts?: ReadonlyMap<string, { readonly maxOrders?: number; readonly ordersPerSecond?: number }>;
  readonly auth: AuthSection | undefined;
  /** Former symbols whose open orders are canceled. */
  readonly delistedSymbols?: readonly string[];
  readonly balances?: BalanceConfig;
}

export type AccountLimits = Readonly<Type.Static<typeof accountLimits>>;

const { symbols, delistedSymbols, balances, accounts, limits } = orderBookSpec.properties;
const { maxOrdersPerAccount, ordersPerSecondPerAccount } = limits.properties;
const accountLimits = Type.Object({ maxOrdersPerAccount, ordersPerSecondPerAccount }, { default: {} });

// The fields are those of an OrderBook's spec. A file allows longer lists than a resource, and any account name.
const accountName = Type.String({ minLength: 1, maxLength: 256 });
const { risk, fees, ...accountFields } = accounts.items.properties;
const account = Type.Object({
  ...accountFields,
  name: accountName,
  risk: Type.Optional(Type.Array(risk.items, { 'x-kubernetes-list-map-keys': ['symbol'] })),
  fees: Type.Optional(Type.Array(fees.items)),
});
const { assets, allowCancelOpenOrders } = balances.properties;
const schema = Type.Object({
  symbols,
  delistedSymbols: Type.Optional(Type.Array(delistedSymbols.items)),
  limits: accountLimits,
  accounts: Type.Optional(Type.Array(account, { maxItems: 10_000, 'x-kubernetes-list-map-keys': ['name'] })),
  balances: Type.Optional(Type.Object({ assets, allowCancelOpenOrders, feeAccount: Type.Optional(accountName) })),
  auth: Type.Optional(authSchema),
});

/** Reads and validates the file. Throws a UsageError that names the first invalid field. */
export async function readSymbols(path: string): Promise<BookConfig> {
  const text = await readTextFile(path).catch(({ code }: NodeJS.ErrnoException) => {
    throw new UsageError(`--symbols ${path} cannot be read (${code}): specify a YAML file with a "symbols" list`);
  });
  try {
    return parseSymbols(text);
  } catch (error) {
    throw new UsageError(`--symbols ${path}: ${(error as Error).message}`);
  }
}

/** Exported for tests. Throws an Error that names the first invalid field. */
export function parseSymbols(text: string): BookConfig {
  return parseConfig(text, {
    schema,
    // An empty risk limit or `balances` would turn off a check.
    optionalFields: [
      ...['accounts', 'delistedSymbols', 'risk', 'fees', 'baseAsset', 'quoteAsset', 'feeAccount'],
      ...['maxOrders', 'ordersPerSecond', ...OPTIONAL_AUTH_FIELDS],
    ],
    decimalFields: [
      ...['tickSize', 'lotSize', 'minQuantity', 'minNotional'],
      ...['maxQuantity', 'maxNotional', 'maxOpenNotional'],
    ],
    convert: bookConfigOf,
  });
}

function bookConfigOf(settings: Type.Static<typeof schema>): BookConfig {
  const { symbols, delistedSymbols, limits, accounts = [], auth } = settings;
  const listed = symbols.find(({ name }) => delistedSymbols?.includes(name));
  if (listed !== undefined)
    throw new FieldError('delistedSymbols', `has ${listed.name}, which is also in symbols: remove it from one`);
  const balances = balanceConfigOf(settings);
  return {
    symbols: symbols.map(({ name, tickSize, lotSize }) => ({ name, tickSize, lotSize })),
    limits,
    risk: riskRulesOf(settings),
    accounts: new Map(accounts.map(({ name, risk: _risk, fees: _fees, ...own }) => [name, own])),
    auth: auth && authConfigOf(auth),
    ...(balances !== undefined && { balances }),
    ...(delistedSymbols !== undefined && { delistedSymbols: [...new Set(delistedSymbols)] }),
  };
}
