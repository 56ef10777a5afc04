import { AppDeployment, OrderBook, SequenceCounter } from '@sluice/api';
import { ledgerName } from '@sluice/contract';
import {
  type Controller,
  controllerReference,
  HorizontalPodAutoscaler,
  type KubeClient,
  Lease,
  NetworkPolicy,
  Node,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  ReplicaSet,
  type Resource,
  Service,
  StatefulSet,
} from '@sluice/runtime';
import { ApiServerModel, createModelCluster, seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { appDeploymentController } from '../app-deployment/controller.ts';
import { appLabels, POD_FINALIZER, revisionName, revisionSelector } from '../app-deployment/names.ts';
import { revisionOf } from '../app-deployment/revisions/revision-hash.ts';
import { orderBookController } from '../order-book/controller.ts';
import { sequenceCounterController } from '../sequence-counter/controller.ts';
import { LEDGER_FINALIZER } from '../sequence-counter/ledger/binding.ts';
import { cacheOf, contextOn } from './late-cache.ts';
import { catalog } from './scenarios/catalog.ts';
import { definitions } from './scenarios/definitions.ts';

// Minimal reproductions of bugs that the fault campaign found. After a restart, the operator's cache may be older than
// the writes of the previous operator process.

const key = { namespace: 'shop', name: 'a' };
const all: readonly Resource[] = [
  AppDeployment,
  HorizontalPodAutoscaler,
  Lease,
  NetworkPolicy,
  Node,
  OrderBook,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  ReplicaSet,
  SequenceCounter,
  Service,
  StatefulSet,
];

function setUp(controller: Controller) {
  const clock = new VirtualClock();
  const model = new ApiServerModel({ clock, random: seededRandom(1), crds: definitions, namespaces: ['shop'] });
  const { client } = createModelCluster(model, { userAgent: 'user' });
  const now = (hidden: readonly Resource[] = []) => cacheOf(model, all, hidden);
  const reconcile = async (cache = now(), through = client): Promise<void> => {
    await controller.reconcile(key, contextOn(through, cache, clock.now()));
  };
  const remove = (resource: Resource, name: string) => {
    const uid = model.peek(resource, { ...key, name })?.metadata.uid ?? '';
    return client.delete(resource, { ...key, name }, { preconditions: { uid } });
  };
  return { clock, model, client, now, reconcile, remove };
}

// Tests of the SequenceCounter controller.

const counters = () => setUp(sequenceCounterController({ catalog }));
const ledgerKey = { ...key, name: ledgerName(key.name) };
const counter = (): SequenceCounter =>
  ({
    apiVersion: 'sluice.dev/v1alpha1',
    kind: 'SequenceCounter',
    metadata: { ...key },
    spec: { counters: [{ name: 'invoices' }], auth: { allowAnonymous: true } },
  }) as unknown as SequenceCounter;
const ledgerOf = (owner: SequenceCounter): Lease => ({
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  metadata: { ...ledgerKey, finalizers: [LEDGER_FINALIZER], ownerReferences: [controllerReference(owner)] },
});

test('a ledger that was created for an already deleted counter is released', async () => {
  const { clock, model, client, reconcile, remove } = counters();
  const gone = await client.create(SequenceCounter, counter());
  await remove(SequenceCounter, key.name);
  await client.create(Lease, ledgerOf(gone));
  await clock.advance(1_000);
  expect(model.peek(Lease, ledgerKey)?.metadata.deletionTimestamp).toBeDefined();
  await reconcile();
  expect(model.peek(Lease, ledgerKey)).toBeUndefined();
});

test('such a ledger is also released if a new counter has the same name', async () => {
  const { clock, model, client, reconcile, remove } = counters();
  const gone = await client.create(SequenceCounter, counter());
  await remove(SequenceCounter, key.name);
  await client.create(SequenceCounter, counter());
  await client.create(Lease, ledgerOf(gone));
  await clock.advance(1_000);
  // The cache still shows the deleted ledger. The new counter gets its own ledger in the next reconcile.
  await expect(reconcile()).rejects.toMatchObject({ status: 409 });
  expect(model.peek(Lease, ledgerKey)).toBeUndefined();
});

test('a deleted ledger is kept for a counter that the cache does not show yet', async () => {
  const { model, client, now, reconcile, remove } = counters();
  await client.create(Lease, ledgerOf(await client.create(SequenceCounter, counter())));
  await remove(Lease, ledgerKey.name);
  await reconcile(now([SequenceCounter]));
  expect(model.peek(Lease, ledgerKey)?.metadata.finalizers).toEqual([LEDGER_FINALIZER]);
});

test('a ledger that lost its labels is read from the API server and relabeled', async () => {
  const { model, client, now, reconcile } = counters();
  await client.create(SequenceCounter, counter());
  await reconcile();
  const marks = model.peek(Lease, ledgerKey)?.metadata.annotations;
  await client.mergePatch(Lease, ledgerKey, { metadata: { labels: null } });
  // The cache does not show the other Leases either, and they are left unchanged.
  await expect(reconcile(now([Lease]))).rejects.toMatchObject({ status: 409 });
  expect(model.peek(Lease, ledgerKey)?.metadata).toMatchObject({
    labels: { 'app.kubernetes.io/managed-by': 'sluice' },
    annotations: marks,
  });
});

// Tests of the OrderBook controller.

test('a book whose StatefulSet is not cached yet keeps its finalizer until the deletion policy reaches its volume', async () => {
  const { client, model, now, reconcile, remove } = setUp(orderBookController({ catalog }));
  const created = await client.create(OrderBook, {
    apiVersion: 'sluice.dev/v1alpha1',
    kind: 'OrderBook',
    metadata: { ...key },
    spec: {
      symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
      auth: { allowAnonymous: true },
      deletionPolicy: 'Delete',
    },
  } as unknown as OrderBook);
  await reconcile();
  expect(model.peek(StatefulSet, key)?.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted).toBe('Delete');
  await client.mergePatch(OrderBook, key, { spec: { deletionPolicy: 'Retain' } });
  await remove(OrderBook, key.name);
  await expect(reconcile(now([StatefulSet]))).rejects.toMatchObject({ status: 409 });
  expect(model.peek(OrderBook, key)?.metadata.uid).toBe(created.metadata.uid);
  await reconcile();
  expect(model.peek(StatefulSet, key)?.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted).toBe('Retain');
});

// Tests of the AppDeployment controller.

const apps = () => setUp(appDeploymentController({ catalog, poll: async () => undefined }));
const app = (version: string): AppDeployment =>
  ({
    apiVersion: 'sluice.dev/v1alpha1',
    kind: 'AppDeployment',
    metadata: { ...key },
    spec: { version, image: `shop:${version}`, replicas: 2, ports: [{ name: 'http', containerPort: 8080 }] },
  }) as unknown as AppDeployment;

/** Creates a pod of the AppDeployment that has terminated and whose drain has not been counted yet. */
async function endPod({ client, model, remove }: ReturnType<typeof apps>, owner: AppDeployment): Promise<void> {
  const labels = { ...appLabels(key.name), ...revisionSelector(key.name, revisionOf(owner.spec)) };
  await client.create(Pod, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...key, name: 'pod', labels, finalizers: [POD_FINALIZER] },
    spec: { containers: [{ name: 'app', image: owner.spec.image }] },
  });
  await client.mergePatch(Pod, { ...key, name: 'pod' }, { status: { phase: 'Succeeded' } }, { subresource: 'status' });
  await remove(Pod, 'pod');
  expect(model.peek(Pod, { ...key, name: 'pod' })?.metadata.deletionTimestamp).toBeDefined();
}

const death = new Error('killed');

/** Returns a client that simulates an operator crash after the status update and before a pod is released. */
function dying(client: KubeClient): KubeClient {
  const mergePatch: KubeClient['mergePatch'] = (resource, ...rest) =>
    resource.plural === Pod.plural ? Promise.reject(death) : client.mergePatch(resource, ...rest);
  return { ...client, mergePatch };
}

test('pods of an app that was removed by force are released', async () => {
  const world = apps();
  const owner = await world.client.create(AppDeployment, app('v1'));
  await world.remove(AppDeployment, key.name);
  await endPod(world, owner);
  await world.reconcile();
  expect(world.model.objects(Pod)).toEqual([]);
});

test('pods of an app that the cache does not show yet are not released', async () => {
  const world = apps();
  await endPod(world, await world.client.create(AppDeployment, app('v1')));
  await world.reconcile(world.now([AppDeployment]));
  expect(world.model.objects(Pod)).toHaveLength(1);
});

test('no pod is released based on a status that has since been replaced', async () => {
  const world = apps();
  const { client, model, now, reconcile } = world;
  await endPod(world, await client.create(AppDeployment, app('v1')));
  await expect(reconcile(now(), dying(client))).rejects.toBe(death);
  const late = now();
  expect(JSON.stringify(model.peek(AppDeployment, key)?.status)).toContain('"draining":[{');
  await client.mergePatch(AppDeployment, key, { status: { revisions: [] } }, { subresource: 'status' });
  await expect(reconcile(late)).rejects.toMatchObject({ status: 409 });
  expect(model.objects(Pod)).toHaveLength(1);
});

test('a pod that the cache does not show yet is not counted twice', async () => {
  const world = apps();
  const { client, model, now, reconcile } = world;
  await endPod(world, await client.create(AppDeployment, app('v1')));
  await expect(reconcile(now(), dying(client))).rejects.toBe(death);
  const entries = () => model.peek(AppDeployment, key)?.status?.revisions?.flatMap(({ draining = [] }) => draining);
  expect(entries()).toMatchObject([{ pod: 'pod' }]);
  await expect(reconcile(now([Pod]), dying(client))).rejects.toBe(death);
  expect(entries()).toMatchObject([{ pod: 'pod' }]);
});

test('an app whose pods the cache does not show yet is not released', async () => {
  const world = apps();
  const { client, model, now, reconcile, remove } = world;
  await endPod(world, await client.create(AppDeployment, app('v1')));
  await reconcile(now([Pod]));
  await remove(AppDeployment, key.name);
  await reconcile(now([Pod, ReplicaSet]));
  expect(model.peek(AppDeployment, key)).toBeDefined();
});

/** Returns a ReplicaSet of an earlier revision with as many replicas as the AppDeployment. */
function earlier(owner: AppDeployment): ReplicaSet {
  const labels = { ...appLabels(key.name), ...revisionSelector(key.name, 'earlier') };
  return {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      ...key,
      name: revisionName(key.name, 'earlier'),
      labels,
      ownerReferences: [controllerReference(owner)],
    },
    spec: { replicas: 2, selector: { matchLabels: labels }, template: { metadata: { labels } } },
  };
}

/** Sets up an AppDeployment whose first revision and its Service are deleted while a stale cache still shows them. */
async function losingRevision() {
  const set = apps();
  const { client, model, now, reconcile, remove } = set;
  const { spec } = await client.create(AppDeployment, app('v1'));
  const name = revisionName(key.name, revisionOf(spec));
  await reconcile();
  await reconcile();
  await client.mergePatch(AppDeployment, key, { spec: { version: 'v2' } });
  await reconcile();
  await client.mergePatch(ReplicaSet, { ...key, name }, { spec: { replicas: 2 } });
  const late = { all: now(), withoutServices: now([Service]) };
  await remove(ReplicaSet, name);
  for (const { metadata } of [...model.objects(Service)]) await remove(Service, metadata.name);
  return { ...set, late, service: () => model.peek(Service, { ...key, name }) };
}

test('no Service is created for a deleted revision', async () => {
  const { model, reconcile, late, service } = await losingRevision();
  await reconcile(late.withoutServices);
  expect(model.peek(Service, key)).toBeDefined();
  expect(service()).toBeUndefined();
});

test('a Service that was deleted after the plan was computed is not recreated', async () => {
  const { now, reconcile, late, service } = await losingRevision();
  await reconcile({ ...late.all, get: now().get });
  expect(service()).toBeUndefined();
});

test('the Service of a revision in use is not deleted', async () => {
  const { client, model, now, reconcile } = apps();
  const { metadata } = await client.create(ReplicaSet, earlier(await client.create(AppDeployment, app('v2'))));
  const { name, labels = {}, ownerReferences = [] } = metadata;
  await client.create(Service, {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { ...key, name, labels, ownerReferences },
    spec: { selector: labels },
  });
  await reconcile(now([ReplicaSet]));
  expect(model.peek(Service, { ...key, name })).toBeDefined();
});
