import { isDeepStrictEqual } from 'node:util';
import type { AccountSettings, BookSettings, RiskSettings, SymbolSettings } from '@sluice/contract';
import {
  type AuthConfig,
  parseAuthConfig,
  readTextFile,
  UsageError,
  unambiguousNumber,
  type YamlOptions,
} from '@sluice/kit';
import type { SymbolConfig } from '../exchange/command.ts';
import { DecimalStep } from '../exchange/decimal.ts';
import { type BalanceConfig, parseBalances } from './balance-config.ts';
import { accountName, fields, quotesRemedy } from './config-fields.ts';
import { asDecimal, asText, Numeral, parseExactYaml } from './exact-yaml.ts';
import { parseRisk, RISK_FIELDS, type RiskRule } from './risk-config.ts';

/** The contents of the `--symbols` file: the traded symbols, account limits and authentication settings. */
export interface BookConfig {
  readonly symbols: readonly SymbolConfig[];
  readonly limits: AccountLimits;
  /** Pre-trade risk limits for individual symbols. */
  readonly risk?: readonly RiskRule[];
  /** Per-account overrides of `limits`. */
  readonly accounts?: ReadonlyMap<string, OwnLimits>;
  /**
   * The authentication settings, as in the OrderBook's `spec.auth`. If undefined, no token is required unless flags
   * enable authentication.
   */
  readonly auth: AuthConfig | undefined;
  /** Former symbols whose open orders are canceled. */
  readonly delistedSymbols?: readonly string[];
  readonly balances?: BalanceConfig;
}

export interface AccountLimits {
  /** The maximum number of open orders per account, from 1 to 1,000,000. */
  readonly maxOrdersPerAccount: number;
  /** The maximum number of commands per second per account, from 1 to 1,000,000. */
  readonly ordersPerSecondPerAccount: number;
}

/** The limits of one account. An absent field defaults to the limit for all accounts. */
interface OwnLimits {
  readonly maxOrders?: number;
  readonly ordersPerSecond?: number;
}

const DEFAULT_LIMITS: AccountLimits = { maxOrdersPerAccount: 10_000, ordersPerSecondPerAccount: 1_000 };
const MAX_SYMBOLS = 256;
const MAX_ACCOUNTS = 10_000;
const NAME = /^[A-Z0-9]+([._-][A-Z0-9]+)*$/;
const STEP = /^(0|[1-9]\d{0,8})(\.\d{1,9})?$/;

const yamlOptions: YamlOptions = {
  maxItems: { symbols: MAX_SYMBOLS, accounts: MAX_ACCOUNTS },
  // Sections, and fields that have a default. An empty risk limit or `balances` would turn off a check.
  optionalFields: [
    ...['limits', 'accounts', 'delistedSymbols', 'risk', 'fees', 'baseAsset', 'quoteAsset', 'feeAccount'],
    ...['maxOrdersPerAccount', 'ordersPerSecondPerAccount', 'maxOrders', 'ordersPerSecond'],
  ],
};

/** Reads and validates the file. Throws a UsageError that names the first invalid field. */
export async function readSymbols(path: string): Promise<BookConfig> {
  let text: string;
  try {
    text = await readTextFile(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new UsageError(`--symbols ${path} cannot be read (${code}): specify a YAML file with a "symbols" list`);
  }
  try {
    return parseSymbols(text);
  } catch (error) {
    throw new UsageError(`--symbols ${path}: ${(error as Error).message}`);
  }
}

/** Exported for tests. Throws an Error that names the first invalid field. */
export function parseSymbols(text: string): BookConfig {
  const document = fields<BookSettings>(parseExactYaml(text, yamlOptions), 'the file', [
    'symbols',
    'limits',
    'accounts',
    'auth',
    'delistedSymbols',
    'balances',
  ]);
  if (!Array.isArray(document.symbols) || document.symbols.length === 0 || document.symbols.length > MAX_SYMBOLS) {
    throw new Error(`symbols must be a list of 1 to ${MAX_SYMBOLS} entries`);
  }
  const symbols = document.symbols.map((value, index) => symbol(value, `symbols[${index}]`));
  for (const [index, { name }] of symbols.entries()) {
    if (symbols.findIndex((other) => other.name === name) !== index) throw new Error(`symbol ${name} is listed twice`);
  }
  const defaultRules = document.symbols.flatMap((value, index) =>
    riskOfAll(value, symbols[index], `symbols[${index}].risk`),
  );
  const { accounts, rules } = accountsOf(document.accounts ?? [], symbols);
  const entries = { symbols: document.symbols, accounts: Array.isArray(document.accounts) ? document.accounts : [] };
  const balances = parseBalances({ ...entries, balances: document.balances }, symbols);
  return {
    symbols,
    ...(balances !== undefined && { balances }),
    risk: [...defaultRules, ...rules],
    accounts,
    limits: document.limits === undefined ? DEFAULT_LIMITS : limits(document.limits),
    auth:
      document.auth === undefined || isDeepStrictEqual(document.auth, { allowAnonymous: true })
        ? undefined
        : parseAuthConfig(document.auth),
    ...(document.delistedSymbols !== undefined && { delistedSymbols: delisted(document.delistedSymbols, symbols) }),
  };
}

function delisted(value: unknown, symbols: readonly SymbolConfig[]): string[] {
  const names = Array.isArray(value) ? value.map(asText) : [undefined];
  if (!names.every((name): name is string => typeof name === 'string' && NAME.test(name)))
    throw new Error('delistedSymbols must be a list of symbol names');
  const listed = symbols.find(({ name }) => names.includes(name));
  if (listed !== undefined)
    throw new Error(`symbol ${listed.name} is in both symbols and delistedSymbols: remove it from one`);
  return [...new Set(names)];
}

function symbol(value: unknown, where: string): SymbolConfig {
  const given = fields<SymbolSettings>(value, where, [
    'name',
    'tickSize',
    'lotSize',
    'risk',
    'baseAsset',
    'quoteAsset',
    'fees',
    'minQuantity',
    'minNotional',
  ]);
  const [name, tickSize, lotSize] = [asText(given.name), asDecimal(given.tickSize), asDecimal(given.lotSize)];
  if (typeof name !== 'string' || name.length > 32 || !NAME.test(name)) {
    throw new Error(`${where}.name must be 1 to 32 upper-case letters and digits with "-", "." or "_" between them`);
  }
  return { name, tickSize: step(tickSize, `${where}.tickSize`), lotSize: step(lotSize, `${where}.lotSize`) };
}

function riskOfAll(value: unknown, symbol: SymbolConfig | undefined, where: string): RiskRule[] {
  const { risk } = value as { risk?: unknown };
  if (risk === undefined || symbol === undefined) return [];
  return [
    {
      account: '',
      symbol: symbol.name,
      limits: parseRisk(fields<RiskSettings>(risk, where, RISK_FIELDS), symbol, where),
    },
  ];
}

function accountsOf(value: unknown, symbols: readonly SymbolConfig[]) {
  if (!Array.isArray(value) || value.length > MAX_ACCOUNTS) {
    throw new Error(`accounts must be a list of at most ${MAX_ACCOUNTS} entries`);
  }
  const accounts = new Map<string, OwnLimits>();
  const rules: RiskRule[] = [];
  for (const [index, entry] of value.entries()) {
    const where = `accounts[${index}]`;
    const given = fields<AccountSettings>(entry, where, ['name', 'maxOrders', 'ordersPerSecond', 'risk', 'fees']);
    const { risk = [] } = given;
    const name = accountName(given.name, `${where}.name`);
    if (accounts.has(name)) throw new Error(`${where}: account ${name} is listed twice`);
    const maxOrders = optionalWhole(given.maxOrders, `${where}.maxOrders`);
    const ordersPerSecond = optionalWhole(given.ordersPerSecond, `${where}.ordersPerSecond`);
    accounts.set(name, {
      ...(maxOrders !== undefined && { maxOrders }),
      ...(ordersPerSecond !== undefined && { ordersPerSecond }),
    });
    if (!Array.isArray(risk)) throw new Error(`${where}.risk must be a list`);
    const own: RiskRule[] = [];
    for (const [place, one] of risk.entries()) own.push(ownRule(one, name, symbols, own, `${where}.risk[${place}]`));
    rules.push(...own);
  }
  return { accounts, rules };
}

function ownRule(
  value: unknown,
  account: string,
  symbols: readonly SymbolConfig[],
  earlier: readonly RiskRule[],
  where: string,
): RiskRule {
  const { symbol: name, ...given } = fields<{ symbol: string } & RiskSettings>(value, where, [
    'symbol',
    ...RISK_FIELDS,
  ]);
  const symbol = symbols.find((candidate) => candidate.name === asText(name));
  if (symbol === undefined) throw new Error(`${where}.symbol must be the name of a symbol in the "symbols" list`);
  if (earlier.some((rule) => rule.symbol === symbol.name)) {
    throw new Error(`${where}: symbol ${symbol.name} is listed twice`);
  }
  return { account, symbol: symbol.name, limits: parseRisk(given, symbol, where) };
}

/** Parses a tick or lot size. */
function step(value: unknown, where: string): string {
  const expected = `${where} must be a positive decimal number with at most 9 digits on each side of the point, such as "0.01"`;
  if (typeof value !== 'string' || !STEP.test(value) || !/[1-9]/.test(value)) throw new Error(expected);
  return new DecimalStep(value).text;
}

function limits(value: unknown): AccountLimits {
  const given = fields<NonNullable<BookSettings['limits']>>(value, 'limits', [
    'maxOrdersPerAccount',
    'ordersPerSecondPerAccount',
  ]);
  const whole = (name: keyof AccountLimits): number =>
    optionalWhole(given[name], `limits.${name}`) ?? DEFAULT_LIMITS[name];
  return {
    maxOrdersPerAccount: whole('maxOrdersPerAccount'),
    ordersPerSecondPerAccount: whole('ordersPerSecondPerAccount'),
  };
}

function optionalWhole(value: unknown, where: string): number | undefined {
  if (value === undefined) return undefined;
  const number = value instanceof Numeral ? unambiguousNumber(value.value, value.text) : 0;
  if (Number.isInteger(number) && number >= 1 && number <= 1_000_000) return number;
  throw new Error(`${where} must be a whole number from 1 to 1000000${quotesRemedy(value)}`);
}
