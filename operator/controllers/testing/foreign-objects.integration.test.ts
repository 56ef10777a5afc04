import { randomBytes } from 'node:crypto';
import { AppDeployment, OrderBook, SequenceCounter } from '@sluice/api';
import {
  type Condition,
  ConfigMap,
  type KubeClient,
  type KubeObject,
  Lease,
  Namespace,
  type ObjectKey,
  PersistentVolumeClaim,
  type Resource,
  Role,
  RoleBinding,
  Service,
  ServiceAccount,
  StatefulSet,
} from '@sluice/runtime';
import { afterAll, afterEach, beforeAll, beforeEach, expect, inject, test } from 'vitest';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { controllers } from '../../controllers.ts';
import { catalog } from './scenarios/catalog.ts';
import { type RunningController, startController } from './start-controller.ts';

// Runs the whole operator next to foreign objects, against a real API server and kube-controller-manager.

type Primary = KubeObject & { status?: { observedGeneration?: number; conditions?: Condition[] } };
const ofKind = {
  AppDeployment: AppDeployment as unknown as Resource<Primary>,
  OrderBook: OrderBook as unknown as Resource<Primary>,
  SequenceCounter: SequenceCounter as unknown as Resource<Primary>,
};
type Kind = keyof typeof ofKind;
const specs = {
  AppDeployment: { version: 'v1', image: 'shop:v1', replicas: 1, ports: [{ name: 'http', containerPort: 8080 }] },
  OrderBook: {
    symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
    deletionPolicy: 'Delete',
    auth: { allowAnonymous: true },
  },
  SequenceCounter: { counters: [{ name: 'invoices' }], auth: { allowAnonymous: true } },
};

let running: RunningController;
let client: KubeClient;
let namespace: string;
const created: { kind: Kind; key: ObjectKey }[] = [];

beforeAll(async () => {
  running = await startController(
    inject('kubeconfig'),
    /^(foreign-|default$|kube-system$)/,
    ...controllers({ catalog, excluded: new Set(['kube-system']) }),
  );
  ({ client } = running);
});
afterAll(() => running.stop());
beforeEach(async () => {
  namespace = `foreign-${randomBytes(4).toString('hex')}`;
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
});
afterEach(async () => {
  for (const { kind, key } of created.splice(0)) await remove(kind, key);
});

async function make(kind: Kind, key: ObjectKey): Promise<void> {
  const object = { apiVersion: 'sluice.dev/v1alpha1', kind, metadata: { ...key }, spec: specs[kind] };
  await client.create<KubeObject>(ofKind[kind], object);
  created.push({ kind, key });
}

async function remove(kind: Kind, key: ObjectKey): Promise<void> {
  const uid = (await client.get(ofKind[kind], key))?.metadata.uid;
  if (uid !== undefined) await client.delete(ofKind[kind], key, { preconditions: { uid } });
  await expect.poll(() => client.get(ofKind[kind], key), { timeout: 30_000 }).toBeUndefined();
}

async function accepted(kind: Kind, key: ObjectKey, expected: object): Promise<void> {
  const read = async () =>
    (await client.get(ofKind[kind], key))?.status?.conditions?.find(({ type }) => type === 'Accepted');
  await expect.poll(read, { timeout: 40_000, interval: 100 }).toMatchObject(expected);
}

const create = (resource: Resource, name: string, body: object = {}, at = namespace): Promise<KubeObject> => {
  const { group, version, kind } = resource;
  const apiVersion = group === '' ? version : `${group}/${version}`;
  return client.create<KubeObject>(resource, { apiVersion, kind, metadata: { name, namespace: at }, ...body });
};
const version = async (resource: Resource, key: ObjectKey) =>
  (await client.get(resource, key))?.metadata.resourceVersion;

test('an existing Service keeps its selector until it is annotated for adoption', async () => {
  const key = { namespace, name: 'shop' };
  const existing = await create(Service, 'shop', { spec: { selector: { app: 'shop' }, ports: [{ port: 8080 }] } });
  await make('AppDeployment', key);
  await accepted('AppDeployment', key, {
    status: 'False',
    reason: 'NameTaken',
    message:
      'Service shop belongs to an unknown owner and was not created by this operator. To let this AppDeployment adopt it, annotate it with sluice.dev/adopt-by: AppDeployment/shop. Otherwise, give this AppDeployment another name.',
  });
  expect(await version(Service, key)).toBe(existing.metadata.resourceVersion);
  await client.mergePatch(Service, key, { metadata: { annotations: { 'sluice.dev/adopt-by': 'AppDeployment/shop' } } });
  await accepted('AppDeployment', key, { status: 'True' });
  // The adopted Service keeps its selector, because the AppDeployment has no pod yet that can replace the selected
  // ones.
  expect((await client.get(Service, key))?.spec?.selector).toEqual({ app: 'shop' });
});

const volume = { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } };
const binding = { roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: 'theirs' } };

test.each([
  { child: 'ConfigMap', resource: ConfigMap, name: 'pg', body: { data: { theirs: 'yes' } } },
  { child: 'ServiceAccount', resource: ServiceAccount, name: 'pg', body: {} },
  { child: 'Role', resource: Role, name: 'pg', body: { rules: [] } },
  { child: 'RoleBinding', resource: RoleBinding, name: 'pg', body: binding },
  { child: 'Lease', resource: Lease, name: 'pg-leader', body: {} },
  { child: 'PersistentVolumeClaim', resource: PersistentVolumeClaim, name: 'data-pg-0', body: volume },
] as { child: string; resource: Resource; name: string; body: object }[])(
  'a foreign $child with the name of a book’s child is neither written nor deleted with the book',
  async ({ child, resource, name, body }) => {
    const key = { namespace, name: 'pg' };
    const existing = await create(resource, name, body);
    await make('OrderBook', key);
    await accepted('OrderBook', key, { status: 'False', reason: 'NameTaken' });
    await accepted('OrderBook', key, {
      message: expect.stringContaining(`${child} ${name} belongs to an unknown owner`),
    });
    expect(await client.get(StatefulSet, key)).toBeUndefined();
    await remove('OrderBook', key);
    expect((await client.get(resource, { namespace, name }))?.metadata).toMatchObject({
      uid: existing.metadata.uid,
      resourceVersion: existing.metadata.resourceVersion,
    });
  },
);

test('of an AppDeployment and a SequenceCounter with the same name, the second writes nothing', async () => {
  const key = { namespace, name: 'shop' };
  await make('AppDeployment', key);
  await accepted('AppDeployment', key, { status: 'True' });
  const before = await version(Service, key);
  await make('SequenceCounter', key);
  await accepted('SequenceCounter', key, {
    status: 'False',
    reason: 'NameTaken',
    message: expect.stringContaining('belongs to AppDeployment shop'),
  });
  // Trigger another reconcile.
  await client.mergePatch(ofKind.SequenceCounter, key, { spec: { replicas: 1 } });
  await expect
    .poll(async () => (await client.get(ofKind.SequenceCounter, key))?.status?.observedGeneration, { timeout: 20_000 })
    .toBe(2);
  expect(await version(Service, key)).toBe(before);
  expect((await client.list(Lease, { namespace })).items).toEqual([]);
  expect(await client.get(StatefulSet, key)).toBeUndefined();
});

test('the Service of the API server is not adopted', async () => {
  const key = { namespace: 'default', name: 'kubernetes' };
  const before = await version(Service, key);
  expect(before).toBeDefined();
  await make('AppDeployment', key);
  await accepted('AppDeployment', key, {
    status: 'False',
    reason: 'NameTaken',
    message: expect.stringContaining('Service kubernetes belongs to'),
  });
  await remove('AppDeployment', key);
  expect(await version(Service, key)).toBe(before);
});

test('nothing is created or changed in kube-system', async () => {
  const name = `dns-${randomBytes(4).toString('hex')}`;
  const key = { namespace: 'kube-system', name };
  const spec = { selector: { 'k8s-app': 'kube-dns' }, ports: [{ port: 53 }] };
  const existing = await create(Service, name, { spec }, 'kube-system');
  for (const kind of ['AppDeployment', 'OrderBook', 'SequenceCounter'] as const) {
    await make(kind, key);
    await accepted(kind, key, { status: 'False', reason: 'NamespaceExcluded' });
  }
  expect(await version(Service, key)).toBe(existing.metadata.resourceVersion);
  expect(await client.get(ConfigMap, key)).toBeUndefined();
});

// The controllers retry after 30 seconds.
test.for(Object.keys(specs) as Kind[])(
  '%s: an exceeded quota is reported, and the children are created once it allows them',
  { tags: LONG_TAG },
  async (kind) => {
    const quotas: Resource = {
      group: '',
      version: 'v1',
      kind: 'ResourceQuota',
      plural: 'resourcequotas',
      namespaced: true,
    };
    await create(quotas, 'none', { spec: { hard: { services: '0' } } });
    const used = async () =>
      (await client.get<KubeObject & { status?: { used?: object } }>(quotas, { namespace, name: 'none' }))?.status
        ?.used;
    await expect.poll(used, { timeout: 20_000 }).toEqual({ services: '0' });
    const key = { namespace, name: 'shop' };
    await make(kind, key);
    await accepted(kind, key, {
      status: 'False',
      reason: 'Forbidden',
      message: expect.stringContaining('exceeded quota: none'),
    });
    const { uid = '' } = (await client.get(quotas, { namespace, name: 'none' }))?.metadata ?? {};
    await client.delete(quotas, { namespace, name: 'none' }, { preconditions: { uid } });
    await accepted(kind, key, { status: 'True' });
  },
);

test('a field manager that keeps reverting a field is reported by name', async () => {
  const key = { namespace, name: 'shop' };
  await make('AppDeployment', key);
  await accepted('AppDeployment', key, { status: 'True' });
  const body = { apiVersion: 'v1', kind: 'Service', metadata: { ...key }, spec: { selector: { app: 'theirs' } } };
  const insist = async () => {
    await client.apply(Service, body, { fieldManager: 'gitops' });
    const { conditions } = (await client.get(ofKind.AppDeployment, key))?.status ?? {};
    return conditions?.find(({ type }) => type === 'Accepted');
  };
  await expect.poll(insist, { timeout: 40_000, interval: 200 }).toMatchObject({
    status: 'False',
    reason: 'FieldContested',
    message:
      'Service shop: field manager gitops keeps reverting .spec.selector. The operator has temporarily stopped updating this object. Configure the other manager not to change these fields.',
  });
});
