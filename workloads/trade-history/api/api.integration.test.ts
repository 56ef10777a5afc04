import { systemClock } from '@sluice/runtime/clock';
import { expect, test } from 'vitest';
import { trade } from '../testing/archived-book.ts';
import { useHistories } from '../testing/history-rig.ts';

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
  expect((await rig.request('/api/v3/myTrades?symbol=BTCEUR&fromId=1&limit=2')).json()).toMatchObject([{ id: 1 }]);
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
