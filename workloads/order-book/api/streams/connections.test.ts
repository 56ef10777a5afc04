import { EventEmitter } from 'node:events';
import { CodedError, serviceErrors, type TokenVerifier } from '@sluice/kit';
import { createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import type { WebSocket } from 'ws';
import { CONNECTION_LIMITS } from './connection.ts';
import { Connections } from './connections.ts';
import { streamMetrics } from './metrics.ts';

class Socket extends EventEmitter {
  bufferedAmount = 0;
  closed: string | undefined;

  /** Simulates a responsive client by replying to every ping. */
  ping(): void {
    this.emit('pong');
  }

  send(): void {}

  close(code: number, reason: string): void {
    this.closed ??= `${code} ${reason}`;
  }

  terminate(): void {}
}

/** Creates a `Connections` with one connection that authenticated with the token `one`. */
function open(verify: TokenVerifier['verify']): { clock: VirtualClock; socket: Socket; ended: () => Promise<string> } {
  const clock = new VirtualClock();
  const registry = createRegistry();
  const auth = { known: () => undefined, verify, close: () => undefined };
  const connections = new Connections({
    clock,
    limits: CONNECTION_LIMITS,
    metrics: createMetrics(streamMetrics, registry),
    auth,
  });
  const socket = new Socket();
  const client = { address: '10.0.0.1', authorization: 'Bearer one' };
  connections.open('coinbase', socket as unknown as WebSocket, client, () => ({
    hasSubscriptions: true,
    message: () => undefined,
    end: () => undefined,
  }));
  return { clock, socket, ended: () => registry.metrics() };
}

test('closes a connection when its token expires', async () => {
  const asked: (string | undefined)[] = [];
  let isGood = true;
  const { clock, socket, ended } = open(async (authorization) => {
    asked.push(authorization);
    if (isGood) return { subject: 'a', scopes: new Set() };
    throw new CodedError(serviceErrors.unauthenticated, 'The token has expired.');
  });
  await clock.advance(60_000);
  expect([asked, socket.closed]).toEqual([Array(12).fill('Bearer one'), undefined]);
  isGood = false;
  await clock.advance(20_000);
  expect(socket.closed).toMatch(/^1008 SLUICE_UNAUTHENTICATED/);
  expect(await ended()).toContain('shape="coinbase",reason="unauthenticated"} 1');
});

test('waits for a pong that it could not read during a stall, and closes a connection without one', async () => {
  const { clock, socket, ended } = open(async () => ({ subject: 'a', scopes: new Set() }));
  socket.ping = () => undefined;
  await clock.advance(20_000);
  clock.freeze(60_000);
  await clock.advance(0);
  socket.emit('pong');
  await clock.advance(20_000);
  expect(await ended()).toContain('shape="coinbase",reason="silent"} 0');
  await clock.advance(20_000);
  expect(await ended()).toContain('shape="coinbase",reason="silent"} 1');
});

test('keeps connections open while the token issuer is unreachable', async () => {
  const { clock, socket } = open(async () => {
    throw new CodedError(serviceErrors.keysUnavailable, 'The keys could not be read.');
  });
  await clock.advance(60_000);
  expect(socket.closed).toBeUndefined();
});

/** Creates a `Connections` with limits so low that a few connections reach them. */
function crowd() {
  const clock = new VirtualClock();
  const limits = { ...CONNECTION_LIMITS, connections: 3, connectionsPerAddress: 2, totalBufferedBytes: 100 };
  const metrics = createMetrics(streamMetrics, createRegistry());
  const connections = new Connections({ clock, limits, metrics, auth: undefined });
  const join = (address: string, session: { hasSubscriptions: boolean }, isAnonymous = false): Socket => {
    connections.checkCapacity(address, isAnonymous);
    const socket = new Socket();
    const client = { address, authorization: undefined, isAnonymous };
    connections.open('binance', socket as unknown as WebSocket, client, () =>
      Object.assign(session, { message: () => undefined, end: () => undefined }),
    );
    return socket;
  };
  return { clock, connections, join };
}

test('closes a connection after a minute without subscriptions, counted from its last subscription', async () => {
  const { clock, join } = crowd();
  const [silent, session] = [join('a', { hasSubscriptions: false }), { hasSubscriptions: true }];
  const follower = join('b', session);
  await clock.advance(59_000);
  expect(silent.closed).toBeUndefined();
  session.hasSubscriptions = false;
  await clock.advance(2_000);
  expect([silent.closed, follower.closed]).toEqual([
    '1008 SLUICE_SILENT: the connection had no subscriptions for too long',
    undefined,
  ]);
});

test('at the connection limit, evicts a connection without subscriptions and keeps subscribers', () => {
  const { join, connections } = crowd();
  const silent = join('stranger', { hasSubscriptions: false });
  const [first, second] = [join('a', { hasSubscriptions: true }), join('a', { hasSubscriptions: true })];
  expect(() => connections.checkCapacity('a')).toThrow(
    'This IP address has reached its limit of 2 WebSocket connections',
  );
  const third = join('b', { hasSubscriptions: true });
  expect(silent.closed).toMatch(/^1013 SLUICE_TOO_MANY_CONNECTIONS/);
  expect(() => connections.checkCapacity('c')).toThrow(
    'The order book has reached its limit of 3 WebSocket connections',
  );
  expect([first, second, third].map(({ closed }) => closed)).toEqual([undefined, undefined, undefined]);
});

test('bounds the total send buffer by disconnecting the slowest subscribers', async () => {
  const { clock, join } = crowd();
  const sockets = ['a', 'b', 'c'].map((address) => join(address, { hasSubscriptions: true }));
  for (const [index, socket] of sockets.entries()) socket.bufferedAmount = 40 + index;
  await clock.advance(1_000);
  expect(sockets.map(({ closed }) => closed?.slice(0, 23))).toEqual([undefined, undefined, '1008 SLUICE_SLOW_READER']);
});

test('anonymous clients use up neither the connections nor the send buffer of the others', async () => {
  const { clock, join } = crowd();
  const viewers = ['a', 'b', 'c'].map((address) => join(address, { hasSubscriptions: true }, true));
  expect(() => join('d', { hasSubscriptions: true }, true)).toThrow('its limit of 3');
  const customer = join('d', { hasSubscriptions: true });
  customer.bufferedAmount = 60;
  for (const viewer of viewers) viewer.bufferedAmount = 30;
  await clock.advance(1_000);
  expect([customer, ...viewers].map(({ closed }) => closed !== undefined)).toEqual([false, true, true, false]);
});
