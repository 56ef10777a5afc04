import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createBrokerWithFiles } from './secret-files.ts';

let folder = '';
let server: Server;
let logins: string[] = [];

/** Starts a fake Redis server that records and rejects every login. */
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'sluice-secret-'));
  logins = [];
  server = createServer((socket: Socket) => {
    socket.on('error', () => undefined);
    socket.on('data', (data) => {
      logins.push(
        ...data
          .toString()
          .split('\r\n')
          .filter((word) => word.startsWith('secret-')),
      );
      socket.write('-WRONGPASS invalid password\r\n');
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
afterEach(() => {
  server.close();
  rmSync(folder, { recursive: true });
});

it('secret files are reread for each session: first missing, then present, then rotated', async () => {
  const address = server.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  const credentialsFile = join(folder, 'login');
  const broker = createBrokerWithFiles('trades', {
    url: `redis://127.0.0.1:${port}`,
    subject: 'trades',
    credentialsFile,
    caFile: undefined,
    replicas: 1,
    maxBytes: 1,
    maxTrades: 1,
  });
  const connect = () => broker.connect(new AbortController().signal);
  await expect(connect()).rejects.toMatchObject({
    code: 'SLUICE_PUBLISH_SECRET',
    message: `The credentials for the broker cannot be read from ${credentialsFile} (ENOENT). Trades wait in the outbox while the order book retries.`,
  });
  expect(logins).toEqual([]);
  for (const login of ['secret-1', 'secret-2']) {
    writeFileSync(credentialsFile, `book:${login}\n`);
    await expect(connect()).rejects.toThrow('WRONGPASS');
  }
  expect(logins).toEqual(['secret-1', 'secret-2']);
});

it('a client certificate is not read without its marker file', async () => {
  const [certFile, keyFile, markerFile] = [join(folder, 'tls.crt'), join(folder, 'tls.key'), join(folder, 'marker')];
  for (const file of [certFile, keyFile]) writeFileSync(file, 'malformed');
  const broker = createBrokerWithFiles('trades', {
    url: `rediss://127.0.0.1:${(server.address() as AddressInfo).port}`,
    ...{ subject: 'trades', credentialsFile: undefined, caFile: undefined, replicas: 1, maxBytes: 1, maxTrades: 1 },
    clientCertificateFiles: { certFile, keyFile, markerFile },
  });
  const connect = () => broker.connect(new AbortController().signal);
  await expect(connect()).rejects.toMatchObject({
    code: 'SLUICE_PUBLISH_SECRET',
    message: expect.stringContaining(markerFile),
  });
  writeFileSync(markerFile, '');
  await expect(connect()).rejects.toMatchObject({ code: 'SLUICE_PUBLISH_SECRET_FORMAT' });
});
