import { expect, onTestFinished, test } from 'vitest';
import { rewind } from '../ingest/rewind.ts';
import { trade } from '../testing/archived-book.ts';
import { useHistories } from '../testing/history-rig.ts';

const newHistory = useHistories();

test('tables of a later version are refused', async () => {
  const rig = await newHistory();
  await rig.database.query('UPDATE history.state SET format = format + 1');
  await expect(rig.ingest()).rejects.toMatchObject({ code: 'SLUICE_LATER_VERSION' });
});

test('a query that times out on a locked table is canceled on the server, behind PgBouncer', async () => {
  const rig = await newHistory();
  const reader = rig.connect(200);
  onTestFinished(() => reader.close());
  await rig.database.update(async (query) => {
    await query('LOCK history.trades');
    const reads = await Promise.allSettled(Array.from({ length: 8 }, () => reader.query('TABLE history.trades')));
    expect(reads).toMatchObject(Array(8).fill({ reason: { code: 'SLUICE_HISTORY_UNAVAILABLE' } }));
    expect(await query('SELECT FROM pg_locks WHERE NOT granted')).toEqual([]);
  });
});

test('a read sees no later commit, and a refused request keeps its connection usable', async () => {
  const rig = await newHistory();
  await using query = await rig.database.read();
  await query('TABLE history.state');
  await rig.ingest();
  expect(await query('SELECT last_command FROM history.state')).toEqual([{ last_command: null }]);
  for (let count = 0; count < 20; count++)
    expect(await rig.get('trades?symbol=X')).toMatchObject({ code: 'SLUICE_UNKNOWN_SYMBOL' });
});

test('a history whose tables are all published is created and rewound, and each table has a replica identity', async () => {
  const rig = await newHistory();
  await rig.book.append([...trade(), ...trade()]);
  await rig.ingest();
  const withoutIdentity = await rig.database.query(`SELECT relname FROM pg_class
    WHERE relnamespace = (SELECT relnamespace FROM pg_class WHERE oid = 'history.state'::regclass) AND relkind IN ('r', 'p')
      AND relreplident <> 'f' AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = pg_class.oid AND indisprimary)`);
  expect(withoutIdentity).toEqual([]);
  expect(await rewind(rig.database, 4)).toEqual({ sequence: 4, trades: 1 });
});
