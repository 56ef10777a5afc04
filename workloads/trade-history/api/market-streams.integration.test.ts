import { INTERVALS } from '@sluice/order-book/api';
import { seededRandom } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { StreamRig } from '../../order-book/api/binance/testing/stream-rig.ts';
import { place } from '../../order-book/exchange/testing/command-flow.ts';
import { ArchivedBook } from '../testing/archived-book.ts';
import { type HistoryRig, useHistories } from '../testing/history-rig.ts';

// The book's streams start from the history's candles, and must then agree with its REST routes.

const newHistory = useHistories();
const HOUR_MS = 3_600_000;

/** Returns the orders of random trades that are evenly spread over a period. */
function trades(count: number, fromMs: number, toMs: number, random = seededRandom(count)) {
  return Array.from({ length: count }, (_, at) => {
    const timeMs = Math.floor(fromMs + ((toMs - fromMs) * at) / count);
    const terms = { timeMs, price: 1 + Math.floor(random() * 1e4), quantity: 1 + Math.floor(random() * 1e4) };
    return (random() < 0.5 ? ([0, 1] as const) : ([1, 0] as const)).map((side) => place({ ...terms, side }));
  }).flat();
}

function streamsOf(rig: HistoryRig, { exchange } = rig.book) {
  const read = async (_request: unknown, path: string) => {
    const { statusCode: status, body } = await rig.request(path);
    return { status, text: body, headers: {} };
  };
  return new StreamRig(rig.clock, exchange, { read });
}

/** Advances virtual time until the history has responded. */
const replyTo = (rig: HistoryRig, { replies }: { replies: unknown[] }, stepMs = 500) =>
  expect.poll(() => rig.clock.advance(stepMs).then(() => replies[0]), { interval: 10, timeout: 20_000 });

test('klines and tickers join the history and the book without a missing or repeated trade', async () => {
  const rig = await newHistory();
  await rig.clock.advance(17 * 24 * HOUR_MS + 13.51 * HOUR_MS);
  const nowMs = rig.clock.now();
  await rig.book.append([
    ...trades(300, nowMs - 1_200 * HOUR_MS, nowMs - 30 * HOUR_MS),
    ...trades(700, nowMs - 30 * HOUR_MS, nowMs),
  ]);
  await rig.book.append(trades(1_100, nowMs, nowMs));
  await rig.ingest();
  await rig.book.append(trades(40, nowMs, nowMs));
  const streams = streamsOf(rig);
  const klines = INTERVALS.map((interval) => streams.subscribe(`btceur@kline_${interval}`));
  const [ticker, aggregates] = [streams.subscribe('btceur@ticker'), streams.subscribe('btceur@aggTrade')];
  await rig.book.append(trades(7, nowMs, nowMs));
  streams.hub.applied();
  await replyTo(rig, ticker, 0).toEqual({ result: null, id: 1 });
  await rig.clock.advance(1_000);

  await rig.ingest();
  const rest = async (path: string) => (await rig.request(`/api/v3/${path}&symbol=BTCEUR`)).json();
  for (const [at, interval] of INTERVALS.entries()) {
    const rows = klines[at]?.events.map(({ k }) => [k.t, k.o, k.h, k.l, k.c, k.v, k.T, k.q, k.n, k.V, k.Q, k.B]);
    expect(rows, interval).toEqual(await rest(`uiKlines?interval=${interval}&limit=1`));
  }
  const [{ P, w, o, h, l, c, v, q, O, F, L, n }] = ticker.events;
  expect(await rest('ticker/24hr?')).toMatchObject({
    ...{ priceChangePercent: P, weightedAvgPrice: w, openPrice: o, highPrice: h, lowPrice: l, lastPrice: c },
    ...{ volume: v, quoteVolume: q, openTime: O, firstId: F, lastId: L, count: n },
    prevClosePrice: ticker.events[0].x,
  });
  expect(await rest('ticker/24hr?type=MINI')).not.toHaveProperty('priceChange');
  expect(ticker.events[0].x).toBe((await rest(`aggTrades?fromId=${F - 1}&limit=1`))[0].p);
  expect(aggregates.events.map(({ e, E, s, ...trade }) => trade)).toEqual(await rest('aggTrades?fromId=2141'));
  const { q: value, v: volume } = klines[0]?.events[0].k ?? {};
  const average = await rest('avgPrice?');
  expect(average).toMatchObject({ mins: 5, closeTime: nowMs });
  expect(Number(average.price)).toBeCloseTo(value / volume, 0);
});

test('a subscription waits for a history that is behind the retained trades', async () => {
  const rig = await newHistory();
  const nowMs = rig.clock.now();
  await rig.book.append(trades(5, nowMs, nowMs));
  await rig.ingest();
  await rig.book.append(trades(1_100, nowMs, nowMs));
  const streams = streamsOf(rig);
  const refused = streams.subscribe('btceur@ticker');
  await replyTo(rig, refused, 20_000).toMatchObject({ error: { msg: expect.stringContaining('at trade 5 of 1105') } });
  expect(refused.events).toEqual([]);

  const served = streams.subscribe('btceur@ticker');
  await rig.book.append(trades(1_200, nowMs, nowMs));
  await rig.ingest();
  await replyTo(rig, served).toEqual({ result: null, id: 1 });
  await rig.clock.advance(1_000);
  expect(served.events).toMatchObject([{ n: 2_305 }]);
});

test('a history with the trades of another book is refused', async () => {
  const [rig, other] = [await newHistory(), new ArchivedBook()];
  const nowMs = rig.clock.now();
  await rig.book.append(trades(500, nowMs, nowMs));
  await rig.ingest();
  await other.append(trades(1_100, nowMs, nowMs));
  await replyTo(rig, streamsOf(rig, other).subscribe('btceur@kline_1d'), 20_000).toMatchObject({
    error: { msg: expect.stringContaining('differs from the order book in trade 500') },
  });
});
