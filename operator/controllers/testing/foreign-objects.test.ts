import { AppDeployment, OrderBook, SequenceCounter } from '@sluice/api';
import { noConnections } from '@sluice/drain';
import {
  type Condition,
  ConfigMap,
  controllerReference,
  Event,
  type KubeObject,
  Lease,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  ReplicaSet,
  type Resource,
  Role,
  RoleBinding,
  rfc3339,
  Service,
  ServiceAccount,
  StatefulSet,
} from '@sluice/runtime';
import { ApiServerModel, createModelCluster, seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { afterEach, expect, test } from 'vitest';
import { controllers } from '../../controllers.ts';
import { appLabels, POD_FINALIZER, revisionName, revisionSelector } from '../app-deployment/names.ts';
import { revisionOf } from '../app-deployment/revisions/revision-hash.ts';
import { catalog } from './scenarios/catalog.ts';
import { definitions } from './scenarios/definitions.ts';
import { startInMemory } from './start-in-memory.ts';

// Checks that the three controllers leave foreign objects unchanged and report the conflict.

const namespace = 'shop';
const key = { namespace, name: 'a' };
const stops: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const stop of stops.splice(0)) await stop();
});

type Primary = KubeObject & { status?: { conditions?: Condition[] } };
const kinds: Record<string, Resource<Primary>> = {
  AppDeployment: AppDeployment as unknown as Resource<Primary>,
  OrderBook: OrderBook as unknown as Resource<Primary>,
  SequenceCounter: SequenceCounter as unknown as Resource<Primary>,
};
const specs: Record<string, object> = {
  AppDeployment: { version: 'v1', image: 'shop:v1', replicas: 2, ports: [{ name: 'http', containerPort: 8080 }] },
  OrderBook: {
    symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
    deletionPolicy: 'Delete',
    auth: { allowAnonymous: true },
  },
  SequenceCounter: { counters: [{ name: 'invoices' }], auth: { allowAnonymous: true } },
};

/** Starts the whole operator against an in-memory API server. */
async function setUp(excluded: readonly string[] = []) {
  const clock = new VirtualClock();
  const random = seededRandom(1);
  const model = new ApiServerModel({ clock, random, crds: definitions, namespaces: [namespace, 'other'] });
  const { client } = createModelCluster(model, { userAgent: 'user' });
  const writes: string[] = [];
  model.onWrite(({ user, verb, resource, key: { name } }) => {
    if (user === 'operator' && resource.plural !== Event.plural) writes.push(`${verb} ${resource.kind} ${name}`);
  });
  const cluster = createModelCluster(model, { userAgent: 'operator' });
  stops.push(startInMemory(cluster, controllers({ catalog, excluded: new Set(excluded) }), { clock, random }));
  await clock.advance(1_000);
  const create = async (kind: string, spec: object = specs[kind] ?? {}, at = key) => {
    const created = await client.create(
      kinds[kind] as Resource,
      {
        apiVersion: 'sluice.dev/v1alpha1',
        kind,
        metadata: { ...at },
        spec,
      } as KubeObject,
    );
    await clock.advance(5_000);
    return created;
  };
  const accepted = (kind: string, at = key) =>
    model.peek(kinds[kind] as Resource<Primary>, at)?.status?.conditions?.find(({ type }) => type === 'Accepted');
  return { clock, model, client, writes, create, accepted };
}

const app = revisionName('a', revisionOf({ ...specs.AppDeployment, template: undefined } as never));
const names: readonly [string, Resource, string][] = [
  ['AppDeployment', Service, 'a'],
  ['AppDeployment', PodDisruptionBudget, 'a'],
  ['AppDeployment', Service, app],
  ['AppDeployment', ReplicaSet, app],
  ['OrderBook', Lease, 'a-leader'],
  ['OrderBook', ConfigMap, 'a'],
  ['OrderBook', ServiceAccount, 'a'],
  ['OrderBook', Role, 'a'],
  ['OrderBook', RoleBinding, 'a'],
  ['OrderBook', Service, 'a'],
  ['OrderBook', Service, 'a-leader'],
  ['OrderBook', Service, 'a-members'],
  ['OrderBook', StatefulSet, 'a'],
  ['OrderBook', PersistentVolumeClaim, 'data-a-0'],
  ['SequenceCounter', Lease, 'a-ledger'],
  ['SequenceCounter', Lease, 'a-0'],
  ['SequenceCounter', ConfigMap, 'a'],
  ['SequenceCounter', ServiceAccount, 'a'],
  ['SequenceCounter', Role, 'a'],
  ['SequenceCounter', RoleBinding, 'a'],
  ['SequenceCounter', Service, 'a'],
  ['SequenceCounter', Service, 'a-peers'],
  ['SequenceCounter', PodDisruptionBudget, 'a'],
  ['SequenceCounter', StatefulSet, 'a'],
];
const needed = names.map(([kind, resource, name]) => ({ kind, resource, child: resource.kind, name }));
const stranger = ({ group, version, kind }: Resource, name: string, metadata: object = {}): KubeObject => {
  const object = {
    apiVersion: group === '' ? version : `${group}/${version}`,
    kind,
    metadata: { name, namespace, ...metadata },
  };
  const selector = { matchLabels: { app: 'theirs' } };
  const template = { metadata: { labels: { app: 'theirs' } }, spec: { containers: [{ name: 'c', image: 'i' }] } };
  const specOf: Record<string, object> = {
    Service: { spec: { selector: { app: 'theirs' }, ports: [{ port: 80 }] } },
    ReplicaSet: { spec: { replicas: 0, selector, template } },
    StatefulSet: { spec: { replicas: 0, selector, template, serviceName: 'theirs' } },
    PodDisruptionBudget: { spec: { selector, maxUnavailable: 1 } },
    RoleBinding: { roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'theirs' } },
    PersistentVolumeClaim: { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } },
  };
  return { ...object, ...specOf[kind] } as KubeObject;
};

test.each(needed)(
  '$kind: a foreign $child named $name is reported and never modified, and no other child is created',
  async ({ kind, resource, name }) => {
    const { clock, model, client, writes, create, accepted } = await setUp();
    const existing = await client.create(resource, stranger(resource, name));
    await create(kind);
    expect(accepted(kind)).toMatchObject({ status: 'False', reason: 'NameTaken' });
    expect(accepted(kind)?.message).toMatch(`${resource.kind} ${name} belongs to an unknown owner`);
    expect(accepted(kind)?.message).toMatch(`annotate it with sluice.dev/adopt-by: ${kind}/a`);
    const mine = writes.filter((write) => !write.endsWith(` ${kind} a`));
    expect(mine).toEqual([]);
    const count = writes.length;
    await clock.advance(300_000);
    expect(writes).toHaveLength(count);
    // Deleting the primary must not make the operator or the garbage collector delete the foreign object.
    const { uid = '' } = model.peek(kinds[kind] as Resource, key)?.metadata ?? {};
    await client.delete(kinds[kind] as Resource, key, { preconditions: { uid } });
    await clock.advance(60_000);
    expect(model.peek(kinds[kind] as Resource, key)).toBeUndefined();
    expect(model.peek(resource, { namespace, name })?.metadata).toEqual(existing.metadata);
  },
);

test.each(needed)(
  '$kind: the spec is applied after the foreign $child named $name is deleted',
  async ({ kind, resource, name }) => {
    const { clock, model, client, create, accepted } = await setUp();
    const existing = await client.create(resource, stranger(resource, name));
    await create(kind);
    await client.delete(resource, { namespace, name }, { preconditions: { uid: existing.metadata.uid ?? '' } });
    await clock.advance(31_000);
    expect(accepted(kind)).toMatchObject({ status: 'True' });
    if (resource !== PersistentVolumeClaim) expect(model.peek(resource, { namespace, name })).toBeDefined();
  },
);

test.each(
  Object.keys(kinds).flatMap((first) =>
    Object.keys(kinds).flatMap((second) => (first === second ? [] : [[first, second]])),
  ),
)('%s and then %s with the same name: the second writes nothing', async (first = '', second = '') => {
  const { clock, writes, create, accepted } = await setUp();
  await create(first);
  writes.length = 0;
  await create(second);
  expect(accepted(first)).toMatchObject({ status: 'True' });
  expect(accepted(second)).toMatchObject({ status: 'False', reason: 'NameTaken' });
  expect(new Set(writes.map((write) => write.split(' ')[1]))).toEqual(new Set([second]));
  const count = writes.length;
  await clock.advance(300_000);
  expect(writes).toHaveLength(count);
});

test('of three resources that are created concurrently with the same name, exactly one is applied', async () => {
  const { clock, client, writes, accepted } = await setUp();
  const make = (kind: string) =>
    client.create(
      kinds[kind] as Resource,
      {
        apiVersion: 'sluice.dev/v1alpha1',
        kind,
        metadata: { ...key },
        spec: specs[kind],
      } as KubeObject,
    );
  await Promise.all(Object.keys(kinds).map(make));
  await clock.advance(60_000);
  const reasons = Object.keys(kinds).map((kind) => accepted(kind)?.reason);
  expect(reasons.sort()).toEqual(['NameTaken', 'NameTaken', 'Valid']);
  const count = writes.length;
  await clock.advance(300_000);
  expect(writes).toHaveLength(count);
});

test('a name that matches a child of another resource is a conflict too', async () => {
  const { create, accepted, client, model } = await setUp();
  await create('OrderBook');
  await create('AppDeployment', specs.AppDeployment, { namespace, name: 'a-leader' });
  expect(accepted('AppDeployment', { namespace, name: 'a-leader' })).toMatchObject({
    reason: 'NameTaken',
    message:
      'Service a-leader belongs to OrderBook a. Give this AppDeployment another name, or delete the conflicting object.',
  });
  const { uid = '' } = model.peek(OrderBook, key)?.metadata ?? {};
  await client.delete(OrderBook, key, { preconditions: { uid } });
});

test('the volume of a database is not adopted, resized or deleted by a book with the same name', async () => {
  const { clock, model, client, create, accepted } = await setUp();
  const labels = { 'app.kubernetes.io/name': 'postgresql', 'app.kubernetes.io/instance': 'pg' };
  const claim = stranger(PersistentVolumeClaim, 'data-pg-postgresql-0', { labels });
  const existing = await client.create(PersistentVolumeClaim, claim);
  const book = { namespace, name: 'pg-postgresql' };
  await create('OrderBook', { ...specs.OrderBook, storage: { size: '20Gi' } }, book);
  expect(accepted('OrderBook', book)?.message).toMatch('PersistentVolumeClaim data-pg-postgresql-0 belongs to');
  expect(model.objects(StatefulSet)).toEqual([]);
  const { uid = '' } = model.peek(OrderBook, book)?.metadata ?? {};
  await client.delete(OrderBook, book, { preconditions: { uid } });
  await clock.advance(60_000);
  expect(model.peek(OrderBook, book)).toBeUndefined();
  expect(model.peek(PersistentVolumeClaim, { namespace, name: claim.metadata.name })?.metadata).toEqual(
    existing.metadata,
  );
});

test('a Service is adopted only if it has the annotation', async () => {
  const { clock, model, client, create, accepted } = await setUp();
  await client.create(Service, stranger(Service, 'a'));
  await create('AppDeployment');
  expect(accepted('AppDeployment')?.reason).toBe('NameTaken');
  await client.mergePatch(Service, key, { metadata: { annotations: { 'sluice.dev/adopt-by': 'AppDeployment/a' } } });
  await clock.advance(31_000);
  expect(accepted('AppDeployment')).toMatchObject({ status: 'True' });
  // The Service keeps its current backends until the AppDeployment has pods that can serve its clients.
  expect(model.peek(Service, key)?.metadata.ownerReferences).toBeUndefined();
  for (const set of model.objects(ReplicaSet)) {
    const { labels = {} } = set.spec?.template?.metadata ?? {};
    for (let n = 0; n < (set.spec?.replicas ?? 0); n += 1) {
      const pod = { namespace, name: `${set.metadata.name}-${n}` };
      await client.create(Pod, {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { ...pod, labels, ownerReferences: [controllerReference(set)] },
        spec: { containers: [{ name: 'app', image: 'a' }] },
      });
      const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: rfc3339(clock.now()) }];
      await client.mergePatch(Pod, pod, { status: { phase: 'Running', conditions } }, { subresource: 'status' });
    }
  }
  await clock.advance(31_000);
  expect(model.peek(Service, key)?.metadata.ownerReferences).toMatchObject([
    { kind: 'AppDeployment', controller: true },
  ]);
});

test.each(Object.keys(kinds))('%s: nothing is created in an excluded namespace', async (kind) => {
  const { clock, writes, create, accepted } = await setUp([namespace]);
  await create(kind);
  expect(accepted(kind)).toMatchObject({ status: 'False', reason: 'NamespaceExcluded' });
  expect(writes.filter((write) => !write.endsWith(` ${kind} a`))).toEqual([]);
  const count = writes.length;
  await clock.advance(300_000);
  expect(writes).toHaveLength(count);
  await create(kind, specs[kind], { namespace: 'other', name: 'a' });
  expect(accepted(kind, { namespace: 'other', name: 'a' })).toMatchObject({ status: 'True' });
});

test('an app whose status lists foreign pods neither adds nor removes their finalizers', async () => {
  const { clock, model, client, create } = await setUp();
  const labels = { 'app.kubernetes.io/name': 'app-deployment', 'app.kubernetes.io/instance': 'other' };
  const theirs = { namespace, name: 'other-1' };
  await client.create(Pod, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...theirs, labels, finalizers: [POD_FINALIZER] },
    spec: { containers: [{ name: 'app', image: 'a' }] },
  });
  const { uid = '' } = (await create('AppDeployment')).metadata;
  const revision = { hash: 'x', version: 'v0', image: 'i', weight: 0, replicas: 0, readyReplicas: 0 };
  const draining = [{ pod: theirs.name, connections: noConnections }];
  const forged = { status: { revisions: [{ ...revision, draining }] } };
  await client.mergePatch(AppDeployment, key, forged, { subresource: 'status' });
  await client.delete(AppDeployment, key, { preconditions: { uid } });
  await clock.advance(60_000);
  expect(model.peek(AppDeployment, key)).toBeUndefined();
  expect(model.peek(Pod, theirs)?.metadata.finalizers).toEqual([POD_FINALIZER]);
});

test.each([
  ['containers: "x"', { containers: 'x' }],
  ['containers: [null]', { containers: [null] }],
  ['initContainers: {}', { containers: [{ name: 'app' }], initContainers: {} }],
  ['volumes: 7', { containers: [{ name: 'app' }], volumes: 7 }],
])('a template with %s is reported in a condition, and the resource can be deleted', async (_, spec) => {
  const { clock, model, client, writes, create, accepted } = await setUp();
  await create('AppDeployment', { ...specs.AppDeployment, template: { spec } });
  expect(accepted('AppDeployment')?.status).not.toBe('True');
  expect(accepted('AppDeployment')?.message.length ?? 9_999).toBeLessThanOrEqual(1_024);
  await clock.advance(60_000);
  const count = writes.length;
  await clock.advance(600_000);
  expect(writes).toHaveLength(count);
  const { uid = '' } = model.peek(AppDeployment, key)?.metadata ?? {};
  await client.delete(AppDeployment, key, { preconditions: { uid } });
  await clock.advance(60_000);
  expect(model.peek(AppDeployment, key)).toBeUndefined();
});

// Patches that make an object too deeply nested or too large to be cached in full.
const beyond: readonly [string, object][] = [
  [
    'AppDeployment',
    { spec: { template: { spec: JSON.parse(`${'{"a":'.repeat(150)}1${'}'.repeat(150)}`) as object } } },
  ],
  ['OrderBook', { metadata: { annotations: { note: 'x'.repeat(2 ** 21 + 1) } } }],
  ['SequenceCounter', { metadata: { annotations: { note: 'x'.repeat(2 ** 21 + 1) } } }],
];

test.each(beyond)(
  '%s: an oversized resource is deleted with its children, and all finalizers are removed',
  async (kind, patch) => {
    const { clock, model, client, create, accepted } = await setUp();
    const resource = kinds[kind] as Resource<Primary>;
    const { uid = '' } = (await create(kind)).metadata;
    const children = () =>
      [ReplicaSet, StatefulSet, Lease, Service].flatMap((one: Resource) => [...model.objects(one)]);
    const created = children().length;
    expect(created).toBeGreaterThan(1);
    await client.mergePatch(resource, key, patch);
    await clock.advance(5_000);
    expect(accepted(kind)?.reason).toMatch(/^SpecToo/);
    expect(children()).toHaveLength(created);
    await client.delete(resource, key, { preconditions: { uid } });
    await clock.advance(30_000);
    expect(model.peek(resource, key)).toBeUndefined();
    expect(children().map(({ metadata }) => metadata.name)).toEqual(kind === 'SequenceCounter' ? ['a-ledger'] : []);
  },
);

test('the children that an app left with --cascade=orphan are adopted completely or not at all, and block no deletion', async () => {
  const { clock, model, client, writes, create, accepted } = await setUp();
  const revision = '0ldc0de0';
  const labels = { ...appLabels('a'), ...revisionSelector('a', revision), 'app.kubernetes.io/managed-by': 'sluice' };
  const left = { namespace, name: revisionName('a', revision) };
  const replicaSet = (await client.create(ReplicaSet, {
    ...stranger(ReplicaSet, left.name, { labels }),
    spec: { replicas: 3, selector: { matchLabels: labels }, template: { metadata: { labels } } },
  } as unknown as ReplicaSet)) as ReplicaSet;
  await client.create(Pod, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `${left.name}-1`, namespace, labels, ownerReferences: [controllerReference(replicaSet)] },
    spec: { containers: [{ name: 'app', image: 'shop:v0' }] },
  });
  const remove = async () => {
    const { uid = '' } = model.peek(AppDeployment, key)?.metadata ?? {};
    await client.delete(AppDeployment, key, { preconditions: { uid } });
    await clock.advance(60_000);
  };

  await create('AppDeployment');
  expect(accepted('AppDeployment')?.message).toMatch(`ReplicaSet ${left.name} belongs to`);
  expect(writes.filter((write) => !write.endsWith('AppDeployment a'))).toEqual([]);
  await remove();
  expect(model.peek(AppDeployment, key)).toBeUndefined();
  expect(model.peek(ReplicaSet, left)?.metadata).toEqual(replicaSet.metadata);

  await create('AppDeployment');
  const annotations = { 'sluice.dev/adopt-by': 'AppDeployment/a' };
  await client.mergePatch(ReplicaSet, left, { metadata: { annotations } });
  await clock.advance(40_000);
  expect(accepted('AppDeployment')?.status).toBe('True');
  const taken = model.peek(ReplicaSet, left);
  expect(taken?.metadata.ownerReferences?.[0]?.uid).toBe(model.peek(AppDeployment, key)?.metadata.uid);
  expect(taken?.spec?.replicas).toBeGreaterThan(0);
});
