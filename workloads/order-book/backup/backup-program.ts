import { backupVariables, bookVariables, build, METRICS_PORT, PEER_PORT, variables } from '@sluice/contract';
import {
  createAdminServer,
  createCommand,
  createHealth,
  createProcessKey,
  installShutdown,
  integer,
  listenHost,
  logLevelOption,
  openLog,
  openRenewal,
  option,
  portOption,
} from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { connectInCluster } from '@sluice/runtime/kube';
import { createLogger, createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import type { Command, Option } from 'commander';
import { Cron } from 'croner';
import { sendRenewal } from '../members/renewal.ts';
import { runBackupProgram } from './cli/failure.ts';
import { addLocation } from './cli/options.ts';
import { type RecoverFlags, runRecover } from './cli/recover-command.ts';
import { runStandby, type StandbyFlags } from './cli/standby-command.ts';
import { historyJson, snapshotTable } from './cli/tables.ts';
import { requireHistories } from './histories.ts';
import { archiveOf, type LocationFlags, targetOf } from './location.ts';
import { backupMetrics } from './metrics.ts';
import { BackupService } from './service/backup-service.ts';
import { BookLeases } from './service/book-leases.ts';

const version = process.env.APP_VERSION ?? build.release;
const userAgent = `sluice-orderbook-backup/${version}`;
const DAY_MS = 86_400_000;

interface RunFlags extends LocationFlags {
  uid: string;
  pod: string;
  schedule: string;
  retentionDays: number;
  verify: string;
  host: string;
  adminPort: number;
  logLevel: string;
}

const podOption = (): Option => option('--pod <name>', 'name of this pod', variables.podName).makeOptionMandatory();
const dataOption = (): Option =>
  option('--data <folder>', 'data directory of the order book', variables.data).makeOptionMandatory();
const recoveryIdOption = (): Option =>
  option('--recovery-id <id>', 'identifies this restore across repeated runs', backupVariables.recoveryId);
const resultOption = (): Option =>
  option('--result <file>', 'file to which the result is written as JSON', backupVariables.recoveryResult);

async function run(flags: RunFlags): Promise<void> {
  const { book, namespace, uid, pod, schedule, retentionDays, verify, host, adminPort } = flags;
  const log = createLogger('order-book-backup', flags.logLevel);
  const clock = systemClock;
  const key = createProcessKey(pod);
  const { client, close } = connectInCluster({ userAgent });
  const registry = createRegistry();
  const health = createHealth();
  const admin = createAdminServer({ registry, health });
  await admin.listen(adminPort, await listenHost(host));
  const cron = new Cron(schedule, { timezone: 'UTC', paused: true });
  const addressOf = (member: string) => ({ host: `${member}.${book}-members.${namespace}.svc`, port: PEER_PORT });
  const keysFor = (pins: ReadonlySet<string>) => ({ ...key, isPeer: (pin: string) => pins.has(pin) });
  const service = BackupService.start({
    clock,
    log,
    archive: archiveOf(targetOf(flags), flags, uid),
    retentionMs: retentionDays * DAY_MS,
    verifies: verify === 'true',
    leases: new BookLeases({ client, clock, namespace, book, pod, pin: key.pin }),
    connect: (member, entry, pins) => openLog(keysFor(pins), addressOf(member), entry),
    openRenewal: (member, pins) => openRenewal(keysFor(pins), addressOf(member)).then(sendRenewal),
    dueAfter: (timeMs) => cron.nextRun(new Date(timeMs))?.getTime() ?? Number.POSITIVE_INFINITY,
    metrics: createMetrics(backupMetrics, registry),
  });
  health.addReadiness('backups', () => service.readinessProblem);
  const steps = [service.stopStep, { name: 'cluster', run: close }, { name: 'admin', run: () => admin.close() }];
  installShutdown({ log, health, steps });
}

async function list(flags: LocationFlags & { json?: boolean }): Promise<void> {
  const histories = await requireHistories(targetOf(flags), flags);
  const [{ uid, contents }, ...older] = histories;
  console.log(flags.json ? historyJson(histories) : snapshotTable(contents));
  if (flags.json || older.length === 0) return;
  console.error(
    `Showing the backup history with UID ${uid}. To show an older history, set --uid to one of: ${older.map((other) => other.uid).join(', ')}`,
  );
}

async function main(): Promise<void> {
  const program = createCommand('sluice-orderbook-backup', 'Backs up and restores an order book.', version);
  const command = (name: string, about: string): Command => addLocation(program.command(name).description(about), true);
  command('run', 'Continuously backs up an order book in this cluster.')
    .addOption(podOption())
    .addOption(
      option(
        '--schedule <cron>',
        'cron schedule for snapshots, in UTC',
        backupVariables.schedule,
      ).makeOptionMandatory(),
    )
    .addOption(
      option('--retention-days <days>', 'length of the recovery window, in days', backupVariables.retentionDays)
        .default(30)
        .argParser(integer(1, 3_650)),
    )
    .addOption(
      option('--verify <yes>', 'verify each snapshot by restoring it and comparing the result', backupVariables.verify)
        .choices(['true', 'false'])
        .default('true'),
    )
    .addOption(option('--host <address>', 'address to listen on', variables.host).default('127.0.0.1'))
    .addOption(
      portOption('--admin-port', 'port of the metrics and health endpoints', variables.metricsPort, METRICS_PORT),
    )
    .addOption(logLevelOption('info'))
    .action(run);
  command('recover', 'Creates the data directory of a new order book from backups.')
    .addOption(podOption())
    .addOption(dataOption())
    .addOption(
      option(
        '--to-sequence <number>',
        'sequence number of the last command to restore',
        backupVariables.toSequence,
      ).argParser(integer(1, Number.MAX_SAFE_INTEGER)),
    )
    .addOption(option('--to-time <time>', 'time to restore to, in RFC 3339 format', backupVariables.toTime))
    .addOption(
      option('--replaces <uid>', 'history whose order and trade IDs must not be reused', backupVariables.replaces),
    )
    .addOption(
      option(
        '--ignored-history <uid>',
        'fail if any but this history has continued the restored one',
        backupVariables.ignoredHistory,
      ),
    )
    .addOption(option('--requires-stop', 'fail if the restored history is still written', backupVariables.requiresStop))
    .addOption(recoveryIdOption())
    .addOption(resultOption())
    .action(async (flags: RecoverFlags) => console.log(await runRecover(flags)));
  command('standby', 'Follows backups until a promotion, then fences them and creates the data directory.')
    .addOption(dataOption())
    .addOption(option('--pod-namespace <name>', 'namespace of this pod', variables.podNamespace).makeOptionMandatory())
    .addOption(option('--lease <name>', 'leader Lease of the standby', bookVariables.lease).makeOptionMandatory())
    .addOption(recoveryIdOption().makeOptionMandatory())
    .addOption(resultOption())
    .addOption(logLevelOption('info'))
    .action((flags: StandbyFlags) => runStandby(flags, userAgent));
  command('list', 'Lists the snapshots, and the last command that each can restore.')
    .option('--json', 'print every history and its range as JSON')
    .action(list);
  await program.parseAsync();
}

await runBackupProgram(main);
