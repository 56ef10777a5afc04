import type { OrderBook } from '@sluice/api';
import { paddedValue, reportKeys } from '@sluice/contract';
import {
  controllerReference,
  type KubeObject,
  type Lease,
  type PersistentVolumeClaim,
  type StatefulSet,
} from '@sluice/runtime';
import { effectiveOf } from '../effective.ts';
import type { Effective, Observed } from '../observed.ts';
import { plan } from '../plan.ts';
import { bookLabels } from '../spec/names.ts';
import { noBackup } from './no-backup.ts';
import { images, specOf } from './world.ts';

// Builders for tests that look at one plan at a time.

export const backup = {
  schedule: '0 * * * *',
  target: { s3: { bucket: 'books', prefix: 'shop', secretName: 'store' } },
  encryption: { secretName: 'key' },
  retentionDays: 30,
  verify: true,
};

export const bookWith = (spec: Partial<OrderBook['spec']>, name = 'spot'): OrderBook => ({
  apiVersion: 'sluice.dev/v1alpha1',
  kind: 'OrderBook',
  metadata: { name, namespace: 'ns', uid: `uid-${name}`, generation: 1 },
  spec: specOf(spec),
});

export const observedWith = (book: OrderBook, more: Partial<Observed> = {}): Observed => ({
  book,
  statefulSet: undefined,
  networkPolicy: undefined,
  pods: [],
  claims: [],
  lease: undefined,
  members: [],
  expandableClasses: new Set(),
  images,
  highWaterDueInMs: 0,
  ...noBackup,
  ...more,
});

export const effectiveWith = (book: OrderBook, more: Partial<Observed> = {}): Effective =>
  effectiveOf(observedWith(book, more), 0);

export function planned(observed: Observed, nowMs = 0) {
  const result = plan(observed, nowMs);
  const find = <T extends KubeObject>(kind: string, name: string): T | undefined =>
    result.apply.find(({ object }) => object.kind === kind && object.metadata.name === name)?.object as T | undefined;
  const condition = (type: string) => result.status?.conditions?.find((one) => one.type === type);
  return { ...result, find, condition };
}

export const leaseWith = (annotations: Record<string, string>, name = 'spot-backup'): Lease => ({
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  metadata: { name, annotations },
});
export const running = (set: StatefulSet | undefined): StatefulSet => ({
  ...(set as StatefulSet),
  status: { replicas: 1, readyReplicas: 1 },
});

/** The leader Lease after spot-0 has reported `sequence`. */
export function leaderLease(sequence: number, annotations: Record<string, string> = {}): Lease {
  const report = {
    [reportKeys.version]: '1.0.0',
    [reportKeys.epoch]: paddedValue(1n),
    [reportKeys.sequence]: paddedValue(BigInt(sequence)),
  };
  return { ...leaseWith({ ...report, ...annotations }, 'spot-leader'), spec: { holderIdentity: 'spot-0' } };
}

export function claimOf(ordinal: number, metadata: Partial<KubeObject['metadata']> = {}): PersistentVolumeClaim {
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: `data-spot-${ordinal}`, namespace: 'ns', labels: bookLabels('spot'), ...metadata },
    spec: { resources: { requests: { storage: '1Gi' } } },
  };
}

/** The members' StatefulSet as the first plan for `observed` creates it. */
export function createdSet(observed: Observed, name = 'spot'): StatefulSet {
  const set = planned(observed).find<StatefulSet>('StatefulSet', name) as StatefulSet;
  return {
    ...set,
    metadata: { ...set.metadata, uid: `set-${name}`, ownerReferences: [controllerReference(observed.book)] },
  };
}
