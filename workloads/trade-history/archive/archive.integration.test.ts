import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '@sluice/runtime/clock';
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { S3_BUCKET, s3Keys, startS3 } from '../../../hack/test/servers/s3.ts';
import { targetOf } from '../../order-book/backup/location.ts';
import type { Target } from '../../order-book/backup/target.ts';
import { MemoryTarget } from '../../order-book/backup/testing/memory-target.ts';
import { installClients, load } from '../../order-book-verification/clients/public-clients.ts';
import { DAY_MS } from '../store/candles.ts';
import { appendTrades, rewindTrades, tradeRowOf } from '../store/trades.ts';
import { ArchivedBook, trade } from '../testing/archived-book.ts';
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

test('fills stay until the positions in PostgreSQL include them', async () => {
  const rig = await newHistory();
  await rig.book.append(trade());
  await drain(rig.backups);
  await archive(rig, new MemoryTarget());
  expect(await counts(rig)).toEqual([0, 1, 0]);
});

test('a rewind into a partly archived day is refused, because its candles would lose the archived trades', async () => {
  const [rig, lost] = [await newHistory(), new ArchivedBook()];
  await rig.book.append(trade());
  await rig.ingest();
  await lost.append([...trade(), ...trade({ euros: 999 })]);
  await rig.database.update((query, state) => appendTrades(query, state, lost.published.map(tradeRowOf), []));
  await archive(rig, new MemoryTarget());
  await expect(rewindTrades(rig.database)).rejects.toMatchObject({ code: 'SLUICE_HISTORY_ARCHIVED' });
  expect((await rig.get('candles?symbol=BTC-EUR&interval=1d')).candles).toMatchObject([{ trades: 2 }]);
  expect(await rig.get('status')).toMatchObject({ lastTrade: '2' });
});

test('the tables stay bounded for a month, while positions and candles stay whole', async () => {
  const [rig, target] = [await newHistory(), new MemoryTarget()];
  for (let day = 1; day <= 30; day++) {
    await rig.book.append(trade({ time: new Date(day * DAY_MS).toISOString() }));
    await rig.ingest();
    await archive(rig, target, day * DAY_MS, 2);
  }
  await rig.redis.send(['FLUSHALL']);
  expect(await counts(rig)).toEqual([3, 3, 3]);
  expect((await rig.get('positions')).positions).toMatchObject([{ quantity: '15.0000' }]);
  expect((await rig.get('candles?symbol=BTC-EUR&interval=1M')).candles).toMatchObject([{ trades: 30 }]);
});
