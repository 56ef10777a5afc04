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
import { archiveOf, requireHistories, type TargetFlags, targetOf } from '@sluice/order-book/backups';
import { systemClock as clock } from '@sluice/runtime/clock';
import { createLogger, createMetrics, createRegistry, type Logger } from '@sluice/runtime/telemetry';
import { type Command, Option } from 'commander';
import { ArchiveTask } from '../archive/archive-task.ts';
import { EventsTask } from '../ingest/events-task.ts';
import { reshard } from '../ingest/rewind.ts';
import { backups, eventStream, tradeStream } from '../ingest/sources.ts';
import { withoutStops } from '../ingest/stops.ts';
import { TradesTask } from '../ingest/trades-task.ts';
import { historyMetrics } from '../metrics.ts';
import { monitorTask } from '../monitor-task.ts';
import { type Database, type Shard, saveState } from '../store/database.ts';
import { GAP_NAME } from '../store/gaps.ts';
import { runTask, type Task } from '../task.ts';
import {
  addBucketOptions,
  addDatabaseOptions,
  addStreamOptions,
  type BucketFlags,
  bucketOf,
  type DatabaseFlags,
  endpointOf,
  MAX_SHARDS,
  openDatabase,
  option,
  type StreamFlags,
  toggle,
} from './flags.ts';
import { waitForDatabase } from './wait-for-database.ts';

interface IngestFlags extends DatabaseFlags, StreamFlags, BucketFlags {
  readonly subject: string;
  readonly eventsSubject?: string;
  readonly shard: string;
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
    .description("Copy an order book's trades, fills and orders to the database.");
  addStreamOptions(addDatabaseOptions(command))
    .addOption(option('--events-subject <name>', 'NATS subject, Redis stream key or Kafka topic of the account events'))
    .addOption(
      option('--subject <name>', 'that of the trades, which are read only without --events-subject').default('trades'),
    )
    .addOption(option('--shard <index/count>', 'store only a share of the symbols, such as 0/2 or 1/2').default('0/1'));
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
  const shard = shardOf(flags.shard);
  const database = await openDatabase(flags, QUERY_TIMEOUT_MS, shard);
  const [registry, health, stopping] = [createRegistry(), createHealth(), new AbortController()];
  const metrics = createMetrics(historyMetrics, registry);
  const tasks = [...tasksOf(flags, database, log), monitorTask(database, clock, metrics, log)];
  await waitForDatabase(() => prepare(database, shard, tasks, log), clock, log);
  const admin = createAdminServer({ registry, health });
  if (flags.adminPort !== undefined) await admin.listen(flags.adminPort, await listenHost(flags.host));
  const running = Promise.all(tasks.map((task) => runTask(task, { clock, log, metrics, signal: stopping.signal })));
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

function shardOf(text: string): Shard {
  const [index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(text)?.slice(1).map(Number) ?? [];
  if (index < count && count <= MAX_SHARDS) return { index, count };
  throw new UsageError(
    `--shard must be <index>/<count>, such as 0/2, with an index from 0 and at most ${MAX_SHARDS} shards`,
  );
}

/** Creates or migrates the tables, and forgets the stops of sources that are no longer configured. */
async function prepare(database: Database, { count }: Shard, tasks: readonly Task[], log: Logger): Promise<void> {
  const progress = setInterval(
    () => log.info('migrating the tables, which takes longer the more rows they have'),
    PROGRESS_MS,
  );
  if (await database.create().finally(() => clearInterval(progress))) await reshard(database, count);
  const isGone = (task: string): boolean => !tasks.some(({ name }) => name === task);
  await database.update((query, state) => saveState(query, state, withoutStops(state, isGone)));
}

function tasksOf(flags: IngestFlags, database: Database, log: Logger): Task[] {
  const { acceptGap: accepted = [], archiveAfterDays: afterDays, eventsSubject } = flags;
  const [stream, backup, archive] = [endpointOf(flags), bucketOf(flags, 'backup'), bucketOf(flags, 'archive')];
  if (stream === undefined && eventsSubject !== undefined) throw new UsageError('--events-subject requires --stream');
  if (stream === undefined && backup === undefined) throw new UsageError('specify --stream, --backup-target or both');
  if (!accepted.every((gap) => GAP_NAME.test(gap)))
    throw new UsageError('--accept-gap must have the form trades:1-500 or commands:1-500');
  const options = { accepted, hasTradeStream: stream !== undefined && eventsSubject === undefined };
  return [
    stream &&
      (eventsSubject === undefined
        ? new TradesTask(database, tradeStream(stream, flags.subject, clock), accepted)
        : new EventsTask(database, eventStream(stream, eventsSubject, clock), options)),
    backup && new EventsTask(database, backups(backupsAt(backup, flags)), options),
    archive && new ArchiveTask({ database, target: targetOf(archive), clock, log, afterDays }),
  ].filter((task) => task !== undefined);
}

function backupsAt(bucket: TargetFlags, flags: IngestFlags): Parameters<typeof backups>[0] {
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
