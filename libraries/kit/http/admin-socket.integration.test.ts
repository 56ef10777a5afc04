import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import type { FastifyInstance } from 'fastify';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { TokenVerifier } from '../auth/auth.ts';
import { CodedError } from '../coded-error.ts';
import { serviceErrors } from '../errors.ts';
import { createHealth } from '../health.ts';
import type { ShutdownStep } from '../shutdown.ts';
import { openAdminSocket } from './admin-socket.ts';
import { createService } from './service.ts';

const nobody: TokenVerifier = {
  known: () => undefined,
  verify: async () => {
    throw new CodedError(serviceErrors.unauthenticated, 'No.');
  },
  close: () => undefined,
};

/** Leaves a stale socket file at `path`, as a killed process does. */
function leaveSocket(path: string): void {
  const code = `require('net').createServer().listen(${JSON.stringify(path)}, () => process.kill(process.pid, 'SIGKILL'))`;
  spawnSync(process.execPath, ['-e', code]);
}

describe('the admin socket', () => {
  const registry = createRegistry();
  let folder = '';
  let path = '';
  let app: FastifyInstance;
  let opened: ShutdownStep | undefined;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'sluice-socket-'));
    path = join(folder, 'admin');
    build();
  });
  afterEach(async () => {
    await opened?.run();
    await app.close();
    opened = undefined;
    rmSync(folder, { recursive: true });
  });

  function build(auth?: TokenVerifier): void {
    registry.clear();
    const log = createLogger('test', 'silent');
    app = createService({ name: 't', version: '1', log, registry, health: createHealth(), auth });
    app.get('/rule', { config: { scope: 'all' } }, async () => 'ruled');
    app.get('/who', async () => 'somebody');
  }

  const ask = (url: string): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      request({ socketPath: path, path: url }, (response) => resolve(response.resume().statusCode))
        .once('error', reject)
        .end();
    });

  it('delivers a response as large as that of an auction with 100,000 trades', async () => {
    const bytes = 20 * 1024 * 1024;
    app.get('/large', async () => Buffer.alloc(bytes));
    opened = await openAdminSocket(app, path, registry);
    const [response] = await once(request({ socketPath: path, path: '/large' }).end(), 'response');
    // The server enforces its limit on unsent bytes once a second, so the client reads nothing until the server has
    // measured the send buffer.
    const unsent = async () =>
      (await registry.getSingleMetric('sluice_serve_unsent_bytes')?.get())?.values.find(
        ({ labels }) => labels.listener === 'socket',
      )?.value;
    await expect.poll(unsent, { timeout: 8_000 }).toBeGreaterThan(bytes / 2);
    expect((await buffer(response)).length).toBe(bytes);
  });

  it('is accessible only to its user, and serves routes that have a scope', async () => {
    opened = await openAdminSocket(app, path, registry);
    expect(statSync(path).mode & 0o777).toBe(0o600);
    expect(await ask('/rule')).toBe(200);
    expect(readdirSync(folder)).toEqual(['admin']);
    await opened.run();
    opened = undefined;
    expect(readdirSync(folder)).toEqual([]);
  });

  it('still requires tokens on all other routes', async () => {
    await app.close();
    build(nobody);
    opened = await openAdminSocket(app, path, registry);
    expect([await ask('/rule'), await ask('/who')]).toEqual([200, 401]);
  });

  it('replaces only a stale socket left by a killed process', async () => {
    const living = createServer();
    await new Promise<void>((resolve) => living.listen(path, resolve));
    await expect(openAdminSocket(app, path, registry)).rejects.toThrow('is used by another process');
    await new Promise((resolve) => living.close(resolve));
    leaveSocket(path);
    opened = await openAdminSocket(app, path, registry);
    expect(await ask('/rule')).toBe(200);
    await opened.run();
    opened = undefined;
    writeFileSync(path, 'a file of somebody');
    await expect(openAdminSocket(app, path, registry)).rejects.toThrow('exists and is not a socket');
    rmSync(path);
    await expect(openAdminSocket(app, join(folder, 'x'.repeat(200)), registry)).rejects.toThrow('more than 90 bytes');
    await expect(openAdminSocket(app, join(folder, 'no', 'folder'), registry)).rejects.toThrow('cannot be opened');
  });
});
