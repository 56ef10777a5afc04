import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { requestWithRetries } from './request.ts';

/** Starts a server that uses each handler for one request, and returns its URL. */
async function serve(...handlers: ((response: ServerResponse) => unknown)[]) {
  const server = createServer((_, response) => handlers.shift()?.(response)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}

test('retries after a reset, a truncated body and a 503, and returns a 4xx response as the result', async () => {
  const url = await serve(
    (response) => response.socket?.resetAndDestroy(),
    (response) => response.writeHead(200, { 'content-length': 10 }).write('cut', () => response.destroy()),
    (response) => response.writeHead(503).end(),
    (response) => response.writeHead(401).end('no token'),
  );
  expect(await requestWithRetries(url, { method: 'POST' })).toEqual({ status: 401, body: 'no token' });
});

test('names the URL and the last failure when the service does not recover', async () => {
  const url = await serve((response) => response.writeHead(503).end());
  await expect(requestWithRetries(url, {}, { limitMs: 0 })).rejects.toThrow(`a response from ${url}: HTTP 503`);
});
