import type { OrderBook } from '@sluice/api';
import { assetsOf } from '@sluice/api/internal/units';
import type { DataShape } from '@sluice/contract';

/** Returns the settings that a standby or a trial restore compares with the backups. */
export function dataShapeOf({ spec: { symbols, balances } }: OrderBook): DataShape {
  const sizes = symbols.map(({ name, tickSize, lotSize }) => ({ name, tickSize, lotSize }));
  if (balances === undefined) return { symbols: sizes };
  const settled = symbols.map((symbol) => ({
    ...assetsOf(symbol),
    tickSize: symbol.tickSize,
    lotSize: symbol.lotSize,
  }));
  return { symbols: settled, assets: balances.assets.map(({ name, decimals }) => ({ name, decimals })) };
}
