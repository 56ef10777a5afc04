import type { Archive } from './archive.ts';
import { continueHistory, type Ending } from './continue-history.ts';
import type { Limit } from './limit.ts';
import { type ReplacedState, summarize } from './replaced-state.ts';
import { type Restored, restore } from './restore.ts';
import { restoreDetails, restoreWarnings } from './restore-warnings.ts';

export interface RestorePreview {
  readonly restored: Restored;
  /** See `restoreWarnings`. */
  readonly warnings: string[];
  /** See `restoreDetails`. */
  readonly details: string[];
}

/** Restores `archive` at `limit`, to continue `replaced`, the history that the order book leaves after an orderly stop. */
export async function restoreInPlace(archive: Archive, limit: Limit, replaced: Archive): Promise<Restored> {
  return (await previewRestoreInPlace(archive, limit, replaced)).restored;
}

/** Like `restoreInPlace`, and also describes the consequences for the user. Neither function writes anything. */
export async function previewRestoreInPlace(
  archive: Archive,
  limit: Limit,
  replaced: Archive,
  ending: Ending = {},
): Promise<RestorePreview> {
  const latest = await latestStateOf(replaced);
  const restored = await restore(archive, limit);
  const { exchange } = restored;
  const { sequence } = exchange;
  continueHistory(exchange, { ...ending, latest });
  return {
    restored: { ...restored, sequence },
    warnings: restoreWarnings(exchange, [latest]),
    details: restoreDetails(exchange, [latest]),
  };
}

/** A separate function, so that the exchange is unreachable when the next restore starts. */
async function latestStateOf(archive: Archive): Promise<ReplacedState> {
  return summarize((await restore(archive)).exchange);
}
