import { DAY_MS, HOUR_MS, type Interval, MINUTE_MS, recentCandleBounds, rollingPeriod } from '@sluice/order-book/api';
import type { Query } from './query.ts';

/** Candles of these lengths are stored. The others are merged from them when they are read. */
const STORED_MS = [MINUTE_MS, HOUR_MS, DAY_MS] as const;

/** The trades of a period. Amounts are decimal strings, and values are in the quote asset. */
export interface Summary
  extends Readonly<
    Record<'open' | 'high' | 'low' | 'close' | 'volume' | 'value' | 'taker_buy_volume' | 'taker_buy_value', string>
  > {
  readonly first_sequence: number;
  readonly last_sequence: number;
  readonly trades: number;
  readonly start_ms: number;
  /** The first millisecond after the period. */
  readonly end_ms: number;
}

/** Merges candles. Sequence numbers decide the open and the close, because a new leader's clock can be behind. */
const MERGED = `min(first_sequence) AS first_sequence, max(last_sequence) AS last_sequence,
  (min(ARRAY[first_sequence, open]))[2] AS open, max(high) AS high, min(low) AS low,
  (max(ARRAY[last_sequence, close]))[2] AS close, sum(volume) AS volume, sum(value) AS value,
  sum(taker_buy_volume) AS taker_buy_volume, sum(taker_buy_value) AS taker_buy_value, sum(trades)::bigint AS trades`;

/** Adds the trades that match `condition`, which must follow all that the candles include. */
export async function addToCandles(query: Query, condition: string, ...values: unknown[]): Promise<void> {
  await query(
    `INSERT INTO history.candles AS old
  SELECT symbol, length_ms, minute_ms / length_ms * length_ms, ${MERGED} FROM (
    SELECT symbol, time_ms / ${MINUTE_MS} * ${MINUTE_MS} AS minute_ms,
      min(sequence) AS first_sequence, max(sequence) AS last_sequence, (min(ARRAY[sequence, price]))[2] AS open,
      max(price) AS high, min(price) AS low, (max(ARRAY[sequence, price]))[2] AS close,
      sum(quantity) AS volume, sum(price * quantity) AS value, sum(quantity * is_buy) AS taker_buy_volume,
      sum(price * quantity * is_buy) AS taker_buy_value, count(*) AS trades
    FROM history.trades, CAST(taker_side = 'buy' AS integer) AS is_buy WHERE ${condition} GROUP BY 1, 2
  ) AS minutes, unnest(ARRAY[${STORED_MS}]) AS length_ms GROUP BY 1, 2, 3
  ON CONFLICT (symbol, length_ms, start_ms) DO UPDATE SET
    last_sequence = excluded.last_sequence, close = excluded.close,
    high = greatest(old.high, excluded.high), low = least(old.low, excluded.low),
    volume = old.volume + excluded.volume, value = old.value + excluded.value, trades = old.trades + excluded.trades,
    taker_buy_volume = old.taker_buy_volume + excluded.taker_buy_volume,
    taker_buy_value = old.taker_buy_value + excluded.taker_buy_value`,
    ...values,
  );
}

const dayOf = (timeMs: number): number => timeMs - (timeMs % DAY_MS);

/** Returns the number of trades that the candles include from the day of `timeMs` on, less those that are stored. */
export async function countUnstoredTradesSince(query: Query, timeMs: number): Promise<number> {
  const since = (column: string): string => `symbol IN (SELECT name FROM history.symbols) AND ${column} >= $1`;
  const [row] = await query<{ count: number }>(
    `SELECT (SELECT coalesce(sum(trades), 0)::bigint FROM history.candles WHERE length_ms = ${DAY_MS} AND ${since('start_ms')})
       - (SELECT count(*) FROM history.trades WHERE ${since('time_ms')}) AS count`,
    dayOf(timeMs),
  );
  return row?.count ?? 0;
}

/** Recalculates the candles from the day of `timeMs` on. */
export async function rebuildCandlesSince(query: Query, timeMs: number): Promise<void> {
  const dayMs = dayOf(timeMs);
  await query('DELETE FROM history.candles WHERE start_ms >= $1', dayMs);
  await addToCandles(query, 'symbol IN (SELECT name FROM history.symbols) AND time_ms >= $1', dayMs);
}

interface Buckets {
  readonly storedMs: number;
  /** The maximum number of stored candles in one bucket. */
  readonly parts: number;
  /** SQL for the bounds of the bucket that contains `start_ms`. */
  readonly start: string;
  readonly end: string;
}

function bucketsOf(interval: Interval): Buckets {
  if (interval === '1M') {
    const month = "date_trunc('month', to_timestamp(start_ms / 1000) AT TIME ZONE 'UTC')";
    const ms = (time: string): string => `extract(epoch FROM ${time})::bigint * 1000`;
    return { storedMs: DAY_MS, parts: 31, start: ms(month), end: ms(`${month} + interval '1 month'`) };
  }
  const storedMs = { m: MINUTE_MS, h: HOUR_MS }[interval.slice(-1)] ?? DAY_MS;
  // Weeks start on Monday, three days before the epoch.
  const [parts, shiftMs] = interval === '1w' ? [7, 3 * DAY_MS] : [Number.parseInt(interval, 10), 0];
  const start = `start_ms - (start_ms + ${shiftMs}) % ${parts * storedMs}`;
  return { storedMs, parts, start, end: `${start} + ${parts * storedMs}` };
}

export interface CandleRequest {
  readonly symbol: string;
  readonly interval: Interval;
  /** Inclusive bounds on the start of a candle. Without `startMs`, the newest candles are returned. */
  readonly startMs: number | undefined;
  readonly endMs: number | undefined;
  readonly limit: number;
}

/** Returns candles in UTC, oldest first. A period without trades has none. */
export async function readCandles(
  query: Query,
  { symbol, interval, startMs, endMs, limit }: CandleRequest,
): Promise<Summary[]> {
  const { storedMs, parts, start, end } = bucketsOf(interval);
  const direction = startMs === undefined ? 'DESC' : 'ASC';
  const candles = await query<Summary>(
    `SELECT ${start} AS start_ms, ${end} AS end_ms, ${MERGED} FROM (
       SELECT * FROM history.candles WHERE symbol = $1 AND length_ms = ${storedMs}
         AND start_ms BETWEEN $2 AND $3::bigint + ${parts * storedMs} AND ${start} BETWEEN $2 AND $3
       ORDER BY start_ms ${direction} LIMIT $4::bigint * ${parts}) AS parts
     GROUP BY 1, 2 ORDER BY 1 ${direction} LIMIT $4`,
    symbol,
    startMs ?? 0,
    endMs ?? Number.MAX_SAFE_INTEGER,
    limit,
  );
  return startMs === undefined ? candles.reverse() : candles;
}

/** Returns the stored candles within `recentCandleBounds`, and the last day before them. */
export function readRecentCandles(query: Query, symbol: string, nowMs: number): Promise<Summary[]> {
  const bounds = recentCandleBounds(nowMs);
  const candles = 'SELECT *, start_ms + length_ms AS end_ms FROM history.candles WHERE symbol = $1';
  const recent = bounds.map(([lengthMs], at) => `${candles} AND length_ms = ${lengthMs} AND start_ms >= $${at + 2}`);
  const earlier = `(${candles} AND length_ms = ${DAY_MS} AND start_ms < $2 ORDER BY start_ms DESC LIMIT 1)`;
  const statement = `${[earlier, ...recent].join(' UNION ALL ')} ORDER BY length_ms DESC, start_ms`;
  return query(statement, symbol, ...bounds.map(([, startMs]) => startMs));
}

export interface Ticker extends Summary, Readonly<Record<'change' | 'change_percent' | 'average', string>> {}

/** Summarizes the period that ends with the current minute. Without trades, all prices are the last price, or 0. */
export async function readTicker(query: Query, symbol: string, nowMs: number, lengthMs = DAY_MS): Promise<Ticker> {
  const { startMs, endMs } = rollingPeriod(lengthMs, nowMs);
  const period = { start_ms: startMs, end_ms: endMs };
  const wholeHourMs = Math.ceil(period.start_ms / HOUR_MS) * HOUR_MS;
  const [day] = await query<Ticker>(
    `SELECT *, close - open AS change, round((close - open) * 100 / open, 3) AS change_percent,
       round(value / volume, greatest(8, scale(close))) AS average
     FROM (SELECT ${MERGED} FROM history.candles WHERE symbol = $1
       AND (length_ms = ${MINUTE_MS} AND start_ms >= $2 AND start_ms < $3 OR length_ms = ${HOUR_MS} AND start_ms >= $3)
       HAVING count(*) > 0) AS day`,
    symbol,
    period.start_ms,
    wholeHourMs,
  );
  if (day !== undefined) return { ...day, ...period };
  const [last] = await readCandles(query, { symbol, interval: '1d', startMs: undefined, endMs: undefined, limit: 1 });
  const price = last?.close ?? '0';
  return { ...emptyCandle(price, period.start_ms, endMs), average: price, change: '0', change_percent: '0' };
}

export function emptyCandle(price: string, start_ms: number, end_ms: number): Summary {
  const totals = { volume: '0', value: '0', taker_buy_volume: '0', taker_buy_value: '0', trades: 0 };
  return {
    start_ms,
    end_ms,
    open: price,
    high: price,
    low: price,
    close: price,
    ...totals,
    first_sequence: -1,
    last_sequence: -1,
  };
}
