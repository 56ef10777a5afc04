import type { Socket } from 'node:net';
import { CodedError, createHealth, createProcessKey, createService, openPeerPort } from '@sluice/kit';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { recordAccess } from '../../../../libraries/kit/testing/record-access.ts';
import { commandsOf } from '../../api/commands.ts';
import { errors } from '../../errors.ts';
import { until } from '../../log/replicated/testing/until.ts';
import { forwardEverything } from '../testing/forward-everything.ts';
import { Forwarding, type ForwardingOptions } from './forwarding.ts';

const keys = { ...createProcessKey('book'), isPeer: () => true };
const host = '127.0.0.1';

/** A member whose `/held` commands wait for the test. `/echo` responds with its body and the way that it arrived. */
function createMember(id: string, more: Partial<ForwardingOptions> = {}, schema = {}) {
  const { accessLog, lines } = recordAccess();
  const log = createLogger('test', 'silent');
  const app = createService({
    name: id,
    version: '1',
    log,
    accessLog,
    registry: createRegistry(),
    health: createHealth(),
  });
  onTestFinished(() => app.close());
  const clock = new VirtualClock();
  const state = { leader: 'book-1.a', others: [] as string[] };
  const member = () => ({ ...state, id, leads: state.leader === id, isConnected: true });
  const isRepeatable = ({ url }: { url: string }) => url.endsWith('?repeatable');
  const options = { ...forwardEverything, clock, keys, hostOf: () => host, member, isRepeatable, accessLog };
  const forwarding = new Forwarding(app, { ...options, ...more });
  const held: PromiseWithResolvers<string>[] = [];
  const commands = commandsOf(app);
  commands.post('/held', {}, async () => held[held.push(Promise.withResolvers()) - 1]?.promise);
  commands.post('/way', {}, async (request) => ('raw' in request ? 'http' : 'link'));
  commands.post('/echo', { schema }, async ({ body }) => body);
  return { app, clock, state, forwarding, held, lines };
}

async function start(leaderOptions: Partial<ForwardingOptions> = {}, leaderSchema = {}) {
  const leader = createMember('book-1.a', leaderOptions, leaderSchema);
  const links: Socket[] = [];
  const onLink = (socket: Socket) => {
    links.push(socket);
    leader.forwarding.onLink(socket);
  };
  const { port, stopStep } = await openPeerPort(leader.app, {
    host,
    port: 0,
    registry: createRegistry(),
    keys,
    onLink,
  });
  onTestFinished(async () => void (await stopStep.run()));
  const follower = createMember('book-0.a', { port });
  const post = async (url: string, payload = '{}') =>
    (await follower.app.inject({ method: 'POST', url, payload, headers: { 'content-type': 'application/json' } })).body;
  const linked = () => until('the link is open', async () => (await post('/way')) === 'link');
  /** Resolves when the leader has the command. */
  const hold = async (url = '/held') => {
    const index = leader.held.length;
    const response = post(url);
    return { ...(await until('the leader has the command', () => leader.held[index])), response };
  };
  /** Advances the follower's clock until `response` settles. */
  const retried = (response: Promise<string>) =>
    until('the follower responds', async () => {
      await follower.clock.advance(25);
      return Promise.race([response, undefined]);
    });
  return { leader, follower, links, post, linked, hold, retried };
}

test('concurrent commands share one connection and its writes, and each gets its own response', async () => {
  const { links, post, linked } = await start();
  await linked();
  const write = vi.spyOn(links[0] as Socket, 'write');
  const bodies = Array.from({ length: 50 }, (_, index) => JSON.stringify({ index, text: 'é\n\ud800' }));
  expect(await Promise.all(bodies.map((body) => post('/echo', body)))).toEqual(bodies);
  expect(links).toHaveLength(1);
  expect(write.mock.calls.length).toBeLessThan(bodies.length / 2);
});

test('both members log a command under one request ID, and the leader logs its error code', async () => {
  const { leader, follower, linked, hold } = await start();
  await linked();
  const { reject, response } = await hold();
  reject(new CodedError(errors.fenced));
  expect(await response).toContain('SLUICE_FENCED');
  const line = { requestId: follower.lines.at(-1)?.requestId, method: 'POST', route: '/held', status: 503 };
  expect(follower.lines.at(-1)).toMatchObject(line);
  expect(leader.lines.at(-1)).toMatchObject({ ...line, forwarded: true, remoteAddress: host, code: 'SLUICE_FENCED' });
});

test('a leader with another schema validates the request itself', async () => {
  const { post, linked } = await start({}, { body: { type: 'object', additionalProperties: false } });
  await linked();
  expect(await post('/echo', '{"newField":1}')).toContain('SLUICE_INVALID_REQUEST');
});

test('a leader that requires authentication takes no call from a follower that does not', async () => {
  const { links, post } = await start({ isSecured: true });
  await until('the leader has listed its routes', async () => (await post('/way')) && links.length > 0);
  for (let sent = 0; sent < 5; sent++) expect(await post('/way')).toBe('http');
});

test('a body that is too deep to encode goes over HTTP, and leaves the link open', async () => {
  const { post, linked } = await start();
  await linked();
  expect(await post('/way', `${'['.repeat(30_000)}${']'.repeat(30_000)}`)).toBe('http');
  expect(await post('/way')).toBe('link');
});

test('when the link breaks, only repeatable commands are sent again', async () => {
  const { leader, follower, links, linked, hold, retried } = await start();
  await linked();
  const once = await hold();
  const repeatable = await hold('/held?repeatable');
  links[0]?.destroy();
  expect(await once.response).toContain('SLUICE_OUTCOME_UNKNOWN');
  void until('the leader has the retry', () => leader.held[2]).then(({ resolve }) => resolve('retry'));
  expect(await retried(repeatable.response)).toBe('retry');
  await follower.clock.advance(1_000);
  await linked();
  expect(leader.held).toHaveLength(3);
});

test('the late response to an abandoned command reaches no other client', async () => {
  const { follower, post, linked, hold } = await start();
  await linked();
  const abandoned = await hold();
  await post('/way');
  await follower.clock.advance(8_000);
  expect(await abandoned.response).toContain('SLUICE_OUTCOME_UNKNOWN');
  const next = [await hold(), await hold()];
  abandoned.resolve('late');
  expect(await post('/way')).toBe('link');
  for (const { resolve } of next) resolve('own');
  expect(await Promise.all(next.map(({ response }) => response))).toEqual(['own', 'own']);
});

test('an unresponsive link takes no more commands, but still delivers the responses to earlier ones', async () => {
  const { follower, links, post, linked, hold } = await start();
  await linked();
  const { resolve, response } = await hold();
  links[0]?.pause();
  follower.state.others = ['book-1.a'];
  // The ping after 5 s times out after another 2 s.
  await follower.clock.advance(7_000);
  expect(await post('/way')).toBe('http');
  resolve('slow');
  expect(await response).toBe('slow');
  links[0]?.resume();
  await until('the first link is closed', () => links[0]?.destroyed);
});

test('a replaced leader executes nothing, and the command runs on the member that is elected', async () => {
  const { leader, follower, post, linked, retried } = await start();
  await linked();
  leader.state.leader = '';
  const response = post('/held');
  for (let attempts = 0; attempts < 5; attempts++) await follower.clock.advance(25);
  follower.state.leader = 'book-0.a';
  void until('the new leader has the command', () => follower.held[0]).then(({ resolve }) => resolve('here'));
  expect(await retried(response)).toBe('here');
  expect(leader.held).toEqual([]);
});
