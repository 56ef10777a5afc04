import { decimalUnits } from '@sluice/contract';
import type { Market } from '../../../exchange/market.ts';
import type { Trade } from '../../../exchange/trade.ts';
import { RecentCandles } from './recent-candles.ts';

type Amounts = 'open' | 'high' | 'low' | 'close' | 'volume' | 'value' | 'takerBuyVolume' | 'takerBuyValue';

/** The response to the trade history's `GET /v1/history/recent-candles`. */
export interface HistoryCandles {
  readonly candles: readonly (Readonly<
    Record<Amounts | 'startTime' | 'endTime' | 'firstSequence' | 'lastSequence', string>
  > & { readonly trades: number })[];
  readonly asOf: { readonly sequence: string };
  readonly stopped?: string;
}

/** What the book knows of the latest trades. */
export interface Tail {
  /** Consecutive trades up to the last one, oldest first. */
  readonly trades: readonly Trade[];
  /** A history that has this command has every trade before `trades`. */
  readonly command: number;
}

/**
 * Continues the history's candles with the book's later trades, so that each trade counts once. Otherwise returns why
 * they do not fit together yet.
 */
export function joinCandles(market: Market, history: HistoryCandles, tail: Tail): RecentCandles | string {
  const { tick, lot } = market;
  const last = Math.max(0, ...history.candles.map(({ lastSequence }) => Number(lastSequence)));
  if (last > market.tradeSequence) return `has trade ${last}, which this member does not have`;
  const shared = tail.trades.find(({ sequence }) => sequence === last);
  if (shared === undefined && tail.trades[0]?.sequence !== 1 && Number(history.asOf.sequence) < tail.command)
    return `is behind the order book, at trade ${last} of ${market.tradeSequence}`;

  const candles = new RecentCandles(Number.NEGATIVE_INFINITY);
  const price = (text: string): number => Number(decimalUnits(text, tick.scale) / tick.units);
  const volume = (text: string): bigint => decimalUnits(text, lot.scale) / lot.units;
  const value = (text: string): bigint => decimalUnits(text, tick.scale + lot.scale) / (tick.units * lot.units);
  for (const one of history.candles) {
    const [startMs, endMs] = [Date.parse(one.startTime), Date.parse(one.endTime)];
    const close = price(one.close);
    if (Number(one.lastSequence) === shared?.sequence) {
      if (close !== shared.price || shared.timeMs < startMs || shared.timeMs >= endMs)
        return `differs from the order book in trade ${last}`;
    }
    candles.set(endMs - startMs, startMs, {
      firstSequence: Number(one.firstSequence),
      lastSequence: Number(one.lastSequence),
      trades: one.trades,
      open: price(one.open),
      high: price(one.high),
      low: price(one.low),
      close,
      volume: volume(one.volume),
      value: value(one.value),
      takerBuyVolume: volume(one.takerBuyVolume),
      takerBuyValue: value(one.takerBuyValue),
    });
  }
  for (const trade of tail.trades) if (trade.sequence > last) candles.add(trade);
  return candles;
}
