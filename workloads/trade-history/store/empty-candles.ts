import {
  type CandleRequest,
  DAY_MS,
  emptyCandle,
  type Interval,
  MINUTE_MS,
  readCandles,
  type Summary,
} from './candles.ts';
import type { Query } from './database.ts';

const UNIT_MS: Readonly<Record<string, number>> = { m: MINUTE_MS, h: 60 * MINUTE_MS, d: DAY_MS, w: 7 * DAY_MS };

/** Returns the start of the candle that is `steps` after the one with `timeMs`. */
function startOf(interval: Interval, timeMs: number, steps = 0): number {
  const date = new Date(timeMs);
  if (interval === '1M') return Date.UTC(date.getUTCFullYear(), date.getUTCMonth() + steps);
  const lengthMs = Number.parseInt(interval, 10) * (UNIT_MS[interval.slice(-1)] ?? DAY_MS);
  // Weeks start on Monday, three days before the epoch.
  return timeMs - ((timeMs + (interval === '1w' ? 3 * DAY_MS : 0)) % lengthMs) + steps * lengthMs;
}

/**
 * Like `readCandles`, but a period without trades gets a candle at the last price, from the symbol's first trade until
 * `asOfMs`. A later period may have trades that the history has not seen.
 */
export async function readAllCandles(query: Query, request: CandleRequest, asOfMs: number): Promise<Summary[]> {
  const { symbol, interval, startMs, endMs = asOfMs, limit } = request;
  const minute = async (bounds: Pick<CandleRequest, 'startMs' | 'endMs'>): Promise<Summary | undefined> =>
    (await readCandles(query, { symbol, interval: '1m', limit: 1, ...bounds }))[0];
  const oldest = await minute({ startMs: 0, endMs: undefined });
  const lastMs = startOf(interval, Math.min(endMs, asOfMs));
  if (oldest === undefined || (startMs ?? 0) > lastMs) return [];
  const wantedMs =
    startMs === undefined ? startOf(interval, lastMs, 1 - limit) : startOf(interval, Math.max(0, startMs - 1), 1);
  const firstMs = Math.max(startMs === 0 ? 0 : wantedMs, startOf(interval, oldest.start_ms));
  const stored = await readCandles(query, { ...request, startMs: firstMs, endMs: lastMs });
  let close = (await minute({ startMs: undefined, endMs: firstMs - 1 }))?.close ?? oldest.open;
  const candles: Summary[] = [];
  for (let start_ms = firstMs; start_ms <= lastMs && candles.length < limit; ) {
    const end_ms = startOf(interval, start_ms, 1);
    const candle = (stored[0]?.start_ms === start_ms && stored.shift()) || emptyCandle(close, start_ms, end_ms);
    candles.push(candle);
    [close, start_ms] = [candle.close, end_ms];
  }
  return candles;
}
