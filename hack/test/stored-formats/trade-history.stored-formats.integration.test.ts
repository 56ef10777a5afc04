import { expect, onTestFinished, test } from 'vitest';
import { trade } from '../../../workloads/trade-history/testing/archived-book.ts';
import { HistoryRig } from '../../../workloads/trade-history/testing/history-rig.ts';
import { startRedis } from '../servers/redis.ts';
import { fixturesOf } from './catalog.ts';
import { externalStores } from './external-stores.ts';
import { fileMatching, readFixture } from './fixture-file.ts';

test.for(fixturesOf('trade-history'))('$name opens with its rows, and continues', async ({ name }) => {
  const [postgres, redis] = [await externalStores.postgres(), await startRedis()];
  for (const server of [postgres, redis]) onTestFinished(() => server.stop());
  const dump = fileMatching(readFixture(name).files, /dump/);
  await postgres.restore(dump);
  const rig = new HistoryRig(postgres.url, redis.url, /CREATE SCHEMA "(.+)"/.exec(dump.toString())?.[1]);
  onTestFinished(() => rig.close());
  await rig.database.create();
  expect((await rig.get('fills')).fills).toMatchObject([{ orderId: '4', side: 'buy', value: '50.000000' }]);
  expect((await rig.get('orders', 'bob')).orders).toMatchObject([{ id: '3', status: 'filled' }]);

  await rig.book.snapshot();
  await rig.book.append([...trade(), ...trade({ euros: 102 })]);
  await rig.ingest();
  expect((await rig.get('positions')).positions).toMatchObject([{ quantity: '1.0000', boughtValue: '101.000000' }]);
  expect((await rig.get('candles?symbol=BTC-EUR&interval=1m')).candles).toMatchObject([
    { open: '100.00', close: '102.00', trades: 2 },
  ]);
});
