import {
  type AccessFlags,
  AccessLog,
  type AuthConfig,
  accessLogOption,
  addAuthOptions,
  addListenOptions,
  addTlsOptions,
  certificateFromOptions,
  closeService,
  createAdminServer,
  createHealth,
  createTokenVerifier,
  installShutdown,
  integer,
  listenHost,
  openServerCertificate,
  parseAuthFile,
  readTextFile,
  resolveAccess,
  UsageError,
  withScheme,
} from '@sluice/kit';
import { isMarketData } from '@sluice/order-book/api';
import { systemClock as clock } from '@sluice/runtime/clock';
import { createLogger, createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import type { Command } from 'commander';
import { createApp } from '../api/app.ts';
import { historyMetrics } from '../metrics.ts';
import { monitorTask } from '../monitor-task.ts';
import { readStatus } from '../store/status.ts';
import { runTask } from '../task.ts';
import { addBookTokenOptions, type BookTokenFlags, bookIssuerOf } from './book-tokens.ts';
import { addDatabaseOptions, type DatabaseFlags, openDatabase, option, toggle } from './flags.ts';
import { waitForDatabase } from './wait-for-database.ts';

interface ServeFlags extends AccessFlags, DatabaseFlags, BookTokenFlags {
  readonly port: number;
  readonly adminPort?: number;
  readonly authFile?: string;
  readonly publicMarketData?: boolean;
  readonly tlsCert?: string;
  readonly accessLog?: boolean;
  readonly requestsPerSecond: number;
}

const QUERY_TIMEOUT_MS = 10_000;

export function addServeCommand(program: Command, version: string): void {
  const command = program.command('serve').description('Serve the history over HTTP. This command only reads.');
  addTlsOptions(addListenOptions(addDatabaseOptions(command)));
  addBookTokenOptions(addAuthOptions(command, 'SLUICE_HISTORY_ALLOW_ANONYMOUS'))
    .addOption(option('--auth-file <file>', "YAML or JSON file with the OrderBook's spec.auth"))
    .addOption(toggle('--public-market-data', 'serve trades, candles and tickers without a token'))
    .addOption(
      option('--requests-per-second <number>', 'rate limit for each caller')
        .default(100)
        .argParser(integer(1, 1_000_000)),
    )
    .addOption(accessLogOption())
    .action((flags: ServeFlags) => serve(flags, version));
}

async function serve(flags: ServeFlags, version: string): Promise<void> {
  const { port, adminPort, requestsPerSecond } = flags;
  const log = createLogger('trade-history', flags.logLevel);
  const [registry, health, host] = [createRegistry(), createHealth(), await listenHost(flags.host)];
  const file = { flag: '--auth-file', auth: await readAuthFile(flags) };
  const { auth: config, hosts } = resolveAccess(flags, { file, whyExplicit: 'the order book may require tokens' });
  const also = await bookIssuerOf(flags);
  const tls = certificateFromOptions(flags);
  const database = await openDatabase(flags, QUERY_TIMEOUT_MS);
  const anonymousDatabase = await openDatabase(flags, QUERY_TIMEOUT_MS);
  const certificate = tls && (await openServerCertificate({ ...tls, clock, log }));
  await waitForDatabase(() => readStatus(database.query), clock, log);
  const auth = config && createTokenVerifier({ config: config.jwt, also, registry });
  const accessLog = flags.accessLog ? new AccessLog(log, clock) : undefined;
  const [metrics, stopping] = [createMetrics(historyMetrics, registry), new AbortController()];
  const monitoring = runTask(monitorTask(database, clock, metrics), { clock, log, metrics, signal: stopping.signal });
  const admitsWithoutToken = flags.publicMarketData ? isMarketData : undefined;
  const service = { version, log, accessLog, registry, health, auth, hosts, admitsWithoutToken, certificate };
  const app = createApp({ ...service, clock, database, anonymousDatabase, requestsPerSecond });
  const address = withScheme(await app.listen({ port, host }), certificate);
  const admin = createAdminServer({ registry, health, hosts });
  if (adminPort !== undefined) await admin.listen(adminPort, host);
  const release = async (): Promise<void> => {
    stopping.abort();
    await monitoring;
    for (const resource of [auth, certificate, database, anonymousDatabase, admin]) await resource?.close();
  };
  installShutdown({
    log,
    health,
    steps: [
      { name: 'service', run: () => closeService(app) },
      { name: 'connections', run: release },
    ],
  });
  log.info({ version, address }, 'started');
}

async function readAuthFile(flags: ServeFlags): Promise<AuthConfig | undefined> {
  if (flags.authFile === undefined) return undefined;
  const text = await readTextFile(flags.authFile);
  try {
    return parseAuthFile(text);
  } catch (error) {
    throw new UsageError(`--auth-file ${flags.authFile}: ${(error as Error).message}`);
  }
}
