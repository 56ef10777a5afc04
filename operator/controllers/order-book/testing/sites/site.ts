import { OrderBook } from '@sluice/api';
import {
  type Condition,
  isConflict,
  KubeApiError,
  type KubeClient,
  type KubeObject,
  type ObjectKey,
  PersistentVolumeClaim,
  Pod,
  StatefulSet,
} from '@sluice/runtime';
import type { Clock } from '@sluice/runtime/clock';
import { ApiServerModel, createModelCluster, type Stage } from '@sluice/runtime/testing';
import type { Part } from '../../../testing/cluster/part.ts';
import { statefulSets } from '../../../testing/cluster/stateful-sets.ts';
import { volumes } from '../../../testing/cluster/volumes.ts';
import { definitions } from '../../../testing/scenarios/definitions.ts';
import { StorageClass } from '../../observe.ts';
import { BOOK, type Environment, type Host, type Outage } from './host.ts';
import { CLAIM_PROTECTION, Kubelet } from './kubelet.ts';
import { startOperator } from './operator.ts';
import { Sidecars } from './raft.ts';
import { storageClasses } from './storage-classes.ts';

const PROBE_MS = 2_000;
const SYNC_MS = 100;
const crds = definitions.filter(({ spec }) => ['OrderBook', 'Backup'].includes(spec.names.kind));
const syncedResources = [Pod.plural, StatefulSet.plural, PersistentVolumeClaim.plural];

export interface SiteOptions {
  readonly name: string;
  readonly namespace: string;
  /** The hex digit with which the UIDs at this site start. */
  readonly uidDigit: string;
}

/** One cluster: an API server, the real operator, the built-in controllers and the pods of one OrderBook. */
export class Site implements Host {
  readonly name: string;
  readonly world: Environment;
  readonly clock: Clock;
  readonly key: ObjectKey;
  model!: ApiServerModel;
  client!: KubeClient;
  podClient!: KubeClient;
  userClient!: KubeClient;
  kubelet!: Kubelet;
  readonly sidecars: Sidecars;
  unpublished = 0;
  usedBytes = 0;
  private readonly options: SiteOptions;
  private readonly downUntil = new Map<Outage, number>();
  private controllers: readonly Part[] = [];
  private stopOperator: (() => void) | undefined;
  private rebuilds = 0;
  private hasChanged = false;
  private isSyncDue = false;

  constructor(world: Environment, options: SiteOptions) {
    this.world = world;
    this.options = options;
    this.name = options.name;
    this.clock = world.clock;
    this.key = { namespace: options.namespace, name: BOOK };
    this.sidecars = new Sidecars(world.clock, (log) => world.record.startedLog(this, log));
    this.install();
    this.probe();
  }

  /** Loses the cluster with all of its objects and volumes, and replaces it with an empty one. */
  rebuild(): void {
    this.kubelet.kill(() => true);
    this.stopOperator?.();
    this.stopOperator = undefined;
    this.usedBytes = 0;
    this.rebuilds++;
    this.install();
  }

  get book(): OrderBook | undefined {
    return this.model.peek(OrderBook, this.key);
  }

  /** Writes synchronously, so that the operator cannot come between the user's read and the write. */
  replaceBook(body: object, subresource = ''): void {
    const path = `/apis/sluice.dev/v1alpha1/namespaces/${this.key.namespace}/orderbooks/${BOOK}${subresource}`;
    this.model.handle({ method: 'PUT', path, body, user: 'user' });
  }

  condition(type: string): Condition | undefined {
    return this.book?.status?.conditions?.find((one) => one.type === type);
  }

  isDown(outage: Outage): boolean {
    return this.upForMs(outage) < 0;
  }

  /** Returns how long ago the last outage ended, which is negative while it lasts. */
  upForMs(outage: Outage): number {
    const until = Math.max(this.downUntil.get(outage) ?? 0, this.downUntil.get('power') ?? 0);
    return this.clock.monotonic() - until;
  }

  startOutage(outage: Outage, durationMs: number): void {
    this.downUntil.set(outage, Math.max(this.downUntil.get(outage) ?? 0, this.wakeIn(durationMs)));
    if (outage === 'power') this.kubelet.kill(() => true);
    if (!this.isDown('operator')) return;
    this.stopOperator?.();
    this.stopOperator = undefined;
  }

  endOutages(): void {
    for (const [outage, until] of this.downUntil) this.downUntil.set(outage, Math.min(until, this.wakeIn(0)));
  }

  wakeIn(ms: number): number {
    this.clock.setTimer(ms, () => this.wake());
    return this.clock.monotonic() + ms;
  }

  wake(): void {
    if (this.isSyncDue) return;
    this.isSyncDue = true;
    this.clock.setTimer(SYNC_MS, () => void this.sync());
  }

  private install(): void {
    const { world, clock } = this;
    const { random } = world;
    const { namespace, uidDigit } = this.options;
    const model = new ApiServerModel({
      clock,
      random,
      crds,
      resources: [StorageClass],
      namespaces: [namespace],
      uidPrefix: String(this.rebuilds || '').padStart(8, uidDigit),
      admit,
    });
    for (const [name, driver] of Object.entries(storageClasses)) {
      const body = { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name }, ...driver };
      model.handle({ method: 'POST', path: '/apis/storage.k8s.io/v1/storageclasses', body, user: 'cluster' });
    }
    const { client } = createModelCluster(model, { userAgent: 'cluster' });
    this.model = model;
    this.client = client;
    this.podClient = createModelCluster(model, { userAgent: 'pod' }).client;
    this.userClient = createModelCluster(model, { userAgent: 'user' }).client;
    this.kubelet = new Kubelet(this);
    const stage: Stage = {
      clock,
      random,
      objects: model.objects.bind(model),
      find: model.peek.bind(model),
      onWrite() {},
      client: () => client,
    };
    const input = { stage, client, wakeAt: (ms: number) => void this.wakeIn(ms - clock.monotonic()) };
    this.controllers = [statefulSets(input), volumes(input)];
    model.onWrite((write) => {
      if (write.before === write.after || this.model !== model) return;
      world.record.written(this, write);
      if (!syncedResources.includes(write.resource.plural)) return;
      this.hasChanged = true;
      this.wake();
    });
  }

  private probe(): void {
    this.wake();
    this.clock.setTimer(PROBE_MS, () => this.probe());
  }

  private async sync(): Promise<void> {
    this.isSyncDue = false;
    if (this.isDown('power')) return;
    if (this.stopOperator === undefined && !this.isDown('operator')) this.stopOperator = startOperator(this);
    const parts = this.hasChanged ? [...this.controllers, this.kubelet] : [this.kubelet];
    this.hasChanged = false;
    for (const part of parts) {
      await part.sync().catch((error: Error) => {
        const isRace = isConflict(error) || (error instanceof KubeApiError && error.status === 404);
        if (!isRace) this.world.record.fail(`the cluster at ${this.name} threw ${error.stack}`);
        this.hasChanged = true;
      });
    }
  }
}

function admit(object: KubeObject): KubeObject {
  const isNewClaim = object.kind === PersistentVolumeClaim.kind && object.metadata.uid === undefined;
  return isNewClaim ? { ...object, metadata: { ...object.metadata, finalizers: [CLAIM_PROTECTION] } } : object;
}
