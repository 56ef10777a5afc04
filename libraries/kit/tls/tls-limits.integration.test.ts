import { mkdtempSync, rmSync } from 'node:fs';
import { get } from 'node:https';
import { connect as connectPlain, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import type { FastifyInstance } from 'fastify';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { createHealth } from '../health.ts';
import { createService } from '../http/service.ts';
import { certificateFolder } from '../testing/certificates.ts';
import { openServerCertificate, type ServerCertificate } from './certificate.ts';

const folder = mkdtempSync(join(tmpdir(), 'sluice-tls-limits-'));
const sockets = new Set<Socket>();
let app: FastifyInstance;
let certificate: ServerCertificate;
let port = 0;
let authority = '';
let underWay = 0;
let most = 0;

beforeAll(async () => {
  const pair = certificateFolder(folder);
  authority = pair.make('first');
  pair.show('first');
  const log = createLogger('test', 'silent');
  certificate = await openServerCertificate({ ...pair, clock: systemClock, log });
  const limits = { connections: 20, connectionsPerAddress: 20 };
  const registry = createRegistry();
  app = createService({ name: 'test', version: '1', log, registry, health: createHealth(), certificate, limits });
  app.get('/:name', async (request) => {
    most = Math.max(most, ++underWay);
    await new Promise((resolve) => setImmediate(resolve));
    underWay--;
    return request.url;
  });
  port = Number(new URL(await app.listen({ host: '127.0.0.1', port: 0 })).port);
});
afterAll(async () => {
  for (const socket of sockets) socket.destroy();
  await app.close();
  certificate.close();
  rmSync(folder, { recursive: true });
});

function kept<S extends Socket>(socket: S): S {
  sockets.add(socket);
  return socket.on('error', () => undefined);
}

it('pipelined requests are also handled one at a time over TLS', async () => {
  const client = kept(connect({ port, host: '127.0.0.1', ca: authority }));
  let text = '';
  client.setEncoding('latin1').on('data', (chunk) => {
    text += chunk;
  });
  client.write(Array.from({ length: 200 }, (_, index) => `GET /n${index}. HTTP/1.1\r\nhost: x\r\n\r\n`).join(''));
  await vi.waitFor(() => expect(text).toContain('/n199.'), { timeout: 10_000 });
  expect(text.match(/\/n\d+\./g)).toEqual(Array.from({ length: 200 }, (_, index) => `/n${index}.`));
  expect(most).toBe(1);
});

it('connections that never start TLS, or send nothing after it, do not lock out other clients', async () => {
  const silent = Array.from({ length: 60 }, (_, index) =>
    kept(
      index % 2 === 0
        ? connectPlain({ port, host: '127.0.0.1', localAddress: '127.0.0.9' })
        : connect({ port, host: '127.0.0.1', ca: authority }),
    ),
  );
  await Promise.all(
    silent.map((socket) => new Promise((resolve) => socket.once('connect', resolve).once('close', resolve))),
  );
  for (let index = 0; index < 10; index++) {
    const status = await new Promise((resolve, reject) =>
      get({ port, host: '127.0.0.1', ca: authority, agent: false, path: '/x' }, (response) =>
        resolve(response.resume().statusCode),
      ).once('error', reject),
    );
    expect(status).toBe(200);
  }
  await vi.waitFor(() => expect(silent.filter(({ destroyed }) => destroyed).length).toBeGreaterThanOrEqual(40), {
    timeout: 10_000,
  });
});
