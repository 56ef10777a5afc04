import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { type Clock, pause, systemClock } from '@sluice/runtime/clock';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { createAuthority, issueCertificate } from '../../../../test-harness/servers/certificate-authority.ts';
import { targetOf } from '../location.ts';
import { podIdentityCredentials } from '../s3/credentials.ts';
import { writeSecrets } from '../testing/object-stores.ts';

// Failures that the emulators do not produce. Every store and proxy is a mock on loopback.

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'sluice-stores-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));
afterEach(() => vi.unstubAllEnvs());

const options = {
  origin: { from: 'user', env: { CLOUDSDK_AUTH_ACCESS_TOKEN: 'token', AZURE_STORAGE_SAS_TOKEN: 'sig=a' } },
  credentials: async () => ({ accessKeyId: 'id', secretAccessKey: 'key' }),
} as const;

/** Resolves to the host and port. */
async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

describe('GCS', () => {
  /** Shortens the pauses between retries, but not the timeouts. */
  const clock: Clock = { ...systemClock, setTimer: (ms, run) => systemClock.setTimer(ms < 10_000 ? 1 : ms, run) };

  async function bucket(statusOf: (request: number) => number) {
    let requests = 0;
    const host = await listen(
      createServer(async (request, response) => {
        await buffer(request);
        const code = statusOf(++requests);
        response.writeHead(code, { 'content-type': 'application/json' });
        response.end(JSON.stringify({ error: { code, message: 'Backend Error' } }, null, 2));
      }),
    );
    const target = targetOf({ target: 'gs://books', endpoint: `http://${host}` }, { ...options, clock });
    return { target, requests: () => requests };
  }

  test.for(['read', 'write', 'create', 'remove', 'directories'] as const)(
    'responds with 503: %s is retried twice, reports the cause and stops',
    async (method) => {
      const { target, requests } = await bucket(() => 503);
      await expect(target[method]?.('a', Buffer.from('x'))).rejects.toThrow(/Backend Error.*503/);
      await pause(systemClock, 300);
      expect(requests()).toBe(3);
    },
  );

  test('responds with 429 to the second write of an object: it is retried', async () => {
    const { target } = await bucket((request) => [200, 429, 429, 429, 429][request - 1] ?? 412);
    const create = () => target.create?.('book/ownership', new Uint8Array(0));
    expect([await create(), await create()]).toEqual([true, false]);
  });
});

describe('HTTPS_PROXY', () => {
  /** Starts a proxy that tunnels only to `store`, and returns the hosts that it was asked for. */
  async function startProxy(store: string): Promise<string[]> {
    const tunnels: string[] = [];
    const proxy = createServer().on('connect', ({ url = '' }, socket) => {
      tunnels.push(url);
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      pipeline(socket, connect(Number(store.split(':')[1]), '127.0.0.1'), socket, () => {});
    });
    vi.stubEnv('HTTPS_PROXY', `http://${await listen(proxy)}`);
    vi.stubEnv('NO_PROXY', 'other.example');
    return tunnels;
  }

  async function startStore() {
    const directory = mkdtempSync(join(folder, 'tls-'));
    const authority = createAuthority(directory, 'ca');
    const accept: RequestListener = async (request, response) => {
      await buffer(request);
      response.writeHead(request.headers['x-ms-version'] === undefined ? 200 : 201).end();
    };
    const host = await listen(createTlsServer(issueCertificate(directory, 'server', authority), accept));
    return { host, secrets: writeSecrets(mkdtempSync(join(folder, 'secrets-')), { ca: authority.cert }) };
  }

  test.for(['s3://books', 'gs://books', 'azure://shop/books'])(
    'is used by %s, with NO_PROXY and ca.crt',
    async (target) => {
      const { host, secrets } = await startStore();
      const tunnels = await startProxy(host);
      // S3 sends a large upload with "Expect: 100-continue", for which its SDK may use another agent.
      const write = () =>
        targetOf({ target, endpoint: `https://${host}`, secrets }, options).write('a', Buffer.alloc(3 << 20));
      await write();
      expect(tunnels).toEqual([host]);
      vi.stubEnv('NO_PROXY', 'other.example,127.0.0.0/8');
      await write();
      expect(tunnels).toEqual([host]);
    },
  );

  test('is used for STS', async () => {
    const { host } = await startStore();
    const tunnels = await startProxy(host);
    const tokenFile = join(folder, 'token');
    writeFileSync(tokenFile, 'projected');
    const env = {
      AWS_WEB_IDENTITY_TOKEN_FILE: tokenFile,
      AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/books',
      AWS_ENDPOINT_URL_STS: `https://${host}`,
    };
    await expect(podIdentityCredentials({ ...process.env, ...env }, 'us-east-1')()).rejects.toThrow(/certificate/);
    expect(tunnels).toContain(host);
  });
});

test.for(['BlobImmutableDueToPolicy', 'BlobImmutableDueToLegalHold'])(
  'an Azure container that responds with %s: a conditional write is refused without an error',
  async (code) => {
    const blobs = new Map<string, Buffer>();
    const host = await listen(
      createServer(async (request, response) => {
        const name = request.url?.split('?')[0] ?? '';
        const body = await buffer(request);
        const blob = blobs.get(name);
        const fail = (status: number, error: string) =>
          response
            .writeHead(status, { 'content-type': 'application/xml', 'x-ms-error-code': error })
            .end(`<Error><Code>${error}</Code><Message>Refused.</Message></Error>`);
        if (request.method === 'GET') {
          if (blob === undefined) return fail(404, 'BlobNotFound');
          return response.writeHead(200, { 'content-length': blob.length, etag: '"1"' }).end(blob);
        }
        if (blob !== undefined) return fail(409, code);
        blobs.set(name, body);
        return response.writeHead(201).end();
      }),
    );
    const target = targetOf({ target: 'azure://shop/books', endpoint: `http://${host}` }, options);
    const create = () => target.create?.('book/ownership', Buffer.from('content'));
    expect([await create(), await create()]).toEqual([true, false]);
    await expect(target.write('book/ownership', Buffer.from('other content'))).rejects.toThrow(code);
  },
);
