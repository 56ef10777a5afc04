import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeAll, expect, test } from 'vitest';
import { logProgram, startLog } from '../../../test-harness/servers/replicated-log.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import type { ReplicatedLog } from '../log/replicated/replicated-log.ts';
import type { ReplicatedStore } from '../log/replicated/replicated-store.ts';
import { until } from '../log/replicated/testing/until.ts';
import { ask, BookMembers, type BookMembersOptions, closeBook, openBook, place } from './testing/book-members.ts';

let book: BookMembers | undefined;
beforeAll(async () => void (await logProgram()), 300_000);
afterEach(async () => {
  await book?.stop();
  book = undefined;
});

async function start(options?: BookMembersOptions): Promise<BookMembers> {
  book = await BookMembers.start(options);
  return book;
}

test('an order that the leader accepts is replicated to every member', { tags: LONG_TAG }, async () => {
  const three = await start();
  const first = await three.leader();
  const placed = await place(first, 'one');
  expect(placed.status).toBe(201);
  await three.agree();
  for (const other of three.members.filter((member) => member !== first)) {
    expect(await place(other, 'two')).toMatchObject({ status: 503, body: { code: 'SLUICE_NOT_LEADER' } });
    // A read without a minimum sequence number must not be stale, which only the leader can guarantee.
    expect(await ask(other, '/v1/orders')).toMatchObject({ status: 503, body: { code: 'SLUICE_NOT_LEADER' } });
    const headers = { 'sluice-min-sequence': placed.sequence ?? '' };
    expect((await ask(other, '/v1/orders', { headers })).body.orders).toHaveLength(1);
    const status = await ask(other, '/v1/status');
    expect(status.body).toMatchObject({ member: { leads: false, leader: first.book.store.member?.id } });
  }
  expect((await ask(first, '/v1/orders')).body.orders).toHaveLength(1);
  const ahead = { headers: { 'sluice-min-sequence': '1000000' } };
  expect(await ask(first, '/v1/depth?symbol=BTC-EUR', ahead)).toMatchObject({ body: { code: 'SLUICE_MEMBER_BEHIND' } });
});

test('orders continue without loss or duplication when the leader loses its sidecar, its order book process or its CPU', async () => {
  const three = await start();
  const ids = new Map<string, string>();
  let isOver = false;
  const flow = async (client: number): Promise<void> => {
    for (let index = 0; !isOver; index++) {
      const clientOrderId = `${client}-${index}`;
      const price = `${100 + (index % 7)}.00`;
      ids.set(clientOrderId, await three.insist(clientOrderId, index % 3 === 0 ? 'sell' : 'buy', price));
    }
  };
  const flows = [0, 1, 2, 3].map(flow);
  const more = async (): Promise<void> => {
    const before = ids.size;
    await until('more orders are taken', () => ids.size > before + 50);
  };
  await more();

  const killed = await three.leader();
  await killed.server.kill();
  await more();
  await killed.server.start();
  await more();

  await three.replaceBook(await three.leader(), more);
  await more();

  const frozen = await three.leader();
  process.kill(frozen.server.pid, 'SIGSTOP');
  await more();
  process.kill(frozen.server.pid, 'SIGCONT');
  await more();

  isOver = true;
  await Promise.all(flows);
  await three.agree();
  expect(new Set(ids.values()).size).toBe(ids.size);
  const { exchange } = (await three.leader()).book.store;
  for (const [clientOrderId, id] of ids) {
    expect(exchange.orders.byClientId('default', clientOrderId)?.id).toBe(Number(id));
  }
  // The book contains no orders other than the acknowledged ones.
  expect(exchange.orders.table.count).toBe(ids.size);
}, 60_000);

test('a restarted member loads a snapshot that was written without blocking orders', { tags: LONG_TAG }, () =>
  restartFromSnapshot(0),
);

test('a restarted member loads a snapshot that was encoded from the live state for lack of memory', () =>
  restartFromSnapshot(1));

async function restartFromSnapshot(limitBytes: number): Promise<void> {
  const memory = () => ({ limitBytes, usedBytes: 1 });
  const three = await start({ snapshotEvery: 20, flags: ['--trailing', '5'], memory });
  const first = await three.leader();
  for (let index = 0; index < 300; index++) await place(first, `${index}`, index % 2 === 0 ? 'buy' : 'sell');
  const last = three.members.find((member) => member !== first);
  if (last === undefined) throw new Error('three are three');
  const log = last.book.store.log as ReplicatedLog;
  await until('a snapshot takes the place of the first entries', async () => {
    return ((await log.ask({ do: 'status' }))?.snapshot ?? 0) > 100;
  });
  await three.replaceBook(last);
  await place(first, 'after');
  await three.agree();
}

test('an unreplicated order book keeps its state when it becomes a member of a replicated one', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'sluice-replicated-'));
  const alone = await openBook(directory);
  const before = await Promise.all(['a', 'b'].map((clientOrderId) => place({ book: alone }, clientOrderId)));
  const { sequence } = alone.store.exchange;
  await closeBook(alone);

  const server = await startLog({ name: 'book-0' });
  const begin = ({ log }: ReplicatedStore): void => {
    void until('the log is begun', () =>
      log.ask({ do: 'bootstrap' }).then(
        () => true,
        () => false,
      ),
    );
  };
  const member = { book: await openBook(directory, { logSocket: server.socket, onStart: begin }) };
  await until('it leads', () => member.book.store.member?.leads);
  expect(member.book.store.exchange.sequence).toBe(sequence);
  expect((await place(member, 'a')).body.id).toBe(before[0]?.body.id);
  expect(readdirSync(join(directory, 'data')).filter((name) => name.startsWith('journal'))).toEqual([]);
  await closeBook(member.book);
  await server.stop();
  rmSync(directory, { recursive: true });
});
