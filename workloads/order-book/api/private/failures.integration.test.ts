import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { LONG_TAG } from '../../../../test-harness/tier.ts';
import { until } from '../../log/replicated/testing/until.ts';
import { BookProcess } from '../../testing/book-process.ts';
import { send } from '../keys/testing/signing.ts';
import { bearer } from '../rest/testing/tokens.ts';
import { upgrade } from '../streams/testing/upgrade.ts';
import { StreamClient } from './testing/stream-client.ts';
import { Venue } from './testing/venue.ts';

const ARMED = 'cancelOnDisconnect=true';

const venue = new Venue();
beforeAll(() => venue.start(3), 60_000);
afterAll(() => venue.stop());

const canceled = (book: Venue, account: string) =>
  until(`${account} has no open orders`, async () => (await book.openOrders(account)).length === 0);

test('followers serve cancel on disconnect and listen keys, and no client can speak for a member', async () => {
  await venue.fund('carol');
  const [one, two] = venue.roles.followers;
  for (const { book } of venue.members) {
    const body = JSON.stringify({ sender: 'x', version: 1, accounts: [], armed: ['carol'] });
    const headers = { ...bearer({ sub: 'bob' }), 'content-type': 'application/json' };
    expect((await fetch(`${book.address}/peers/streams`, { method: 'POST', headers, body })).status).toBe(404);
  }

  const headers = { 'x-mbx-apikey': (await venue.createKey('carol')).id };
  const path = `${one.book.address}/api/v3/userDataStream`;
  const { listenKey } = (await send(path, { method: 'POST', headers })).body;
  const listener = await StreamClient.open(`${two.book.address}/ws/${listenKey}`);
  const carol = await StreamClient.native(one.book.address, 'carol', ARMED);
  await venue.place('carol', 'buy', '1', '1');
  carol.socket.terminate();
  await listener.find(({ x }) => x === 'CANCELED');
  await fetch(`${path}?listenKey=${listenKey}`, { method: 'DELETE', headers });
  expect(await listener.closed).toMatch(/^1000 /);
}, 60_000);

test('a client resumes on another member after the leader is killed, whose armed orders are canceled', async () => {
  await venue.fund('alice', 'bob', 'lost', 'returned', 'elsewhere');
  const { leader, followers } = venue.roles;
  const [one, two] = followers;
  const before = await StreamClient.native(leader.book.address, 'alice');
  await StreamClient.native(leader.book.address, 'lost', ARMED);
  await StreamClient.native(leader.book.address, 'returned', ARMED);
  await StreamClient.native(two.book.address, 'elsewhere', ARMED);
  for (const account of ['lost', 'returned', 'elsewhere']) await venue.place(account, 'buy', '1', '1');
  const maker = await venue.place('alice', 'buy', '100', '0.2');
  const fills: string[] = [];
  const trade = async (count: number): Promise<void> => {
    for (let n = 0; n < count; n++) {
      const order = { clientOrderId: `${fills.length}` };
      const placed = await until('bob sells', () =>
        venue.place('bob', 'sell', '100', '0.001', order).catch(() => false),
      );
      fills.push(placed.fills[0].id);
    }
  };
  await trade(20);
  await Promise.all([
    trade(80),
    venue.kill(leader).then(() => StreamClient.native(one.book.address, 'returned', ARMED)),
  ]);
  await before.closed;
  const after = await StreamClient.native(one.book.address, 'alice', `after=${before.messages.at(-1).position}`);
  await trade(100);
  await after.find(({ type }) => type === 'closed');
  const seen = [...before.events, ...after.events].map(({ type, order, fill }) => fill?.id ?? `${type} ${order.id}`);
  expect(seen).toEqual([`accepted ${maker.id}`, ...fills, `closed ${maker.id}`]);
  await canceled(venue, 'lost');
  for (const account of ['returned', 'elsewhere']) expect(await venue.openOrders(account)).toHaveLength(1);
}, 60_000);

test('armed orders are canceled when one member or all of them stop gracefully', {
  tags: LONG_TAG,
  timeout: 60_000,
}, async () => {
  const own = new Venue();
  onTestFinished(() => own.stop());
  await own.start(3);
  await own.fund('alice');
  await StreamClient.native(own.url, 'alice', ARMED);
  await own.place('alice', 'buy', '1', '1');
  const { leader, followers } = own.roles;
  await own.restart([leader], () => until('it is canceled', () => followers[0].book.store.exchange.orders.open === 0));
  await StreamClient.native(own.url, 'alice', ARMED);
  await own.place('alice', 'buy', '1', '1');
  await own.restart(own.members);
  await canceled(own, 'alice');
});

test.for(['SIGKILL', 'SIGTERM'] as const)(
  'after %s, a standalone book cancels armed orders before it serves',
  async (signal) => {
    const book = new BookProcess();
    onTestFinished(() => book.remove());
    await book.start();
    const body = JSON.stringify({ symbol: 'BTC-EUR', side: 'buy', price: '1', quantity: '1' });
    const client = await StreamClient.open(`${book.url}/v1/stream?${ARMED}`, { 'sluice-account': 'armed' });
    const { position } = await client.find(() => true);
    for (const account of ['armed', 'other']) {
      const headers = { 'content-type': 'application/json', 'sluice-account': account };
      await fetch(`${book.url}/v1/orders`, { method: 'POST', headers, body });
    }
    await book.end(signal);
    await book.start();
    const open = [await book.get('/v1/orders', 'armed'), await book.get('/v1/orders', 'other')];
    expect(open).toMatchObject([{ orders: [] }, { orders: [{}] }]);
    expect(await upgrade(`${book.url}/v1/stream?after=${position}`, { 'sluice-account': 'armed' })).toMatchObject({
      status: 410,
    });
  },
);
