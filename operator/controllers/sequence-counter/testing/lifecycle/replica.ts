import type { CounterSettings, StoreSettings } from '@sluice/contract';
import type { KubeClient, Pod } from '@sluice/runtime';
import { type Clock, pause, type Random } from '@sluice/runtime/clock';
import { createMetrics, type Logger } from '@sluice/runtime/telemetry';
import { Registry } from 'prom-client';
import { counterMetrics } from '../../../../../workloads/sequence-counter/metrics.ts';
import type { NumberSource } from '../../../../../workloads/sequence-counter/number-source.ts';
import { counterConfigOf, type ReplicaConfig } from '../../../../../workloads/sequence-counter/replica-config.ts';
import { assembleReplica } from '../../../../../workloads/sequence-counter/replica-source.ts';
import { Database } from './database.ts';
import type { PeerNetwork } from './peer-network.ts';
import { Process } from './process.ts';

/** What the processes of a simulation share. */
export interface Surroundings {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** A client without latency or faults. */
  readonly client: KubeClient;
  readonly network: PeerNetwork;
  readonly isApiServerDown: boolean;
  /** Errors that would end a process. */
  readonly failures: string[];
  database(secretName: string): Database;
  /** Returns a number that no earlier call has returned. */
  nextId(): number;
}

const LAME_DUCK_MS = 500;
const DRAIN_POLL_MS = 50;

/** One process of the real replica code, without its HTTP server. */
export class Replica {
  readonly name: string;
  readonly config: ReplicaConfig;
  readonly process: Process;
  isStopping = false;
  private readonly world: Surroundings;
  private readonly pod: Pod;
  private readonly shutdown = new AbortController();
  /** Fails the requests in flight. */
  private readonly connections = new Set<(error: Error) => void>();
  private source: NumberSource | undefined;
  private reports: Promise<void> | undefined;
  private hasStarted = false;

  constructor(world: Surroundings, pod: Pod, settings: CounterSettings) {
    this.world = world;
    this.pod = pod;
    this.name = `${pod.metadata.name}.${world.nextId()}`;
    this.process = new Process(world.clock, world.random);
    this.config = {
      ...settings,
      counters: settings.counters.map(counterConfigOf),
      leaseMs: settings.leaseDurationSeconds * 1_000,
      auth: undefined,
      numbersPerSecondPerSubject: undefined,
      store: settings.store,
    };
    this.start().catch((error: Error) => world.failures.push(`${this.name} cannot start: ${error.message}`));
  }

  /** The result of the readiness probe. */
  get isReady(): boolean {
    this.hasStarted ||= this.source?.hasReadLedger === true && this.source.isConnecting !== true;
    return this.hasStarted && !this.isStopping && !this.process.hasExited;
  }

  get isChangingOrdering(): boolean {
    return this.source?.isChangingOrdering === true;
  }

  /** Handles a request. Rejects if the process exits before it has responded. */
  serve<T>(handle: (source: NumberSource) => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.source === undefined) throw new Error('connect ECONNREFUSED');
      this.connections.add(reject);
      handle(this.source)
        .then(resolve, reject)
        .finally(() => this.connections.delete(reject));
    });
  }

  /** Simulates SIGTERM. */
  async stop(): Promise<void> {
    const { process, source } = this;
    if (this.isStopping) return;
    this.isStopping = true;
    this.shutdown.abort();
    await this.reports;
    const drain = async (): Promise<void> => {
      while (this.connections.size > 0) await pause(process, DRAIN_POLL_MS);
    };
    const lameDuck = { name: 'wait for endpoint removal', run: () => pause(process, LAME_DUCK_MS) };
    for (const step of source?.stopSteps({ name: 'service', run: drain }, () => lameDuck) ?? []) await step.run();
    this.kill();
  }

  /** Simulates SIGKILL. */
  kill(): void {
    this.process.hasExited = true;
    this.world.network.disconnect(this.name);
    for (const fail of this.connections) fail(new Error('read ECONNRESET'));
  }

  private async start(): Promise<void> {
    const { world, process, name } = this;
    const { name: pod, uid: podUid = '', namespace = '' } = this.pod.metadata;
    const parts = await assembleReplica(this.config, {
      client: this.connectToApiServer(),
      clock: process,
      random: world.random,
      log: world.log.isLevelEnabled('info') ? world.log.child({ replica: name }) : world.log,
      namespace,
      identity: { pod, podUid, processNonce: String(world.nextId()) },
      newNonce: () => String(world.nextId()),
      openStore: (store) => this.databaseFor(store).openStore(store.ledger, process),
      openRegister: (store, key) => this.databaseFor(store).openRegister(key, process),
      startPeers: async () => world.network.start(name, process),
    });
    const registry = new Registry();
    this.source = parts.createSource({ registry, metrics: createMetrics(counterMetrics, registry) });
    this.source.start();
    this.reports = parts.runReports(this.source, this.shutdown.signal);
  }

  /** A restarted container reads the current ConfigMap, but still has the Secret of its pod, which may be another. */
  private databaseFor({ place }: StoreSettings): Database {
    const mounted = this.pod.spec?.volumes?.find(({ name }) => name === 'ledger')?.secret?.secretName;
    if (mounted !== undefined && mounted === place.split('/')[1]) return this.world.database(mounted);
    const unreachable = new Database(this.world.random);
    unreachable.state = 'lost';
    return unreachable;
  }

  /** A replica only gets and replaces objects. */
  private connectToApiServer(): KubeClient {
    const { world, process } = this;
    const { client } = world;
    const call = <T>(send: () => Promise<T>): Promise<T> =>
      process.roundTrip(() => (world.isApiServerDown ? Promise.reject(new Error('connect ECONNREFUSED')) : send()));
    return {
      ...client,
      get: (resource, key, options) => call(() => client.get(resource, key, options)),
      replace: (resource, object, options) => call(() => client.replace(resource, object, options)),
    };
  }
}
