import { expect, test } from 'vitest';
import { decodeParquet } from '../../workloads/trade-history/archive/parquet.ts';
import { fixturesOf } from './catalog.ts';
import { type Files, fileMatching, readFixture } from './fixture-file.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';
import { writeParquetArchive } from './writers/parquet-archive.ts';

const fixtures = fixturesOf('parquet-archive');
const rowsOf = (files: Files, table: string) =>
  decodeParquet(fileMatching(files, new RegExp(`^${table}/date=2026-01-05/`)));

test.for(fixtures)('$name has the documented columns', async ({ name, versions }) => {
  const { files } = readFixture(name);
  const time_ms = BigInt(Date.parse('2026-01-05T10:00:00Z'));
  const execution = { id: 1n, symbol: 'BTC-EUR', sequence: 1n, price: '100.00', quantity: '0.5000', time_ms };
  const [trade] = await rowsOf(files, 'trades');
  expect(trade).toEqual({ ...execution, taker_side: 'buy', maker_order_id: 3n, taker_order_id: 4n });
  const fills = await rowsOf(files, 'fills');
  expect(fills[0]).toMatchObject({ ...execution, account: 'bob', order_id: 3n, side: 'sell', liquidity: 'maker' });
  const fees = versions.parquetArchive?.includes(1) ? [undefined, undefined] : [null, null, '0.051000', '0.00100000'];
  expect(fills.map(({ fee }) => fee)).toEqual(fees);
  const order = (await rowsOf(files, 'orders')).find(({ order_id }) => order_id === 3n);
  expect(order).toMatchObject({ account: 'bob', symbol: 'BTC-EUR', status: 'filled', created_ms: time_ms, time_ms });
  expect(JSON.parse(String(order?.native))).toMatchObject({ id: '3', price: '100.00' });
  expect(JSON.parse(String(order?.binance))).toMatchObject({ orderId: 3, status: 'FILLED' });
});

test('the working tree writes the paths and rows of the newest Parquet fixture', async () => {
  const { files } = readFixture(fixtures.at(-1)?.name ?? '');
  const written = await writeParquetArchive(await temporaryDirectory());
  expect([...written.keys()]).toEqual([...files.keys()]);
  for (const table of ['trades', 'fills', 'orders'])
    expect(await rowsOf(written, table), table).toEqual(await rowsOf(files, table));
});
