import { mkdtempSync, rmSync } from 'node:fs';
import { get } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fastify } from 'fastify';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { createAuthority, issueCertificate } from '../../../test-harness/servers/certificate-authority.ts';
import { Exchange } from '../exchange/exchange.ts';
import { type Flags, historyFromOptions } from '../flags.ts';
import { HistoryProxy } from './history-proxy.ts';

const folder = mkdtempSync(join(tmpdir(), 'sluice-history-proxy-'));
const authority = createAuthority(folder, 'authority');
afterAll(() => rmSync(folder, { recursive: true }));

/** Returns an order book that forwards each request to a history that echoes it. */
async function forwardingBook(ca: string | undefined) {
  const { cert, key } = issueCertificate(folder, 'history', authority);
  const [history, book] = [fastify({ https: { cert, key } }), fastify()];
  history.get('/*', async ({ url, headers }, reply) => {
    reply.headers({ 'sluice-as-of': 'now', 'set-cookie': 'a=b' });
    return { url, headers };
  });
  const proxy = new HistoryProxy(
    { url: new URL(await history.listen({ host: '127.0.0.1', port: 0 })), ca },
    new Exchange(),
  );
  onTestFinished(() => history.close());
  book.get('/*', (request, reply) => proxy.forward(request, reply));
  return book;
}

async function forward(ca: string | undefined, headers: Record<string, string>) {
  return (await forwardingBook(ca)).inject({ url: '/v1/history/fills?limit=1', headers });
}

test('a request on the admin socket reaches the history', async () => {
  const book = await forwardingBook(authority.cert);
  const socketPath = await book.listen({ path: join(folder, 'admin.sock') });
  onTestFinished(() => book.close());
  const status = await new Promise((resolve) => {
    get({ socketPath, path: '/v1/history/transfers/a' }, (response) => resolve(response.resume().statusCode));
  });
  expect(status).toBe(200);
});

test('a request reaches the history over TLS with its token, and without other headers', async () => {
  const response = await forward(authority.cert, { authorization: 'Bearer token', cookie: 'c=d' });
  expect(response.json()).toMatchObject({
    url: '/v1/history/fills?limit=1',
    headers: { authorization: 'Bearer token' },
  });
  expect([response.json().headers.cookie, response.headers['set-cookie']]).toEqual([undefined, undefined]);
  expect(response.headers['sluice-as-of']).toBe('now');
});

test('a history with an untrusted certificate is refused', async () => {
  expect((await forward(undefined, {})).json()).toMatchObject({ code: 'SLUICE_HISTORY_UNREACHABLE' });
});

test.each([
  [{ historyUrl: 'localhost:8083' }, 'must be an http:// or https:// URL'],
  [{ historyUrl: 'http://localhost:8083/v1' }, 'without a path'],
  [{ historyUrl: 'http://history.example' }, 'set --history-allow-plaintext'],
  [{ historyUrl: 'https://history.example', historyCa: 'ca.crt' }, 'PEM text'],
])('%j is refused', (flags, message) => {
  expect(() => historyFromOptions(flags as Flags)).toThrow(message);
});
