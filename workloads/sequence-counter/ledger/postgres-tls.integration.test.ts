import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { certificateFolder } from '../../../libraries/kit/testing/certificates.ts';
import { postgresProgram, startPostgres, writeServerFile } from '../../../test-harness/servers/postgres.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { configure, rowsOf } from '../testing/postgres.ts';
import { PostgresPool } from './postgres-pool.ts';
import { execute } from './postgres-transaction.ts';
import { openStore } from './stores.ts';

const folder = mkdtempSync(join(tmpdir(), 'sluice-postgres-tls-'));
const pairs = certificateFolder(folder);
const TRANSPORT =
  "SELECT CASE WHEN ssl THEN 'tls' ELSE 'plaintext' END AS transport FROM pg_stat_ssl WHERE pid = pg_backend_pid()";
let server: BrokerServer;

beforeAll(async () => {
  for (const name of ['server', 'other', 'client']) pairs.make(name);
  server = await startPostgres();
  await rowsOf(server, 'CREATE ROLE encrypted LOGIN; CREATE ROLE unencrypted LOGIN; CREATE ROLE client LOGIN');
});
afterAll(async () => {
  await server.stop();
  rmSync(folder, { recursive: true });
});

/** The server's certificate is valid for 127.0.0.1, but not for localhost. `<name>` stands for the files of a key pair. */
function urlFor(authority: string, query: string): string {
  const parameters = query.replace(/<(\w+)>/g, (_, name) => join(folder, name));
  return `postgres://${authority}:${server.port}/postgres?${parameters}`;
}

async function transportOf(pool: PostgresPool): Promise<string | undefined> {
  return execute<{ transport: string }>(pool, ['none'], TRANSPORT).then(
    ({ rows }) => rows[0]?.transport,
    () => 'refused',
  );
}

async function expectLikePsql([authority = '', query = '', expected]: readonly string[]): Promise<void> {
  const url = urlFor(authority, query);
  const pool = new PostgresPool(async () => url);
  onTestFinished(() => pool.close());
  const psql = spawnSync(postgresProgram('psql'), ['-XAtc', TRANSPORT, url], {
    env: { HOME: folder },
    encoding: 'utf8',
  });
  expect({ psql: psql.status === 0 ? psql.stdout.trim() : 'refused', sluice: await transportOf(pool) }).toEqual({
    psql: expected,
    sluice: expected,
  });
}

describe('a server without TLS', () => {
  test.for([
    ['sluice@127.0.0.1', '', 'plaintext'],
    ['sluice@127.0.0.1', 'sslmode=require', 'refused'],
  ])('%s with "%s" is %s, as with psql', expectLikePsql);

  test.for(['prefer', 'allow'])('sslmode=%s does not fall back to plaintext, and names the remedy', async (mode) => {
    const pool = new PostgresPool(async () => urlFor('sluice@127.0.0.1', `sslmode=${mode}`));
    onTestFinished(() => pool.close());
    await expect(pool.connect()).rejects.toThrow(/does not support SSL.*sslmode=disable/);
  });
});

describe('a server with a self-signed certificate', () => {
  beforeAll(async () => {
    const read = (name: string, file: 'tls.crt' | 'tls.key'): string => readFileSync(pairs.path(name, file), 'utf8');
    await writeServerFile(server, 'server.crt', read('server', 'tls.crt'));
    await writeServerFile(server, 'server.key', read('server', 'tls.key'));
    await writeServerFile(server, 'clients.crt', read('client', 'tls.crt'));
    const rules = [
      'host all sluice samehost trust',
      'hostssl all encrypted samehost trust',
      'hostnossl all unencrypted samehost trust',
      'hostssl all client samehost cert',
    ];
    await writeServerFile(server, 'pg_hba.conf', `${rules.join('\n')}\n`);
    await configure(server, { ssl_ca_file: 'clients.crt', ssl: 'on' });
  });

  test.for([
    ['sluice@127.0.0.1', 'sslmode=disable', 'plaintext'],
    ['encrypted@127.0.0.1', 'sslmode=disable', 'refused'],
    ['encrypted@127.0.0.1', 'sslmode=allow', 'tls'],
    ['sluice@127.0.0.1', 'sslmode=prefer', 'tls'],
    ['sluice@127.0.0.1', 'sslmode=require', 'tls'],
    ['unencrypted@127.0.0.1', 'sslmode=require', 'refused'],
    ['sluice@localhost', 'sslmode=require&sslrootcert=<server>/tls.crt', 'tls'],
    ['sluice@127.0.0.1', 'sslmode=require&sslrootcert=<other>/tls.crt', 'refused'],
    ['sluice@127.0.0.1', 'sslmode=verify-ca', 'refused'],
    ['sluice@localhost', 'sslmode=verify-ca&sslrootcert=<server>/tls.crt', 'tls'],
    ['sluice@127.0.0.1', 'sslmode=verify-ca&sslrootcert=<other>/tls.crt', 'refused'],
    ['sluice@127.0.0.1', 'sslmode=verify-full', 'refused'],
    ['sluice@127.0.0.1', 'sslmode=verify-full&sslrootcert=<server>/tls.crt', 'tls'],
    ['sluice@localhost', 'sslmode=verify-full&sslrootcert=<server>/tls.crt', 'refused'],
    ['client@127.0.0.1', 'sslmode=require', 'refused'],
    ['client@127.0.0.1', 'sslmode=require&sslcert=<client>/tls.crt&sslkey=<client>/tls.key', 'tls'],
  ])('%s with "%s" is %s, as with psql', expectLikePsql);

  test("the ca.crt of a store's Secret is used, although the URL does not name it", async () => {
    const secret = mkdtempSync(join(folder, 'secret-'));
    writeFileSync(join(secret, 'url'), `postgres://encrypted@127.0.0.1:${server.port}/postgres`);
    const store = openStore({ type: 'Postgres', place: '', folder: secret, ledger: 'a', table: 'ledgers' });
    onTestFinished(() => store.close());
    const read = () => store.read(new AbortController().signal);
    copyFileSync(pairs.path('other', 'tls.crt'), join(secret, 'ca.crt'));
    await expect(read()).rejects.toThrow(/self-signed.*ca\.crt/);
    copyFileSync(pairs.path('server', 'tls.crt'), join(secret, 'ca.crt'));
    expect(await read()).toBeUndefined();
  });

  test('a pool with a client certificate is kept while its connections are busy', async () => {
    const url = urlFor('client@127.0.0.1', 'sslmode=require&sslcert=<client>/tls.crt&sslkey=<client>/tls.key');
    const pool = new PostgresPool(async () => url);
    onTestFinished(() => pool.close());
    expect(await Promise.all([1, 2, 3, 4].map(() => transportOf(pool)))).toEqual(['tls', 'tls', 'tls', 'tls']);
  });

  test('a replaced root certificate applies without a restart', async () => {
    const root = join(folder, 'root.crt');
    const pool = new PostgresPool(async () => urlFor('sluice@127.0.0.1', `sslmode=verify-full&sslrootcert=${root}`));
    onTestFinished(() => pool.close());
    copyFileSync(pairs.path('other', 'tls.crt'), root);
    expect(await transportOf(pool)).toBe('refused');
    copyFileSync(pairs.path('server', 'tls.crt'), root);
    expect(await transportOf(pool)).toBe('tls');
  });
});
