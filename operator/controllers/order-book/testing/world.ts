import { createHash } from 'node:crypto';
import { OrderBook, type OrderBookSpec, type Publish } from '@sluice/api';
import { bookVariables, paddedValue, reportKeys } from '@sluice/contract';
import {
  type KubeObject,
  type Lease,
  type PersistentVolumeClaim,
  type PlannedApply,
  type Pod,
  rfc3339,
  type StatefulSet,
} from '@sluice/runtime';
import { runningStatus } from '../../testing/cluster/pod-lifecycle.ts';
import type { BookPlan } from '../effects.ts';
import type { Observed } from '../observed.ts';
import { plan } from '../plan.ts';
import { quantityBytes } from '../spec/quantity.ts';
import { claimsToExpand } from '../volumes/claims.ts';
import { noBackup } from './no-backup.ts';

export const images = { '1.0.0': 'book:1', '1.1.0': 'book:2', '6.6.6': 'broken' };

export function specOf(overrides: Partial<OrderBookSpec> = {}): OrderBookSpec {
  return {
    symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
    version: '1.0.0',
    replicas: 1,
    journal: { fsync: 'EveryBatch' },
    storage: { size: '1Gi' },
    limits: { maxOrdersPerAccount: 10, ordersPerSecondPerAccount: 10, maxOpenOrders: 250_000, maxPending: 10_000 },
    auth: { allowAnonymous: true },
    deletionPolicy: 'Retain',
    ...overrides,
  };
}

/** Returns a `spec.publish` for a broker that requires credentials. */
export function publishTo(subject: string): Publish {
  return {
    type: 'JetStream',
    addresses: ['tls://nats.brokers:4222'],
    subject,
    credentials: { secretName: 'broker' },
    stream: { replicas: 1, size: '1Gi' },
    outboxSize: '256Mi',
  };
}

export function publishToKafka(subject: string): Publish {
  const stream = { replicas: 3, size: '1Gi' };
  return { ...publishTo(subject), type: 'Kafka', addresses: ['kafkas://a:9093', 'kafkas://b:9093'], stream };
}

export function limitsOf(name: string, maxQuantity: string) {
  return { name, risk: [{ symbol: 'BTC-EUR', maxQuantity }] };
}

/**
 * An in-memory cluster with one namespace. It simulates the API server, the StatefulSet controller, a kubelet and the
 * order book process, one step at a time. Pods with the image `broken` never become ready.
 */
export class World {
  nowMs = Date.UTC(2026, 0, 1);
  book: OrderBook | undefined;
  statefulSet: StatefulSet | undefined;
  lease: Lease | undefined;
  pod: Pod | undefined;
  claim: PersistentVolumeClaim | undefined;
  readonly others = new Map<string, KubeObject>();
  canGrow = false;
  /** The broker state that the order book reports, or undefined if it is not known yet. */
  publishing: { readonly state: string; readonly sentence?: string; readonly risk?: string } | undefined = {
    state: 'ok',
  };
  writes = 0;
  private uids = 0;
  private sequence = 0;
  private tradesWaiting = 0;
  private epoch = 0;
  private activeAtMs = 0;
  private mirroredAtMs = 0;

  create(spec: OrderBookSpec): void {
    const metadata = { name: 'spot', namespace: 'ns', uid: this.uid(), resourceVersion: '1', generation: 1 };
    this.book = { apiVersion: 'sluice.dev/v1alpha1', kind: OrderBook.kind, metadata, spec };
  }

  edit(change: Partial<OrderBookSpec>): void {
    if (this.book === undefined) return;
    const { metadata, spec } = this.book;
    const generation = (metadata.generation ?? 1) + 1;
    this.book = { ...this.book, metadata: { ...metadata, generation }, spec: { ...spec, ...change } };
  }

  remove(field: 'publish' | 'hibernation' | 'channel'): void {
    this.edit({});
    delete this.book?.spec[field];
  }

  annotate(key: string, value: string): void {
    if (this.book === undefined) return;
    const { metadata } = this.book;
    this.book = { ...this.book, metadata: { ...metadata, annotations: { ...metadata.annotations, [key]: value } } };
  }

  delete(): void {
    if (this.book === undefined) return;
    this.book = { ...this.book, metadata: { ...this.book.metadata, deletionTimestamp: rfc3339(this.nowMs) } };
  }

  observed(): Observed | undefined {
    const { book, claim } = this;
    if (book === undefined) return undefined;
    const claims = claim === undefined ? [] : [claim];
    return {
      book,
      statefulSet: this.statefulSet,
      networkPolicy: undefined,
      pods: this.pod === undefined ? [] : [this.pod],
      claims,
      lease: this.lease,
      members: [],
      expandableClasses: this.canGrow && claimsToExpand(book, claims).length > 0 ? new Set(['fast']) : new Set(),
      images,
      ...noBackup,
      highWaterDueInMs: this.mirroredAtMs + 10_000 - this.nowMs,
    };
  }

  /** Runs one reconcile and applies its plan as `executePlan` would. */
  reconcile(): BookPlan | undefined {
    const observed = this.observed();
    if (observed === undefined) return undefined;
    const result = plan(observed, this.nowMs);
    for (const wanted of result.apply) this.apply(wanted);
    const { book } = observed;
    if (result.status !== undefined && JSON.stringify(result.status) !== JSON.stringify(book.status)) {
      this.book = { ...book, status: result.status };
      this.writes++;
    }
    if (result.after.some(({ kind }) => kind === 'HighWaterWritten')) this.mirroredAtMs = this.nowMs;
    if (result.finalizer === false && book.metadata.deletionTimestamp !== undefined) this.collect();
    return result;
  }

  /** Simulates one sync of the StatefulSet controller. */
  controlStatefulSet(): void {
    const set = this.statefulSet;
    if (set?.spec === undefined) return;
    const [template] = set.spec.volumeClaimTemplates ?? [];
    this.claim ??= {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'data-spot-0', namespace: 'ns', uid: this.uid(), resourceVersion: '1' },
      spec: { ...template?.spec, storageClassName: 'fast' },
      status: { capacity: { storage: template?.spec?.resources?.requests?.storage ?? '' } },
    };
    const keeps = set.spec.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Retain';
    const { uid = '', name } = set.metadata;
    const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name, uid };
    this.claim = { ...this.claim, metadata: { ...this.claim.metadata, ownerReferences: keeps ? [] : [owner] } };
    const revision = createHash('sha256').update(JSON.stringify(set.spec.template)).digest('hex').slice(0, 8);
    const isOutdated = this.pod !== undefined && this.pod.metadata.labels?.revision !== revision;
    if (isOutdated || set.spec.replicas === 0) this.pod = undefined;
    else this.pod ??= this.newPod(set, revision);
    const ready = this.pod?.status?.phase === 'Running' ? 1 : 0;
    this.statefulSet = {
      ...set,
      status: {
        observedGeneration: set.metadata.generation ?? 1,
        replicas: this.pod === undefined ? 0 : 1,
        readyReplicas: ready,
        updatedReplicas: this.pod === undefined ? 0 : 1,
        currentRevision: 'a',
        updateRevision: 'b',
      },
    };
  }

  /** Starts the pod, has the order book report to its Lease, and completes any requested volume expansion. */
  runPod(): void {
    const { pod, claim } = this;
    const image = pod?.spec?.containers[0]?.image;
    if (claim?.spec !== undefined) {
      const storage = claim.spec.resources?.requests?.storage ?? '';
      this.claim = { ...claim, status: { capacity: { storage } } };
    }
    if (pod === undefined || image === 'broken') return;
    if (pod.status?.phase !== 'Running') {
      this.epoch++;
      this.activeAtMs = this.nowMs;
      this.pod = { ...pod, status: runningStatus(pod, this.nowMs) };
    }
    this.report(image === 'book:1' ? '1.0.0' : '1.1.0');
  }

  trade(): void {
    this.activeAtMs = this.nowMs;
    this.sequence += 17;
    this.tradesWaiting += 3;
  }

  killPod(): void {
    this.pod = undefined;
  }

  private report(version: string): void {
    if (this.lease === undefined) return;
    this.lease = {
      ...this.lease,
      metadata: {
        ...this.lease.metadata,
        annotations: {
          [reportKeys.sequence]: paddedValue(BigInt(this.sequence)),
          [reportKeys.epoch]: paddedValue(BigInt(this.epoch)),
          [reportKeys.version]: version,
          [reportKeys.activeAt]: rfc3339(this.activeAtMs),
          ...this.publication(),
        },
      },
      spec: { holderIdentity: 'spot-0', renewTime: rfc3339(this.nowMs) },
    };
  }

  private publication(): Record<string, string> {
    const { publishing, pod } = this;
    const asked = pod?.spec?.containers[0]?.env?.some(({ name }) => name === bookVariables.publish) === true;
    if (publishing?.state === 'ok') this.tradesWaiting = 0;
    if (!asked || publishing === undefined) return {};
    const { state, sentence, risk } = publishing;
    return {
      ...(risk !== undefined && { 'sluice.dev/publish-risk': risk }),
      [reportKeys.publishState]: state,
      [reportKeys.tradesWaiting]: paddedValue(BigInt(this.tradesWaiting)),
      ...(sentence !== undefined && { [reportKeys.publishSentence]: sentence }),
    };
  }

  private newPod({ spec }: StatefulSet, revision: string): Pod {
    return {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'spot-0', namespace: 'ns', uid: this.uid(), labels: { revision } },
      ...(spec?.template.spec !== undefined && { spec: spec.template.spec }),
      status: { phase: 'Pending' },
    };
  }

  private apply({ object }: PlannedApply): void {
    const { kind, metadata } = object;
    if (kind === 'StatefulSet') this.applyStatefulSet(object as StatefulSet);
    else if (kind === 'PersistentVolumeClaim') this.growClaim(object as PersistentVolumeClaim);
    else if (kind === 'Lease') {
      this.lease ??= { ...object, metadata: { ...metadata, uid: this.uid() } };
    } else this.others.set(`${kind}/${metadata.name}`, object);
  }

  /** Applies a StatefulSet. Like the API server, it rejects changes to `volumeClaimTemplates`. */
  private applyStatefulSet(wanted: StatefulSet): void {
    const live = this.statefulSet;
    if (
      live !== undefined &&
      JSON.stringify(live.spec?.volumeClaimTemplates) !== JSON.stringify(wanted.spec?.volumeClaimTemplates)
    ) {
      throw new Error('422: updates to statefulset spec for volumeClaimTemplates are forbidden');
    }
    const changed = JSON.stringify(live?.spec) !== JSON.stringify(wanted.spec);
    const generation = (live?.metadata.generation ?? 0) + (changed ? 1 : 0);
    const uid = live?.metadata.uid ?? this.uid();
    this.statefulSet = { ...live, ...wanted, metadata: { ...wanted.metadata, uid, generation } };
  }

  private growClaim({ metadata, spec }: PersistentVolumeClaim): void {
    const { claim } = this;
    const size = spec?.resources?.requests?.storage ?? '';
    if (claim?.spec === undefined) throw new Error('404: no claim to grow');
    const before = claim.spec.resources?.requests?.storage ?? '';
    if (size !== before && !this.canGrow) throw new Error('403: the storage class does not support resize');
    if ((quantityBytes(size) ?? 0) < (quantityBytes(before) ?? 0)) throw new Error('422: field can not be less than');
    const grown = { ...claim.spec, resources: { requests: { storage: size } } };
    this.claim = { ...claim, metadata: { ...claim.metadata, ...metadata }, spec: grown };
  }

  /** Simulates garbage collection after the finalizer has been removed. */
  private collect(): void {
    const isClaimOwned = this.claim?.metadata.ownerReferences?.some(
      ({ uid }) => uid === this.statefulSet?.metadata.uid,
    );
    this.book = undefined;
    this.statefulSet = undefined;
    this.lease = undefined;
    this.pod = undefined;
    this.others.clear();
    if (isClaimOwned === true) this.claim = undefined;
  }

  private uid(): string {
    return `uid-${++this.uids}`;
  }
}
