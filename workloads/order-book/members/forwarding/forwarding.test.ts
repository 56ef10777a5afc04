import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { CodedError, createHealth, createProcessKey, createService, openPeerPort } from '@sluice/kit';
import { type Clock, every, pause, systemClock } from '@sluice/runtime/clock';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import type { FastifyInstance } from 'fastify';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../../../test-harness/control-plane/free-ports.ts';
import { LINUX_TAG } from '../../../../test-harness/tier.ts';
import { commandsOf } from '../../api/commands.ts';
import { errors } from '../../errors.ts';
import type { MemberStatus } from '../../log/book-store.ts';
import { until } from '../../log/replicated/testing/until.ts';
import { forwardEverything } from '../testing/forward-everything.ts';
import { Forwarding } from './forwarding.ts';
import { connectToLeader } from './tunnel.ts';

const keys = { ...createProcessKey('book'), isPeer: () => true };
/** Peers share a port, so a second one needs its own address. A test that starts `book-2` therefore needs Linux. */
const hostOf = (pod: string): string => (pod === 'book-2' ? '127.0.0.2' : '127.0.0.1');

function createApp(): FastifyInstance {
  const log = createLogger('test', 'silent');
  const app = createService({ name: 'test', version: '1', log, registry: createRegistry(), health: createHealth() });
  onTestFinished(() => app.close());
  return app;
}

/** Starts a member that knows of no leader. Among its POST routes, only `/repeatable` may be retried. */
async function startMember(clock: Clock = systemClock) {
  let member: MemberStatus = { id: 'book-0.a', leads: false, leader: '', others: [], isConnected: true };
  const app = createApp();
  const [port = 0] = await freePorts(1);
  const route = { clock, keys, hostOf, port, member: () => member };
  let waits = 0;
  // Forwarding calls `isForLeader` once per request while the member is not the leader.
  const isForLeader = (): boolean => ++waits > 0;
  new Forwarding(app, {
    ...forwardEverything,
    ...route,
    isForLeader,
    isRepeatable: ({ url }) => url === '/repeatable',
  });
  commandsOf(app).post('/echo', {}, async ({ body }) => body);
  app.get('/echo', async () => ({ read: true }));
  app.get('/deposed', { preHandler: () => Promise.reject(new CodedError(errors.notLeader)) }, async () => '');
  commandsOf(app).post('/repeatable', {}, async () => '');
  const address = await app.listen({ port: 0, host: '127.0.0.1' });
  const follow = (leader: string): void => {
    member = { ...member, leads: leader === member.id, leader };
  };
  const ask = async (method: string, path: string): Promise<string> =>
    (await fetch(`${address}${path}`, { method })).text();
  return { address, route, ask, follow, lead: () => follow(member.id), waits: () => waits };
}

/** Starts another member, which responds with its pod name when `answer` resolves. */
async function startPeer(pod: string, port: number, answer: Promise<void> = Promise.resolve(), isSilent = false) {
  const app = createApp();
  const asked: string[] = [];
  const tunnels: Socket[] = [];
  app.all('/*', ({ method, url }, reply) => {
    asked.push(`${method} ${url}`);
    if (isSilent) return answer.then(() => pod);
    const body = new PassThrough();
    // Keep sending bytes, so that the forwarding member's idle timeout does not expire.
    const stop = every(systemClock, 100, () => body.write(' '));
    body.once('close', stop);
    void answer.then(() => body.end(pod));
    return reply.send(body);
  });
  const onTunnel = (socket: Socket): void => {
    tunnels.push(socket.on('error', () => undefined));
    onTestFinished(() => void socket.destroy());
  };
  const opened = await openPeerPort(app, { host: hostOf(pod), port, registry: createRegistry(), keys, onTunnel });
  onTestFinished(async () => void (await opened.stopStep.run()));
  return { id: `${pod}.a`, port: opened.port, asked, tunnels };
}

test('a member that becomes the leader handles the requests that it received during the election', async () => {
  const { address, lead, waits } = await startMember();
  const headers = { 'content-type': 'application/json' };
  const body = JSON.stringify({ price: '100.00' });
  const waiting = [
    fetch(`${address}/echo`, { method: 'POST', headers, body }),
    fetch(`${address}/echo`, { method: 'POST' }),
    fetch(`${address}/echo`),
  ];
  await expect.poll(waits).toBe(waiting.length);
  lead();
  const answers = await Promise.all(waiting);
  expect(await Promise.all(answers.map(async (answer) => [answer.status, await answer.text()]))).toEqual([
    [200, body],
    [200, ''],
    [200, '{"read":true}'],
  ]);
});

test('a read that this member rejects while it is elected again is sent to its own peer port', async () => {
  const { route, ask, lead } = await startMember();
  await startPeer('book-0', route.port);
  lead();
  expect((await ask('GET', '/deposed')).trim()).toBe('book-0');
});

test('a body without Content-Length is rejected as soon as it exceeds the limit', async () => {
  const { address } = await startMember();
  const socket = connect(Number(new URL(address).port), '127.0.0.1').on('error', () => undefined);
  onTestFinished(() => void socket.destroy());
  let answer = '';
  socket.on('data', (chunk) => {
    answer += chunk;
  });
  const bytes = 64 * 1024 + 1;
  socket.write('POST /echo HTTP/1.1\r\nhost: 127.0.0.1\r\ntransfer-encoding: chunked\r\n\r\n');
  socket.write(`${bytes.toString(16)}\r\n${'x'.repeat(bytes)}\r\n`);
  await expect
    .poll(() => (socket.closed ? answer : ''), { timeout: 10_000 })
    .toMatch(/^HTTP\/1.1 413 .*SLUICE_BODY_TOO_LARGE/s);
});

test('retryable requests go to a new leader immediately, and other requests wait for their response', {
  tags: LINUX_TAG,
}, async () => {
  const { route, ask, follow } = await startMember();
  const late = Promise.withResolvers<void>();
  const old = await startPeer('book-1', route.port, late.promise);
  const next = await startPeer('book-2', route.port);
  follow(old.id);
  const onlyOnce = ask('POST', '/echo');
  await until('the first is there', () => old.asked.length === 1);
  let answers: string[] | undefined;
  void Promise.all([ask('POST', '/repeatable'), ask('GET', '/echo')]).then((all) => {
    answers = all.map((text) => text.trim());
  });
  await until('all are there', () => old.asked.length === 3);
  follow(next.id);
  await expect.poll(() => answers, { timeout: 10_000 }).toEqual(['book-2', 'book-2']);
  late.resolve();
  expect((await onlyOnce).trim()).toBe('book-1');
  expect(next.asked.toSorted()).toEqual(['GET /echo', 'POST /repeatable']);
});

test.each([
  ['is slow', 6_000, 'book-1'],
  ['is replaced', 2_000, 'SLUICE_OUTCOME_UNKNOWN'],
  ['hangs', 8_000, 'SLUICE_OUTCOME_UNKNOWN'],
])('a request that cannot be retried, when the leader %s', async (fault, ms, expected) => {
  const clock = new VirtualClock();
  const { route, ask, follow } = await startMember(clock);
  const late = Promise.withResolvers<void>();
  const leader = await startPeer('book-1', route.port, late.promise, true);
  follow(leader.id);
  const response = ask('POST', '/echo');
  await until('the leader has the request', () => leader.asked.length === 1);
  if (fault === 'is replaced') follow('book-2.a');
  // Sockets have real timers, which must not end the request either.
  if (fault === 'is slow') await pause(systemClock, 2_100);
  await clock.advance(ms);
  late.resolve();
  expect(await response).toContain(expected);
});

/** Forwards two requests to a leader that holds them, and that responds to any further request with `retry`. */
async function queueTwoRequests(path: string) {
  const clock = new VirtualClock();
  const { route, ask, follow } = await startMember(clock);
  const held: ((body: string | Error) => void)[] = [];
  const app = createApp().post(path, async () =>
    held.length < 2 ? new Promise((resolve) => held.push(resolve)) : 'retry',
  );
  const leader = await openPeerPort(app, {
    host: hostOf('book-1'),
    port: route.port,
    registry: createRegistry(),
    keys,
  });
  onTestFinished(async () => void (await leader.stopStep.run()));
  follow('book-1.a');
  const responses: Promise<string>[] = [];
  while (responses.length < 2) {
    responses.push(ask('POST', path));
    await until('the leader has the request', () => held.length === responses.length);
  }
  return { clock, route, ask, follow, held, responses };
}

test.each([
  ['keeps its turn while the leader responds to earlier requests', 0, 2_000, 'first attempt'],
  ['is retried if the leader responds to a later request', 1, 2_000, 'retry'],
  ['is retried if the leader stops responding', 0, 4_000, 'retry'],
])('a retryable request %s', async (_case, served, ms, expected) => {
  const { clock, held, responses } = await queueTwoRequests('/repeatable');
  held[served]?.('');
  await responses[served];
  await clock.advance(ms + 100);
  held[1 - served]?.('first attempt');
  expect(await responses[1 - served]).toBe(expected);
});

test.each([
  ['executes', 'done'],
  ['rejects', new CodedError(errors.notLeader)],
])(
  'a request that cannot be retried waits while a replaced leader %s earlier requests',
  { tags: LINUX_TAG },
  async (_case, earlier) => {
    const { clock, route, ask, follow, held, responses } = await queueTwoRequests('/echo');
    follow((await startPeer('book-2', route.port)).id);
    held[0]?.(earlier);
    await responses[0];
    expect((await ask('POST', '/echo')).trim()).toBe('book-2');
    await clock.advance(2_100);
    held[1]?.('late');
    expect(await responses[1]).toBe('late');
  },
);

test('an order that waited for a connection goes to the next leader, and never to the old one', {
  tags: LINUX_TAG,
}, async () => {
  const { route, ask, follow } = await startMember();
  const old = await startPeer('book-1', 0);
  const next = await startPeer('book-2', route.port);
  // A proxy at the old leader's address accepts connections, but does not forward them until `letThrough` is called.
  const way = createServer().listen(route.port, hostOf('book-1'));
  onTestFinished(() => void way.close());
  const letThrough = (socket: Socket): void => {
    const onward = connect(old.port, hostOf('book-1'));
    for (const one of [socket, onward]) one.on('error', () => undefined);
    socket.pipe(onward).pipe(socket);
  };
  follow(old.id);
  const answer = ask('POST', '/echo');
  const [held] = (await once(way, 'connection')) as [Socket];
  follow(next.id);
  expect((await answer).trim()).toBe('book-2');
  letThrough(held);
  way.on('connection', letThrough);
  follow(old.id);
  expect((await ask('GET', '/echo')).trim()).toBe('book-1');
  expect(old.asked).toEqual(['GET /echo']);
});

test('a binary tunnel to an unresponsive leader closes after a failover, once the received results are delivered', async () => {
  const clock = new VirtualClock();
  const { route, follow } = await startMember(clock);
  const old = await startPeer('book-1', route.port);
  follow(old.id);
  const tunnel = await connectToLeader(route, '192.0.2.1');
  follow('');
  await clock.advance(60_000);
  expect(tunnel.destroyed).toBe(false);
  old.tunnels[0]?.write('results');
  await once(tunnel, 'readable');
  follow('book-2.a');
  await clock.advance(60_000);
  expect(tunnel.destroyed).toBe(false);
  expect(String(tunnel.read())).toBe('results');
  await clock.advance(1_000);
  expect(tunnel.destroyed).toBe(true);
});
