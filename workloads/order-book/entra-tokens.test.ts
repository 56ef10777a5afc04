import { createHealth, createProcessKey, createService, createTokenVerifier, openPeerPort } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import type { FastifyInstance } from 'fastify';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { entraAuth, entraToken } from '../../libraries/kit/testing/entra-issuer.ts';
import { connectOrders } from './api/binary/client.ts';
import { Gateway, good } from './api/rest/testing/gateway.ts';
import { opened } from './api/streams/testing/upgrade.ts';
import { Forwarding } from './members/forwarding/forwarding.ts';
import { forwardEverything } from './members/testing/forward-everything.ts';

const GROUPS = [170, 200];
const gateway = new Gateway();
const headerOf = (token: string): Record<string, string> => ({ authorization: `Bearer ${token}` });

beforeAll(() =>
  gateway.start({ auth: { jwt: { ...entraAuth.jwt, revoked: { ids: ['stolen'] } } }, binary: { port: 0 } }),
);
afterAll(async () => {
  await gateway.stop();
  gateway.remove();
});

test.for(GROUPS)('an Entra token with %i groups works over REST and WebSocket', async (groups) => {
  const token = entraToken(groups);
  expect(token.length).toBeGreaterThan(8 * 1024);
  expect((await gateway.call('POST', '/v1/orders', good, headerOf(token))).body).toMatchObject({ status: 'open' });
  for (const path of ['/ws/btceur@trade', '/feed']) {
    (await opened(`${gateway.service.address}${path}`, headerOf(token))).terminate();
  }
});

test.for(GROUPS)('an Entra token with %i groups works over the binary protocol', async (groups) => {
  const credentials = { kind: 'token', text: entraToken(groups) } as const;
  const client = await connectOrders({ port: gateway.service.binaryPort ?? 0, credentials });
  onTestFinished(() => client.destroy());
  expect(await client.send({ kind: 'place', symbol: 0, side: 0, price: 100, quantity: 1 })).toMatchObject({ code: 0 });
});

test.for(GROUPS)('an Entra token with %i groups is forwarded to the leader', async (groups) => {
  const keys = { ...createProcessKey('book'), isPeer: () => true };
  const leader = createMember();
  const peerPort = await openPeerPort(leader, { host: '127.0.0.1', port: 0, registry: createRegistry(), keys });
  onTestFinished(async () => void (await peerPort.stopStep.run()));
  const follower = createMember('follower');
  new Forwarding(follower, {
    ...{ clock: systemClock, keys, hostOf: () => '127.0.0.1', port: peerPort.port },
    member: () => ({ id: 'book-0.a', leads: false, leader: 'book-1.a', others: [], isConnected: true }),
    ...forwardEverything,
  });
  const address = await follower.listen({ host: '127.0.0.1', port: 0 });
  const response = await fetch(`${address}/caller`, {
    headers: headerOf(entraToken(groups, { sub: 'alice' })),
  });
  expect(await response.json()).toEqual({ member: 'leader', subject: 'alice' });
});

test('the app role order-book.admin of an Entra token allows administration', async () => {
  const setPhase = (roles: string[]) =>
    gateway.call(
      'PUT',
      '/v1/symbols/BIG/phase',
      { phase: 'halted' },
      headerOf(entraToken(170, { roles, scp: undefined })),
    );
  expect((await setPhase(['order-book.trader'])).status).toBe(403);
  expect((await setPhase(['order-book.admin'])).status).toBe(200);
});

test('an Entra token is revoked by its uti claim', async () => {
  const reply = await gateway.call('POST', '/v1/orders', good, headerOf(entraToken(170, { uti: 'stolen' })));
  expect([reply.status, reply.body.detail]).toEqual([401, 'The token was revoked.']);
});

function createMember(member = 'leader'): FastifyInstance {
  const registry = createRegistry();
  const auth = createTokenVerifier({ config: entraAuth.jwt, registry });
  const log = createLogger('test', 'silent');
  const app = createService({ name: member, version: '1', log, registry, health: createHealth(), auth });
  app.get('/caller', async ({ caller }) => ({ member, subject: caller?.subject }));
  onTestFinished(() => app.close());
  return app;
}
