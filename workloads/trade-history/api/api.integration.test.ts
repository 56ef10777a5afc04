import { systemClock } from '@sluice/runtime/clock';
import { createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import { expect, test, vi } from 'vitest';
import { NO_EXTRA } from '../../order-book/exchange/command.ts';
import { place } from '../../order-book/exchange/testing/command-flow.ts';
import { historyMetrics } from '../metrics.ts';
import { monitorTask } from '../monitor-task.ts';
import type { Query } from '../store/query.ts';
import { trade } from '../testing/archived-book.ts';
import { type HistoryRig, useHistories } from '../testing/history-rig.ts';

const newHistory = useHistories();

async function historyOf(...trades: Parameters<typeof trade>[0][]) {
  const rig = await newHistory();
  await rig.book.append(trades.flatMap((one) => trade(one)));
  await rig.ingest();
  return rig;
}

test('a token reads only the account of its subject, whatever its characters', async () => {
  const odd = `o'r"\\\u0000{,}ü history.`;
  const rig = await historyOf({ buyer: odd }, { euros: 7 });
  expect((await rig.get('fills', odd)).fills).toEqual([
    {
      number: '1',
      symbol: 'BTC-EUR',
      sequence: '1',
      price: '100.00',
      quantity: '0.5000',
      value: '50.000000',
      time: '2026-01-05T10:00:00.000Z',
      orderId: '4',
      side: 'buy',
      liquidity: 'taker',
    },
  ]);
  expect((await rig.get('positions', odd)).positions).toMatchObject([{ boughtValue: '50.000000' }]);
  expect((await rig.get('orders?orderId=4')).orders).toEqual([]);
  expect((await rig.request('/api/v3/myTrades?symbol=BTCEUR&orderId=4')).json()).toEqual([]);
  const app = rig.serve();
  for (const url of ['/v1/history/fills', '/api/v3/myTrades?symbol=BTCEUR']) {
    const response = await app.inject({ url, headers: { 'sluice-account': 'alice', 'x-mbx-apikey': 'alice' } });
    expect(response.statusCode).toBe(401);
  }
});

test('a cursor pages through self-trades and equal times, in both directions', async () => {
  const rig = await historyOf({}, { seller: 'alice' }, { time: '2026-01-06T00:00:00Z' });
  const numbers = async (query: string) => {
    let page = await rig.get(`fills?limit=1&${query}`);
    const all = [...page.fills];
    while (page.hasMore) {
      page = await rig.get(`fills?limit=1&${query}&cursor=${page.cursor}`);
      all.push(...page.fills);
    }
    return all.map(({ number }) => number).join();
  };
  expect(await numbers('order=desc')).toBe('3,2,2,1');
  expect(await numbers('order=asc&symbol=BTC-EUR')).toBe('1,2,2,3');
  expect(await numbers('endTime=2026-01-05T11:00:00+01:00')).toBe('2,2,1');
  expect(await numbers('symbol=ETH-EUR')).toBe('');
  expect((await rig.request('/api/v3/myTrades?symbol=BTCEUR&fromId=1&limit=2')).json()).toMatchObject([
    { id: 1 },
    { id: 2 },
    { id: 2 },
  ]);
});

test('candles follow the calendar, and the ticker covers 24 hours', async () => {
  const times = ['01-31T23:58', '01-31T23:59', '02-01T00:00', '02-01T12:30', '02-02T00:04'];
  const rig = await historyOf(...[5, 9, 2, 4, 3].map((euros, at) => ({ euros, time: `2026-${times[at]}:00Z` })));
  const candles = async (query: string) =>
    (await rig.get(`candles?symbol=BTC-EUR&interval=${query}`)).candles.map(
      (one: Record<string, string>) =>
        `${one.startTime?.slice(5, 16)} ${[one.open, one.high, one.low, one.close].map(Number)}`,
    );
  expect(await candles('1M')).toEqual(['01-01T00:00 5,9,5,9', '02-01T00:00 2,4,2,3']);
  expect(await candles('1w')).toEqual(['01-26T00:00 5,9,2,4', '02-02T00:00 3,3,3,3']);
  expect(await candles('5m&endTime=2026-01-31T23:55:00Z')).toEqual(['01-31T23:55 5,9,5,9']);
  expect(await candles('5m&startTime=2026-01-31T23:59:00Z&limit=1')).toEqual(['02-01T00:00 2,2,2,2']);
  expect(await candles('4h&limit=2')).toEqual(['02-01T12:00 4,4,4,4', '02-02T00:00 3,3,3,3']);
  const tickerAt = (time: string) => {
    rig.serve({ clock: { ...systemClock, now: () => Date.parse(`2026-${time}Z`) } });
    return rig.get('ticker?symbol=BTC-EUR');
  };
  expect(await tickerAt('02-02T12:29:59')).toMatchObject({ trades: 2, change: '-1.00', averagePrice: '3.50000000' });
  expect(await tickerAt('02-02T12:30:00')).toMatchObject({ trades: 1, open: '3.00' });
  expect(await tickerAt('03-01T00:00:00')).toMatchObject({ trades: 0, close: '3.00', volume: '0' });
});

test('invalid requests get a code that names the cause', async () => {
  const rig = await historyOf({});
  const expected = {
    '/v1/history/fills?account=bob': 'SLUICE_INVALID_REQUEST',
    '/v1/history/fills?limit=1001': 'SLUICE_INVALID_REQUEST',
    '/v1/history/fills?cursor=1;DROP': 'SLUICE_INVALID_REQUEST',
    '/v1/history/fills?startTime=2026-02-30T00:00:00Z': 'SLUICE_INVALID_REQUEST',
    '/v1/history/fills?startTime=2026-02-01T00:00:00': 'SLUICE_INVALID_REQUEST',
    '/v1/history/trades?symbol=BTC%00': 'SLUICE_UNKNOWN_SYMBOL',
    '/api/v3/myTrades': -1102,
    '/api/v3/myTrades?symbol=X': -1121,
    '/api/v3/allOrders?symbol=BTCEUR&startTime=1e9': -1100,
    '/api/v3/klines?symbol=BTCEUR&interval=1s': -1120,
    '/api/v3/klines?symbol=BTCEUR&interval=1d&timeZone=8': -1020,
  };
  for (const [url, code] of Object.entries(expected))
    expect((await rig.request(url)).json(), url).toMatchObject({ code });
  rig.serve({ requestsPerSecond: 1 });
  const statuses = [];
  for (const account of ['alice', 'alice', 'bob'])
    statuses.push((await rig.request('/api/v3/ticker/24hr', account)).statusCode);
  expect(statuses).toEqual([200, 429, 200]);
});

const binance = async (rig: HistoryRig, path: string) => (await rig.request(`/api/v3/${path}&symbol=BTCEUR`)).json();
const START_MS = Date.parse('2026-01-05T10:00:00Z');

/** Makes one trade for each of `counts`, with as many fills in one millisecond. */
async function historyWithBursts(...counts: number[]) {
  const rig = await newHistory();
  const extra = { ...NO_EXTRA, displayQuantity: 1 };
  await rig.book.append(
    counts.flatMap((quantity, at) => [
      place({ timeMs: START_MS + at, quantity, side: 1, extra }),
      place({ timeMs: START_MS + at, quantity, account: 'alice' }),
    ]),
  );
  await rig.ingest();
  return rig;
}

test.each([
  { counts: [1, 12, 1], limit: 10 },
  { counts: [1, 1_500, 1], limit: 1_000 },
  { counts: [4, 4, 4, 4, 4], limit: 10 },
])(
  'with bursts of $counts fills, a page is short only at the end, and paging returns everything',
  async ({ counts, limit }) => {
    const rig = await historyWithBursts(...counts);
    type Fill = { id: number; time: number };
    const ways = [
      (page: Fill[]) => `startTime=${(page.at(-1)?.time ?? 0) + 1}`,
      (page: Fill[]) => `endTime=${(page[0]?.time ?? 2e12) - 1}`,
      (page: Fill[]) => `fromId=${(page.at(-1)?.id ?? 0) + 1}`,
    ];
    for (const next of ways) {
      const pages: Fill[][] = [];
      do pages.push(await binance(rig, `myTrades?limit=${limit}&${next(pages.at(-1) ?? [])}`));
      while ((pages.at(-1)?.length ?? 0) >= limit);
      const ids = pages.flat().map(({ id }) => id);
      expect(ids.sort((a, b) => a - b)).toEqual(
        Array.from({ length: counts.reduce((a, b) => a + b) }, (_, at) => at + 1),
      );
    }
  },
);

test('a page of 1,000 by time ends before a millisecond that the next page can hold, because ccxt discards the excess', async () => {
  const rig = await historyWithBursts(990, 20);
  expect(await binance(rig, 'myTrades?limit=1000&startTime=1')).toHaveLength(990);
});

test('polling allOrders shows an open order, and later its fill', async () => {
  const rig = await newHistory();
  const statuses = async () => {
    await rig.ingest();
    const orders: { orderId: number; status: string }[] = await binance(rig, 'allOrders?orderId=3');
    return orders.map(({ orderId, status }) => `${orderId} ${status}`);
  };
  await rig.book.append([place({ account: 'alice' }), place({ account: 'alice', timeInForce: 'IOC' })]);
  expect(await statuses()).toEqual(['3 NEW', '4 EXPIRED']);
  await rig.book.append([place({ side: 1, quantity: 2 })]);
  expect(await statuses()).toEqual(['3 PARTIALLY_FILLED', '4 EXPIRED']);
  await rig.book.append([place({ side: 1, quantity: 3 })]);
  expect(await statuses()).toEqual(['3 FILLED', '4 EXPIRED']);
  expect((await rig.get('orders')).orders).toMatchObject([{ id: '3' }, { id: '4' }]);
});

test('a quiet market has zero-volume candles up to the time that the history is sure of', async () => {
  const rig = await historyOf({ euros: 5 }, { euros: 7, time: '2026-01-05T10:02:00Z' });
  const klines = async (query: string) =>
    (await binance(rig, `klines?interval=${query}`)).map(
      ([startMs, open, , , , volume]: number[]) =>
        `${((startMs ?? 0) - START_MS) / 60_000}:${Number(open)}x${Number(volume)}`,
    );
  expect(await klines('1m')).toEqual(['0:5x0.5', '1:5x0', '2:7x0.5']);
  await rig.book.confirm(START_MS + 31 * 60_000);
  await rig.ingest();
  expect(await klines('1m&limit=2')).toEqual(['30:7x0', '31:7x0']);
  expect(await klines(`1m&limit=2&startTime=${START_MS + 1}`)).toEqual(['1:5x0', '2:7x0.5']);
  expect(await klines(`15m&startTime=0&endTime=${START_MS + 29 * 60_000}`)).toEqual(['0:5x1', '15:7x0']);
  expect(await klines('1M')).toHaveLength(1);
  expect((await rig.get('candles?symbol=BTC-EUR&interval=1m&includeEmpty=true')).candles).toHaveLength(32);
});

test('every response says how current it is, and is incomplete once the source has stalled', async () => {
  const rig = await historyOf({});
  const asOf = { sequence: '4', timeline: '0', time: '2026-01-05T10:00:00.000Z' };
  const paths = [
    'fills',
    'orders',
    'positions',
    'status',
    'trades?symbol=BTC-EUR',
    'ticker?symbol=BTC-EUR',
    'candles?symbol=BTC-EUR&interval=1m',
  ];
  for (const [lagMs, complete] of [
    [1_000, true],
    [41_000, false],
  ] as const) {
    await rig.clock.advance(START_MS + lagMs - rig.clock.now());
    for (const path of paths) expect(await rig.get(path), path).toMatchObject({ asOf, complete });
    for (const path of ['myTrades', 'allOrders', 'aggTrades', 'historicalTrades', 'ticker/24hr', 'klines']) {
      const { headers } = await rig.request(`/api/v3/${path}?symbol=BTCEUR&interval=1m`);
      expect(headers, path).toMatchObject({
        'sluice-sequence': '4',
        'sluice-as-of': asOf.time,
        'sluice-complete': `${complete}`,
      });
    }
  }
  const registry = createRegistry();
  await monitorTask(rig.database, rig.clock, createMetrics(historyMetrics, registry)).step();
  expect(await registry.metrics()).toContain('sluice_history_lag_seconds 41\n');
});

test('a request waits for its sequence number, and is refused if the history does not reach it', async () => {
  const rig = await historyOf({});
  let elapsedMs = 0;
  rig.serve({ clock: { ...systemClock, now: () => START_MS, monotonic: () => elapsedMs } });
  const read = (sequence: string) => rig.request('/v1/history/fills', 'alice', { 'sluice-min-sequence': sequence });
  const waiting = read('6');
  await rig.book.append(trade());
  await rig.ingest();
  expect((await waiting).json().fills).toHaveLength(2);
  const timer = setInterval(() => (elapsedMs += 1_000), 5);
  expect((await read('7').finally(() => clearInterval(timer))).json()).toMatchObject({ code: 'SLUICE_HISTORY_BEHIND' });
  expect((await read('soon')).json()).toMatchObject({ code: 'SLUICE_INVALID_REQUEST' });
});

test("a time range without a symbol reads no more of an account's rows than it returns", async () => {
  const rig = await historyOf(
    ...Array.from({ length: 3_000 }, (_, at) => ({ time: new Date(START_MS + at).toISOString() })),
  );
  const statements: Parameters<Query>[] = [];
  const read = rig.database.read.bind(rig.database);
  vi.spyOn(rig.database, 'read').mockImplementation(async () => {
    const query = await read();
    return new Proxy(query, { apply: (_, __, call: Parameters<Query>) => statements.push(call) && query(...call) });
  });
  for (const table of ['fills', 'orders']) {
    await rig.get(`${table}?startTime=2026-01-05T10:00:01.500Z&order=asc&limit=5`);
    const [statement, ...values] = statements.at(-1) ?? [''];
    const plan = JSON.stringify(await rig.database.query(`EXPLAIN (ANALYZE, FORMAT JSON) ${statement}`, ...values));
    const counts = Array.from(plan.matchAll(/"(?:Actual Rows|Rows Removed by Filter)":(\d+)/g), ([, count]) =>
      Number(count),
    );
    expect(Math.max(...counts), plan).toBe(6);
  }
});
