import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type CounterSettings, hasHolder, type StoreSettings } from '@sluice/contract';
import { eventually, Lease } from '@sluice/runtime';
import { kubeconfigCredentials } from '../../operator/runtime/kube/kubeconfig.ts';
import type { LedgerRecord } from '../../workloads/sequence-counter/core/record.ts';
import { recordOf } from '../../workloads/sequence-counter/ledger/lease-record.ts';
import { createReplicaSet, type ReplicaSet } from '../../workloads/sequence-counter/testing/replicas.ts';
import { type ControlPlane, startControlPlane } from '../control-plane/index.ts';
import { imageContents, writeContents } from '../images/contents.ts';
import { imageSources } from '../images/sources.ts';
import { type ApiProxy, startApiProxy } from './api-proxy.ts';
import type { Sabotage } from './saboteur.ts';
import { SteadyLoad, type SteadyLoadOptions } from './steady-load.ts';
import { type Store, startStore } from './store.ts';

const root = join(import.meta.dirname, '../..');
/** Bundled as in the image: hundreds of starts from the sources would take the processors from the replicas that run. */
const program = {
  ...imageSources['sequence-counter'],
  entry: 'hack/counter-faults/saboteur.ts',
  readsKubeconfig: true,
} as const;
/** Its absence would tell a replica that it is not known how far its numbers went. */
const CRD = join(root, 'crds/sluice.dev_sequencecounters.yaml');
/** A Service goes on to send requests to a pod that was told to go, for about so long. */
const ENDPOINTS_MS = 1_000;
export const WAITING = { limitMs: 120_000, everyMs: 50 } as const;
const ordinals = [0, 1, 2];

export type WorldOptions = Pick<CounterSettings, 'ordering' | 'leaseDurationSeconds' | 'outageBudgetSeconds'>;

/**
 * Three replicas as processes on a real API server, each behind a proxy. It stands in for kubelet and Service: a process that ends is
 * replaced, as by a new pod, and gets requests when it is ready.
 */
export class World {
  readonly controlPlane: ControlPlane;
  readonly replicas: ReplicaSet;
  readonly proxies: ApiProxy[] = [];
  /** Also that of the fuses, see saboteur.ts. */
  readonly folder: string;
  /** What replicas that start now are told of. */
  store: Store | undefined;
  /** Processes that SIGKILL has ended. */
  killed = 0;
  private readonly options: WorldOptions;
  private readonly urls = new Map<number, string>();
  private readonly stores: Store[] = [];
  private readonly loads: SteadyLoad[] = [];
  private readonly over = Promise.withResolvers<void>();
  private kept: Promise<void>[] = [];
  private isOver = false;
  private turn = 0;

  private constructor(options: WorldOptions, controlPlane: ControlPlane, replicas: ReplicaSet, folder: string) {
    this.options = options;
    this.controlPlane = controlPlane;
    this.replicas = replicas;
    this.folder = folder;
  }

  /** Runs `body` in a world with a new ledger, whose replicas it has to `start`. Nothing is left of it afterwards. */
  static async with<T>(options: WorldOptions, body: (world: World) => Promise<T>): Promise<T> {
    const controlPlane = await startControlPlane({ crds: [CRD] });
    const replicas = await createReplicaSet(controlPlane.kubeconfigPath);
    const world = new World(options, controlPlane, replicas, await mkdtemp(join(tmpdir(), 'sluice-counter-faults-')));
    try {
      const credentials = await kubeconfigCredentials({ path: controlPlane.kubeconfigPath });
      for (const ordinal of ordinals) world.proxies.push(await startApiProxy(credentials, world.kubeconfigOf(ordinal)));
      await writeContents(world.folder, await imageContents(root, 'saboteur', program, world.folder));
      await replicas.makeLedger();
      return await body(world);
    } finally {
      await world.stop();
    }
  }

  async addStore(type: StoreSettings['type']): Promise<Store> {
    this.store = await startStore(type);
    this.stores.push(this.store);
    return this.store;
  }

  /** Starts the replicas, with the ledger in the store if there is one, and resolves to a load that has had its first answer. */
  async start(options: SteadyLoadOptions): Promise<SteadyLoad> {
    this.kept = ordinals.map((ordinal) => this.keepRunning(ordinal));
    if (this.store !== undefined) await this.replicas.send(this.store.settings.place);
    await this.ready();
    const load = new SteadyLoad(() => [...this.urls.values()], options);
    this.loads.push(load);
    await eventually('a first number', WAITING, () => load.numbers > 0);
    return load;
  }

  async ready(): Promise<void> {
    await eventually('all replicas are ready', WAITING, () => this.urls.size === ordinals.length);
  }

  /** The copy of the ledger in its Lease. */
  async home(): Promise<LedgerRecord | undefined> {
    const lease = await this.replicas.cluster.client.get(Lease, this.replicas.ledgerKey);
    return lease && recordOf(lease);
  }

  /** Ordinal of the holder. Where nobody holds the ledger, one replica after the other stands for it. */
  async holder(): Promise<number> {
    if (!hasHolder(this.options.ordering)) return this.turn++ % ordinals.length;
    // The store may be away, and the ledger between two holders.
    const ordinal = await eventually('a holder', WAITING, async () => {
      const record = await (this.store?.read() ?? this.home());
      return /-(\d)\//.exec(record?.holder ?? '')?.[1];
    });
    return Number(ordinal);
  }

  /** Resolves when its successor is ready. */
  async replace(ordinal: number, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const { process: gone, url } = this.replicas.running(ordinal);
    gone.kill(signal);
    if (signal === 'SIGTERM') await pause(ENDPOINTS_MS);
    if (this.urls.get(ordinal) === url) this.urls.delete(ordinal);
    await this.ready();
  }

  /** Replaces all, in the order of a StatefulSet. */
  async roll(): Promise<void> {
    for (const ordinal of ordinals.toReversed()) await this.replace(ordinal, 'SIGTERM');
  }

  async stopHolder(ms: number): Promise<void> {
    const { process: holder } = this.replicas.running(await this.holder());
    holder.kill('SIGSTOP');
    await pause(ms);
    holder.kill('SIGCONT');
  }

  sabotage(ordinal: number, sabotage: Sabotage): void {
    this.replicas.running(ordinal).process.send(sabotage);
  }

  /** For `ms` no connection through these proxies reaches the API server. */
  async cutOff(proxies: readonly ApiProxy[], ms: number): Promise<void> {
    for (const { tcp } of proxies) {
      tcp.reject(true);
      tcp.cut();
    }
    await pause(ms);
    for (const { tcp } of proxies) tcp.reject(false);
  }

  private async keepRunning(ordinal: number): Promise<void> {
    while (!this.isOver) {
      const { process: child, url } = await this.replicas.start(ordinal, {
        ...this.options,
        ...(this.store !== undefined && { store: this.store.settings }),
        kubeconfig: this.kubeconfigOf(ordinal),
        program: join(this.folder, 'saboteur.js'),
        env: { FUSES: this.folder, NODE_COMPILE_CACHE: join(this.folder, 'compiled') },
      });
      const isGone = (): boolean => this.isOver || child.exitCode !== null || child.signalCode !== null;
      await eventually(`replica ${ordinal} has read the ledger`, WAITING, async () => {
        return isGone() || (await (await fetch(`${url}/v1/peek`)).text()).includes('highWater');
      });
      if (!isGone()) {
        this.urls.set(ordinal, url);
        await Promise.race([once(child, 'exit'), this.over.promise]);
        this.urls.delete(ordinal);
      }
      if (child.signalCode === 'SIGKILL') this.killed++;
      // A restart must not hide that the program fails by itself.
      if (child.exitCode) throw new Error(`replica ${ordinal} ended with ${child.exitCode}`);
    }
  }

  private kubeconfigOf(ordinal: number): string {
    return join(this.folder, `${ordinal}.yaml`);
  }

  private async stop(): Promise<void> {
    this.isOver = true;
    this.over.resolve();
    for (const load of this.loads) load.abort();
    await Promise.allSettled(this.kept);
    await this.replicas.reset();
    await this.replicas.close();
    for (const part of [...this.proxies, ...this.stores, this.controlPlane]) await part.stop();
    await rm(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }
}
