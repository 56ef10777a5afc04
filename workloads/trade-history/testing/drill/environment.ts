import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { backupSecretFiles, historyOf } from '@sluice/contract';
import { eventually } from '@sluice/runtime/clock';
import { programPath } from '../../../../test-harness/programs.ts';
import { startPostgres } from '../../../../test-harness/servers/postgres.ts';
import { S3_BUCKET, s3Keys, startS3 } from '../../../../test-harness/servers/s3.ts';
import { type BrokerServer, startHttpServer } from '../../../../test-harness/servers/server.ts';
import type { Archive } from '../../../order-book/backup/archive.ts';
import { archiveOf, targetOf } from '../../../order-book/backup/location.ts';
import { acceleratedClock, prepareBackups, startBackupPod } from '../../../order-book/backup/testing/backup-pod.ts';
import { type Pods, startPods } from '../../../order-book/members/testing/pods.ts';
import { startBrokerOf } from '../../../order-book/publishing/testing/brokers.ts';
import type { BookConfig } from '../../../order-book/service/symbols.ts';

export const patience = { limitMs: 300_000, everyMs: 100 } as const;

/** One timeline of the order book. */
export interface Book {
  readonly pods: Pods;
  readonly archive: Archive;
  readonly timeline: number;
  /** The suffix of its subjects. */
  readonly stream: number;
  stop(): Promise<void>;
}

/** A replicated order book with NATS and encrypted backups in S3, and its history, all on loopback. */
export interface Environment extends Readonly<Record<'postgres' | 'nats' | 'ingest' | 'api', BrokerServer>> {
  readonly book: Book;
  /** Starts the next timeline, whose first member's data directory `fill` creates. The book must have been stopped. */
  startTimeline(fill: (directory: string) => Promise<unknown>, options: { hasNewSubject: boolean }): Promise<void>;
  /** Runs a command of `sluice-history` on the database. */
  command(name: string, ...flags: string[]): Promise<{ stdout: string; stderr: string }>;
}

export async function startEnvironment(
  cleanUp: AsyncDisposableStack,
  members: number,
  config?: BookConfig,
): Promise<Environment> {
  const keep = <T extends { stop(): Promise<void> }>(part: T): T => cleanUp.adopt(part, () => part.stop());
  const [postgres, s3] = [keep(await startPostgres()), keep(await startS3())];
  const nats = keep(await startBrokerOf.nats());
  const secrets = writeSecrets(join(s3.directory, 'secrets'));
  const location = {
    target: `s3://${S3_BUCKET}`,
    endpoint: s3.url,
    secrets,
    encrypted: true,
    namespace: 'ns',
    book: 'spot',
  };

  const startBook = async (
    timeline: number,
    stream: number,
    fill?: (directory: string) => Promise<unknown>,
  ): Promise<Book> => {
    const limits = { replicas: 1, maxBytes: 2e9, maxTrades: 0, credentialsFile: undefined, caFile: undefined };
    const target = { url: nats.url, subject: `trades.${stream}`, ...limits };
    const pods = await startPods(
      members,
      { target, eventsSubject: `events.${stream}`, maxOutboxBytes: 1e9, keepBytes: 1e7 },
      fill,
      config && { config },
    );
    const [parts, uid] = [cleanUp.use(new AsyncDisposableStack()), historyOf('uid', timeline)];
    for (const part of [...pods.members, ...prepareBackups(pods, acceleratedClock)]) parts.defer(() => part.stop());
    parts.defer(startBackupPod(pods, uid, targetOf(location), location).kill);
    return {
      pods,
      timeline,
      stream,
      archive: archiveOf(targetOf(location), location, uid),
      stop: () => parts.disposeAsync(),
    };
  };
  let book = await startBook(1, 1);

  const database = `--database=${postgres.url}/postgres?user=sluice`;
  const ingestFlags = (): string[] => [
    database,
    `--stream=${nats.url}`,
    `--events-subject=events.${book.stream}`,
    '--admin-port',
  ];
  const ingest = keep(await startHistory('ingest', ingestFlags));
  const api = keep(
    await startHistory('serve', () => [database, '--allow-anonymous', '--requests-per-second=100000', '--port']),
  );
  await eventually('the history has read the stream', patience, () => read(api, 'positions'));
  return {
    ...{ postgres, nats, ingest, api },
    get book() {
      return book;
    },
    startTimeline: async (fill, { hasNewSubject }) => {
      book = await startBook(book.timeline + 1, book.stream + Number(hasNewSubject), fill);
    },
    command: (name, ...flags) =>
      promisify(execFile)(process.execPath, [programPath('trade-history'), name, database, ...flags]),
  };
}

/** Calls the native history API. Rejects unless the request succeeds. */
export async function read<Body>({ url }: Pick<BrokerServer, 'url'>, path: string, account = 'default'): Promise<Body> {
  const response = await fetch(`${url}/v1/history/${path}`, { headers: { 'sluice-account': account } });
  if (!response.ok) throw new Error(await response.text());
  return (await response.json()) as Body;
}

/** Waits until the history has read the command with this sequence number. */
export async function untilIngested(
  { api }: Pick<Environment, 'api'>,
  command: number,
  limitMs: number = patience.limitMs,
): Promise<void> {
  await eventually(`the history has read command ${command}`, { ...patience, limitMs }, async () => {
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

/** Starts a command of `sluice-history`. The last of the flags takes the port. */
export function startHistory(
  name: string,
  flags: () => readonly string[],
  nodeFlags: readonly string[] = [],
): Promise<BrokerServer> {
  return startHttpServer({
    name,
    command: async (_directory, port) => [
      process.execPath,
      ...nodeFlags,
      programPath('trade-history'),
      name,
      ...flags(),
      `${port}`,
    ],
  });
}
