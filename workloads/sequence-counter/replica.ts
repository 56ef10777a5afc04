import { randomBytes } from 'node:crypto';
import { hasHolder, paddedValue, variables } from '@sluice/contract';
import { type CertificateFiles, installShutdown, openServerCertificate, UsageError } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { connectInCluster, connectKubeconfig } from '@sluice/runtime/kube';
import { createLogger, type Logger } from '@sluice/runtime/telemetry';
import { Allocator, type AllocatorOptions, type Ordering } from './core/allocator.ts';
import { type Identity, identityText } from './core/identity.ts';
import { limitsForOutage, type PoolLimits } from './core/pool.ts';
import { createCounterService } from './counter-service.ts';
import { createGaplessSource } from './gapless-source.ts';
import { createLeaseLedger } from './ledger/lease-ledger.ts';
import { keepTending, MovableLedger } from './ledger/movable-ledger.ts';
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
  /** Where the other replicas reach this one. */
  readonly podIp: string;
  readonly logLevel?: string;
  readonly tls: CertificateFiles | undefined;
}

/** Within this time the Service stops sending requests to a pod that is not ready any more. */
const LAME_DUCK_MS = 3_000;

/** One of several processes that share a ledger in a Lease. */
export async function startReplica(options: ReplicaOptions): Promise<void> {
  const { version, host, port, adminPort, podIp, tls } = options;
  const config = await readReplicaConfig(options.configFile);
  const { identity, namespace } = whoAmI();
  const log = createLogger('sequence-counter', options.logLevel ?? 'info');
  const certificate = tls && (await openServerCertificate({ ...tls, clock: systemClock, log }));
  const cluster =
    options.kubeconfig === undefined ? connectInCluster() : await connectKubeconfig({ path: options.kubeconfig });
  const { client } = cluster;
  const timeoutMs = Math.max(config.leaseMs / 3, 1_000);
  const shared = { client, clock: systemClock, log, namespace, name: config.name };
  const witness = createWitness({ client, log, namespace, name: config.name, pod: identity.pod, timeoutMs });
  const home = createLeaseLedger({ ...shared, witness, timeoutMs });
  const { store, counters, ordering, leaseMs } = config;
  const movable =
    store && new MovableLedger({ clock: systemClock, home, away: openStore(store), place: store.place, witness });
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
      // Who gave out a number, and when, is asked years later.
      onBlock: (counter, { first, count }, epoch) =>
        log.info({ counter, first: String(first), count, epoch: String(epoch) }, 'numbers reserved'),
      ...(peers !== undefined && { endpoint: peers.endpoint }),
    });
    return createSharedSource(
      { ...shared, allocator, ledger: movable ?? home, storeTimeoutMs: timeoutMs, peers },
      telemetry,
    );
  };
  const service = createCounterService({
    version,
    log,
    counters,
    source,
    auth: config.auth,
    numbersPerSecondPerSubject: config.numbersPerSecondPerSubject,
    certificate,
    isKnown: peers && (() => peers.published),
  });
  const address = await service.listen(port, host);
  if (adminPort !== undefined) await service.listenAdmin(adminPort, host);
  const over = new AbortController();
  const trouble = (): string | undefined => service.source.view().trouble;
  const tending =
    movable && keepTending({ clock: systemClock, random: Math.random, ledger: movable, witness, trouble }, over.signal);
  installShutdown({
    log,
    health: service.health,
    steps: [
      {
        name: 'moves',
        run: async () => {
          over.abort();
          await tending;
        },
      },
      ...service.stopSteps(LAME_DUCK_MS),
      {
        name: 'cluster',
        run: async () => {
          await movable?.close();
          cluster.close();
        },
      },
    ],
  });
  announce(log, config, address, identity);
}

function announce(log: Logger, config: ReplicaConfig, address: string, identity: Identity): void {
  const { name, ordering, auth } = config;
  log.info({ address, counter: name, ordering, identity: identityText(identity) }, 'started');
  if (auth === undefined) log.warn('no token is asked: whoever reaches this service may take numbers (spec.auth)');
}

/** What the orders have in common that reserve blocks. */
type BlockConfig = ReplicaConfig & { readonly ordering: Ordering };

function allocatorOptions(config: BlockConfig, identity: Identity): AllocatorOptions {
  const { ordering, counters, leaseMs } = config;
  return {
    ordering,
    identity,
    counters,
    leaseMs,
    pool: poolLimits(config),
    // Random and not counted: a process must not know again what an earlier one of the same name wrote.
    newNonce: () => paddedValue(randomBytes(8).readBigUInt64BE()),
  };
}

/** Unique keeps numbers for the outage that the user wants to outlive. */
function poolLimits({ ordering, outageBudgetSeconds }: BlockConfig): PoolLimits {
  if (ordering !== 'Unique') return { horizonSeconds: 60, smallestBlock: 100, largestBlock: 1_000_000 };
  return limitsForOutage(outageBudgetSeconds);
}

function whoAmI(): { identity: Identity; namespace: string } {
  const { podName, podUid: uid, podNamespace } = variables;
  const { [podName]: pod, [uid]: podUid, [podNamespace]: namespace } = process.env;
  if (pod === undefined || podUid === undefined || namespace === undefined) {
    throw new UsageError(`--config needs ${podName}, ${uid} and ${podNamespace} in the environment`);
  }
  return { identity: { pod, podUid, processNonce: randomBytes(4).toString('hex') }, namespace };
}
