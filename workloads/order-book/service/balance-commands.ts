import { isDeepStrictEqual } from 'node:util';
import type { BalanceConfig } from '@sluice/api/internal/units';
import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';
import type { Exchange } from '../exchange/exchange.ts';
import { MAX_ASSETS } from '../exchange/ledger/asset.ts';
import type { LedgerCommand } from '../exchange/ledger/commands.ts';
import { NO_MINIMUMS } from '../exchange/ledger/minimums.ts';

/**
 * Returns the commands that update the assets and fees in the journal to match the file. Throws SLUICE_BALANCES_CHANGED
 * if that would change the meaning of a balance. Without `config`, it returns none, because a member that still has its
 * earlier configuration can become the leader during the rollout that enables balances.
 */
export function balanceCommands(
  exchange: Exchange,
  config: BalanceConfig | undefined,
  timeMs: number,
): LedgerCommand[] {
  if (config === undefined) return [];
  const { ledger, orders } = exchange;
  const { feeAccount } = config;
  if (!ledger.isOn && orders.open > 0 && config.allowCancelOpenOrders !== true) {
    throw changed(
      `Enabling balances would cancel ${orders.open} open orders, which hold no funds. To confirm, set balances.allowCancelOpenOrders: true.`,
    );
  }
  const commands: LedgerCommand[] = [];
  const isCurrent = orders.accounts.name(ledger.feeAccount) === feeAccount;
  if (!ledger.isUpgraded) commands.push({ kind: 'upgradeLedger', timeMs, feeAccount });
  else if (!isCurrent) commands.push({ kind: 'balances', timeMs, feeAccount });
  return [
    ...commands,
    ...assetCommands(exchange, config),
    ...feeCommands(exchange, config),
    ...minimumsCommands(exchange, config),
    ...settlementCommands(exchange, config),
  ];
}

/** Throws SLUICE_BALANCES_CHANGED if the journal has balances and `config` omits or contradicts them. */
export function checkBalances(exchange: Exchange, config: BalanceConfig | undefined): void {
  if (config === undefined && exchange.ledger.isOn)
    throw changed('The journal has balances, which cannot be disabled. Restore the balances section.');
  balanceCommands(exchange, config, 0);
}

function assetCommands({ ledger }: Exchange, { assets }: BalanceConfig): LedgerCommand[] {
  const commands = [...assets].flatMap(([name, decimals]): LedgerCommand[] => {
    const known = ledger.assets.get(name)?.decimals;
    if (known === undefined) return [{ kind: 'asset', name, decimals }];
    if (known === decimals) return [];
    throw changed(
      `Asset ${name} has ${known} decimals in the journal, which cannot be changed to ${decimals} because its transfers use that unit. Restore the previous value, or use a new asset name.`,
    );
  });
  if (ledger.assets.size + commands.length <= MAX_ASSETS) return commands;
  throw changed(`A journal can have at most ${MAX_ASSETS} assets, including former ones. Remove the new assets.`);
}

function settlementCommands({ markets }: Exchange, { settlements }: BalanceConfig): LedgerCommand[] {
  return settlements.flatMap(({ symbol, base, quote }): LedgerCommand[] => {
    const known = markets.get(symbol)?.settlement;
    if (known === undefined) return [{ kind: 'settlement', symbol, base, quote }];
    if (known.base.name === base && known.quote.name === quote) return [];
    throw changed(
      `Symbol ${symbol} trades ${known.base.name} for ${known.quote.name} in the journal, which cannot be changed to ${base} and ${quote}. Restore the previous assets, or use a new symbol name.`,
    );
  });
}

function minimumsCommands({ markets }: Exchange, { settlements }: BalanceConfig): LedgerCommand[] {
  return settlements.flatMap(({ symbol, minimums = NO_MINIMUMS }): LedgerCommand[] =>
    isDeepStrictEqual(markets.get(symbol)?.minimums ?? NO_MINIMUMS, minimums)
      ? []
      : [{ kind: 'minimums', symbol, minimums }],
  );
}

function feeCommands(exchange: Exchange, { fees }: BalanceConfig): LedgerCommand[] {
  const wanted = new Map(fees.map((rule) => [JSON.stringify([rule.account, rule.symbol]), rule]));
  const removals: LedgerCommand[] = [];
  for (const [account, market, { maker, taker }] of exchange.ledger.fees.entries()) {
    const symbol = exchange.marketAt(market)?.config.name ?? '';
    const key = JSON.stringify([account, symbol]);
    const rates = wanted.get(key)?.rates;
    if (rates === undefined) removals.push({ kind: 'fees', account, symbol, rates });
    else if (rates.maker === maker && rates.taker === taker) wanted.delete(key);
  }
  return [...removals, ...Array.from(wanted.values(), (rule) => ({ kind: 'fees', ...rule }) as const)];
}

function changed(message: string): CodedError {
  return new CodedError(errors.balancesChanged, message);
}
