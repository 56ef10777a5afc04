import { randomUUID } from 'node:crypto';
import { AppDeployment } from '@sluice/api';
import {
  type Cluster,
  ConfigMap,
  connectKubeconfig,
  type KubeClient,
  Lease,
  Namespace,
  Pod,
  Service,
  ServiceAccount,
} from '@sluice/runtime';
import { afterAll, beforeAll, describe, expect, inject, it, vi } from 'vitest';
import { type Account, asAccount, grant } from '../controllers/testing/access/as-account.ts';
import { madeUpOwner, ourLabel, statefulSet } from '../controllers/testing/access/made-up-children.ts';
import { operatorAccount } from '../controllers/testing/access/operator-account.ts';
import { install, installPolicies } from '../controllers/testing/access/policies.ts';

const soon = { timeout: 30_000, interval: 100 };
const elsewhere = 'objects in system namespaces or its own namespace';

describe('a compromised operator account', () => {
  const namespace = `confined-${randomUUID().slice(0, 8)}`;
  let admin: Cluster;
  let client: KubeClient;
  let operator: Account;

  beforeAll(async () => {
    admin = await connectKubeconfig({ path: inject('kubeconfig') });
    ({ client } = admin);
    await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    operator = await operatorAccount(inject('kubeconfig'));
    // Pods are rejected until the namespace has its default ServiceAccount.
    await vi.waitUntil(() => client.get(ServiceAccount, { namespace, name: 'default' }), soon);
  });
  afterAll(() => {
    operator.close();
    admin.close();
  });

  const post = (path: string, object: object): Promise<unknown> => operator.client.raw('POST', path, object);
  const statefulSets = (where: string): string => `/apis/apps/v1/namespaces/${where}/statefulsets`;

  it('cannot create a privileged StatefulSet or any other object in kube-system', async () => {
    const privileged = { securityContext: { privileged: true } };
    await expect(post(statefulSets('kube-system'), statefulSet('x', {}, privileged))).rejects.toThrow(elsewhere);
    await expect(post(statefulSets('kube-system'), statefulSet('x'))).rejects.toThrow(elsewhere);
    await expect(post(statefulSets('sluice-system'), statefulSet('x'))).rejects.toThrow(elsewhere);
  });

  it('cannot patch the Services of CoreDNS and the API server', async () => {
    const dns = { namespace: 'kube-system', name: 'kube-dns' };
    const service = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: dns,
      spec: { clusterIP: 'None', selector: { 'k8s-app': 'kube-dns' }, ports: [{ port: 53 }] },
    };
    await client.raw('POST', '/api/v1/namespaces/kube-system/services', service);
    const patch = { spec: { selector: { mine: 'yes' } } };
    await expect(operator.client.mergePatch(Service, dns, patch)).rejects.toThrow(elsewhere);
    const kubernetes = { namespace: 'default', name: 'kubernetes' };
    await expect(operator.client.mergePatch(Service, kubernetes, patch)).rejects.toThrow(
      'may update only objects that it manages',
    );
    // Adding the operator's label to a foreign object does not make it the operator's.
    const claim = { metadata: { labels: ourLabel } };
    await expect(operator.client.mergePatch(Service, kubernetes, claim)).rejects.toThrow(
      'may update only objects that it manages',
    );
  });

  it('cannot acquire any Lease but its own', async () => {
    const lease = (name: string, where: string): Lease => ({
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { namespace: where, name },
      spec: { holderIdentity: 'the real one' },
    });
    for (const [where, name] of [
      ['kube-system', 'kube-controller-manager-x'],
      ['sluice-system', 'another'],
    ] as const) {
      const created = await client.create(Lease, lease(name, where));
      const taken = { ...created, spec: { holderIdentity: 'me' } };
      await expect(operator.client.replace(Lease, taken)).rejects.toThrow(elsewhere);
      const preconditions = { uid: created.metadata.uid ?? '' };
      await expect(operator.client.delete(Lease, { namespace: where, name }, { preconditions })).rejects.toThrow(
        elsewhere,
      );
    }
    await expect(operator.client.create(Lease, lease('sluice-operator', namespace))).rejects.toThrow(
      'may create only objects',
    );
  });

  it('cannot modify foreign objects, or create objects without an owner and label', async () => {
    const key = { namespace, name: 'theirs' };
    const created = await client.create(ConfigMap, { apiVersion: 'v1', kind: 'ConfigMap', metadata: key });
    await expect(operator.client.mergePatch(ConfigMap, key, { data: { a: 'b' } })).rejects.toThrow(
      'only objects that it manages',
    );
    const all = { metadata: { labels: ourLabel, ownerReferences: [madeUpOwner] }, data: { a: 'b' } };
    await expect(operator.client.mergePatch(ConfigMap, key, all)).rejects.toThrow(
      'may update only objects that it manages',
    );
    expect((await client.get(ConfigMap, key))?.metadata.resourceVersion).toBe(created.metadata.resourceVersion);
    const path = `/api/v1/namespaces/${namespace}/configmaps`;
    for (const metadata of [
      { name: 'a' },
      { name: 'a', labels: ourLabel },
      { name: 'a', ownerReferences: [madeUpOwner] },
    ]) {
      await expect(post(path, { apiVersion: 'v1', kind: 'ConfigMap', metadata })).rejects.toThrow(
        'may create only objects',
      );
    }
    // The operator may adopt an object that a user has annotated for adoption.
    const given = { metadata: { annotations: { 'sluice.dev/adopt-by': 'OrderBook/spot' } } };
    await client.mergePatch(ConfigMap, key, given);
    await operator.client.mergePatch(ConfigMap, key, all);
  });

  it('can change only the status and finalizers of Sluice resources', async () => {
    const key = { namespace, name: 'shop' };
    const spec = { version: '1', image: 'x', ports: [{ name: 'http', containerPort: 8080 }] };
    const app = { apiVersion: 'sluice.dev/v1alpha1', kind: 'AppDeployment', metadata: key, spec };
    await client.create(AppDeployment, app as unknown as AppDeployment);
    const only = 'may change only the status and finalizers';
    await expect(operator.client.mergePatch(AppDeployment, key, { spec: { image: 'mine' } })).rejects.toThrow(only);
    await expect(operator.client.mergePatch(AppDeployment, key, { metadata: { labels: { a: 'b' } } })).rejects.toThrow(
      only,
    );
    await operator.client.mergePatch(AppDeployment, key, { metadata: { finalizers: ['sluice.dev/finalizer'] } });
    await operator.client.mergePatch(AppDeployment, key, { status: { replicas: 1 } }, { subresource: 'status' });
    await operator.client.mergePatch(AppDeployment, key, { metadata: { finalizers: [] } });
  });

  it('can create a StatefulSet like those of the controllers', async () => {
    await post(statefulSets(namespace), statefulSet('fine'));
  });

  it('cannot grant permissions or expose a Service outside the cluster', async () => {
    const metadata = { name: 'r', labels: ourLabel, ownerReferences: [madeUpOwner] };
    const rbac = `/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}`;
    const rbacVersion = 'rbac.authorization.k8s.io/v1';
    const leases = { apiGroups: ['coordination.k8s.io'], resources: ['leases'], verbs: ['get', 'update'] };
    const role = { apiVersion: rbacVersion, kind: 'Role', metadata, rules: [leases] };
    await expect(post(`${rbac}/roles`, role)).rejects.toThrow('must list resourceNames');
    await post(`${rbac}/roles`, { ...role, rules: [{ ...leases, resourceNames: ['a'] }] });
    const service = { apiVersion: 'v1', kind: 'Service', metadata, spec: { type: 'NodePort', ports: [{ port: 1 }] } };
    await expect(post(`/api/v1/namespaces/${namespace}/services`, service)).rejects.toThrow(
      'must be of type ClusterIP',
    );
    // An adopted Service can keep its original type, but the operator cannot expose it in any other way.
    const handed = { namespace, name: 'handed' };
    const annotations = { 'sluice.dev/adopt-by': 'AppDeployment/handed' };
    await client.create(Service, {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { ...handed, annotations },
      spec: { type: 'NodePort', selector: { app: 'a' }, ports: [{ port: 80 }] },
    });
    const taken = { labels: ourLabel, ownerReferences: [madeUpOwner] };
    const patch = (spec: object) => operator.client.mergePatch(Service, handed, { metadata: taken, spec });
    await expect(patch({ type: 'LoadBalancer' })).rejects.toThrow('must be of type ClusterIP');
    await expect(patch({ externalIPs: ['192.0.2.1'] })).rejects.toThrow('must be of type ClusterIP');
    expect((await patch({ selector: { app: 'b' } })).spec).toMatchObject({ type: 'NodePort', selector: { app: 'b' } });
  });

  it('can create external Services only in a namespace that an administrator has labeled', async () => {
    const allowed = `${namespace}-external`;
    const labels = { 'sluice.dev/external-services': 'allowed' };
    await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: allowed, labels } });
    const create = (spec: object) =>
      post(`/api/v1/namespaces/${allowed}/services?dryRun=All`, {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'a', labels: ourLabel, ownerReferences: [madeUpOwner] },
        spec: { ports: [{ port: 80 }], ...spec },
      });
    for (const type of ['NodePort', 'LoadBalancer']) {
      expect(await vi.waitFor(() => create({ type }), soon)).toMatchObject({ spec: { type } });
    }
    await expect(create({ type: 'NodePort', externalIPs: ['192.0.2.1'] })).rejects.toThrow('without externalIPs');
    await expect(create({ type: 'ExternalName', externalName: 'a.example' })).rejects.toThrow('of type ClusterIP');
    const patch = { metadata: { labels } };
    await expect(operator.client.mergePatch(Namespace, { namespace: '', name: namespace }, patch)).rejects.toThrow(
      'forbidden',
    );
  });

  it('can set the serving condition only on pods of AppDeployments', async () => {
    const make = async (name: string, kind: string, more: object = {}): Promise<void> => {
      const labels = { 'app.kubernetes.io/name': kind, ...more };
      const spec = { containers: [{ name: 'c', image: 'x' }] };
      await client.create(Pod, { apiVersion: 'v1', kind: 'Pod', metadata: { namespace, name, labels }, spec });
    };
    await make('green', 'app-deployment');
    await make('own-labels', 'podinfo', { 'sluice.dev/app-deployment': 'shop' });
    await make('other', 'order-book');
    const admit = (name: string): Promise<Pod> => {
      const conditions = [{ type: 'sluice.dev/serving', status: 'True' }];
      const object = { apiVersion: 'v1', kind: 'Pod', metadata: { namespace, name }, status: { conditions } };
      return operator.client.apply(Pod, object, { fieldManager: 'sluice', subresource: 'status' });
    };
    expect((await admit('green')).status?.conditions).toHaveLength(1);
    expect((await admit('own-labels')).status?.conditions).toHaveLength(1);
    await expect(admit('other')).rejects.toThrow('may not write subresources');
  });

  it("can shorten the deadline of a gate's pod, but change nothing else in the spec of a pod", async () => {
    const spec = {
      activeDeadlineSeconds: 600,
      automountServiceAccountToken: false,
      containers: [{ name: 'c', image: 'x' }],
    };
    for (const [name, label] of Object.entries({ gate: 'sluice.dev/gate-of', replica: 'sluice.dev/app-deployment' })) {
      const metadata = { namespace, name, labels: { [label]: 'shop' } };
      await client.create(Pod, { apiVersion: 'v1', kind: 'Pod', metadata, spec });
    }
    const patch = (name: string, more = {}) =>
      operator.client.mergePatch(Pod, { namespace, name }, { spec: { activeDeadlineSeconds: 60, ...more } });
    await expect(patch('replica')).rejects.toThrow('may not create pods or change their spec');
    await expect(patch('gate', { containers: [{ name: 'c', image: 'y' }] })).rejects.toThrow('change their spec');
    expect((await patch('gate')).spec?.activeDeadlineSeconds).toBe(60);
  });

  it.for(['app-deployment', 'sequence-counter', 'order-book', 'order-book-backup'])(
    'can delete a pod of %s, which another controller owns',
    async (app) => {
      const key = { namespace, name: `outdated-${app}` };
      const metadata = { ...key, labels: { 'app.kubernetes.io/name': app } };
      const spec = { containers: [{ name: 'c', image: 'x' }] };
      const { uid = '' } = (await client.create(Pod, { apiVersion: 'v1', kind: 'Pod', metadata, spec })).metadata;
      await operator.client.delete(Pod, key, { preconditions: { uid } });
      expect(await client.get(Pod, key)).toBeUndefined();
    },
  );

  it('cannot delete foreign pods', async () => {
    const key = { namespace, name: 'theirs' };
    await client.create(Pod, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: key,
      spec: { containers: [{ name: 'c', image: 'x' }] },
    });
    const { uid = '' } = (await client.get(Pod, key))?.metadata ?? {};
    await expect(operator.client.delete(Pod, key, { preconditions: { uid } })).rejects.toThrow('may delete only');
  });
});

describe('the strict policy for pod templates', () => {
  const namespace = `strict-${randomUUID().slice(0, 8)}`;
  let admin: Cluster;
  let editor: Account;

  beforeAll(async () => {
    admin = await connectKubeconfig({ path: inject('kubeconfig') });
    const metadata = { name: namespace, labels: { policy: namespace } };
    await admin.client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata });
    await install(admin.client, 'rbac/user-roles.yaml');
    await installPolicies(admin.client, 'admission/strict/pod-template-policy.yaml', namespace);
    editor = await asAccount(admin.client, inject('kubeconfig'), { namespace, name: 'editor' });
    await grant(admin.client, editor, 'sluice-edit', namespace);
    const rejected = () => expect(create({ hostNetwork: true })).rejects.toThrow('sluice-strict-pod-templates');
    await vi.waitFor(rejected, soon);
  });
  afterAll(() => {
    editor.close();
    admin.close();
  });

  function create(pod: object): Promise<unknown> {
    return editor.client.raw('POST', `/apis/sluice.dev/v1alpha1/namespaces/${namespace}/appdeployments?dryRun=All`, {
      apiVersion: 'sluice.dev/v1alpha1',
      kind: 'AppDeployment',
      metadata: { name: 'shop' },
      spec: { version: '1', image: 'x', ports: [{ name: 'http', containerPort: 8080 }], template: { spec: pod } },
    });
  }

  it('admits an ordinary template', async () => {
    await create({
      serviceAccountName: 'default',
      securityContext: { fsGroup: 1000 },
      containers: [{ name: 'app', resources: { limits: { memory: '64Mi' } }, volumeMounts: [] }],
      volumes: [{ name: 'tmp', emptyDir: {} }],
    });
    await create({});
  });
});
