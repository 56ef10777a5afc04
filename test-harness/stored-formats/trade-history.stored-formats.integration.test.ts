import { expect, onTestFinished, test } from 'vitest';
import { rewind } from '../../workloads/trade-history/ingest/rewind.ts';
import { enableFees, trade } from '../../workloads/trade-history/testing/archived-book.ts';
import { HistoryRig } from '../../workloads/trade-history/testing/history-rig.ts';
import { fixturesOf } from './catalog.ts';
import { externalStores } from './external-stores.ts';
import { fileMatching, readFixture } from './fixture-file.ts';
import { TRADE_TIMES } from './writers/archived-history.ts';

type Fee = Partial<Record<'fee' | 'feeAsset', string>>;

/** Restores a fixture, and gives the role `reader` access to its tables. */
async function restore(name: string) {
  const postgres = await externalStores.postgres();
  onTestFinished(() => postgres.stop());
  const dump = fileMatching(readFixture(name).files, /dump/);
  await postgres.restore(dump);
  const schema = /CREATE SCHEMA "(.+)"/.exec(dump.toString())?.[1];
  const [rig, reader] = ['sluice', 'reader'].map(
    (user) => new HistoryRig(postgres.url.replaceAll('sluice', user), '', schema),
  ) as [HistoryRig, HistoryRig];
  for (const one of [rig, reader]) onTestFinished(() => one.close());
  await rig.database.query(`CREATE ROLE reader LOGIN; GRANT USAGE ON SCHEMA "${schema}" TO reader;
    GRANT SELECT ON ALL TABLES IN SCHEMA "${schema}" TO reader`);
  return { rig, reader, url: postgres.url, schema: schema ?? '' };
}

/** Restores a fixture into a database that publishes all its tables for logical replication, and migrates them. */
async function open(name: string) {
  const { rig, reader } = await restore(name);
  await rig.database.query('CREATE PUBLICATION everything FOR ALL TABLES');
  const files = () =>
    rig.database.query(`SELECT oid, relfilenode FROM pg_class WHERE relname LIKE 'fills%' ORDER BY 1`);
  const before = await files();
  await rig.database.create();
  return { rig, reader, fillFiles: { before, after: await files() } };
}

test.for(fixturesOf('archived-history'))('$name opens whole for a read-only role, and continues', async ({ name }) => {
  const { rig, reader } = await open(name);
  expect(await reader.get('fills')).toMatchObject({
    fills: [{ number: '3' }, { number: '2' }],
    archivedBefore: expect.any(String),
  });
  expect((await reader.get('positions')).positions).toMatchObject([{ quantity: '1.5000', boughtValue: '150.000000' }]);
  expect((await reader.request('/api/v3/myTrades?symbol=BTCEUR&fromId=1')).json()).toMatchObject({ code: -1130 });
  const order = await reader.request(`/api/v3/order?symbol=BTCEUR&origClientOrderId=${TRADE_TIMES[1]}`);
  expect(order.json()).toMatchObject({ orderId: 6, status: 'FILLED' });

  await rig.book.snapshot();
  await rig.book.append(
    [...TRADE_TIMES, '2026-12-02T11:00:00Z', '2027-01-01T00:00:00Z'].flatMap((time) => trade({ time })),
  );
  await rig.ingest();
  expect((await reader.get('orders')).orders).toMatchObject(['12', '10', '8', '6'].map((id) => ({ id })));
  expect((await reader.get('positions')).positions).toMatchObject([{ quantity: '2.5000' }]);
  expect((await reader.get('candles?symbol=BTC-EUR&interval=1M')).candles).toMatchObject(
    [1, 3, 1].map((trades) => ({ trades })),
  );
});

test.for(fixturesOf('trade-history'))('$name opens with its rows, and continues', async ({ name }) => {
  const { rig } = await open(name);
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

test('the migration to fees rewrites no fills, and an existing partition then stores fees', async () => {
  const { rig, fillFiles } = await open('archived-history-1913f9f');
  expect(fillFiles.after).toEqual(expect.arrayContaining(fillFiles.before));
  await rig.book.snapshot();
  const earlier = TRADE_TIMES.flatMap((time) => trade({ time }));
  await rig.book.append([...earlier, ...enableFees(2), ...trade({ time: '2026-12-02T11:00:00Z' })]);
  await rig.ingest();
  expect((await rig.get('fills')).fills.map(({ fee }: Fee) => fee)).toEqual(['0.00100000', undefined, undefined]);
});

test.for(fixturesOf('history-fees'))('$name opens with its fees and its statement', async ({ name, versions }) => {
  const { reader } = await open(name);
  const entries = versions.tradeHistory?.includes(3) ? [] : [{ balance: '99.50000000' }, { transferId: '2' }];
  expect(await reader.get('statement?asset=BTC', 'bob')).toMatchObject({ entries });
  expect((await reader.get('fills', 'bob')).fills.map(({ fee, feeAsset }: Fee) => [fee, feeAsset])).toEqual([
    ['0.050000', 'EUR'],
    [undefined, undefined],
  ]);
});

test('serve reports that tables of an earlier format need the migration, and reads them after it', async () => {
  const { rig, reader } = await restore('history-fees-30f7330');
  expect((await reader.request('/v1/history/fills')).json().detail).toContain('have not been migrated');
  await rig.database.create();
  const { cursor } = await reader.get('fills?limit=1');
  expect((await reader.get(`fills?cursor=${cursor}`)).fills).toHaveLength(1);
});

test('reads continue while the migration builds its indexes, and an interrupted build is repeated', async () => {
  const { rig, reader } = await restore('history-fees-30f7330');
  const { query } = rig.database;
  await query(`CREATE FUNCTION slow_build() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
      PERFORM pg_sleep(600) FROM pg_event_trigger_ddl_commands() WHERE object_identity LIKE '%.fills_%_idx'; END $$;
    CREATE EVENT TRIGGER slow_build ON ddl_command_end EXECUTE FUNCTION slow_build()`);
  const migration = rig.database.create().catch((error) => error);
  const building = "FROM pg_stat_activity WHERE wait_event = 'PgSleep'";
  await expect.poll(() => query(`SELECT ${building}`)).toHaveLength(1);
  expect((await reader.get('fills')).fills).toHaveLength(2);

  await query(`SELECT pg_cancel_backend(pid) ${building}; DROP EVENT TRIGGER slow_build`);
  expect(await migration).toMatchObject({ code: 'SLUICE_HISTORY_UNAVAILABLE' });
  await rig.database.create();
  const indexes =
    "SELECT FROM pg_indexes WHERE tablename = 'fills' AND indexdef ~ '(paid_asset|fee_account) IS NOT NULL'";
  expect(await query(indexes)).toHaveLength(2);
});

test('a published history without replica identities can be rewound', async () => {
  const { rig } = await open('history-fees-30f7330');
  expect(await rewind(rig.database, 4)).toEqual({ sequence: 4, trades: 1 });
});

test("the migration from format 1 names a user's objects that it would leave on the earlier tables", async () => {
  const { rig } = await restore('archived-history-b3a4cdb');
  await rig.database.query(`CREATE VIEW volume AS SELECT sum(quantity) FROM history.trades;
    CREATE MATERIALIZED VIEW holders AS SELECT account FROM history.positions;
    CREATE POLICY own ON history.fills USING (account = current_user);
    CREATE TRIGGER quiet BEFORE UPDATE ON history.orders FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
    CREATE PUBLICATION warehouse FOR TABLE history.trades;
    CREATE TABLE notes (trade bigint CONSTRAINT noted REFERENCES history.trades);
    CREATE ROLE analyst; GRANT SELECT ON history.trades TO analyst`);
  const error = await rig.database.create().catch((thrown) => thrown);
  expect(error.code).toBe('SLUICE_HISTORY_DEPENDENT_OBJECTS');
  for (const name of ['view volume', 'view holders', 'policy own', 'trigger quiet', 'warehouse', 'constraint noted'])
    expect(error.message).toContain(name);

  await rig.database.query(`DROP VIEW volume; DROP MATERIALIZED VIEW holders; DROP POLICY own ON history.fills;
    DROP TRIGGER quiet ON history.orders; DROP PUBLICATION warehouse; DROP TABLE notes`);
  await rig.database.create();
  const canRead = (table: string) => `has_table_privilege('analyst', 'history.${table}', 'SELECT') AS ${table}`;
  expect(await rig.database.query(`SELECT ${canRead('trades')}, ${canRead('fills')}`)).toEqual([
    { trades: true, fills: false },
  ]);
});
