import { variables } from '@sluice/contract';
import {
  createAdminServer,
  createHealth,
  installShutdown,
  integer,
  listenHost,
  portOption,
  UsageError,
} from '@sluice/kit';
import { systemClock as clock } from '@sluice/runtime/clock';
import { createLogger, createMetrics, createRegistry, type Logger } from '@sluice/runtime/telemetry';
import { type Command, Option } from 'commander';
import { requireHistories } from '../../order-book/backup/histories.ts';
import { archiveOf, type TargetFlags, targetOf } from '../../order-book/backup/location.ts';
import { ArchiveTask } from '../archive/archive-task.ts';
import { type BackupsOptions, BackupsTask } from '../backups/backups-task.ts';
import { historyMetrics } from '../metrics.ts';
import { PositionsTask } from '../positions/positions-task.ts';
import type { Database } from '../store/database.ts';
import { GAP_NAME } from '../store/gaps.ts';
import { StreamTask, streamAt } from '../stream/stream-task.ts';
import { runTask, type Task } from '../task.ts';
import {
  addBucketOptions,
  addDatabaseOptions,
  addRedisOptions,
  addServerOptions,
  type BucketFlags,
  bucketOf,
  type DatabaseFlags,
  endpointOf,
  openDatabase,
  openPositionStore,
  option,
  type ServerFlags,
  toggle,
} from './flags.ts';
import { waitForDatabase } from './wait-for-database.ts';

interface IngestFlags extends DatabaseFlags, ServerFlags, BucketFlags {
  readonly subject: string;
  readonly book?: string;
  readonly backupUid?: string;
  readonly backupEncrypted?: boolean;
  readonly archiveAfterDays: number;
  readonly acceptGap?: readonly string[];
  readonly host: string;
  readonly adminPort?: number;
}

const QUERY_TIMEOUT_MS = 60_000;
const PROGRESS_MS = 10_000;

export function addIngestCommand(program: Command): void {
  const command = program
    .command('ingest')
    .description("Copy an order book's trades and closed orders to the database.");
  addRedisOptions(addDatabaseOptions(command));
  addServerOptions(command, 'stream', 'URL of the NATS or Redis server that the order book publishes to').addOption(
    option('--subject <name>', 'NATS subject or Redis stream key').default('trades'),
  );
  addBucketOptions(command, 'backup', "the order book's backup target")
    .addOption(toggle('--backup-encrypted', 'require the file encryption-key in --backup-secrets'))
    .addOption(option('--book <namespace/name>', 'the OrderBook whose backups are read'))
    .addOption(option('--backup-uid <uid>', 'the backup history to read, if the name has several'));
  addBucketOptions(command, 'archive', 'where to move old rows')
    .addOption(
      option('--archive-after-days <number>', 'age at which rows are archived')
        .default(180)
        .argParser(integer(2, 36_500)),
    )
    .addOption(option('--accept-gap <gap...>', 'continue without missing data, as named by SLUICE_HISTORY_GAP'))
    .addOption(new Option('--host <address>', 'address of the admin port').env(variables.host).default('127.0.0.1'))
    .addOption(portOption('--admin-port', 'port on which to serve metrics and health checks', variables.metricsPort))
    .action(ingest);
}

async function ingest(flags: IngestFlags): Promise<void> {
  const log = createLogger('trade-history', flags.logLevel);
  const database = await openDatabase(flags, log, QUERY_TIMEOUT_MS);
  const tasks = tasksOf(flags, database, log);
  await waitForDatabase(() => database.create().then(() => database.state()), clock, log);
  const [registry, health, stopping] = [createRegistry(), createHealth(), new AbortController()];
  const admin = createAdminServer({ registry, health });
  if (flags.adminPort !== undefined) await admin.listen(flags.adminPort, await listenHost(flags.host));
  const context = { clock, log, metrics: createMetrics(historyMetrics, registry), signal: stopping.signal };
  const running = Promise.all(tasks.map((task) => runTask(task, context)));
  const stopTasks = async (): Promise<void> => {
    stopping.abort();
    await running;
    database.close();
  };
  installShutdown({
    log,
    health,
    steps: [
      { name: 'tasks', run: stopTasks },
      { name: 'admin', run: () => admin.close() },
    ],
  });
  log.info({ tasks: tasks.map(({ name }) => name) }, 'started');
}

function tasksOf(flags: IngestFlags, database: Database, log: Logger): Task[] {
  const { acceptGap: accepted = [], archiveAfterDays: afterDays } = flags;
  const [stream, positions] = [endpointOf(flags, 'stream'), openPositionStore(flags)];
  const [backup, archive] = [bucketOf(flags, 'backup'), bucketOf(flags, 'archive')];
  if (stream === undefined && backup === undefined) throw new UsageError('specify --stream, --backup-target or both');
  if (backup !== undefined && positions === undefined)
    throw new UsageError('--backup-target requires --redis, which holds the positions');
  if (!accepted.every((gap) => GAP_NAME.test(gap)))
    throw new UsageError('--accept-gap must have the form trades:1-500 or commands:1-500');
  return [
    stream && new StreamTask(database, streamAt(stream, flags.subject, clock), accepted),
    backup && new BackupsTask({ database, open: backupsAt(backup, flags), accepted }),
    positions && new PositionsTask(database, positions, clock),
    archive && new ArchiveTask({ database, target: targetOf(archive), clock, log, afterDays }),
    progressTask(database, log),
  ].filter((task) => task !== undefined);
}

function backupsAt(bucket: TargetFlags, flags: IngestFlags): BackupsOptions['open'] {
  const [, namespace, book] = /^([^/]+)\/([^/]+)$/.exec(flags.book ?? '') ?? [];
  if (namespace === undefined || book === undefined)
    throw new UsageError('--backup-target requires --book <namespace/name>');
  const location = { ...bucket, namespace, book, encrypted: flags.backupEncrypted ?? false };
  const target = targetOf(bucket);
  return async (stored) => {
    const wanted = flags.backupUid ?? stored;
    const uids = (await requireHistories(target, location)).map(({ uid }) => uid);
    const [uid, other] = uids.filter((one) => wanted === undefined || one === wanted);
    if (uid === undefined || other !== undefined)
      throw new Error(`Set --backup-uid to a backup history of ${flags.book}: ${uids.join(', ')}.`);
    return archiveOf(target, location, uid);
  };
}

/** Logs the position whenever it has changed, which shows the progress of a rebuild. */
function progressTask(database: Database, log: Logger): Task {
  let logged = '';
  return {
    name: 'progress',
    idleMs: PROGRESS_MS,
    step: async () => {
      const { last_trade: lastTrade, last_command: lastCommand } = await database.state();
      const position = `${lastTrade} ${lastCommand}`;
      if (position !== logged) log.info({ lastTrade, lastCommand }, 'ingested');
      logged = position;
      return false;
    },
  };
}
