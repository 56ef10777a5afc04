import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { expect, onTestFinished, test } from 'vitest';
import { LINUX_TAG } from '../../../test-harness/tier.ts';
import { createHealth } from '../health.ts';
import { createService } from '../http/service.ts';
import { PeerAgent } from './peer-agent.ts';
import { openPeerPort, openTunnel } from './peer-port.ts';
import { createProcessKey } from './process-key.ts';

const host = '127.0.0.1';
const keys = { ...createProcessKey('book-0'), isPeer: () => true };

/** Starts a peer and resolves to its port. */
async function startPeer(): Promise<number> {
  const registry = createRegistry();
  const log = createLogger('test', 'silent');
  const app = createService({ name: 'test', version: '1', log, registry, health: createHealth() });
  const onTunnel = (socket: Socket): void => void socket.resume().once('end', () => socket.destroy());
  const { port, stopStep } = await openPeerPort(app, { host, port: 0, registry, keys, onTunnel });
  onTestFinished(async () => {
    await stopStep.run();
    await app.close();
  });
  return port;
}

test('connections to a peer are opened before the first request', async () => {
  const port = await startPeer();
  const agent = new PeerAgent(keys);
  onTestFinished(() => agent.destroy());
  await agent.connect({ host, port }, 3);
  expect(Object.values(agent.freeSockets).flat()).toHaveLength(3);
  // Nothing listens on port 1, but `connect` must not reject.
  await agent.connect({ host, port: 1 }, 1);
});

test('TCP keepalive probes a long-lived connection to an idle peer', { tags: LINUX_TAG }, async () => {
  const port = await startPeer();
  const tunnel = await openTunnel(keys, { host, port }, '192.0.2.1');
  onTestFinished(() => void tunnel.end());
  const address = (of = 0): string => `0100007F:${of.toString(16).toUpperCase().padStart(4, '0')}`;
  // In /proc/net/tcp, the timer type follows the state and the queue sizes. Type 02 is the keepalive timer.
  const probed = new RegExp(`${address(tunnel.localPort)} ${address(port)} 01 \\S+ 02:`);
  await expect.poll(() => readFileSync('/proc/net/tcp', 'utf8'), { timeout: 10_000 }).toMatch(probed);
});
