import { jetstreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { systemClock } from '@sluice/runtime/clock';
import fc from 'fast-check';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { startNats } from '../../hack/test/servers/nats.ts';
import { orderView } from '../order-book/api/rest/views.ts';
import { commands } from '../order-book/exchange/testing/command-flow.ts';
import { createBroker } from '../order-book/publishing/create-broker.ts';
import { Redis } from './connections/redis.ts';
import { createPositionReader } from './positions/position-reader.ts';
import { PositionStore } from './positions/position-store.ts';
import { appendTrades, rewindTrades, tradeRowOf } from './store/trades.ts';
import { StreamTask, streamAt } from './stream/stream-task.ts';
import { ArchivedBook, trade } from './testing/archived-book.ts';
import { drain, type HistoryRig, log, useHistories } from './testing/history-rig.ts';

const newHistory = useHistories();
const candles = async (rig: HistoryRig) => (await rig.get('candles?symbol=BTC-EUR&interval=1d')).candles;
const position = async (rig: HistoryRig, account?: string) =>
  (await rig.get('positions', account)).positions[0].quantity;

describe.each(['JetStream', 'Redis'])('a stream in %s', (kind) => {
  async function setUp() {
    const rig = await newHistory();
    const [nats] = kind === 'Redis' ? [] : await startNats();
    onTestFinished(() => nats?.stop());
    const url = nats?.url ?? rig.redisUrl;
    const subject = (await rig.database.state()).id;
    const broker = createBroker({ url, subject, replicas: 1, maxBytes: 1e7, maxTrades: 1e6 });
    const session = await broker.connect(new AbortController().signal);
    onTestFinished(() => session.close());
    await rig.book.append([1, 2, 3, 4, 5, 6].flatMap((euros) => trade({ euros })));
    const newTask = (...accepted: string[]) => {
      const task = new StreamTask(rig.database, streamAt({ url }, subject, systemClock), accepted);
      onTestFinished(() => task.close());
      return task;
    };
    const publish = (first: number, last: number, { published } = rig.book) =>
      session.append(published.slice(first - 1, last));
    /** Deletes the stream, and publishes all trades of a book to a new one. */
    const replace = async ({ published }: ArchivedBook) => {
      if (nats === undefined) await rig.redis.send(['DEL', subject]);
      else {
        const connection = await connect({ servers: url });
        const { streams } = await jetstreamManager(connection);
        await streams.delete(await streams.find(subject)).finally(() => connection.close());
      }
      const next = await broker.connect(new AbortController().signal);
      onTestFinished(() => next.close());
      await next.append(published);
    };
    return { rig, newTask, publish, replace };
  }

  test('is stored once despite restarts, two readers, the backups and a database rollback', async () => {
    const { rig, newTask, publish } = await setUp();
    await publish(1, 2);
    await drain(newTask());
    const rollBack = await rig.checkpoint();
    await publish(3, 3);
    await publish(4, 5);
    const task = newTask();
    await Promise.all([drain(task), drain(newTask())]);
    await rollBack();
    await drain(task);
    expect(await candles(rig)).toMatchObject([{ trades: 5, value: '7.500000' }]);
    expect(await rig.get('fills')).toMatchObject({ code: 'SLUICE_HISTORY_NO_ACCOUNTS' });
    await rig.ingest();
    await publish(6, 6);
    await drain(task);
    expect(await candles(rig)).toMatchObject([{ trades: 6, open: '1.00', close: '6.00', value: '10.500000' }]);
  });

  test('stops at missing trades until exactly that gap is accepted', async () => {
    const { rig, newTask, publish } = await setUp();
    await publish(3, 6);
    await expect(drain(newTask('trades:1-1'))).rejects.toThrow('--accept-gap trades:1-2');
    await drain(newTask('trades:1-2'));
    expect(await rig.get('status')).toMatchObject({ lastTrade: '6', gaps: [{ first: '1', last: '2' }] });
  });

  test.each([1, 2, 3])('is refused if another book replaces it with %i trades while ingest runs', async (count) => {
    const { rig, newTask, publish, replace } = await setUp();
    const [task, other] = [newTask(), new ArchivedBook()];
    await publish(1, 2);
    await drain(task);
    await other.append(Array.from({ length: count }, () => trade()).flat());
    await replace(other);
    await expect(drain(task).catch(() => drain(task))).rejects.toMatchObject({ code: 'SLUICE_HISTORY_DIFFERS' });
    expect(await rig.get('status')).toMatchObject({ lastTrade: '2' });
  });

  test('continues if the same book publishes it again while ingest runs', async () => {
    const { rig, newTask, publish, replace } = await setUp();
    const task = newTask();
    await publish(1, 2);
    await drain(task);
    await replace(rig.book);
    await drain(task).catch(() => drain(task));
    expect(await candles(rig)).toMatchObject([{ trades: 6 }]);
  });

  test('is refused if it belongs to another book', async () => {
    const { rig, newTask, publish } = await setUp();
    await rig.ingest();
    const other = new ArchivedBook();
    await other.append(trade());
    await publish(1, 1, other);
    await expect(drain(newTask())).rejects.toMatchObject({ code: 'SLUICE_HISTORY_DIFFERS' });
  });
});

describe('the backups', () => {
  test('yield every closed order of random commands once, with fills that add up', async () => {
    const rig = await newHistory();
    const batches = fc
      .sample(commands, { seed: 1, numRuns: 25 })
      .map((all) => all.filter(({ kind }) => kind !== 'limits'));
    for (const batch of batches.filter(({ length }) => length > 0)) {
      await rig.book.append(batch);
      await Promise.all([drain(rig.backups), drain(rig.newBackupsTask())]);
    }
    const stored = await rig.database.query<{ native: string; filled: string | null }>(
      `SELECT native, (SELECT sum(quantity) FROM history.fills WHERE (account, order_id) = (o.account, o.order_id)) AS filled
       FROM history.orders AS o ORDER BY order_id`,
    );
    const closed = rig.book.exchange.orders
      .closedOrders()
      .sort((a, b) => a.id - b.id)
      .map(orderView);
    expect(new Set(closed.map(({ status }) => status))).toEqual(new Set(['filled', 'cancelled', 'rejected']));
    expect(stored.map(({ native }) => JSON.parse(native))).toEqual(closed);
    expect(stored.map(({ filled }) => Number(filled))).toEqual(closed.map(({ filled }) => Number(filled)));
  });

  test.each(['before', 'after'])('are stored once if the connection fails %s the commit', async (when) => {
    const rig = await newHistory();
    await rig.ingest();
    await rig.book.append(trade());
    const update = rig.database.update.bind(rig.database);
    vi.spyOn(rig.database, 'update').mockImplementationOnce(async (body) => {
      if (when === 'after') await update(body);
      throw new Error('connection lost');
    });
    await expect(rig.ingest()).rejects.toThrow('connection lost');
    await rig.book.append(trade());
    await rig.ingest();
    expect((await rig.get('orders')).orders).toMatchObject([{ id: '6' }, { id: '4' }]);
    expect(await position(rig)).toBe('1.0000');
  });

  test.each(['log-', '/'])('stop at a gap (%s deleted) until it is accepted, and then report it', async (deleted) => {
    const rig = await newHistory();
    await rig.ingest();
    await rig.book.append(trade());
    for (const name of rig.book.target.names(deleted)) rig.book.target.objects.delete(name);
    await rig.book.snapshot();
    await rig.book.append(trade());
    const poll = async (...accepted: string[]) => {
      const task = rig.newBackupsTask(...accepted);
      for (let listing = 0; listing < 3; listing++) await drain(task);
    };
    await expect(poll()).rejects.toThrow('--accept-gap commands:3-4');
    await poll('commands:3-4', 'trades:1-1');
    expect(await rig.get('positions')).toMatchObject({ complete: false, positions: [{ quantity: '0.5000' }] });
  });

  test('replace the trades that a restored book has lost, after a rewind', async () => {
    const rig = await newHistory();
    const lost = new ArchivedBook();
    await lost.append([...trade(), ...trade({ euros: 999 })]);
    await rig.database.update((query, state) => appendTrades(query, state, lost.published.map(tradeRowOf), []));
    await rig.book.append(trade());
    await rig.book.append(trade({ euros: 101 }));
    await expect(rig.ingest()).rejects.toThrow('Trade 2 differs');
    expect(await rewindTrades(rig.database)).toBe(1);
    await rig.ingest();
    expect(await candles(rig)).toMatchObject([{ trades: 2, open: '100.00', high: '101.00' }]);
  });
});

describe('positions', () => {
  const written = async ({ database }: HistoryRig) =>
    (
      await database.query<{ bought: string }>(
        "SELECT symbols->0->>'bought' AS bought FROM history.positions WHERE account = 'alice'",
      )
    )[0]?.bought;

  test('are served from Redis before they are written behind', async () => {
    const rig = await newHistory();
    await rig.book.append(trade());
    await drain(rig.backups);
    await drain(rig.positions);
    await rig.database.query('DELETE FROM history.fills');
    expect([await position(rig), await position(rig, 'bob'), await written(rig)]).toEqual([
      '0.5000',
      '-0.5000',
      undefined,
    ]);
  });

  test.each(['Redis loses its data', 'Redis is rolled back', 'PostgreSQL is rolled back', 'both lose data'])(
    'stay exact when %s',
    async (fault) => {
      const rig = await newHistory();
      const key = `sluice:positions:${(await rig.database.state()).id}`;
      await rig.book.append(trade());
      await rig.ingest();
      await rig.redis.send(['COPY', key, `${key}-old`]);
      const rollBack = await rig.checkpoint();
      await rig.book.append(trade());
      await rig.ingest();
      if (fault.includes('data')) await rig.redis.send(['DEL', key]);
      if (fault === 'both lose data') await drain(rig.positions);
      if (fault === 'Redis is rolled back') await rig.redis.send(['RENAME', `${key}-old`, key]);
      if (!fault.startsWith('Redis')) await rollBack();
      await rig.book.append(trade({ buyer: 'carol' }));
      await drain(rig.backups);
      expect(await position(rig)).toBe('1.0000');
      await rig.ingest();
      expect([await written(rig), await position(rig, 'bob')]).toEqual(['1.0000', '-1.5000']);
    },
  );

  test('are calculated in PostgreSQL while Redis is unavailable', async () => {
    const rig = await newHistory();
    const store = new PositionStore(new Redis({ url: `${rig.redisUrl}/9999` }, systemClock));
    rig.serve({ positions: createPositionReader(rig.database, store, rig.clock, log) });
    await rig.book.append(trade());
    await drain(rig.backups);
    expect(await position(rig)).toBe('0.5000');
  });
});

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
