import { rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { build } from '@sluice/contract';
import {
  AccessLog,
  awaitEndpointRemoval,
  certificateFromOptions,
  installShutdown,
  listenHost,
  resolveAccess,
  runProgram,
  type ShutdownStep,
  startFaultReporter,
  startTracing,
  TokenMarker,
  trackFaults,
  UsageError,
} from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { connectInCluster, type Lease } from '@sluice/runtime/kube';
import { createLogger, type Logger } from '@sluice/runtime/telemetry';
import { runAdmin } from './admin-call.ts';
import { backupFromOptions } from './backup/standalone/flags.ts';
import { admitWithoutBackups } from './backup/standalone/own-history.ts';
import { BackupThread } from './backup/standalone/thread.ts';
import { errors } from './errors.ts';
import { bookCommand, type Flags, historyFromOptions } from './flags.ts';
import { bootstrapMarkerFile } from './log/bootstrap-marker.ts';
import { timelineFile } from './log/timeline-file.ts';
import { inlineMore, keepOptimizedCode } from './matching/tuning.ts';
import { joinMembers } from './members/join.ts';
import { VolumeFile } from './members/volume-file.ts';
import { pageMode } from './page/routes.ts';
import { publishFromOptions } from './publishing/flags.ts';
import { type BookService, startBook } from './service/book-service.ts';
import { DataGuard } from './service/data-guard.ts';
import { watchDirectory } from './service/directory-watch.ts';
import { startLeaderLease } from './service/leader-lease.ts';
import { followLeaseTimeline } from './service/lease-timeline.ts';
import { podAdmission } from './service/pod-admission.ts';
import { type BookConfig, readSymbols } from './service/symbols.ts';

const version = process.env.APP_VERSION ?? build.release;

async function main(): Promise<void> {
  const [word, ...args] = process.argv.slice(2);
  if (word === 'admin') {
    process.exitCode = await runAdmin(args, version, (text) => process.stdout.write(text));
    return;
  }
  inlineMore();
  keepOptimizedCode();
  const flags = bookCommand(version).parse().opts<Flags>();
  const config = await readSymbols(flags.symbols);
  // The operator omits `auth` only for a resource with `allowAnonymous: true`.
  const isOperated = flags.lease !== undefined;
  const file = { flag: '--symbols', auth: config.auth ?? (isOperated ? 'anonymous' : undefined) } as const;
  const marker = isOperated ? undefined : new TokenMarker(join(flags.data, 'tokens-required'));
  const access = resolveAccess(flags, { file, whyExplicit: marker?.whyExplicit });
  const { auth } = access;
  if (auth === undefined && flags.apiKeySecret !== undefined)
    throw new UsageError('--api-key-secret requires authentication: set --auth-issuer and --auth-audience');
  const [publish, history, backup] = [publishFromOptions(flags), historyFromOptions(flags), backupFromOptions(flags)];
  const log = createLogger('order-book', flags.logLevel);
  const faults = trackFaults(log, systemClock, [errors.stopping.code, errors.fenced.code, errors.memberBehind.code]);
  const directory = resolve(flags.data);
  // Exit immediately on a signal until the service is up, because there is nothing to shut down gracefully yet. The
  // handler is needed because PID 1 in a container ignores SIGTERM by default.
  const end = (): void => process.exit(0);
  process.once('SIGTERM', end);
  const { leaseTimeline, onLeaderLease } = followLeaseTimeline(new VolumeFile(timelineFile(directory)), log);
  const pod = inPod(flags, onLeaderLease, log);
  const members = pod === undefined || flags.logSocket === undefined ? undefined : joinMembers(pod);
  // An order book with a file journal has no backups to check, and its data is its own from its first command.
  if (pod !== undefined && members === undefined) await rm(bootstrapMarkerFile(directory), { force: true });
  const guard =
    pod && (await DataGuard.start({ ...pod, admission: podAdmission(directory), hasOwnLog: members?.hasOwnLog }));
  const isStandalone = pod === undefined && flags.logSocket === undefined;
  const page = pageMode(flags.webPage, { host: flags.host, isStandalone });
  const tracing = await startTracing('order-book', version, log, systemClock);
  const { logLevel, allowMissingBackups = false } = flags;
  const thread =
    backup && new BackupThread({ location: backup, directory, logLevel, allowMissingBackups }, systemClock);
  const service = await startBook({
    version,
    clock: systemClock,
    log,
    accessLog: flags.accessLog === true ? new AccessLog(log, systemClock) : undefined,
    tracing,
    config,
    store: { directory, snapshotEvery: flags.snapshotEvery },
    member: flags.logSocket === undefined ? undefined : { logSocket: flags.logSocket, ...members },
    leaseTimeline,
    admit: async (store) => {
      await guard?.admit(store);
      await thread?.admit(store.exchange);
      if (isStandalone && thread === undefined) await admitWithoutBackups(directory, allowMissingBackups);
    },
    archived: thread?.archived,
    host: await listenHost(flags.host),
    port: flags.port,
    adminPort: flags.adminPort,
    adminSocket: flags.adminSocket,
    binary: flags.binaryPort === undefined ? undefined : { port: flags.binaryPort },
    publish,
    history,
    maxPending: flags.maxPending,
    maxOpenOrders: flags.maxOpenOrders,
    ...access,
    apiKeySecret: flags.apiKeySecret,
    publicMarketData: flags.publicMarketData,
    page,
    tls: certificateFromOptions(flags),
  });
  marker?.record(access);
  process.off('SIGTERM', end);
  const steps = [...service.stopSteps];
  const stopBeforeStore = (step: ShutdownStep): void => {
    const index = steps.findIndex(({ name }) => name === 'store');
    steps.splice(index, 0, step);
  };
  // Exit without a graceful shutdown, which would write a snapshot to whatever directory is now at the path.
  const exit = (error: Error): void => void runProgram(() => Promise.reject(error));
  if (pod === undefined) stopBeforeStore(watchDirectory(systemClock, service.store, exit));
  // The last snapshot lets the store discard the journal, so the rest of it is archived first.
  if (thread !== undefined) stopBeforeStore(thread.start(service.store.exchange, exit));
  if (members !== undefined) steps.push(members.stopStep);
  if (pod !== undefined) {
    const beforeReport = (lease: Lease): void => {
      exitOn(guard?.checkLate(lease), log);
      pod.onLeaderLease(lease);
    };
    const lease = startLeaderLease(service, { ...pod, beforeReport, fence: members?.gate.fence });
    steps.unshift({ name: 'leave the Services', run: () => leaveServices(service) });
    const faultReport = startFaultReporter({ ...pod, lease: members === undefined ? pod.lease : pod.pod, faults });
    steps.push(faultReport, lease, { name: 'cluster', run: () => pod.close() });
  }
  if (tracing !== undefined) steps.push(tracing.stopStep);
  installShutdown({ log, health: service.health, steps });
  if (pod === undefined) process.stdout.write(startupBanner(service, directory, config, auth?.jwt, page !== 'off'));
  else logStartup(log, service);
}

/** Keeps serving until no Service routes to this pod. The leader Service does so until another member is the leader. */
async function leaveServices({ store, health }: BookService): Promise<void> {
  const isAlone = (store.member?.others.length ?? 0) === 0;
  if (!isAlone) await store.handOver?.();
  await awaitEndpointRemoval(systemClock, health, isAlone ? 1_000 : 3_000, isAlone).run();
}

/** Takes the place of the banner in a pod, where a log collector expects JSON. */
function logStartup(log: Logger, { address, store: { exchange } }: BookService): void {
  const fields = { version, address, sequence: String(exchange.sequence), openOrders: exchange.orders.open };
  log.info(fields, 'started');
}

/**
 * Exits immediately if there is an error. A graceful shutdown would overwrite the Lease that the next startup checks
 * the volume against.
 */
function exitOn(error: Error | undefined, log: Logger): void {
  if (error === undefined) return;
  log.error({ err: error }, 'refusing to serve');
  process.exit(1);
}

/** Returns this pod's identity, Kubernetes client and Lease settings, or undefined outside a cluster. */
function inPod(
  { lease, namespace, pod, keys: keysFolder, membersDomain: domain, region = '' }: Flags,
  onLeaderLease: (lease: Lease) => void,
  log: Logger,
) {
  if (lease === undefined) return undefined;
  if (namespace === undefined || pod === undefined) throw new UsageError('--lease requires --namespace and --pod');
  const { client, close } = connectInCluster({ userAgent: `sluice-orderbook/${version}` });
  return {
    client,
    close,
    clock: systemClock,
    log,
    version,
    namespace,
    pod,
    identity: pod,
    lease,
    keysFolder,
    domain,
    region,
    onLeaderLease,
  };
}

function startupBanner(
  { address, adminPort, binaryPort, adminSocket, store }: BookService,
  directory: string,
  { symbols }: BookConfig,
  jwt: { issuer: string; audience: string } | undefined,
  hasPage: boolean,
): string {
  const [first] = symbols;
  if (first === undefined) throw new UsageError('the symbols file must list at least one symbol');
  const { exchange } = store;
  const market = exchange.markets.get(first.name);
  const order = {
    symbol: first.name,
    side: 'buy',
    price: market?.tick.format(10_000),
    quantity: market?.lot.format(10),
  };
  const tokens =
    jwt === undefined
      ? 'not required: any client that can reach this address can trade (set --auth-issuer to require tokens)'
      : `required, from issuer ${jwt.issuer} for audience ${jwt.audience}`;
  const administration =
    adminSocket === undefined
      ? ''
      : `  admin     curl -s --unix-socket ${adminSocket} -X PUT http://localhost/v1/symbols/${first.name}/phase -H 'content-type: application/json' -d '{"phase":"halted"}'\n`;
  const streams = address.replace('http', 'ws');
  return `sluice-orderbook ${version}
${hasPage ? `  page      ${address}/\n` : ''}  place     curl -s ${address}/v1/orders -H 'content-type: application/json' -d '${JSON.stringify(order)}'
  depth     curl -s '${address}/v1/depth?symbol=${first.name}'
  watch     npx sluice-orderbook watch --symbol ${first.name} --url ${address}
  clients   Binance-compatible: ${address}/api/v3 and ${streams}/ws
            Coinbase-compatible: ${address} and ${streams}/feed
  API       ${address}/openapi.json
  symbols   ${symbols.map(({ name, tickSize, lotSize }) => `${name} (tick ${tickSize}, lot ${lotSize})`).join(', ')}
  data      ${directory}: ${exchange.orders.open} open orders, last command sequence ${exchange.sequence};
            every order is written to disk before it is acknowledged
  tokens    ${tokens}
${administration}${binaryPort === undefined ? '' : `  binary    port ${binaryPort}\n`}${adminPort === undefined ? '' : `  metrics   port ${adminPort}, /metrics /healthz /readyz\n`}`;
}

await runProgram(main);
