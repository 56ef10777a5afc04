import { createProcessKey, openPeerPort } from '@sluice/kit';
import { createRegistry } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { fastify } from 'fastify';
import { expect, onTestFinished, test } from 'vitest';
import { LeaderSequence } from './leader-sequence.ts';

test.for([
  { roundTripMs: 0, expected: 'SLUICE_NOT_LEADER' },
  { roundTripMs: 400, expected: 42 },
])(
  'a follower at $roundTripMs ms whose leader responds after 800 ms gets $expected',
  async ({ roundTripMs, expected }) => {
    const clock = new VirtualClock();
    const host = '127.0.0.1';
    const keys = { ...createProcessKey('book'), isPeer: () => true };
    const member = () => ({
      id: 'book-0.a',
      leads: false,
      leader: 'book-1.a',
      others: [],
      isConnected: true,
      roundTripMs,
    });
    const route = { clock, keys, hostOf: () => host, member };
    const barrier = () => clock.advance(800).then(() => 42);
    const app = fastify();
    new LeaderSequence(route, barrier).serve(app);
    const { port, stopStep } = await openPeerPort(app, { host, port: 0, registry: createRegistry(), keys });
    onTestFinished(async () => void (await stopStep.run()));
    const follower = new LeaderSequence({ ...route, port }, barrier);
    expect(await follower.read(false).catch(({ code }) => code)).toBe(expected);
  },
);
