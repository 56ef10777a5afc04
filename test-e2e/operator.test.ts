import { AppDeployment, OrderBook, SequenceCounter } from '@sluice/api';
import type { KubeObject, Resource } from '@sluice/runtime';
import { beforeAll, expect, test } from 'vitest';
import { type Cluster, conditionOf, useCluster, waitFor, waitForKubectl, withNamespace } from './fixtures/cluster.ts';

const operatorAccount = 'system:serviceaccount:sluice-system:sluice-operator';

let cluster: Cluster;
let goApp = '';

beforeAll(async () => {
  cluster = await useCluster();
  goApp = cluster.images['go-app'];
});

const counter = (namespace: string) => ({
  apiVersion: 'sluice.dev/v1alpha1',
  kind: 'SequenceCounter',
  metadata: { name: 'numbers', namespace },
  spec: { replicas: 2, auth: { allowAnonymous: true }, deletionPolicy: 'Delete' },
});

const book = (namespace: string) => ({
  apiVersion: 'sluice.dev/v1alpha1',
  kind: 'OrderBook',
  metadata: { name: 'spot', namespace },
  spec: {
    symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
    storage: { size: '100Mi' },
    auth: { allowAnonymous: true },
    deletionPolicy: 'Delete',
  },
});

const app = (namespace: string) => ({
  apiVersion: 'sluice.dev/v1alpha1',
  kind: 'AppDeployment',
  metadata: { name: 'web', namespace },
  spec: { version: '1.0.0', image: goApp, replicas: 2, ports: [{ name: 'http', containerPort: 8080 }] },
});

async function apply<T extends KubeObject>(resource: Resource<T>, object: KubeObject): Promise<void> {
  await cluster.client.apply(resource, object, { fieldManager: 'e2e' });
}

/** Returns whether the Ready condition is True for the latest generation. */
async function isReady(resource: Resource, namespace: string, name: string): Promise<boolean> {
  const object = await cluster.client.get(resource, { namespace, name });
  return conditionOf(object, 'Ready')?.status === 'True';
}

async function allReady(namespace: string, deadlineMs = 180_000): Promise<void> {
  await waitFor('the counter is Ready', () => isReady(SequenceCounter, namespace, 'numbers'), deadlineMs);
  await waitFor('the book is Ready', () => isReady(OrderBook, namespace, 'spot'), deadlineMs);
  await waitFor('the app is Ready', () => isReady(AppDeployment, namespace, 'web'), deadlineMs);
}

test.each([
  ['get', 'secrets', ''],
  ['list', 'secrets', ''],
  ['watch', 'secrets', ''],
  ['create', 'pods', 'exec'],
  ['create', 'serviceaccounts', 'token'],
  ['delete', 'nodes', ''],
  ['delete', 'namespaces', ''],
  ['patch', 'clusterroles', ''],
  ['escalate', 'roles', ''],
  ['impersonate', 'users', ''],
])('the operator may not %s %s/%s', async (verb, resource, subresource) => {
  const group = { clusterroles: 'rbac.authorization.k8s.io', roles: 'rbac.authorization.k8s.io' }[resource] ?? '';
  const review = await cluster.client.raw('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    spec: { user: operatorAccount, resourceAttributes: { verb, group, resource, subresource, namespace: 'default' } },
  });
  expect(review).toMatchObject({ status: { allowed: false } });
});

/** Lists all objects in a namespace except events, as `kind/name`. */
async function inventory(namespace: string): Promise<string[]> {
  const types = await cluster.kubectl('api-resources', '--verbs=list', '--namespaced', '-o', 'name');
  const listed = types.split('\n').filter((type) => type !== '' && !/^events(\.|$)|metrics\.k8s\.io$/.test(type));
  const names = await cluster.kubectl('get', listed.join(','), '-n', namespace, '-o', 'name', '--ignore-not-found');
  return names.split('\n').filter(Boolean).sort();
}

test('deleting one of each kind leaves nothing behind', async () => {
  await withNamespace(cluster, async (namespace) => {
    const empty = await waitForKubectl('the namespace has its default objects', async () => {
      const found = await inventory(namespace);
      return found.includes('configmap/kube-root-ca.crt') && found.includes('serviceaccount/default')
        ? found
        : undefined;
    });
    await apply(SequenceCounter, counter(namespace));
    await apply(OrderBook, book(namespace));
    await apply(AppDeployment, app(namespace));
    await allReady(namespace);
    expect((await inventory(namespace)).length).toBeGreaterThan(empty.length + 10);
    await cluster.kubectl('delete', 'appd,seqc,ob', '--all', '-n', namespace, '--timeout=120s');
    await waitForKubectl('all objects are deleted', async () => (await inventory(namespace)).join() === empty.join());
  });
});
