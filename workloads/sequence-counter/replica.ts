import { randomBytes } from 'node:crypto';
import { hasHolder, paddedValue, variables } from '@sluice/contract';
import {
  type CertificateFiles,
  installShutdown,
  openServerCertificate,
  startFaultReporter,
  startTracing,
  trackFaults,
  UsageError,
} from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { connectInCluster, connectKubeconfig } from '@sluice/runtime/kube';
import { createLogger, type Logger } from '@sluice/runtime/telemetry';
import { startActivityReporter } from './activity-reporter.ts';
import { Allocator, type AllocatorOptions, type Ordering } from './core/allocator.ts';
import { type Identity, identityText } from './core/identity.ts';
import { limitsForOutage, type PoolLimits } from './core/pool.ts';
import { createCounterService } from './counter-service.ts';
import { createGaplessSource } from './gapless-source.ts';
import { createLeaseLedger } from './ledger/lease-ledger.ts';
import { MovableLedger, runMigrationLoop } from './ledger/movable-ledger.ts';
import { openRegister, openStore } from './ledger/stores.ts';
import { createWitness } from './ledger/witness.ts';
import type { NumberSource, SourceTelemetry } from './number-source.ts';
import { type ReplicaConfig, readReplicaConfig } from './replica-config.ts';
import { createSharedSource } from './shared-source.ts';
import { startPeers } from './stream/peers.ts';

export interface ReplicaOptions {
  readonly version: string;
  readonly configFile: string;
  readonly kubeconfig?: string;
  readonly host: string;
  readonly port: number;
  readonly adminPort?: number;
  readonly peerPort: number;
  /** The IP address at which other replicas reach this one. */
  readonly podIp: string;
  readonly logLevel?: string;
  readonly accessLog?: boolean;
  readonly tls: CertificateFiles | undefined;
}

/** A terminating pod stops listening after this long without a request. */
const LAME_DUCK_MS = 3_000;

/** Starts one of the replicas that share a ledger, which is kept in a Lease or an external store. */
export async function startReplica(options: ReplicaOptions): Promise<void> {
  const { version, host, port, adminPort, podIp, tls } = options;
  const config = await readReplicaConfig(options.configFile);
  const { identity, namespace } = identityFromEnvironment();
  const log = createLogger('sequence-counter', options.logLevel ?? 'info');
  const faults = trackFaults(log, systemClock);
  const certificate = tls && (await openServerCertificate({ ...tls, clock: systemClock, log }));
  const cluster =
    options.kubeconfig === undefined ? connectInCluster() : await connectKubeconfig({ path: options.kubeconfig });
  const { client } = cluster;
  const timeoutMs = Math.max(config.leaseMs / 3, 1_000);
  const shared = { client, clock: systemClock, log, namespace, name: config.name };
  const witness = createWitness({ client, log, namespace, name: config.name, pod: identity.pod, timeoutMs });
  const home = createLeaseLedger({ ...shared, witness, timeoutMs });
  const { store, counters, ordering, leaseMs } = config;
  const onCompactionCheck = (isOverdue: boolean): void => service.metrics.compactionOverdue.set(isOverdue ? 1 : 0);
  const movable =
    store &&
    new MovableLedger({
      clock: systemClock,
      home,
      away: openStore(store, { log, onCompactionCheck }),
      place: store.place,
    });
  const peers = hasHolder(ordering)
    ? await startPeers({ ...shared, identity, counters, leaseMs, host, port: options.peerPort, podIp })
    : undefined;
  const source = (telemetry: SourceTelemetry): NumberSource => {
    if (ordering === 'Gapless') {
      const register = openRegister(store, counters);
      return createGaplessSource({ ...shared, counters, register, readFloor: home.readFloor, witness }, telemetry);
    }
    const allocator = new Allocator({
      ...allocatorOptions({ ...config, ordering }, identity),
      // Log each block for audits, which may ask years later which replica issued a number and when.
      onBlock: (counter, { first, count }, epoch) =>
        log.info({ counter, first: String(first), count, epoch: String(epoch) }, 'numbers reserved'),
      ...(peers !== undefined && { endpoint: peers.endpoint }),
    });
    return createSharedSource(
      { ...shared, allocator, ledger: movable ?? home, witness, storeTimeoutMs: timeoutMs, peers },
      telemetry,
    );
  };
  const service = createCounterService({
    version,
    log,
    accessLog: options.accessLog,
    tracing: await startTracing('sequence-counter', version, log, systemClock),
    counters,
    source,
    auth: config.auth,
    numbersPerSecondPerSubject: config.numbersPerSecondPerSubject,
    certificate,
    isKeyPublished: peers && (() => peers.published),
  });
  const address = await service.listen(port, host);
  if (adminPort !== undefined) await service.listenAdmin(adminPort, host);
  const shutdown = new AbortController();
  const refusalReason = (): string | undefined => service.source.view().refusalReason;
  const migrationLoop =
    movable &&
    runMigrationLoop(
      { clock: systemClock, random: Math.random, ledger: movable, witness, refusalReason },
      shutdown.signal,
    );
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
          await migrationLoop;
        },
      },
      ...service.stopSteps(LAME_DUCK_MS),
      activityReport,
      startFaultReporter({ ...shared, lease: identity.pod, faults }),
      {
        name: 'cluster',
        run: async () => {
          await movable?.close();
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

/** The configuration of a replica whose ordering reserves blocks, which is every ordering except `Gapless`. */
type BlockConfig = ReplicaConfig & { readonly ordering: Ordering };

function allocatorOptions(config: BlockConfig, identity: Identity): AllocatorOptions {
  const { ordering, counters, leaseMs } = config;
  return {
    ordering,
    identity,
    counters,
    leaseMs,
    pool: poolLimits(config),
    // Use random nonces rather than a counter, so that a process never mistakes a write by an earlier process of the
    // same name for its own.
    newNonce: () => paddedValue(randomBytes(8).readBigUInt64BE()),
  };
}

/** Returns the block size limits. `Unique` reserves enough numbers to last for the configured outage budget. */
function poolLimits({ ordering, outageBudgetSeconds }: BlockConfig): PoolLimits {
  if (ordering !== 'Unique') return { horizonSeconds: 60, smallestBlock: 100, largestBlock: 1_000_000 };
  return limitsForOutage(outageBudgetSeconds);
}

function identityFromEnvironment(): { identity: Identity; namespace: string } {
  const { podName, podUid: uid, podNamespace } = variables;
  const { [podName]: pod, [uid]: podUid, [podNamespace]: namespace } = process.env;
  if (pod === undefined || podUid === undefined || namespace === undefined) {
    throw new UsageError(`--config requires the environment variables ${podName}, ${uid} and ${podNamespace}.`);
  }
  return { identity: { pod, podUid, processNonce: randomBytes(4).toString('hex') }, namespace };
}
