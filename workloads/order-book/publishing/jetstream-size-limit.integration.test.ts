import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { jetstreamManager, type StreamConfig } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startNats } from '../../../test-harness/servers/nats.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { readStream, withJetStream } from './testing/consumer.ts';
import { messageOf } from './testing/made-up-trades.ts';
import { BookRig, waitFor } from './testing/rig.ts';

let nats: BrokerServer;
let streams = 0;

beforeAll(async () => {
  const [server] = await startNats(1, ['max_payload: 1048576']);
  if (server === undefined) throw new Error('no server was started');
  nats = server;
});
afterAll(() => nats?.stop());

/** A book with a backlog of `trades`, whose stream an administrator has created with `limits`. */
async function startBook(limits: Partial<StreamConfig>, trades: number) {
  const subject = `trades_${++streams}`;
  const connection = await connect({ servers: nats.url });
  await (await jetstreamManager(connection)).streams.add({ ...limits, name: subject, subjects: [subject] });
  await connection.close();
  const book = new BookRig({ url: nats.url, subject, trades, segmentBytes: 1 << 20 });
  onTestFinished(() => book.remove());
  await book.start();
  return {
    book,
    setLimit: (bytes: number) =>
      withJetStream(nats.url, subject, (manager, name) => manager.streams.update(name, { max_msg_size: bytes })),
    expectPublished: async (first = 1): Promise<void> => {
      await book.published();
      const expected = Array.from({ length: book.queued - first + 1 }, (_, index) => messageOf(first + index));
      expect((await readStream(nats.url, subject)).slice(-expected.length)).toEqual(expected);
    },
  };
}

test('backlog batches fit the max_msg_size of the stream', async () => {
  const { book, expectPublished } = await startBook({ max_msg_size: 16_384 }, 1_000);
  await expectPublished();
  expect(book.codes).toEqual(['ok']);
});

test('a max_msg_size that is lowered while the book publishes is followed', async () => {
  const { book, setLimit, expectPublished } = await startBook({}, 100);
  await book.published();
  await setLimit(4_096);
  await book.trade(200);
  await expectPublished();
});

test('a limit that holds exactly one trade works, and one byte less is reported until it is raised', async () => {
  const headers = `NATS/1.0\r\nNats-Expected-Stream: trades_${streams + 1}\r\nNats-Expected-Last-Sequence: 0\r\n\r\n`;
  const needed = headers.length + JSON.stringify({ trades: [messageOf(1)] }).length;
  const { book, setLimit, expectPublished } = await startBook({ max_msg_size: needed - 1 }, 1);
  await waitFor('three attempts', () => book.states.length >= 3);
  expect(book.codes).toEqual(['SLUICE_PUBLISH_STREAM']);
  const cause = `needs at least ${needed} bytes, which the stream's max_msg_size of ${needed - 1} bytes does not allow`;
  expect(book.states[0]).toMatchObject({ error: { message: expect.stringContaining(cause) } });
  await setLimit(needed);
  await expectPublished();
});

test('a limit that no trade fits is reported before the first trade', async () => {
  const { book } = await startBook({ max_msg_size: 128 }, 0);
  await waitFor('the first attempt', () => book.states.length > 0);
  expect(book.codes).toEqual(['SLUICE_PUBLISH_STREAM']);
});

test('a stream with a small max_bytes retains the newest trades', async () => {
  await (await startBook({ max_bytes: 32_768 }, 500)).expectPublished(450);
});

test('a max_payload that is lowered by a reload of the server is followed', async () => {
  const { book, expectPublished } = await startBook({}, 100);
  await book.published();
  const file = join(nats.directory, 'nats.conf');
  writeFileSync(file, readFileSync(file, 'utf8').replace('max_payload: 1048576', 'max_payload: 4096'));
  process.kill(nats.pid, 'SIGHUP');
  const maxPayload = () =>
    withJetStream(nats.url, `trades_${streams}`, async (_manager, _name, { info }) => info?.max_payload);
  await expect.poll(maxPayload).toBe(4_096);
  await book.trade(200);
  await expectPublished();
});
