import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { certificateFolder } from '../../../libraries/kit/testing/certificates.ts';
import { postgresProgram, startPostgres, writeServerFile } from '../../../test-harness/servers/postgres.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { configure, rowsOf } from '../testing/postgres.ts';
import { recordingLog } from '../testing/recording-log.ts';
import { createPostgresStore } from './postgres-ledger.ts';
import { PostgresPool } from './postgres-pool.ts';
import { execute } from './postgres-transaction.ts';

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
    ['sluice@127.0.0.1', 'sslmode=prefer', 'plaintext'],
    ['sluice@127.0.0.1', 'sslmode=require', 'refused'],
  ])('%s with "%s" is %s, as with psql', expectLikePsql);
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
    ['sluice@127.0.0.1', '', 'tls'],
    ['sluice@127.0.0.1', 'sslmode=disable', 'plaintext'],
    ['encrypted@127.0.0.1', 'sslmode=disable', 'refused'],
    ['sluice@127.0.0.1', 'sslmode=allow', 'plaintext'],
    ['encrypted@127.0.0.1', 'sslmode=allow', 'tls'],
    ['sluice@127.0.0.1', 'sslmode=prefer', 'tls'],
    ['unencrypted@127.0.0.1', 'sslmode=prefer', 'plaintext'],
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

  test('sslmode=require connects and announces once that it does not verify the server', async () => {
    const [log, lines] = recordingLog();
    const url = async () => urlFor('sluice:secret@127.0.0.1', 'sslmode=require');
    const store = createPostgresStore({ url, table: 'ledgers', name: 'a', log });
    onTestFinished(() => store.close());
    for (const _call of [1, 2]) expect(await store.read(new AbortController().signal)).toBeUndefined();
    expect(lines).toEqual([expect.stringContaining('sslmode=require does not verify the certificate')]);
    expect(lines.join()).not.toContain('secret');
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
