import { decimalText } from '@sluice/contract';
import type { FastifyRequest } from 'fastify';
import { tradedValue } from '../../exchange/decimal.ts';
import { type Market, TRADES_KEPT } from '../../exchange/market.ts';
import type { Trade } from '../../exchange/trade.ts';
import { averagePriceText, type Candle, emptyCandle, quotientText } from '../streams/candles/candle.ts';
import type { CandleFeed, CandleFeeds } from '../streams/candles/candle-feeds.ts';
import { DAY_MS, type Interval, rollingPeriod, startOf } from '../streams/candles/intervals.ts';
import type { RecentCandles } from '../streams/candles/recent-candles.ts';
import { amountText, padAmount } from './amount.ts';
import { bookTickerText } from './encode.ts';
import { BinanceError } from './rejections.ts';
import { Stream } from './stream.ts';
import { binanceName } from './symbols.ts';

const EVERY_MS = 1_000;
/** A trade has the time at which its order arrived, so a candle waits this long for orders that are being committed. */
const CLOSE_DELAY_MS = 1_000;

/** Returns the error for a request that needs more trades than a book without a trade history retains. */
export function needsHistoryError({ config }: Market, what: string): BinanceError {
  const retained = `The order book retains only the last ${TRADES_KEPT} trades of ${config.name}`;
  return new BinanceError(-1020, `${retained}, and ${what} needs earlier ones. Configure a trade history.`);
}

/** A stream whose messages include trades from before the subscription. It sends nothing until it has them all. */
export abstract class CandleStream extends Stream {
  /** The start of the first period that the stream reports. */
  protected readonly firstMs: number;
  protected readonly feeds: CandleFeeds;
  private feed: CandleFeed | undefined;

  constructor(name: string, market: Market, feeds: CandleFeeds, firstMs: number) {
    super(name, market, EVERY_MS);
    this.feeds = feeds;
    this.firstMs = firstMs;
  }

  start(): void {
    this.feed = this.feeds.acquire(this.market);
  }

  stop(): void {
    if (this.feed !== undefined) this.feeds.release(this.feed);
    this.feed = undefined;
  }

  /**
   * Returns undefined if the started stream has all its trades. Otherwise returns a promise that resolves when it does, or
   * rejects with the reason why it cannot be served.
   */
  prepare(request: FastifyRequest): Promise<void> | undefined {
    if (this.candles !== undefined) return undefined;
    return this.feed?.load(request) ?? Promise.reject(needsHistoryError(this.market, `the stream ${this.name}`));
  }

  /** Whether the started stream needs earlier trades, and the book has no history to load them from. */
  get needsMissingHistory(): boolean {
    return this.candles === undefined && !this.feeds.hasHistory;
  }

  protected get candles(): RecentCandles | undefined {
    const candles = this.feed?.candles;
    return candles !== undefined && candles.completeFromMs <= this.firstMs ? candles : undefined;
  }
}

/** The `<symbol>@kline_<interval>` stream, which publishes the current candle when it changes, and each closed one. */
export class KlineStream extends CandleStream {
  private readonly interval: Interval;
  /** The start of the oldest candle that subscribers do not have in its final form. */
  private openMs: number;
  private changed = true;

  constructor(name: string, market: Market, feeds: CandleFeeds, interval: Interval) {
    super(name, market, feeds, startOf(interval, feeds.clock.now()));
    this.interval = interval;
    this.openMs = this.firstMs;
  }

  override first(): string | undefined {
    const text = this.text(false, this.feeds.clock.now());
    if (text !== undefined && this.plain.size + this.combined.size === 1) this.changed = false;
    return text;
  }

  trade({ timeMs }: Trade): void {
    this.changed = true;
    // A member that lags, or a new leader whose clock is behind, adds to a closed candle. That one is published again.
    if (timeMs < this.openMs) this.openMs = Math.max(this.firstMs, startOf(this.interval, timeMs));
  }

  missTrade(trade: Trade): void {
    this.trade(trade);
  }

  flush(_updateId: number, nowMs: number): void {
    if (this.candles === undefined) return;
    const { interval } = this;
    this.openMs = Math.max(this.openMs, startOf(interval, nowMs - DAY_MS));
    while (startOf(interval, this.openMs, 1) + CLOSE_DELAY_MS <= nowMs) {
      this.publishCandle(true, nowMs);
      this.openMs = startOf(interval, this.openMs, 1);
      this.changed = true;
    }
    if (this.changed) this.publishCandle(false, nowMs);
    this.changed = false;
  }

  private publishCandle(isClosed: boolean, nowMs: number): void {
    const text = this.text(isClosed, nowMs);
    if (text !== undefined) this.publish(text);
  }

  /** Returns undefined before the symbol's first trade, because a candle needs a price. */
  private text(isClosed: boolean, nowMs: number): string | undefined {
    const { candles, market, interval, openMs } = this;
    if (candles === undefined) return undefined;
    const endMs = startOf(interval, openMs, 1);
    const candle = candles.summarize({ startMs: openMs, endMs }) ?? emptyCandle(candles.priceBefore(openMs));
    if (candle.close === 0) return undefined;
    const s = binanceName(market.config.name);
    const k = {
      t: openMs,
      T: endMs - 1,
      s,
      i: interval,
      f: candle.firstSequence,
      L: candle.lastSequence,
      ...amountsOf(market, candle),
      n: candle.trades,
      x: isClosed,
      V: volumeText(market, candle.takerBuyVolume),
      Q: padAmount(tradedValue(market, candle.takerBuyValue)),
      B: '0',
    };
    return JSON.stringify({ e: 'kline', E: nowMs, s, k });
  }
}

/** The `<symbol>@ticker` and `@miniTicker` streams, which publish the last 24 hours after a change, and every minute. */
export class TickerStream extends CandleStream {
  private readonly isMini: boolean;
  /** What the last message depended on. */
  private shown = '';

  constructor(name: string, market: Market, feeds: CandleFeeds, isMini: boolean) {
    super(name, market, feeds, rollingPeriod(DAY_MS, feeds.clock.now()).startMs);
    this.isMini = isMini;
  }

  override first(): string | undefined {
    const { candles } = this;
    if (candles === undefined) return undefined;
    const nowMs = this.feeds.clock.now();
    if (this.plain.size + this.combined.size === 1) this.shown = this.inputs(nowMs);
    return this.text(candles, nowMs);
  }

  flush(_updateId: number, nowMs: number): void {
    const [{ candles }, inputs] = [this, this.inputs(nowMs)];
    if (candles === undefined || inputs === this.shown) return;
    this.shown = inputs;
    this.publish(this.text(candles, nowMs));
  }

  private inputs(nowMs: number): string {
    return `${startOf('1m', nowMs)} ${this.market.tradeSequence} ${this.isMini ? '' : bookTickerText(this.market)}`;
  }

  private text(candles: RecentCandles, nowMs: number): string {
    const { market } = this;
    const { tick, lot } = market;
    const period = rollingPeriod(DAY_MS, nowMs);
    const day = candles.summarize(period) ?? emptyCandle(candles.priceBefore(period.startMs));
    const amounts = amountsOf(market, day);
    if (this.isMini)
      return JSON.stringify({ e: '24hrMiniTicker', E: nowMs, s: binanceName(market.config.name), ...amounts });
    const change = day.close - day.open;
    const fields = JSON.stringify({
      p: `${change < 0 ? '-' : ''}${amountText(tick, Math.abs(change))}`,
      P: quotientText(BigInt(change) * 100_000n, BigInt(day.open || 1), 3),
      w: averagePriceText(tick, day),
      x: amountText(tick, candles.priceBefore(period.startMs)),
      Q: amountText(lot, market.latestTrades(1)[0]?.quantity ?? 0),
      ...amounts,
      O: period.startMs,
      C: nowMs,
      F: day.firstSequence,
      L: day.lastSequence,
      n: day.trades,
    });
    return `{"e":"24hrTicker","E":${nowMs},${bookTickerText(market)},${fields.slice(1)}`;
  }
}

function amountsOf(market: Market, { open, high, low, close, volume, value }: Candle): object {
  const [o, c, h, l] = [open, close, high, low].map((price) => amountText(market.tick, price));
  return { o, c, h, l, v: volumeText(market, volume), q: padAmount(tradedValue(market, value)) };
}

function volumeText({ lot }: Market, lots: bigint): string {
  return padAmount(decimalText(lots * lot.units, lot.scale));
}
