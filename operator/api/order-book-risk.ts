import { accountName, amount, feeFields } from './order-book-balances.ts';
import { integer, listBy, listOf, object, optional, patternRule, type Static, textLike } from './schema.ts';

// Pre-trade risk limits. Field names match the order book's configuration file (docs/order-book/risk-limits.md).

/** The schema of a symbol name, such as "BTC-EUR". */
export function symbolName(description: string) {
  return textLike(description, {
    max: 32,
    expression: '^[A-Z0-9]+([._-][A-Z0-9]+)*$',
    message: 'must be upper-case letters and digits, with "-", "." or "_" between them, such as "BTC-EUR"',
  });
}

const limitFields = {
  maxQuantity: optional(amount('Maximum quantity of a single order, as a decimal string.')),
  maxNotional: optional(
    amount('Maximum notional value (price times quantity) of a single order, as a decimal string.'),
  ),
  maxOpenNotional: optional(
    amount(
      'Maximum total notional value (price times quantity) of an account’s open orders in the symbol, as a decimal string.',
    ),
  ),
  maxPriceDistance: optional(
    textLike(
      'Maximum percentage by which a buy order may be priced above, or a sell order below, the last trade price, for example "5%".',
      {
        max: 8,
        expression: '^[0-9]{1,4}(\\.[0-9]{1,2})?%$',
        message: 'must be a percentage in quotes with at most two digits after the point, such as "5%" or "2.5%"',
        rules: [patternRule('[1-9]', 'must be greater than zero; omit the field for no limit')],
      },
    ),
  ),
};

export const symbolRisk = object(
  'Pre-trade risk limits that apply to each account in this symbol. Limits that are unset are not enforced.',
  limitFields,
);

const account = object('Limits for one account, which override the limits that apply to all accounts.', {
  name: accountName(
    'Name of the account: the sub claim of its tokens or, with spec.auth.allowAnonymous, the account name that the client sends.',
  ),
  maxOrders: optional(
    integer('Maximum number of open orders of this account, 1 to 1000000. Overrides spec.limits.maxOrdersPerAccount.', {
      min: 1,
      max: 1_000_000,
    }),
  ),
  ordersPerSecond: optional(
    integer(
      'Maximum number of commands (such as orders or cancellations) per second from this account, 1 to 1000000. Overrides spec.limits.ordersPerSecondPerAccount.',
      { min: 1, max: 1_000_000 },
    ),
  ),
  risk: optional(
    listBy(
      'symbol',
      object('Risk limits of this account in one symbol, which replace those in spec.symbols[].risk.', {
        symbol: symbolName('Name of a symbol in spec.symbols.'),
        ...limitFields,
      }),
      'Per-symbol risk limits of this account, which replace those in spec.symbols[].risk. At most 64.',
      { max: 64 },
    ),
  ),
  fees: optional(
    listOf(
      object('Trading fees of this account in one symbol, or in all.', {
        symbol: optional(
          symbolName('Name of a symbol in spec.symbols. If unset, the fees apply to all other symbols.'),
        ),
        ...feeFields,
      }),
      'Trading fees of this account, which replace those in spec.symbols[].fees. At most 16. Requires spec.balances.',
      { max: 16 },
    ),
  ),
});

export const accounts = listBy(
  'name',
  account,
  'Per-account overrides of the order, rate and risk limits, and of the fees. At most 1000.',
  { max: 1000 },
);

export type RiskLimits = Static<typeof symbolRisk>;
