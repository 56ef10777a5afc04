import { systemClock } from '@sluice/runtime/clock';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type KafkaServer, startKafka } from '../../../test-harness/servers/kafka.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { textOf } from '../../order-book/publishing/broker.ts';
import { deleteStream } from '../../order-book/publishing/events/testing/read-batches.ts';
import {
  produce,
  readTopic,
  withPartition,
  writeUncommitted,
} from '../../order-book/publishing/testing/kafka-client.ts';
import { messageOf } from '../../order-book/publishing/testing/made-up-trades.ts';
import { type BookOptions, BookRig } from '../../order-book/publishing/testing/rig.ts';
import { EventsTask } from '../ingest/events-task.ts';
import { eventStream, tradeStream } from '../ingest/sources.ts';
import { TradesTask } from '../ingest/trades-task.ts';
import type { State } from '../store/schema.ts';
import { drain, useHistories } from '../testing/history-rig.ts';

describe('a Kafka topic', { tags: LONG_TAG }, () => {
  const newHistory = useHistories();
  let kafka: KafkaServer;
  beforeAll(async () => {
    [kafka] = await startKafka();
  }, 600_000);
  afterAll(() => kafka?.stop());

  /** Resolves when consumers can see everything that such a book has. */
  async function publish(options: Omit<BookOptions, 'url'>): Promise<void> {
    const book = await new BookRig({ ...options, url: kafka.url }).start();
    await book.published().finally(() => book.remove());
    await readTopic(kafka.url, options.subject);
  }

  async function open(subject: string, from: number) {
    const reader = await tradeStream({ url: kafka.url }, subject, systemClock)(from, {} as State);
    onTestFinished(() => reader.close?.());
    return reader;
  }

  test.each([
    ['trades', 'trades'],
    ['account events', 'orders'],
  ] as const)('of %s is stored once across restarts', async (content, table) => {
    const { database } = await newHistory();
    const source = [{ url: kafka.url }, table, systemClock] as const;
    // The rig lists its symbols before it records events.
    const accepted = ['commands:1-2'];
    for (const trades of [250, 251, 600]) {
      await publish({ subject: table, content, trades });
      const task =
        content === 'trades'
          ? new TradesTask(database, tradeStream(...source), [])
          : new EventsTask(database, eventStream(...source), { accepted, hasTradeStream: false });
      await drain(task).finally(() => task.close());
      expect(await database.query(`SELECT count(*)::int FROM history.${table}`)).toEqual([{ count: trades }]);
    }
  });

  test('is read from the message with the requested trade, without aborted or stray records', async () => {
    for (const trades of [2, 4, 6, 8]) {
      await publish({ subject: 'seek', trades });
      await produce(kafka.url, 'seek', 'a test record');
      await withPartition(kafka.url, 'seek', (_, clients) =>
        writeUncommitted(clients.producer('sluice.seek'), 'seek', textOf([messageOf(99)])),
      );
    }
    const messages = [
      [1, 2],
      [3, 4],
      [5, 6],
      [7, 8],
    ];
    for (let from = 0; from <= 9; from++) {
      const { items } = await (await open('seek', from)).read();
      const first = Math.max(
        0,
        messages.findLastIndex(([start = 0]) => start <= from),
      );
      expect(items.map(({ row }) => row.id)).toEqual(messages.slice(first).flat());
    }
  });

  test('is followed until it is replaced, and is never created by a reader', async () => {
    await expect(open('followed', 0)).rejects.toThrow('UNKNOWN_TOPIC_OR_PARTITION');
    await publish({ subject: 'followed', trades: 1 });
    const reader = await open('followed', 0);
    await reader.read();
    await Promise.all([reader.wait?.(), publish({ subject: 'followed', trades: 2 })]);
    expect(await reader.read()).toMatchObject({ items: [{ row: { id: 2 } }], hasMore: false });
    await deleteStream({ url: kafka.url, subject: 'followed' });
    await publish({ subject: 'followed', trades: 500, world: 1 });
    await expect(reader.read()).rejects.toThrow('UNKNOWN_TOPIC_ID');
  });
});
