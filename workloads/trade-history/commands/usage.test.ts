import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createCommand } from '@sluice/kit';
import { expect, onTestFinished, test } from 'vitest';
import { Database } from '../store/database.ts';
import { bucketOf, openDatabase } from './flags.ts';
import { addIngestCommand } from './ingest.ts';
import { addServeCommand } from './serve.ts';

test.each([
  ['serve', 'or --allow-anonymous'],
  ['serve --allow-anonymous --schema a"b', '--schema must have'],
  ['serve --auth-issuer https://a --auth-audience b --book-url http://book.example', '--book-url must be an https URL'],
  ['serve --auth-issuer https://a --auth-audience b --book-ca ca.crt', '--book-url must be a URL'],
  ['ingest', 'specify --stream, --backup-target or both'],
  ['ingest --stream nats://nats.example', 'set --allow-plaintext'],
  ['ingest --stream nats://localhost --accept-gap all', 'trades:1-500'],
  ['ingest --stream nats://localhost --archive-target books', '--archive-target must be s3://'],
  ['ingest --events-subject events', 'requires --stream'],
  ['ingest --stream nats://localhost --shard 2/2', 'an index from 0'],
  ['ingest --backup-target /backups --book spot', '--book <namespace/name>'],
])('"%s" is refused before any connection is opened', async (line, message) => {
  const program = createCommand('sluice-history', '', 'test');
  addIngestCommand(program);
  addServeCommand(program, 'test');
  const args = [...line.split(' '), '--database', 'postgres://localhost/history'];
  await expect(program.parseAsync(args, { from: 'user' })).rejects.toThrow(message);
});

test('an archive needs TLS or consent off loopback', () => {
  const flags = { archiveTarget: 's3://books', archiveEndpoint: 'http://store.example' };
  expect(() => bucketOf(flags, 'archive')).toThrow('set --allow-plaintext');
  expect(bucketOf({ ...flags, allowPlaintext: true }, 'archive')).toMatchObject({ endpoint: flags.archiveEndpoint });
});

test.each(['utf8', 'utf16le'] as const)('--database-file accepts %s with a byte order mark', async (encoding) => {
  const folder = await mkdtemp(join(tmpdir(), 'sluice-history-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const databaseFile = join(folder, 'url');
  await writeFile(databaseFile, '\ufeffpostgres://localhost/history\r\n', encoding);
  const flags = { databaseFile, schema: 'history', logLevel: 'silent' };
  const database = await openDatabase(flags, 1_000);
  onTestFinished(() => database.close());
  expect(database).toBeInstanceOf(Database);
});
