import { once } from 'node:events';
import { request } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { MAX_HANDSHAKES, PeerAgent } from './peer-agent.ts';
import { createProcessKey } from './process-key.ts';

const keys = { ...createProcessKey('book-0'), isPeer: () => true };
const BURST = 50;

/** Starts a peer that completes its first `handshakes` TLS handshakes, and holds later ones until `resume` is called. */
async function startBusyPeer(handshakes: number) {
  const https = createHttpsServer({ key: keys.key, cert: keys.certificate }, ({ url }, response) => {
    if (url !== '/hang') response.end();
  });
  const sockets: Socket[] = [];
  let isBusy = true;
  const server = createServer({ pauseOnConnect: true }, (socket) => {
    if (sockets.push(socket) <= handshakes || !isBusy) https.emit('connection', socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const to = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const agent = new PeerAgent(keys);
  const stop = () => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  onTestFinished(() => {
    agent.destroy();
    stop();
  });
  const outcomes: string[] = [];
  const send = () =>
    request({ ...to, agent }, (response) => response.resume().once('end', () => outcomes.push('response')))
      .once('error', () => outcomes.push('error'))
      .end();
  const resume = () => {
    isBusy = false;
    for (const socket of sockets.slice(handshakes)) https.emit('connection', socket);
  };
  return { agent, to, server, sockets, outcomes, resume, stop, burst: () => Array.from({ length: BURST }, send) };
}

const eventually = <T>(read: () => T) => expect.poll(read, { timeout: 10_000 });

test('a burst shares the open connections while the peer is too busy to accept more', async () => {
  const { burst, outcomes, sockets, resume } = await startBusyPeer(1);
  burst();
  await eventually(() => outcomes.length).toBeGreaterThanOrEqual(BURST - MAX_HANDSHAKES);
  resume();
  await eventually(() => outcomes).toEqual(Array(BURST).fill('response'));
  expect(sockets).toHaveLength(1 + MAX_HANDSHAKES);
});

test('no request waits for a new connection while an open one is idle', async () => {
  const { agent, to, burst, outcomes } = await startBusyPeer(1);
  await agent.connect(to, 1);
  burst();
  await eventually(() => outcomes).toEqual(Array(BURST).fill('response'));
});

test('waiting requests get a new connection if the only one closes', async () => {
  const { agent, to, burst, outcomes } = await startBusyPeer(BURST);
  agent.maxSockets = 1;
  await agent.connect(to, 1);
  burst()[0]?.destroy();
  await eventually(() => outcomes.filter((outcome) => outcome === 'response')).toHaveLength(BURST - 1);
});

test('requests fail if the peer hangs on the open connection and refuses new ones', async () => {
  const { agent, to, burst, outcomes, server, sockets } = await startBusyPeer(1);
  await agent.connect(to, 1);
  server.close();
  request({ ...to, agent, path: '/hang' })
    .once('error', () => undefined)
    .end();
  burst();
  await eventually(() => outcomes).toEqual(Array(BURST).fill('error'));
  expect(sockets).toHaveLength(1);
});

test('a request that is canceled while it waits opens no connection', async () => {
  const { burst, outcomes, sockets, resume } = await startBusyPeer(0);
  for (const waiting of burst().slice(MAX_HANDSHAKES)) waiting.destroy();
  resume();
  await eventually(() => outcomes).toHaveLength(BURST);
  expect(sockets).toHaveLength(MAX_HANDSHAKES);
});

test('every request of a burst fails if the peer has exited', async () => {
  const { burst, outcomes, stop } = await startBusyPeer(0);
  stop();
  burst();
  await eventually(() => outcomes).toEqual(Array(BURST).fill('error'));
});

test('warming the pool makes one attempt to reach a peer that does not respond', async () => {
  const { agent, to, sockets } = await startBusyPeer(0);
  await agent.connect(to, 8);
  expect(sockets).toHaveLength(1);
});
