import { systemClock } from '@sluice/runtime/clock';
import { describe, expect, onTestFinished, test } from 'vitest';
import { startNats } from '../../../test-harness/servers/nats.ts';
import { createBroker } from '../../order-book/publishing/create-broker.ts';
import { deleteStream } from '../../order-book/publishing/events/testing/read-batches.ts';
import { ArchivedBook, trade } from '../testing/archived-book.ts';
import { drain, type HistoryRig, useHistories } from '../testing/history-rig.ts';
import { rewind } from './rewind.ts';
import { tradeStream } from './sources.ts';
import { TradesTask } from './trades-task.ts';

const newHistory = useHistories();
const candles = async (rig: HistoryRig) => (await rig.get('candles?symbol=BTC-EUR&interval=1d')).candles;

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
      const task = new TradesTask(rig.database, tradeStream({ url }, subject, systemClock), accepted);
      onTestFinished(() => task.close());
      return task;
    };
    const publish = (first: number, last: number, { published } = rig.book) =>
      session.append(published.slice(first - 1, last));
    /** Deletes the stream, and publishes all trades of a book to a new one. */
    const replace = async ({ published }: ArchivedBook) => {
      await deleteStream({ url, subject });
      const next = await broker.connect(new AbortController().signal);
      onTestFinished(() => next.close());
      await next.append(published);
    };
    return { rig, newTask, publish, replace, append: session.append };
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
    expect(await rig.get('status')).toMatchObject({ lastTrade: '2', stopped: 'SLUICE_HISTORY_DIFFERS' });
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

  test('gives way to the backups after a rewind, if a restored book has lost its last trades', async () => {
    const { rig, newTask, publish } = await setUp();
    const lost = new ArchivedBook();
    await lost.append([1, 2, 3, 4, 5, 999].flatMap((euros) => trade({ euros })));
    await publish(1, 6, lost);
    await drain(newTask());
    await expect(rig.ingest()).rejects.toThrow('Trade 6 differs');
    expect(await rewind(rig.database)).toMatchObject({ trades: 6 });
    await rig.ingest();
    expect(await candles(rig)).toMatchObject([{ trades: 6, high: '6.00' }]);
  });

  test('stops at a restore in place, until the backups show which trades it has undone', async () => {
    const { rig, newTask, publish, append } = await setUp();
    await publish(1, 6);
    await rig.ingest();
    const [book, task] = [await rig.book.restoreInPlace(6), newTask()];
    await book.snapshot();
    await book.append(trade({ euros: 7 }));
    await append(book.published);
    await expect(drain(task)).rejects.toThrow('restored in place before trade 7');
    await drain(rig.newBackupsTask({ book }));
    await book.append(trade({ euros: 8 }));
    await append(book.published.slice(1));
    await drain(task);
    expect(await candles(rig)).toMatchObject([{ trades: 4, value: '9.000000' }]);
    expect(await rig.get('status')).not.toHaveProperty('stopped');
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
