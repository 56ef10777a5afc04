import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DAY_MS } from '@sluice/order-book/api';
import { systemClock } from '@sluice/runtime/clock';
import { parquetReadObjects } from 'hyparquet';
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { installClients, load } from '../../../test-harness/order-book-verification/clients/public-clients.ts';
import { S3_BUCKET, s3Keys, startS3 } from '../../../test-harness/servers/s3.ts';
import { targetOf } from '../../order-book/backup/location.ts';
import type { Target } from '../../order-book/backup/target.ts';
import { MemoryTarget } from '../../order-book/backup/testing/memory-target.ts';
import { place } from '../../order-book/exchange/testing/command-flow.ts';
import { appendTrades } from '../ingest/append.ts';
import { rewind } from '../ingest/rewind.ts';
import { tradeRowOf } from '../ingest/rows.ts';
import { ArchivedBook, enableFees, trade } from '../testing/archived-book.ts';
import { drain, type HistoryRig, log, useHistories } from '../testing/history-rig.ts';
import { ArchiveTask } from './archive-task.ts';
import { encodeParquet, type Row } from './parquet.ts';

const newHistory = useHistories();
beforeAll(installClients, 600_000);

function archive({ database }: HistoryRig, target: Target, nowMs = Date.parse('2027-01-01'), afterDays = 180) {
  return drain(new ArchiveTask({ database, target, log, afterDays, clock: { ...systemClock, now: () => nowMs } }));
}

const counts = async (rig: HistoryRig) => [
  (await rig.get('trades?symbol=BTC-EUR')).trades.length,
  (await rig.get('fills')).fills.length,
  (await rig.get('orders')).orders.length,
];

test('old rows move to S3, where the documented DuckDB query reads them', async () => {
  const [rig, s3] = [await newHistory(), await startS3()];
  onTestFinished(() => s3.stop());
  const secrets = join(s3.directory, 'secrets');
  mkdirSync(secrets);
  writeFileSync(join(secrets, 'access-key-id'), s3Keys.accessKeyId);
  writeFileSync(join(secrets, 'secret-access-key'), s3Keys.secretAccessKey);
  const target = targetOf({ target: `s3://${S3_BUCKET}/history`, endpoint: s3.url, secrets });
  const times = ['01-05T10:00:00', '01-05T11:00:00', '07-04T23:59:59', '07-05T00:00:00'];
  await rig.book.append(times.flatMap((time) => trade({ time: `2026-${time}Z` })));
  await rig.ingest();
  await Promise.all([archive(rig, target), archive(rig, target)]);
  expect(await counts(rig)).toEqual([1, 1, 1]);

  // DuckDB would download its S3 extension, so it reads the server's files.
  const page = readFileSync(new URL('../../../docs/trade-history/archive.md', import.meta.url), 'utf8');
  const query = /```sql\n(.*?)```/s.exec(page)?.[1]?.replace('s3://', `${s3.directory}/data/`);
  const duckdb = await load('@duckdb/node-api').DuckDBConnection.create();
  const result = await duckdb.runAndReadAll(query?.replace('HISTORY_ID', (await rig.get('status')).id));
  expect(result.getRowsJson()).toEqual([
    ['2026-01-05', 'BTC-EUR', '2', '1.00000000'],
    ['2026-07-04', 'BTC-EUR', '1', '0.50000000'],
  ]);
});

test.each(['missing', 'truncated', 'altered'])(
  'nothing is deleted while the file is %s, and the retry writes the same file',
  async (fault) => {
    const [rig, target] = [await newHistory(), new MemoryTarget()];
    await rig.book.append(trade());
    await rig.ingest();
    const [row] = await rig.database.query<Row>('TABLE history.trades');
    const altered = encodeParquet([{ ...row, price: '100.01' }]);
    vi.spyOn(target, 'read').mockResolvedValueOnce({ altered, truncated: altered.subarray(0, 99) }[fault]);
    await expect(archive(rig, target)).rejects.toMatchObject({ code: 'SLUICE_HISTORY_ARCHIVE_DIFFERS' });
    expect(await counts(rig)).toEqual([1, 1, 1]);
    await rig.book.append(trade());
    await rig.ingest();
    await archive(rig, target);
    expect(target.names('/trades/').map((name) => name.split('/').at(-1))).toEqual(['1-1.parquet', '2-2.parquet']);
  },
);

test('a request for an archived period names the boundary', async () => {
  const rig = await newHistory();
  await rig.book.append([...trade(), ...trade({ time: '2026-12-01T00:00:00Z' })]);
  await rig.ingest();
  await archive(rig, new MemoryTarget());
  const archivedBefore = '2026-01-05T10:00:00.001Z';
  for (const path of ['fills?', 'orders?', 'trades?symbol=BTC-EUR&']) {
    expect(await rig.get(path)).toMatchObject({ archivedBefore });
    expect(await rig.get(`${path}startTime=${archivedBefore}`)).toMatchObject({ hasMore: false });
    for (const bound of ['startTime', 'endTime']) {
      const problem = { code: 'SLUICE_HISTORY_ARCHIVED', detail: expect.stringContaining(archivedBefore) };
      expect(await rig.get(`${path}${bound}=2026-01-05T10:00:00Z`)).toMatchObject(problem);
    }
  }
  for (const query of [
    'myTrades?fromId=1',
    'aggTrades?startTime=5',
    'historicalTrades?endTime=5',
    'allOrders?orderId=1',
  ]) {
    const response = await rig.request(`/api/v3/${query}&symbol=BTCEUR`);
    expect(response.json(), query).toEqual({ code: -1130, msg: expect.stringContaining(archivedBefore) });
  }
  const retained = await rig.request('/api/v3/myTrades?symbol=BTCEUR&fromId=2');
  expect([retained.json().length, retained.headers['sluice-archived-before']]).toEqual([1, archivedBefore]);
});

test('a request from ID 0 or time 0 starts at the oldest retained row, and names the boundary', async () => {
  const rig = await newHistory();
  await rig.book.append([...trade(), ...trade({ time: '2026-12-01T00:00:00Z' })]);
  await rig.ingest();
  await archive(rig, new MemoryTarget());
  const starts = ['myTrades', 'historicalTrades', 'aggTrades'].map((route) => `${route}?fromId=0`);
  for (const query of [...starts, 'allOrders?orderId=0', 'myTrades?startTime=0', 'allOrders?startTime=0']) {
    const response = await rig.request(`/api/v3/${query}&symbol=BTCEUR`);
    expect(response.json(), query).toHaveLength(1);
    expect(response.headers['sluice-archived-before'], query).toBe('2026-01-05T10:00:00.001Z');
  }
  expect((await rig.get('fills?startTime=1970-01-01T00:00:00Z')).fills).toHaveLength(1);
});

test('a rewind into a partly archived day is refused, because its candles would lose the archived trades', async () => {
  const [rig, lost] = [await newHistory(), new ArchivedBook()];
  await rig.book.append(trade());
  await rig.ingest();
  await lost.append([...trade(), ...trade({ euros: 999 })]);
  await rig.database.update((query, state) =>
    appendTrades(
      query,
      state,
      lost.published.map((one) => ({ row: tradeRowOf(one), timeline: 0 })),
      [],
    ),
  );
  await archive(rig, new MemoryTarget());
  await expect(rewind(rig.database, 2)).rejects.toMatchObject({ code: 'SLUICE_HISTORY_ARCHIVED' });
  // Format 1 deleted archived rows at once.
  await rig.database.query('DELETE FROM history.trades WHERE id = 1');
  await expect(rewind(rig.database)).rejects.toMatchObject({ code: 'SLUICE_HISTORY_ARCHIVED' });
  expect((await rig.get('candles?symbol=BTC-EUR&interval=1d')).candles).toMatchObject([{ trades: 2 }]);
  expect(await rig.get('status')).toMatchObject({ lastTrade: '2' });
});

test('the tables stay bounded for a month, while positions, candles and open orders stay whole', async () => {
  const [rig, target] = [await newHistory(), new MemoryTarget()];
  await rig.book.append([place({ account: 'alice', price: 1 })]);
  for (let day = 1; day <= 30; day++) {
    await rig.book.append(trade({ time: new Date(day * DAY_MS).toISOString() }));
    await rig.ingest();
    await archive(rig, target, day * DAY_MS, 2);
  }
  expect(await rig.database.query('SELECT count(*) FROM history.trades')).toEqual([{ count: 3 }]);
  expect(await rig.database.query('SELECT suffix FROM history.partitions')).toEqual([{ suffix: '19700129' }]);
  const orders = (await rig.request('/api/v3/allOrders?symbol=BTCEUR&orderId=3')).json();
  expect(orders).toMatchObject([{ orderId: 3, status: 'NEW' }, {}, {}, {}]);
  expect(await counts(rig)).toEqual([3, 3, 3]);
  expect((await rig.get('positions')).positions).toMatchObject([{ quantity: '15.0000' }]);
  expect((await rig.get('candles?symbol=BTC-EUR&interval=1M')).candles).toMatchObject([{ trades: 30 }]);
});

test('fees from the backups reach both APIs and the archive, next to fills without one', async () => {
  const [rig, target] = [await newHistory(), new MemoryTarget()];
  await rig.book.append([...trade(), ...enableFees(2), ...trade()]);
  await rig.ingest();
  const [charged, free] = (await rig.get('fills')).fills;
  expect([charged.fee, charged.feeAsset, 'fee' in free]).toEqual(['0.00100000', 'BTC', false]);
  expect((await rig.request('/api/v3/myTrades?symbol=BTCEUR', 'bob')).json()).toMatchObject([
    { commission: '0', commissionAsset: 'EUR' },
    { commission: '0.05000000', commissionAsset: 'EUR' },
  ]);
  expect((await rig.get('positions')).positions).toMatchObject([{ quantity: '1.0000' }]);

  await archive(rig, target);
  const file = await target.read(`${(await rig.get('status')).id}/fills/date=2026-01-05/1-4.parquet`);
  const rows = await parquetReadObjects({ file: new Uint8Array(file ?? []).buffer });
  expect(rows.map(({ fee, fee_asset }) => [fee, fee_asset])).toEqual([
    [null, null],
    [null, null],
    ['0.050000', 'EUR'],
    ['0.00100000', 'BTC'],
  ]);
});
