import { VirtualClock } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { startFundedBook } from '../../order-book/api/binance/testing/funded-book.ts';
import { appendTrades } from '../ingest/append.ts';
import { tradeRowOf } from '../ingest/rows.ts';
import { trade } from '../testing/archived-book.ts';
import { useHistories } from '../testing/history-rig.ts';

const newHistory = useHistories();
const TRADE_MS = Date.parse('2027-01-01T10:00:00Z');
const NOW_MS = TRADE_MS + 30 * 60_000;

/** Starts a book in front of a history that reads only trades. Both have one trade in BTC-EUR, 30 minutes ago. */
async function start() {
  const rig = await newHistory();
  await rig.book.append(trade({ time: new Date(TRADE_MS).toISOString() }));
  const trades = rig.book.published.map((one) => ({ row: tradeRowOf(one), timeline: 0 }));
  await rig.database.update((writer, state) => appendTrades(writer, state, trades, []));
  const history = await rig
    .serve({ auth: undefined, clock: new VirtualClock(NOW_MS) })
    .listen({ host: '127.0.0.1', port: 0 });
  const book = await startFundedBook(undefined, { history: { url: new URL(history) } });
  const tradeInBook = () => book.limit('bob', 'SELL', 0.5, 100).then(() => book.limit('alice', 'BUY', 0.5, 100));
  await tradeInBook();
  const get = async (path: string, headers = {}, base = book.url): Promise<ReturnType<typeof JSON.parse>> =>
    (await fetch(base + path, { headers })).json();
  return { get, history, tradeInBook };
}

test('a history that reads only trades serves a listed symbol without trades, and refuses an unknown one', async () => {
  const { get } = await start();
  for (const route of ['klines?interval=1m&', 'aggTrades?', 'historicalTrades?']) {
    expect(await get(`/api/v3/${route}symbol=GOLD`), route).toEqual([]);
    expect(await get(`/api/v3/${route}symbol=NOPE`), route).toMatchObject({ code: -1121 });
  }
  expect(await get('/api/v3/ticker/24hr')).toMatchObject([{ symbol: 'BTCEUR' }, { symbol: 'GOLD', count: 0 }]);
  expect(await get('/v1/history/trades?symbol=GOLD')).toMatchObject({ trades: [], complete: true });
  expect(await get('/v1/history/trades?symbol=NOPE')).toMatchObject({ code: 'SLUICE_UNKNOWN_SYMBOL' });
});

test('a history that reads only trades has current candles of a quiet market, but not while it lacks a trade', async () => {
  const { get, tradeInBook } = await start();
  const newest = async () => (await get('/api/v3/klines?symbol=BTCEUR&interval=1m')).at(-1)[0];
  const isComplete = async () => (await get('/v1/history/ticker?symbol=BTC-EUR')).complete;
  expect([await newest(), await isComplete()]).toEqual([NOW_MS, true]);
  await tradeInBook();
  expect([await newest(), await isComplete()]).toEqual([TRADE_MS, false]);
});

test('the history and the book in front of it both serve microseconds, and accept symbolStatus', async () => {
  const { get, history } = await start();
  const headers = { 'x-mbx-time-unit': 'MICROSECOND' };
  const tradeUs = TRADE_MS * 1_000;
  for (const base of [history, undefined]) {
    const read = (path: string) => get(`/api/v3/${path}&symbol=BTCEUR`, headers, base);
    const [candle] = await read(`klines?interval=1m&startTime=${tradeUs}`);
    expect([candle[0], candle[6]]).toEqual([tradeUs, tradeUs + 59_999_999]);
    expect(await read(`aggTrades?endTime=${tradeUs}`)).toMatchObject([{ a: 1, T: tradeUs }]);
    expect(await read(`aggTrades?startTime=${tradeUs + 1}`)).toEqual([]);
    expect(await read('ticker/24hr?symbolStatus=TRADING')).toMatchObject({ closeTime: NOW_MS * 1_000 });
  }
  expect(await get('/api/v3/ticker/24hr?symbolStatus=HALT')).toEqual([]);
  expect(await get('/api/v3/ticker/24hr?symbolStatus=HALT&symbol=BTCEUR')).toMatchObject({ code: -1220 });
});
