import { type DataShape, isSameDecimal } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';
import type { Exchange } from '../exchange/exchange.ts';

/**
 * Throws the code with which a member would exit if it started on `exchange` with a spec of this shape:
 * SLUICE_SYMBOL_CHANGED or SLUICE_BALANCES_CHANGED.
 */
export function checkShape({ markets, ledger }: Exchange, { symbols, assets }: DataShape): void {
  if (ledger.isOn && assets === undefined)
    throw otherBalances('The backups have balances, which cannot be disabled. Copy spec.balances from the primary.');
  for (const { name, decimals } of assets ?? []) {
    const stored = ledger.assets.get(name)?.decimals ?? decimals;
    if (stored !== decimals)
      throw otherBalances(`Asset ${name} has ${stored} decimals in the backups. Set that value in spec.balances.`);
  }
  for (const { name, tickSize, lotSize, baseAsset, quoteAsset } of symbols) {
    const { config, settlement } = markets.get(name) ?? {};
    if (config === undefined) continue;
    if (!isSameDecimal(config.tickSize, tickSize) || !isSameDecimal(config.lotSize, lotSize)) {
      const message = `Symbol ${name} has tickSize ${config.tickSize} and lotSize ${config.lotSize} in the backups. Set those values in spec.symbols.`;
      throw new CodedError(errors.symbolChanged, message);
    }
    if (settlement === undefined) continue;
    const { base, quote } = settlement;
    if (base.name !== baseAsset || quote.name !== quoteAsset)
      throw otherBalances(
        `Symbol ${name} trades ${base.name} for ${quote.name} in the backups. Set those assets in spec.symbols.`,
      );
  }
}

function otherBalances(message: string): CodedError {
  return new CodedError(errors.balancesChanged, message);
}
