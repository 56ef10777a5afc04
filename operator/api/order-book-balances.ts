import { MAX_RECORDED_SYMBOLS } from './order-book-symbols.ts';
import {
  flag,
  integer,
  listBy,
  object,
  optional,
  patternRule,
  type Rule,
  type Static,
  text,
  textLike,
} from './schema.ts';
import { objectName } from './shared-fields.ts';

// Balances, fees and API keys. Field names match the order book's configuration file (docs/order-book/balances.md).

const MAX_ASSETS = 512;

export function accountName(description: string) {
  return textLike(description, {
    max: 256,
    expression: '^[!-~]+$',
    message: 'must be the name of an account, 1 to 256 visible ASCII characters',
  });
}

function assetName(description: string) {
  return textLike(description, {
    max: 32,
    expression: '^[A-Z0-9]+$',
    message: 'must be 1 to 32 upper-case letters and digits, such as "BTC"',
  });
}

export function amount(description: string) {
  return textLike(description, {
    max: 37,
    expression: '^(0|[1-9][0-9]{0,17})(\\.[0-9]{1,18})?$',
    message: 'must be a decimal number in quotes with at most 18 digits on each side of the point, such as "10.5"',
    rules: [patternRule('[1-9]', 'must be greater than zero; omit the field for no limit')],
  });
}

function feeRate(description: string) {
  return textLike(description, {
    max: 8,
    expression: '^([0-9](\\.[0-9]{1,4})?|10(\\.0{1,4})?)%$',
    message: 'must be a percentage from "0%" to "10%" with at most four digits after the point, such as "0.1%"',
  });
}

export const feeFields = {
  maker: feeRate('Fee of the resting order, as a percentage of what it receives, from "0%" to "10%".'),
  taker: feeRate('Fee of the incoming order, as a percentage of what it receives, from "0%" to "10%".'),
};

export const settlementFields = {
  baseAsset: optional(
    assetName(
      'Asset that is bought and sold. Defaults to the first part of the name. Requires spec.balances, and cannot be changed once it is in effect.',
    ),
  ),
  quoteAsset: optional(
    assetName(
      'Asset in which prices are quoted. Defaults to the second part of the name. Requires spec.balances, and cannot be changed once it is in effect.',
    ),
  ),
  minQuantity: optional(
    amount('Smallest quantity of an order, and of the visible part of an iceberg order. Requires spec.balances.'),
  ),
  minNotional: optional(
    amount(
      'Smallest value (price times quantity) of an order, and of the visible part of an iceberg order. Requires spec.balances.',
    ),
  ),
  fees: optional(object('Trading fees in this symbol. If unset, trading is free. Requires spec.balances.', feeFields)),
};

const decimals = integer(
  'Number of decimal places of the asset’s deposits, withdrawals and fees, 0 to 18. Trades settle exactly, even if they need more. Cannot be changed once it is in effect.',
  { min: 0, max: 18 },
);

export const balances = object(
  'Enables account balances: an order holds its funds or is rejected, and a trade settles both sides. Balances cannot be disabled again.',
  {
    assets: listBy(
      'name',
      object('An asset that accounts can hold.', { name: assetName('Name of the asset, such as "BTC".'), decimals }),
      `Assets that accounts can hold, 2 to ${MAX_ASSETS}. An asset cannot be removed once it is in effect.`,
      { min: 2, max: MAX_ASSETS },
    ),
    feeAccount: optional(
      accountName(
        'Account that receives the trading fees. If unset, they go to the account "fees", which accepts no client.',
      ),
    ),
    allowCancelOpenOrders: optional(
      flag(
        'Confirms that enabling balances cancels all open orders, which hold no funds. Required for an order book that has accepted commands without balances.',
      ),
    ),
    // The API server would prune a removed field, which would restart the members of version 1.0.
    acceptUndatedTransfers: optional(
      flag(
        'Deprecated, and rejected unless the version is 1.0. Accepts transfers without createdTime after the first 3,000,000, so that a delayed retry can take effect twice. Send createdTime instead.',
      ),
    ),
  },
);

export const balancesStatus = object(
  'The settings for balances that are in effect and can no longer be changed. Present once all members have run with spec.balances.',
  {
    assets: listBy(
      'name',
      object('An asset in effect.', {
        name: text('Name of the asset.', { max: 32 }),
        decimals: integer('Number of decimal places of the asset’s amounts.', { min: 0, max: 18 }),
      }),
      'Assets in effect.',
      { max: MAX_ASSETS },
    ),
    symbols: listBy(
      'name',
      object('The assets of one symbol.', {
        name: text('Name of the symbol.', { max: 32 }),
        baseAsset: text('Asset that is bought and sold.', { max: 32 }),
        quoteAsset: text('Asset in which prices are quoted.', { max: 32 }),
      }),
      'Assets of each listed or delisted symbol.',
      { max: MAX_RECORDED_SYMBOLS },
    ),
  },
);
export type BalancesStatus = Static<typeof balancesStatus>;

/** The only Secret key that `spec.apiKeys` can read; see docs/development/decisions/0013-required-secret-keys.md. */
export const API_KEY_SECRET_KEY = 'sluice.dev_api-key-secret';

export const apiKeys = object(
  'Lets clients authenticate with signed API keys as well as with tokens. Keys are created and revoked through the API, without a restart. Requires spec.auth.jwt.',
  {
    secretName: objectName(
      `Name of a Secret in the same namespace whose key ${API_KEY_SECRET_KEY} holds at least 32 random bytes. API keys are derived from this value, so changing it invalidates them.`,
    ),
  },
);

const HAS_JWT = 'has(self.auth) && has(self.auth.jwt)';

export const tradingRules: readonly Rule[] = [
  {
    rule: `!has(self.apiKeys) || ${HAS_JWT}`,
    message: 'apiKeys requires auth.jwt: an administrator needs a token to create keys',
  },
  {
    rule: `!has(self.publicMarketData) || !self.publicMarketData || ${HAS_JWT}`,
    message: 'publicMarketData requires auth.jwt: with allowAnonymous, market data is already public',
  },
  {
    rule: 'has(self.balances) || self.symbols.all(s, !has(s.baseAsset) && !has(s.quoteAsset) && !has(s.fees))',
    message: 'baseAsset, quoteAsset and fees of a symbol require balances',
  },
  {
    rule: 'has(self.balances) || !has(self.accounts) || self.accounts.all(a, !has(a.fees))',
    message: 'the fees of an account require balances',
  },
];

const ASSETS = '.balances.assets.map(a, {a.name: a.decimals})';
const NOT_IN_EFFECT = '!has(oldSelf.status) || !has(oldSelf.status.balances)';

/** These rules compare with the status, so that settings that the operator did not accept can still be corrected. */
export const balancesInEffectRules: readonly Rule[] = [
  {
    rule: `${NOT_IN_EFFECT} || has(self.spec.balances)`,
    message: 'spec.balances may not be removed: the order book already keeps balances',
  },
  {
    rule: `!has(self.spec.balances) || ${NOT_IN_EFFECT} || sets.contains(self.spec${ASSETS}, oldSelf.status${ASSETS})`,
    message:
      'spec.balances.assets must keep every asset in status.balances.assets, with the same decimals: balances are stored in these units',
  },
];
