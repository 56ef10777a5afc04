import type { Archive } from './archive.ts';
import type { Limit } from './limit.ts';
import { type ReplacedState, summarize } from './replaced-state.ts';
import { type Restored, restore } from './restore.ts';
import { restoreDetails, restoreWarnings } from './restore-warnings.ts';
import { keepSafetyStops } from './safety-stops.ts';

export interface RestorePreview {
  readonly restored: Restored;
  /** See `restoreWarnings`. */
  readonly warnings: string[];
  /** See `restoreDetails`. */
  readonly details: string[];
}

/**
 * Restores `archive` at `limit`, and lets the order and trade IDs continue from the end of `replaced`, the history that
 * the order book leaves. Clients have seen the IDs in between, so they must never name another order or trade.
 * The safety stops of `replaced` stay in force (see `keepSafetyStops`).
 */
export async function restoreInPlace(archive: Archive, limit: Limit, replaced: Archive): Promise<Restored> {
  return (await previewRestoreInPlace(archive, limit, replaced)).restored;
}

/** Like `restoreInPlace`, and also describes the consequences for the user. Neither function writes anything. */
export async function previewRestoreInPlace(
  archive: Archive,
  limit: Limit,
  replaced: Archive,
): Promise<RestorePreview> {
  const latest = await latestStateOf(replaced);
  const restored = await restore(archive, limit);
  const { exchange } = restored;
  for (const { config, tradeSequence } of latest.markets) {
    const market = exchange.markets.get(config.name) ?? exchange.addMarket(config);
    market.skipTradesThrough(tradeSequence);
  }
  keepSafetyStops(exchange, latest);
  // The restore is assigned the next sequence number, which identifies it.
  exchange.lastRestore = { sequence: Math.max(latest.sequence, exchange.sequence) + 1, toSequence: exchange.sequence };
  exchange.sequence = exchange.lastRestore.sequence;
  return {
    restored: { ...restored, sequence: exchange.lastRestore.toSequence },
    warnings: restoreWarnings(exchange, latest),
    details: restoreDetails(exchange, latest),
  };
}

/** A separate function, so that the exchange is unreachable when the next restore starts. */
async function latestStateOf(archive: Archive): Promise<ReplacedState> {
  return summarize((await restore(archive)).exchange);
}
