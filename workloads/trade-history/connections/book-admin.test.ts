import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { connectToBook } from './book-admin.ts';

async function transferForbiddenWith(code: string) {
  const server = createServer((_, response) => response.writeHead(403).end(JSON.stringify({ code, detail: 'No.' })));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  return connectToBook({ url: new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`) }).transfer({});
}

test('a blocked account refuses one transfer, whereas a missing scope fails the command', async () => {
  expect(await transferForbiddenWith('SLUICE_ACCOUNT_BLOCKED')).toBe('SLUICE_ACCOUNT_BLOCKED: No.');
  await expect(transferForbiddenWith('SLUICE_FORBIDDEN')).rejects.toThrow('failed with SLUICE_FORBIDDEN');
});
