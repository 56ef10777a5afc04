import { setImmediate } from 'node:timers/promises';
import { createLogger } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { fastify } from 'fastify';
import { expect, test, vi } from 'vitest';
import type { Command } from '../../exchange/command.ts';
import { Exchange } from '../../exchange/exchange.ts';
import { listing, place } from '../../exchange/testing/command-flow.ts';
import { encodeArmedAccounts } from './armed-file.ts';
import { Canceler, type CancelerOptions } from './canceler.ts';
import { Presence } from './presence.ts';
import { PrivateStreams } from './private-streams.ts';
import type { Json } from './testing/venue.ts';

/** One member, which hears from another that account `a` is armed there. The account has one open order. */
function member(role: { leads: boolean; leader: string }, armedFile?: CancelerOptions['armedFile']) {
  const [clock, exchange] = [new VirtualClock(), new Exchange()];
  const apply = (...commands: Command[]): void => commands.forEach((command) => void exchange.apply(command, 1));
  apply(...listing, place());
  const sequencer: Json = { pending: 0, submitAll: async (commands: Command[]) => apply(...commands) };
  const log = createLogger('test', 'silent');
  const canceler = new Canceler({
    clock,
    log,
    exchange,
    sequencer,
    armedFile,
    member: () => ({ ...role, id: 'own', isConnected: true, others: ['other'] }),
  });
  const presence = new Presence({
    clock,
    sender: 'own',
    feed: { keep: () => undefined },
    canceler,
    broadcast: undefined,
  });
  const hear = (version: number, ...armed: string[]) =>
    presence.receive({ sender: 'other', version, accounts: [], armed });
  const tick = async (count: number): Promise<void> => {
    for (let n = 0; n < count; n++) {
      presence.tick();
      canceler.tick();
      await clock.advance(1_000);
    }
  };
  hear(1, 'a');
  return { exchange, apply, canceler, sequencer, hear, tick, open: () => exchange.orders.openIds('a') };
}

test('the leader cancels when a member becomes unresponsive, and ignores an outdated announcement', async () => {
  const { hear, tick, open } = member({ leads: true, leader: 'own' });
  hear(3, 'a');
  hear(2);
  await tick(5);
  expect(open()).toHaveLength(1);
  await tick(1);
  expect(open()).toEqual([]);
});

test('the leader journals which accounts are armed, once every member can read that', async () => {
  const { exchange, apply, hear, tick } = member({ leads: true, leader: 'own' });
  await tick(1);
  expect([...exchange.armed]).toEqual([]);
  apply({ kind: 'limits', ...exchange.limits, retryMs: 60_000 });
  await tick(1);
  expect([...exchange.armed]).toEqual(['a']);
  hear(2);
  await tick(2);
  expect([...exchange.armed]).toEqual([]);
});

test('a disconnect outlasts any time without a leader', async () => {
  const role = { leads: false, leader: '' };
  const { hear, tick, open } = member(role);
  hear(2);
  await tick(100);
  Object.assign(role, { leads: true, leader: 'own' });
  await tick(1);
  expect(open()).toEqual([]);
});

test('a later leader spares the orders that were placed after its predecessor had canceled', async () => {
  const role = { leads: false, leader: 'other' };
  const { apply, hear, tick, open } = member(role);
  hear(2);
  apply({ kind: 'cancel', timeMs: 1_000, account: 'a', orderId: listing.length + 1 }, place());
  await tick(11);
  Object.assign(role, { leads: true, leader: 'own' });
  await tick(1);
  expect(open()).toHaveLength(1);
});

test('retries a refused cancel, and covers an order that was waiting for the log but no later one', async () => {
  const { apply, sequencer, hear, tick, open } = member({ leads: true, leader: 'own' });
  const { submitAll } = sequencer;
  Object.assign(sequencer, { pending: 1, submitAll: () => Promise.reject(new Error('overloaded')) });
  hear(2);
  await tick(3);
  apply(place(), place());
  const later = open().slice(2);
  Object.assign(sequencer, { pending: 0, submitAll });
  await tick(1);
  expect(open()).toEqual(later);
});

test.for([
  ['own', 0],
  ['other', 1],
] as const)(
  'a member that starts while "%s" leads leaves %d orders of the accounts in its file',
  async ([leader, left]) => {
    const role = { leads: leader === 'own', leader };
    const { canceler, tick, open } = member(role, { text: '["a"]', set: async () => undefined });
    await canceler.recover();
    Object.assign(role, { leads: true, leader: 'own' });
    await tick(1);
    expect(open()).toHaveLength(left);
  },
);

test('a file of a later version is refused, also by a follower that would replace it', async () => {
  const file = { text: '{"formatVersion":3}', set: async () => undefined };
  const { canceler } = member({ leads: false, leader: 'other' }, file);
  await expect(canceler.recover()).rejects.toMatchObject({ code: 'SLUICE_LATER_VERSION' });
});

test('a member without a leader closes its streams instead of leaving them silent', async () => {
  const [clock, app] = [new VirtualClock(), fastify()];
  const peers = { keys: {}, member: () => ({ id: 'own', leads: false, leader: '', others: [] }) };
  const options: Json = { clock, exchange: new Exchange(), sequencer: { onApplied: new Set() }, peers };
  const streams = new PrivateStreams(app, options);
  const connection = { bufferedBytes: 0, end: vi.fn() };
  streams.subscribe({ account: 'a', connection, isAuthorized: () => true } as Json);
  await app.ready();
  await clock.advance(10_000);
  expect(connection.end).not.toHaveBeenCalled();
  await clock.advance(1_000);
  expect(connection.end).toHaveBeenCalledWith('leaderless');
  await app.close();
});

test('a member finishes writing its file before it stops, and leaves the file alone afterward', async () => {
  const app = fastify();
  const written: (string | undefined)[] = [];
  const disk = Promise.withResolvers<void>();
  const armedFile = { text: undefined, set: (text?: string) => disk.promise.then(() => void written.push(text)) };
  const sequencer = { onApplied: new Set(), pending: 0, submitAll: async () => undefined };
  const options: Json = { clock: new VirtualClock(), exchange: new Exchange(), sequencer, armedFile };
  const { presence } = new PrivateStreams(app, options);
  await app.ready();
  const attendee = { account: 'a', cancelOnDisconnect: true };
  const added = presence.add(attendee);
  const writtenAtStop = app.close().then(() => [...written]);
  for (let turn = 0; turn < 10; turn++) await setImmediate();
  disk.resolve();
  await added;
  expect(await writtenAtStop).toEqual([encodeArmedAccounts(['a'])]);
  presence.remove(attendee);
  await setImmediate();
  expect(written).toHaveLength(1);
});
