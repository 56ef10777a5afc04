import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { startNats } from '../../../../test-harness/servers/nats.ts';
import { startRedis } from '../../../../test-harness/servers/redis.ts';
import type { BrokerServer } from '../../../../test-harness/servers/server.ts';
import { NO_EXTRA } from '../../exchange/command.ts';
import { Exchange } from '../../exchange/exchange.ts';
import { listing, place } from '../../exchange/testing/command-flow.ts';
import { decodeExchange, encodeExchange } from '../../log/snapshot.ts';
import { withJetStream } from '../testing/consumer.ts';
import { EventRig, type EventTarget } from './testing/event-rig.ts';
import { deleteStream, readBatches } from './testing/read-batches.ts';

const servers: Record<string, BrokerServer | undefined> = {};
let streams = 0;
beforeAll(async () => {
  [servers.nats] = await startNats();
  servers.redis = await startRedis();
});
afterAll(() => Promise.all(Object.values(servers).map((server) => server?.stop())));

const newTarget = (kind: string): EventTarget => ({ url: servers[kind]?.url ?? '', subject: `events.s${++streams}` });

function newBook(exchange = new Exchange()) {
  const rig = new EventRig(exchange);
  onTestFinished(() => rig.remove());
  if (exchange.sequence === 0) for (const command of listing) exchange.apply(command, 1);
  const placeOrders = (count: number, timeMs = 1_000): void => {
    for (let placed = 0; placed < count; placed++) {
      exchange.apply(place({ timeMs }), 1);
      rig.outbox.flush();
    }
  };
  return { rig, exchange, placeOrders, publish: rig.publish.bind(rig) };
}

/** Checks that each message continues the one before, and returns the positions of the events. */
async function published(target: EventTarget): Promise<string[]> {
  const batches = await readBatches(target);
  expect(batches.slice(1).map(({ after }) => after)).toEqual(batches.slice(0, -1).map(({ through }) => through));
  return batches.flatMap(({ events }) => events.map(({ sequence, index }) => `${sequence}.${index}`));
}

const orders = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, at) => `${first + at}.0`);

describe.each(['nats', 'redis'])('%s', (kind) => {
  test('two members that publish at once, from different snapshots, publish each event once', async () => {
    const [target, leader] = [newTarget(kind), newBook()];
    leader.placeOrders(8);
    await leader.publish(target);
    const other = newBook(decodeExchange(encodeExchange(leader.exchange)));
    for (const book of [leader, other]) book.placeOrders(3_000);
    await Promise.allSettled([leader.publish(target), other.publish(target)]);
    await other.publish(target);
    expect(await published(target)).toEqual(orders(3, 3_010));
  });

  test('an idle book confirms the time, and a broker that lost the stream receives it again', async () => {
    const [target, book] = [newTarget(kind), newBook()];
    book.placeOrders(2);
    await book.publish(target);
    await book.publish(target, 9_000);
    expect((await readBatches(target)).at(-1)).toMatchObject({
      after: '4',
      through: '4',
      time: '1970-01-01T00:00:09.000Z',
      events: [],
    });
    await deleteStream(target);
    await book.publish(target);
    expect(await published(target)).toEqual(orders(3, 4));
  });

  test('a book that lost commands stops, also after it has issued their numbers again', async () => {
    const [target, before, after] = [newTarget(kind), newBook(), newBook()];
    before.placeOrders(4);
    await before.publish(target);
    await before.publish(target, 9_000);
    after.placeOrders(2);
    await expect(after.publish(target)).rejects.toMatchObject({ code: 'SLUICE_PUBLISH_AHEAD' });
    after.placeOrders(5, 20_000);
    await expect(after.publish(target)).rejects.toMatchObject({ code: 'SLUICE_PUBLISH_DIFFERS' });
    expect(await published(target)).toEqual(orders(3, 6));
  });

  test('a stream that lacks trimmed events stops', async () => {
    const [target, book] = [newTarget(kind), newBook()];
    await book.publish(target);
    book.placeOrders(200);
    await book.rig.outbox.trim(200);
    await expect(book.publish(target)).rejects.toMatchObject({ code: 'SLUICE_PUBLISH_GAP' });
  });

  test('the stream stays within its size', async () => {
    const [target, book] = [{ ...newTarget(kind), maxBytes: 20_000 }, newBook()];
    for (let round = 0; round < 20; round++) {
      book.placeOrders(10);
      await book.publish(target);
    }
    const retained = await published(target);
    expect(retained).toEqual(orders(203 - retained.length, 202));
    expect(JSON.stringify(await readBatches(target)).length).toBeLessThan(25_000);
  });
});

test('a command is split to fit the size limit, and a new leader continues in its middle', async () => {
  const [target, book] = [newTarget('nats'), newBook()];
  await book.publish(target);
  const limit = (settings: object) =>
    withJetStream(target.url, target.subject, ({ streams }, name) => streams.update(name, settings));
  book.exchange.apply(place({ side: 1, quantity: 50, extra: { ...NO_EXTRA, displayQuantity: 1 } }), 1);
  book.exchange.apply(place({ account: 'b', quantity: 50 }), 1);
  await limit({ max_msg_size: 600 });
  await expect(book.publish(target)).rejects.toThrow('max_msg_size of 600 bytes');
  await limit({ max_msg_size: 4_096, max_msgs: 6, discard: 'new' });
  await expect(book.publish(target)).rejects.toThrow('maximum messages');
  expect((await readBatches(target)).at(-1)?.through).toMatch(/^3\+\d+$/);
  await limit({ max_msgs: -1 });
  await book.publish(target);
  expect(await published(target)).toEqual(['3.0', ...Array.from({ length: 103 }, (_, index) => `4.${index}`)]);
});

test('transfers are published once and apart from the orders, and a book that has lost one stops', async () => {
  const target = newTarget('nats');
  const bookWithDeposits = (timeMs: number) => {
    const book = newBook();
    book.placeOrders(1);
    book.exchange.apply({ kind: 'upgradeLedger', timeMs: 1_000, feeAccount: 'fees' }, 1);
    book.exchange.apply({ kind: 'asset', name: 'EUR', decimals: 2 }, 1);
    for (const id of ['a', 'b', 'b', 'c']) {
      book.rig.outbox.flush();
      book.exchange.apply({ kind: 'transfer', type: 'deposit', id, timeMs, account: 'a', asset: 'EUR', amount: 5n }, 1);
    }
    return book;
  };
  const book = bookWithDeposits(2_000);
  await book.publish(target);
  await book.publish(target, 9_000);
  await expect(bookWithDeposits(20_000).publish(target)).rejects.toMatchObject({ code: 'SLUICE_PUBLISH_DIFFERS' });
  expect(await published(target)).toEqual(orders(3, 4));
  expect((await readBatches(target)).flatMap(({ transfers = [] }) => transfers)).toMatchObject([
    { sequence: '6', id: 'a', amount: '0.05', balance: '0.05' },
    { sequence: '7', id: 'b', balance: '0.10' },
    { sequence: '9', id: 'c', balance: '0.15' },
  ]);
});
