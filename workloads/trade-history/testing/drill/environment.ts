import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { backupSecretFiles } from '@sluice/contract';
import { eventually } from '@sluice/runtime/clock';
import { freePorts } from '../../../../hack/test/control-plane/free-ports.ts';
import { programPath } from '../../../../hack/test/programs.ts';
import { startNats } from '../../../../hack/test/servers/nats.ts';
import { startPostgres } from '../../../../hack/test/servers/postgres.ts';
import { startRedis } from '../../../../hack/test/servers/redis.ts';
import { S3_BUCKET, s3Keys, startS3 } from '../../../../hack/test/servers/s3.ts';
import { type BrokerServer, startBroker } from '../../../../hack/test/servers/server.ts';
import { targetOf } from '../../../order-book/backup/location.ts';
import { acceleratedClock, prepareBackups, startBackupPod } from '../../../order-book/backup/testing/backup-pod.ts';
import { type Pods, startPods } from '../../../order-book/members/testing/pods.ts';

export const patience = { limitMs: 300_000, everyMs: 100 } as const;

/** A replicated order book with NATS and encrypted backups in S3, and its history, all on loopback. */
export interface Environment extends Readonly<Record<'postgres' | 'redis' | 'nats' | 'ingest' | 'api', BrokerServer>> {
  readonly pods: Pods;
}

export async function startEnvironment(cleanUp: AsyncDisposableStack, members: number): Promise<Environment> {
  const keep = <T extends { stop(): Promise<void> }>(part: T): T => cleanUp.adopt(part, () => part.stop());
  const [postgres, redis, s3] = [keep(await startPostgres()), keep(await startRedis()), keep(await startS3())];
  const [nats] = (await startNats()).map(keep);
  if (nats === undefined) throw new Error('no NATS server was started');
  const stream = { url: nats.url, subject: 'trades', replicas: 1, maxBytes: 1e9, maxTrades: 0 };
  const target = { ...stream, credentialsFile: undefined, caFile: undefined };
  const pods = await startPods(members, { target, maxOutboxBytes: 1e9, keepBytes: 1e7 });
  for (const part of [...pods.members, ...prepareBackups(pods, acceleratedClock)]) keep(part);

  const secrets = writeSecrets(join(s3.directory, 'secrets'));
  const backup = { target: `s3://${S3_BUCKET}`, endpoint: s3.url, secrets, encrypted: true };
  const location = { ...backup, namespace: 'ns', book: 'spot' };
  cleanUp.defer(startBackupPod(pods, 'uid', targetOf(location), location).kill);

  const stores = [`--database=${postgres.url}/postgres?user=sluice`, `--redis=${redis.url}`];
  const backupFlags = Object.entries(backup).map(([name, value]) => `--backup-${name}=${value}`);
  const ingest = keep(
    await startCommand('ingest', [...stores, ...backupFlags, '--book=ns/spot', `--stream=${nats.url}`, '--admin-port']),
  );
  const api = keep(
    await startCommand('serve', [...stores, '--allow-anonymous', '--requests-per-second=100000', '--port']),
  );
  await eventually('the history has read a backup', patience, () => read(api, 'positions'));
  return { pods, postgres, redis, nats, ingest, api };
}

/** Calls the native history API. Rejects unless the request succeeds. */
export async function read<Body>({ url }: Pick<BrokerServer, 'url'>, path: string, account = 'default'): Promise<Body> {
  const response = await fetch(`${url}/v1/history/${path}`, { headers: { 'sluice-account': account } });
  if (!response.ok) throw new Error(await response.text());
  return (await response.json()) as Body;
}

/** Waits until the history has read the command with this sequence number. */
export async function untilIngested({ api }: Environment, command: number): Promise<void> {
  await eventually(`the history has read command ${command}`, patience, async () => {
    return Number((await read<{ lastCommand: string }>(api, 'status')).lastCommand) >= command;
  });
}

function writeSecrets(folder: string): string {
  mkdirSync(folder);
  const values = { ...s3Keys, passphrase: 'drill'.repeat(8) };
  for (const key of ['accessKeyId', 'secretAccessKey', 'passphrase'] as const)
    writeFileSync(join(folder, backupSecretFiles[key]), values[key]);
  return folder;
}

/** The last of `flags` takes the port. */
async function startCommand(name: string, flags: readonly string[]): Promise<BrokerServer> {
  const [port = 0] = await freePorts(1);
  return startBroker({
    name,
    scheme: 'http',
    port,
    command: async () => [process.execPath, programPath('trade-history'), name, ...flags, `${port}`],
    ready: () => fetch(`http://127.0.0.1:${port}`, { method: 'HEAD' }).then(Boolean, () => false),
  });
}
