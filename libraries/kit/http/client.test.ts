import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { createHttpClient } from './client.ts';

test('a request is aborted while its TLS handshake hangs', async () => {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const send = createHttpClient({ timeoutMs: 3_600_000, connect: { timeout: 3_600_000 } });
  const caller = new AbortController();
  const origin = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const response = send({ origin, path: '/', signal: caller.signal });
  const [socket] = (await once(server, 'connection')) as [Socket];
  onTestFinished(() => {
    socket.destroy();
    server.close();
  });
  caller.abort(new Error('no longer needed'));
  await expect(response).rejects.toThrow('no longer needed');
});
