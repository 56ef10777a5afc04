import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { startFaultProxy } from './fault-proxy.ts';

test('reject resets new connections', async () => {
  const server = createServer((socket) => socket.end('hello')).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const proxy = await startFaultProxy({ host: '127.0.0.1', port: (server.address() as AddressInfo).port });
  onTestFinished(async () => {
    await proxy.stop();
    server.close();
  });
  const read = async () => (await connect(proxy.port, '127.0.0.1').toArray()).join('');
  proxy.reject(true);
  await expect(read()).rejects.toMatchObject({ code: 'ECONNRESET' });
  proxy.reject(false);
  expect(await read()).toBe('hello');
});
