import type { Exchange } from '../exchange/exchange.ts';
import { type Book, CONTINUOUS, HALTED } from '../matching/book.ts';
import { MAX_PRICE } from '../matching/ladder.ts';
import type { Archive } from './archive.ts';
import type { Limit } from './limit.ts';
import { type ReplacedMarket, type ReplacedState, summarize, undoneTransfers } from './replaced-state.ts';
import { type Restored, restore } from './restore.ts';
import { restoreDetails, restoreWarnings } from './restore-warnings.ts';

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
 *
 * A restore lifts no safety stop: revoked API keys, halts, call phases, price bands, blocked accounts and final
 * rejections of transfers stay in force. An account whose withdrawal is undone is blocked too, so that it cannot spend
 * the funds again.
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
  for (const replacedMarket of latest.markets) {
    const { config, tradeSequence } = replacedMarket;
    const market = exchange.markets.get(config.name) ?? exchange.addMarket(config);
    market.skipTradesThrough(tradeSequence);
    keepTradingStops(market.book, replacedMarket);
  }
  exchange.keys.byId.clear();
  for (const key of latest.keys) exchange.keys.add(key);
  if (latest.finalRejections !== undefined) exchange.ledger.transfers.ids?.adopt(latest.finalRejections);
  for (const account of latest.blocked) block(exchange, account);
  for (const account of undoneTransfers(exchange, latest).overpaidAccounts) block(exchange, account);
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

/** Keeps the stricter of the two phases. Resuming would run an auction, whose trades only a command can publish. */
function keepTradingStops(book: Book, { phase, band }: ReplacedMarket): void {
  if (phase === HALTED || book.phase === CONTINUOUS) book.restorePhase(phase);
  const hasBand = band.lowest > 1 || band.highest < MAX_PRICE;
  if (hasBand) book.setBand(band.lowest, band.highest);
}

/**
 * Canceling the account's orders here would produce no account events, so consumers would list them as open forever.
 * They expire instead: the sequencer journals an expiry sweep ahead of any command that could trade with them.
 */
function block({ blocked, orders }: Exchange, account: string): void {
  blocked.add(account);
  for (const slot of orders.openSlots(orders.accounts.find(account))) orders.markExpired(slot);
}
