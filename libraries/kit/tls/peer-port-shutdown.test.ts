import { once } from 'node:events';
import { connect } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { createRegistry } from '@sluice/runtime/telemetry';
import fastify from 'fastify';
import { expect, onTestFinished, test } from 'vitest';
import { createProcessKey } from '../index.ts';
import { openPeerPort } from './peer-port.ts';

test('a connection whose handshake ends during shutdown is closed, not served', async () => {
  const keys = { ...createProcessKey('peer'), isPeer: () => true };
  const host = '127.0.0.1';
  const { port, stopStep } = await openPeerPort(fastify(), { host, port: 0, registry: createRegistry(), keys });
  const tls = { key: keys.key, cert: keys.certificate, rejectUnauthorized: false };
  const socket = connect(port, host);
  await once(socket, 'connect');
  // Connections are accepted in order, so this handshake proves that the server has accepted the first one.
  const later = connectTls({ ...tls, host, port }).on('error', () => undefined);
  await once(later, 'secureConnect');
  later.destroy();

  const stopped = stopStep.run();
  const peer = connectTls({ ...tls, socket }).on('error', () => undefined);
  onTestFinished(() => void peer.destroy());
  peer.write('GET / HTTP/1.1\r\nhost: peer\r\n\r\n');
  const outcome = new Promise((resolve) =>
    peer.on('data', () => resolve('served')).on('close', () => resolve('closed')),
  );
  expect(await outcome).toBe('closed');
  await stopped;
});
