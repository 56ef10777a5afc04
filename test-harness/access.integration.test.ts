import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, get } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { listen } from '@sluice/kit';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { auth, bearer } from '../workloads/order-book/api/rest/testing/tokens.ts';
import { Archive } from '../workloads/order-book/backup/archive.ts';
import { targetOf } from '../workloads/order-book/backup/location.ts';
import { restore } from '../workloads/order-book/backup/restore.ts';
import { keyFromPassphrase } from '../workloads/order-book/backup/secrets.ts';
import { freePorts } from './control-plane/free-ports.ts';
import { type BUNDLED_PROGRAMS, programPath } from './programs.ts';

const symbols = [{ name: 'BTC-EUR', tickSize: '1', lotSize: '1' }];
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'sluice-access-'));
  return () => rmSync(folder, { recursive: true, maxRetries: 5 });
});

function file(content: object): string {
  writeFileSync(join(folder, 'settings.json'), JSON.stringify(content));
  return 'settings.json';
}

/** Resolves when the program has printed its banner or has exited. `refusal` is the message of a usage error. */
async function start(program: (typeof BUNDLED_PROGRAMS)[number], ...flags: string[]) {
  const [port = 0, adminPort = 0] = await freePorts(2);
  const args = [programPath(program), ...flags, `--port=${port}`, `--admin-port=${adminPort}`];
  const child = spawn(process.execPath, args, { cwd: folder, env: { XDG_STATE_HOME: folder } });
  const closed = once(child, 'close');
  const stop = async () => {
    child.kill();
    await closed;
  };
  onTestFinished(stop);
  let errors = '';
  child.stderr.on('data', (chunk) => (errors += chunk));
  await Promise.race([once(child.stdout, 'data'), closed]);
  return { port, adminPort, stop, refusal: child.exitCode === 2 ? errors : undefined };
}

async function statusOf(port: number, path: string, headers: Record<string, string>): Promise<number> {
  const [response] = await once(get({ host: '127.0.0.1', port, path, headers, agent: false }), 'response');
  return response.resume().statusCode;
}

const book = (settings: object, ...flags: string[]) =>
  start('order-book', `--symbols=${file({ symbols, ...settings })}`, ...flags);
const counter = (spec: object, ...flags: string[]) =>
  start('sequence-counter', '--data=data', `--manifest=${file({ spec })}`, ...flags);
const history = (settings: { auth?: object }, ...flags: string[]) =>
  start('trade-history', 'serve', ...(settings.auth ? [`--auth-file=${file(settings.auth)}`] : []), ...flags);

describe.for(Object.entries({ book, counter, history }))('a standalone %s', ([, run]) => {
  test('refuses two sources of settings, so that flags cannot override a revocation', async () => {
    const issuer = createServer((_request, response) => response.end());
    onTestFinished(() => void issuer.close());
    const tokenFlags = [
      `--auth-issuer=http://127.0.0.1:${await listen(issuer, 0, '127.0.0.1')}`,
      '--auth-audience=test',
    ];
    const revoking = { auth: { jwt: { ...auth.jwt, revoked: { ids: ['stolen'] } } } };
    expect((await run(revoking, ...tokenFlags)).refusal).toContain('cannot be combined: remove the --auth-* flags');
    expect((await run(revoking, '--allow-anonymous')).refusal).toContain(
      'cannot be combined: remove --allow-anonymous',
    );
  });

  test('needs tokens or consent to listen on all addresses', async () => {
    expect((await run({}, '--host=0.0.0.0')).refusal).toMatch(/other machines.*--allow-anonymous/);
  });
});

describe.for(Object.entries({ book, counter }))('a standalone %s on loopback', ([, run]) => {
  test('that has required tokens needs consent to start without them', async () => {
    await (await run({ auth })).stop();
    expect((await run({})).refusal).toMatch(/has required tokens.*--allow-anonymous/);
    const { port } = await run({}, '--allow-anonymous');
    expect(await statusOf(port, '/openapi.json', {})).toBe(200);
  });

  test('refuses a foreign Host, unless it is allowed', async () => {
    const statuses = async (...flags: string[]) => {
      const { port, adminPort, stop } = await run({}, ...flags);
      const found = [];
      for (const host of ['localhost:80', 'proxy.example', 'localhost.example'])
        found.push(
          `${await statusOf(port, '/openapi.json', { host })} ${await statusOf(adminPort, '/metrics', { host })}`,
        );
      await stop();
      return found;
    };
    expect(await statuses()).toEqual(['200 200', '403 403', '403 403']);
    expect(await statuses('--allow-host=Proxy.example')).toEqual(['200 200', '200 200', '403 403']);
  });
});

test.for([
  [undefined, 401],
  ['fees', 200],
])('with feeAccount %s, a token with the subject fees gets %i', async ([feeAccount, status]) => {
  const assets = ['BTC', 'EUR'].map((name) => ({ name, decimals: 2 }));
  const { port } = await book({ auth, balances: { assets, feeAccount } });
  expect(await statusOf(port, '/v1/balances', bearer({ sub: 'fees' }))).toBe(status);
});

test('a key in --backup-secrets encrypts the backups, and its loss does not turn encryption off', async () => {
  const passphrase = 'k'.repeat(32);
  mkdirSync(join(folder, 'secrets'));
  writeFileSync(join(folder, 'secrets/encryption-key'), passphrase);
  const key = keyFromPassphrase(passphrase);
  const keysAfterRun = async () => {
    await (await book({}, '--backup-target=backups', '--backup-secrets=secrets')).stop();
    const archive = new Archive({
      target: targetOf({ target: join(folder, 'backups') }),
      folder: `standalone/book/${readFileSync(join(folder, 'data/backup-uid'), 'utf8')}/`,
      keys: async () => ({ current: undefined, all: [key] }),
    });
    return (await restore(archive, {})).base.keyId;
  };
  expect(await keysAfterRun()).toBe(key.id);
  rmSync(join(folder, 'secrets/encryption-key'));
  expect(await keysAfterRun()).toBe(key.id);
});
