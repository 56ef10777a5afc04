import { randomBytes } from 'node:crypto';
import { paddedValue, variables } from '@sluice/contract';
import {
  type CertificateFiles,
  installShutdown,
  openServerCertificate,
  resolveAccess,
  startFaultReporter,
  startTracing,
  trackFaults,
  UsageError,
} from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { connectInCluster, connectKubeconfig } from '@sluice/runtime/kube';
import { createLogger, type Logger } from '@sluice/runtime/telemetry';
import { startActivityReporter } from './activity-reporter.ts';
import { type Identity, identityText } from './core/identity.ts';
import { type CounterService, createCounterService } from './counter-service.ts';
import type { Flags } from './flags.ts';
import { createPostgresRegister } from './gapless/postgres-register.ts';
import { openStore, postgresUrlIn } from './ledger/stores.ts';
import { type ReplicaConfig, readReplicaConfig } from './replica-config.ts';
import { assembleReplica } from './replica-source.ts';
import { startPeers } from './stream/peers.ts';

export interface ReplicaOptions extends Flags {
  readonly version: string;
  readonly configFile: string;
  readonly tls: CertificateFiles | undefined;
}

/** A terminating pod stops listening after this long without a request. */
const LAME_DUCK_MS = 3_000;

/** Starts one of the replicas that share a ledger, which is kept in a Lease or an external store. */
export async function startReplica(options: ReplicaOptions): Promise<void> {
  const { version, host, port, adminPort, podIp, tls } = options;
  const config = await readReplicaConfig(options.configFile);
  // The operator omits `auth` only for a resource with `allowAnonymous: true`.
  const access = resolveAccess(options, { file: { flag: '--config', auth: config.auth ?? 'anonymous' } });
  const { identity, namespace } = identityFromEnvironment();
  const log = createLogger('sequence-counter', options.logLevel ?? 'info');
  const faults = trackFaults(log, systemClock);
  const certificate = tls && (await openServerCertificate({ ...tls, clock: systemClock, log }));
  const cluster =
    options.kubeconfig === undefined ? connectInCluster() : await connectKubeconfig({ path: options.kubeconfig });
  const { client } = cluster;
  const { counters, leaseMs } = config;
  const shared = { client, clock: systemClock, log, namespace, name: config.name };
  const onCompactionCheck = (isOverdue: boolean): void => service.metrics.compactionOverdue.set(isOverdue ? 1 : 0);
  const parts = await assembleReplica(config, {
    ...shared,
    identity,
    random: Math.random,
    // Use random nonces rather than a counter, so that a process never mistakes a write by an earlier process of the
    // same name for its own.
    newNonce: () => paddedValue(randomBytes(8).readBigUInt64BE()),
    openStore: (store) => openStore(store, { log, onCompactionCheck }),
    openRegister: ({ folder, table = '' }, key) =>
      createPostgresRegister({ url: () => postgresUrlIn(folder), table, name: key, counters, log }),
    startPeers: () => startPeers({ ...shared, identity, counters, leaseMs, host, port: options.peerPort, podIp }),
  });
  const { peers } = parts;
  const service: CounterService = createCounterService({
    version,
    log,
    accessLog: options.accessLog,
    tracing: await startTracing('sequence-counter', version, log, systemClock),
    counters,
    defaultCounter: config.defaultCounter,
    source: parts.createSource,
    ...access,
    numbersPerSecondPerSubject: config.numbersPerSecondPerSubject,
    certificate,
    isKeyPublished: peers && (() => peers.published),
  });
  const address = await service.listen(port, host);
  if (adminPort !== undefined) await service.listenAdmin(adminPort, host);
  const shutdown = new AbortController();
  const reports = parts.runReports(service.source, shutdown.signal);
  const issued = async (): Promise<number> =>
    (await service.metrics.numbers.get()).values.reduce((total, { value }) => total + value, 0);
  const activityReport = startActivityReporter({ ...shared, pod: identity.pod, issued });
  installShutdown({
    log,
    health: service.health,
    steps: [
      {
        name: 'ledger migration',
        run: async () => {
          shutdown.abort();
          await reports;
        },
      },
      ...service.stopSteps(LAME_DUCK_MS),
      activityReport,
      startFaultReporter({ ...shared, lease: identity.pod, faults }),
      {
        name: 'cluster',
        run: async () => {
          await parts.close();
          cluster.close();
        },
      },
    ],
  });
  logStartup(log, config, address, identity);
}

function logStartup(log: Logger, config: ReplicaConfig, address: string, identity: Identity): void {
  const { name, ordering, auth } = config;
  log.info({ address, counter: name, ordering, identity: identityText(identity) }, 'started');
  if (auth === undefined)
    log.warn(
      'Authentication is disabled: any client that can reach this service can request numbers. Configure spec.auth.jwt to require tokens.',
    );
}

function identityFromEnvironment(): { identity: Identity; namespace: string } {
  const { podName, podUid: uid, podNamespace } = variables;
  const { [podName]: pod, [uid]: podUid, [podNamespace]: namespace } = process.env;
  if (pod === undefined || podUid === undefined || namespace === undefined) {
    throw new UsageError(`--config requires the environment variables ${podName}, ${uid} and ${podNamespace}.`);
  }
  return { identity: { pod, podUid, processNonce: randomBytes(4).toString('hex') }, namespace };
}
