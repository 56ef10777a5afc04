import { once } from 'node:events';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { expect, test } from 'vitest';
import { createHealth } from '../health.ts';
import { closeService } from './close-service.ts';
import { createService } from './service.ts';

const REQUEST = 'GET / HTTP/1.1\r\nhost: localhost\r\n\r\n';
const LAST_RESPONSE = /^HTTP\/1.1 200 OK\r\n.*connection: close/s;

/** Starts to close a service that has `count` idle keep-alive connections. */
async function closeWithConnections(count: number) {
  const health = createHealth();
  const log = createLogger('test', 'silent');
  const app = createService({ name: 'Test', version: '1.0.0', log, registry: createRegistry(), health });
  app.get('/', async () => 'hello');
  app.post('/', async () => 'hello');
  await app.listen({ host: '127.0.0.1', port: 0 });
  const open = async () => {
    const socket = connect((app.server.address() as AddressInfo).port, '127.0.0.1');
    socket.write(REQUEST);
    await once(socket, 'data');
    return socket;
  };
  const sockets = await Promise.all(Array.from({ length: count }, open));
  health.drain();
  return { sockets, closed: closeService(app) };
}

function send(socket: Socket) {
  socket.write(REQUEST);
  return text(socket);
}

test('answers the requests that arrived while the process stalled', async () => {
  const { sockets, closed } = await closeWithConnections(1);
  const responses = Promise.all(sockets.map(send));
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600);
  expect(await responses).toEqual([expect.stringMatching(LAST_RESPONSE)]);
  await closed;
});

test('stays open while a client works through its pool, and then closes the idle connection', async () => {
  const { sockets, closed } = await closeWithConnections(8);
  const idle = Promise.all(sockets.splice(0, 1).map(text));
  for (const socket of sockets) {
    await sleep(100);
    expect(await send(socket)).toMatch(LAST_RESPONSE);
  }
  await closed;
  expect(await idle).toEqual(['']);
});

test('responds with 408 to clients that stall in the headers or the body, and then closes', async () => {
  const { sockets, closed } = await closeWithConnections(2);
  const head = 'POST / HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: 2\r\n';
  sockets[0]?.write(head);
  sockets[1]?.write(`${head}\r\n{`);
  for (const response of await Promise.all(sockets.map(text))) expect(response).toContain('SLUICE_REQUEST_TIMEOUT');
  await closed;
});
