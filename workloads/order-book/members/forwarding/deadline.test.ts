import type { AddressInfo } from 'node:net';
import { createHealth, createProcessKey, createService, openPeerPort } from '@sluice/kit';
import { type Clock, systemClock } from '@sluice/runtime/clock';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { expect, onTestFinished, test } from 'vitest';
import { commandsOf } from '../../api/commands.ts';
import { until } from '../../log/replicated/testing/until.ts';
import { forwardEverything } from '../testing/forward-everything.ts';
import { startHoldingProxy } from '../testing/holding-proxy.ts';
import { OwnClock, PeerClock } from './deadline.ts';
import { Forwarding } from './forwarding.ts';

const keys = { ...createProcessKey('book'), isPeer: () => true };
const host = '127.0.0.1';

function createMember(id: string, clock: Clock, port = 0) {
  const log = createLogger('test', 'silent');
  const app = createService({ name: id, version: '1', log, registry: createRegistry(), health: createHealth() });
  onTestFinished(() => app.close());
  const member = () => ({ id, leader: 'book-1.a', leads: id === 'book-1.a', others: [], isConnected: true });
  const forwarding = new Forwarding(app, { ...forwardEverything, clock, keys, hostOf: () => host, port, member });
  const executed: unknown[] = [];
  commandsOf(app).post('/orders', {}, async (request) => {
    executed.push(request.body);
    return 'raw' in request ? 'http' : 'link';
  });
  return { app, forwarding, executed };
}

/** The leader's clocks are a year ahead of the follower's. */
async function start(way: 'link' | 'http') {
  const clock = new VirtualClock();
  const aheadMs = 365 * 86_400_000;
  const ahead = { ...systemClock, now: () => clock.now() + aheadMs, monotonic: () => clock.monotonic() + aheadMs };
  const leader = createMember('book-1.a', ahead);
  const link = way === 'link' && { onLink: leader.forwarding.onLink };
  const peerPort = await openPeerPort(leader.app, { host, port: 0, registry: createRegistry(), keys, ...link });
  onTestFinished(async () => void (await peerPort.stopStep.run()));
  const proxy = await startHoldingProxy({ host, port: 0 }, { host, port: peerPort.port });
  onTestFinished(() => proxy.close());
  const follower = createMember('book-0.a', clock, (proxy.server.address() as AddressInfo).port);
  const send = async (name: string) =>
    (await follower.app.inject({ method: 'POST', url: '/orders', payload: { name } })).body;
  /** Advances the clock for the follower's retries. */
  const place = (name: string) => {
    const response = send(name);
    return until('the follower responds', () => clock.advance(25).then(() => Promise.race([response, undefined])));
  };
  await until(`commands go over ${way}`, async () => (await place('first')) === way);
  leader.executed.length = 0;
  return { clock, proxy, send, place, executed: leader.executed };
}

test.for(['link', 'http'] as const)(
  'a command that arrives over %s after its deadline is not executed',
  async (way) => {
    const { clock, proxy, send, place, executed } = await start(way);
    proxy.hold();
    const response = send('late');
    await until('the follower has sent the command', () => proxy.heldBytes() > 0);
    await clock.advance(8_100);
    expect(await response).toContain('SLUICE_OUTCOME_UNKNOWN');
    proxy.release();
    await until('the leader has closed the connection', () => proxy.isDrained());
    await place('again');
    expect(executed).toEqual([{ name: 'again' }]);
  },
);

test.for(['link', 'http'] as const)(
  'a command that is delayed over %s until just before its deadline is executed',
  async (way) => {
    const { clock, proxy, send, executed } = await start(way);
    proxy.hold();
    const response = send('slow');
    await until('the follower has sent the command', () => proxy.heldBytes() > 0);
    await clock.advance(7_000);
    proxy.release();
    expect(await response).toBe(way);
    expect(executed).toEqual([{ name: 'slow' }]);
  },
);

test('a deadline counts only on the clock of the process that it was computed for', () => {
  const clock = new VirtualClock();
  const [leader, restarted] = [new OwnClock(clock), new OwnClock(clock)];
  const peer = new PeerClock(clock);
  expect(leader.hasExpired(peer.deadline(8_000))).toBe(true);
  peer.observe(leader.read());
  expect(leader.hasExpired(peer.deadline(8_000))).toBe(false);
  expect(restarted.hasExpired(peer.deadline(8_000))).toBe(true);
  expect(restarted.hasExpired(undefined)).toBe(true);
});

test('a time that was delayed on its way makes a deadline earlier, never later', async () => {
  const clock = new VirtualClock();
  const leader = new OwnClock(clock);
  const peer = new PeerClock(clock);
  const time = leader.read();
  await clock.advance(3_000);
  peer.observe(time);
  const deadline = peer.deadline(clock.monotonic() + 8_000);
  await clock.advance(5_001);
  expect(leader.hasExpired(deadline)).toBe(true);
});
