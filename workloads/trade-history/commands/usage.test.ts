import { createCommand } from '@sluice/kit';
import { expect, test } from 'vitest';
import { addIngestCommand } from './ingest.ts';
import { addServeCommand } from './serve.ts';

test.each([
  ['serve', 'or --allow-anonymous'],
  ['serve --allow-anonymous --schema a"b', '--schema must have'],
  ['serve --allow-anonymous --redis nats://localhost', '--redis must be a redis://'],
  ['ingest', 'specify --stream, --backup-target or both'],
  ['ingest --stream nats://nats.example', 'set --allow-plaintext'],
  ['ingest --stream nats://localhost --accept-gap all', 'trades:1-500'],
  ['ingest --stream nats://localhost --archive-target books', '--archive-target must be s3://'],
  ['ingest --backup-target /backups', 'requires --redis'],
  ['ingest --backup-target /backups --redis redis://localhost --book spot', '--book <namespace/name>'],
])('"%s" is refused before any connection is opened', async (line, message) => {
  const program = createCommand('sluice-history', '', 'test');
  addIngestCommand(program);
  addServeCommand(program, 'test');
  const args = [...line.split(' '), '--database', 'postgres://localhost/history'];
  await expect(program.parseAsync(args, { from: 'user' })).rejects.toThrow(message);
});
