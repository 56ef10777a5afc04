import { podOf } from '@sluice/contract';
import { createMetrics, type createRegistry } from '@sluice/runtime/telemetry';
import type { SymbolConfig } from '../exchange/command.ts';
import type { Exchange } from '../exchange/exchange.ts';
import type { BookStore } from '../log/book-store.ts';
import type { Sequencer } from '../log/sequencer.ts';
import { BUY, SELL } from '../matching/book.ts';
import { type BookMetrics, DEPTH_LEVELS, orderBookMetrics } from '../metrics.ts';

/**
 * Creates the metrics and initializes the counters to 0. A rate query misses the first increment of a series that
 * starts above 0.
 */
export function createBookMetrics(
  registry: ReturnType<typeof createRegistry>,
  symbols: readonly SymbolConfig[],
): BookMetrics {
  const metrics = createMetrics(orderBookMetrics, registry);
  for (const { name } of symbols) metrics.trades.inc({ symbol: name }, 0);
  for (const kind of ['place', 'oco', 'cancel', 'replace']) {
    for (const result of ['accepted', 'repeated', 'rejected']) metrics.commands.inc({ kind, result }, 0);
  }
  return metrics;
}

/**
 * Reads the gauges and trade counts from the book at scrape time, which covers all protocols and adds no cost per
 * order.
 */
export function observeBook(metrics: BookMetrics, store: BookStore, sequencer: Sequencer): void {
  const { exchange } = store;
  const collect = (): void => {
    for (const [symbol, { book }] of exchange.markets) metrics.openOrders.set({ symbol }, book.size);
    observeMarkets(metrics, exchange);
    observeLedger(metrics, exchange);
    metrics.sequence.set(exchange.sequence);
    metrics.epoch.set(store.log.epoch);
    metrics.leads.set(store.member === undefined || store.member.leads ? 1 : 0);
    metrics.pending.set(sequencer.pending);
    metrics.journalUp.set(sequencer.failure === undefined ? 1 : 0);
  };
  Object.assign(metrics.openOrders, { collect });
  Object.assign(metrics.replicationLag, { collect: () => observeLags(metrics, store) });
  Object.assign(metrics.trades, { collect: tradesSince(metrics, exchange) });
}

function observeLedger({ ledgerVersion, transferIdsUsed, undatedTransfers }: BookMetrics, { ledger }: Exchange): void {
  const { remembered, capacity, undated } = ledger.transfers;
  if (ledger.isOn) ledgerVersion.set(ledger.isUpgraded ? 2 : 1);
  transferIdsUsed.set(remembered / capacity);
  undatedTransfers.reset();
  undatedTransfers.inc(undated);
}

function observeLags({ replicationLag }: BookMetrics, store: BookStore): void {
  replicationLag.reset();
  for (const [member, lag] of store.followerLags?.() ?? []) replicationLag.set({ follower: podOf(member) }, lag);
}

const sides = [
  ['bid', BUY],
  ['ask', SELL],
] as const;

function observeMarkets({ lastPrice, bestPrice, depth }: BookMetrics, { markets }: Exchange): void {
  for (const gauge of [lastPrice, bestPrice, depth]) gauge.reset();
  for (const [symbol, { book, tick, lot }] of markets) {
    if (book.lastPrice > 0) lastPrice.set({ symbol }, Number(tick.format(book.lastPrice)));
    for (const [side, ofBook] of sides) {
      let levels = 0;
      let lots = 0;
      book.levels(ofBook, (price, volume) => {
        if (levels === 0) bestPrice.set({ symbol, side }, Number(tick.format(price)));
        lots += volume;
        return ++levels < DEPTH_LEVELS;
      });
      depth.set({ symbol, side }, Number(lot.format(lots)));
    }
  }
}

/** Returns a collect hook that advances the trade counter from each symbol's trade sequence number. */
function tradesSince(metrics: BookMetrics, { markets, tradeIdFloor }: Exchange): () => void {
  const counted = new Map<string, number>();
  for (const [symbol, { tradeSequence }] of markets) counted.set(symbol, tradeSequence);
  return () => {
    for (const [symbol, { tradeSequence }] of markets) {
      metrics.trades.inc({ symbol }, tradeSequence - (counted.get(symbol) ?? tradeIdFloor));
      counted.set(symbol, tradeSequence);
    }
  };
}
