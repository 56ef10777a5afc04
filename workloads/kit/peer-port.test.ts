import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { expect, onTestFinished, test } from 'vitest';
import { createHealth } from './health.ts';
import { openPeerPort, openTunnel, PeerAgent } from './peer-port.ts';
import { createProcessKey } from './process-key.ts';
import { createService } from './service.ts';

const host = '127.0.0.1';
const keys = { ...createProcessKey('book-0'), isPeer: () => true };

/** Resolves to its port. */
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

test('connections to a peer are ready before there is a request', async () => {
  const port = await startPeer();
  const agent = new PeerAgent(keys);
  onTestFinished(() => agent.destroy());
  await agent.connect({ host, port }, 3);
  expect(Object.values(agent.freeSockets).flat()).toHaveLength(3);
  // Nobody listens at port 1: that is no error.
  await agent.connect({ host, port: 1 }, 1);
});

test('the kernel probes a lasting connection on which a peer says nothing', async () => {
  const port = await startPeer();
  const tunnel = await openTunnel(keys, { host, port }, '192.0.2.1');
  onTestFinished(() => void tunnel.end());
  const address = (of = 0): string => `0100007F:${of.toString(16).toUpperCase().padStart(4, '0')}`;
  // Behind state and queues stands the kind of its timer: 02 is keep-alive.
  const probed = new RegExp(`${address(tunnel.localPort)} ${address(port)} 01 \\S+ 02:`);
  await expect.poll(() => readFileSync('/proc/net/tcp', 'utf8'), { timeout: 10_000 }).toMatch(probed);
});
