import { once } from 'node:events';
import { createHealth, createProcessKey, createService, openPeerPort } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { expect, onTestFinished, test } from 'vitest';
import { recordAccess } from '../../../../libraries/kit/testing/record-access.ts';
import { forwardEverything } from '../testing/forward-everything.ts';
import { Forwarding } from './forwarding.ts';

const loopback = { host: '127.0.0.1', port: 0 };

function createMember() {
  const { accessLog, lines } = recordAccess();
  const log = createLogger('test', 'silent');
  const registry = createRegistry();
  const app = createService({
    name: 'a',
    version: '1',
    log,
    accessLog,
    registry,
    health: createHealth(),
  });
  onTestFinished(() => app.close());
  const counted = async () =>
    (await registry.getSingleMetric('http_requests_total')?.get())?.values.map(({ value }) => value);
  return { app, lines, counted };
}

test.for([{}, { 'x-request-id': 'checkout-42' }])(
  'a follower and the leader log one request ID, and only the follower counts it, given %o',
  async (headers) => {
    const keys = { ...createProcessKey('book'), isPeer: () => true };
    const [leader, follower] = [createMember(), createMember()];
    leader.app.post('/orders', async () => ({}));
    const peerPort = await openPeerPort(leader.app, { ...loopback, registry: createRegistry(), keys });
    onTestFinished(async () => void (await peerPort.stopStep.run()));
    new Forwarding(follower.app, {
      ...{ clock: systemClock, keys, hostOf: () => loopback.host, port: peerPort.port },
      member: () => ({ id: 'book-0.a', leads: false, leader: 'book-1.a', others: [], isConnected: true }),
      ...forwardEverything,
    });
    follower.app.post('/orders', async () => ({}));
    const response = await fetch(`${await follower.app.listen(loopback)}/orders`, { method: 'POST', headers });
    const requestId = headers['x-request-id'] ?? response.headers.get('x-request-id');
    expect(follower.lines).toMatchObject([{ requestId, status: 200 }]);
    expect(leader.lines).toMatchObject([{ requestId, status: 200, forwarded: true }]);
    expect([await follower.counted(), await leader.counted()]).toEqual([[1], []]);
  },
);

test('a request that completes after its sender disconnected is logged', async () => {
  const { app, lines } = createMember();
  const sender = new AbortController();
  app.post('/slow', async ({ socket }) => {
    sender.abort();
    await once(socket, 'close');
    return {};
  });
  await expect(fetch(`${await app.listen(loopback)}/slow`, { method: 'POST', signal: sender.signal })).rejects.toThrow(
    'aborted',
  );
  await expect.poll(() => lines).toMatchObject([{ route: '/slow', status: 200 }]);
});
