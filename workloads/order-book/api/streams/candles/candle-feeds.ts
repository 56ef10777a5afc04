import { CodedError, type HttpResponse } from '@sluice/kit';
import { type Clock, pause } from '@sluice/runtime/clock';
import type { FastifyRequest } from 'fastify';
import { errors } from '../../../errors.ts';
import type { Exchange } from '../../../exchange/exchange.ts';
import { type Market, TRADES_KEPT } from '../../../exchange/market.ts';
import type { Trade } from '../../../exchange/trade.ts';
import type { HistoryProxy } from '../../history-proxy.ts';
import type { Connection } from '../connection.ts';
import type { Hub } from '../hub.ts';
import type { Topic } from '../topic.ts';
import { type HistoryCandles, joinCandles } from './history-candles.ts';
import { MINUTE_MS } from './intervals.ts';
import { RecentCandles } from './recent-candles.ts';

export interface CandleFeedsOptions {
  readonly hub: Hub;
  readonly clock: Clock;
  readonly exchange: Exchange;
  readonly history?: Pick<HistoryProxy, 'read'> | undefined;
}

/** A history that reads backups can be 40 seconds behind. */
const CATCH_UP_MS = 45_000;
const RETRY_MS = 500;
/** How many trades a symbol buffers while it waits for the history. */
const MAX_TAIL = 50_000;

/** The candle feeds of the symbols that need one. All streams of a symbol share it. */
export class CandleFeeds {
  readonly clock: Clock;
  private readonly options: CandleFeedsOptions;
  private readonly feeds = new Map<Market, CandleFeed>();

  constructor(options: CandleFeedsOptions) {
    this.options = options;
    this.clock = options.clock;
  }

  get hasHistory(): boolean {
    return this.options.history !== undefined;
  }

  /** Returns the feed of a market, which runs until each caller has released it. */
  acquire(market: Market): CandleFeed {
    let feed = this.feeds.get(market);
    if (feed === undefined) {
      feed = new CandleFeed(market, this.options);
      this.feeds.set(market, feed);
      this.options.hub.start(feed);
    }
    feed.users++;
    return feed;
  }

  release(feed: CandleFeed): void {
    if (--feed.users > 0) return;
    this.feeds.delete(feed.market);
    this.options.hub.stop(feed);
  }
}

/** Keeps the recent candles of one symbol current. It starts from the retained trades, and loads earlier ones on demand. */
export class CandleFeed implements Topic {
  readonly market: Market;
  readonly everyMs = MINUTE_MS;
  users = 0;
  candles: RecentCandles;
  private readonly options: CandleFeedsOptions;
  private loading: Promise<void> | undefined;
  private tail: { trades: Trade[]; command: number } | undefined;

  constructor(market: Market, options: CandleFeedsOptions) {
    this.market = market;
    this.options = options;
    this.candles = RecentCandles.of(market);
  }

  trade(trade: Trade): void {
    this.candles.add(trade);
    const { tail } = this;
    if (tail === undefined || tail.trades.push(trade) < MAX_TAIL) return;
    this.tail = { trades: tail.trades.slice(MAX_TAIL / 2), command: this.options.exchange.sequence + 1 };
  }

  /** Candles need no buffer, so they include a burst of any size. */
  missTrade(trade: Trade): void {
    this.trade(trade);
  }

  flush(_updateId: number, nowMs: number): void {
    this.candles.prune(nowMs);
  }

  followers(): Connection[] {
    return [];
  }

  /**
   * Loads the trades that the book does not retain from the history, with the credentials of `request`. Rejects with
   * SLUICE_HISTORY_UNREACHABLE. Returns undefined if the book has no history.
   */
  load(request: FastifyRequest): Promise<void> | undefined {
    const { history } = this.options;
    if (history === undefined) return undefined;
    const path = `/v1/history/recent-candles?symbol=${encodeURIComponent(this.market.config.name)}`;
    this.loading ??= this.join(async () => parse(await history.read(request, path))).finally(() => {
      this.loading = this.tail = undefined;
    });
    return this.loading;
  }

  private async join(read: () => Promise<HistoryCandles | undefined>): Promise<void> {
    const { market } = this;
    const { clock, exchange } = this.options;
    const deadline = clock.monotonic() + CATCH_UP_MS;
    this.tail = { trades: market.latestTrades(TRADES_KEPT).reverse(), command: exchange.sequence };
    const attempt = (stored: HistoryCandles | undefined): RecentCandles | string =>
      (stored && this.tail && joinCandles(market, stored, this.tail)) ?? 'is busy, or does not have the symbol yet';
    for (;;) {
      const stored = await read();
      let joined = attempt(stored);
      if (typeof joined === 'string') {
        // On a busy market, each response can be ahead of a follower, so try the same one again.
        await pause(clock, RETRY_MS);
        joined = attempt(stored);
      }
      if (typeof joined !== 'string') {
        this.candles = joined;
        return;
      }
      if (this.users === 0 || clock.monotonic() >= deadline) throw unavailable(joined);
    }
  }
}

/** Returns undefined if the request is worth repeating. */
function parse({ status, text }: HttpResponse): HistoryCandles | undefined {
  if (status === 429 || text.includes(errors.unknownSymbol.code)) return undefined;
  if (status !== 200) throw unavailable(`responded with status ${status}`);
  const stored: HistoryCandles = JSON.parse(text);
  if (stored.stopped !== undefined) throw unavailable(`has stopped with ${stored.stopped}`);
  return stored;
}

function unavailable(problem: string): CodedError {
  return new CodedError(errors.historyUnreachable, `The trade history ${problem}. Try again later.`);
}
