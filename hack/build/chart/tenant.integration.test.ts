import { readFileSync } from 'node:fs';
import { connectKubeconfig } from '@sluice/runtime';
import { beforeAll, describe, expect, inject, onTestFinished, test } from 'vitest';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { untilEstablished } from '../../local/deploy/kubectl.ts';
import { helmPath } from './helm.ts';
import { installTenantArguments, tenantChartDirectory } from './tenant.ts';
import { emptyCluster, repository } from './testing/installation.ts';
import { HELM_BUILD_MS, helm, type Manifest, parseManifests, renderTenant } from './testing/render.ts';

async function render(values: object, ...flags: string[]) {
  const manifests = await renderTenant('acme', values, ...flags);
  return (kind: string) => manifests.find((manifest) => manifest.kind === kind);
}

const examples = (...names: string[]) => names.map((name) => `--values=${tenantChartDirectory}/examples/${name}.yaml`);
const api = { image: 'api:1', version: '1' };
const specsOf = (manifests: Manifest[], kinds = /^(AppDeployment|SequenceCounter|OrderBook)$/) =>
  Object.fromEntries(manifests.filter(({ kind }) => kinds.test(kind)).map((one) => [one.metadata.name, one.spec]));

describe('the values of a tenant', () => {
  beforeAll(() => helmPath().then(() => {}), HELM_BUILD_MS);

  test.for([
    [{ plan: 'huge' }, 'plan'],
    [{ host: '' }, 'Set host'],
    [{ host: 'https://acme.example' }, 'host'],
    [{ 'book.symbols': [], 'book.host': 'book.example' }, 'Set book.symbols'],
    [{ extraObjects: { db: { kind: 'Service' } } }, 'apiVersion'],
    [{ 'counter.replicas': 1 }, 'replicas'],
    [{ 'auth.jwt': null }, 'exactly one of auth.jwt'],
    [{ 'book.symbols': [{ name: 'A-B', tickSize: 0.1, lotSize: '1' }] }, 'tickSize'],
    [{ 'auth.allowAnonymous': true }, 'exactly one of auth.jwt'],
    [{ 'auth.jwt': null, 'auth.allowAnonymous': true, 'book.host': 'a.example' }, 'allowAnonymousExposure'],
    [{ 'expose.gatewayName': 'public' }, 'exactly one of expose.ingressClassName'],
    [{ 'network.apiServer.cidrs': [] }, 'kubectl get endpointslice'],
    [{ 'network.egress': [{ ports: [{ port: 443 }] }] }, 'egress'],
    [{ 'uptime.prober': 'http://blackbox:9115' }, 'prober'],
    [{ suspend: true }, 'suspend'],
    [{ 'apps.api': { image: 'api:1' } }, 'version'],
    [{ 'apps.book': { image: 'api:1', version: '1' } }, 'book'],
    [
      { 'apps.api': { image: 'api:1', version: '1', path: '/' } },
      'api and app are both exposed at acme.exchange.example/',
    ],
    [{ 'book.host': 'acme.exchange.example' }, 'app and book are both exposed'],
  ] as const)('are rejected for %j', async ([values, cause]) => {
    // The message starts with the command line, which contains the values.
    const error = await render(values).catch(({ stderr }) => stderr);
    expect(error).toContain(cause);
  });

  test('are rejected if the release would be stored where the owners can change it', async () => {
    await expect(render({}, '--namespace=tenant-acme')).rejects.toThrow('may not be stored there');
  });

  test('give the host, the audiences and the alerts to this tenant only, and keep the branding as text', async () => {
    const branding = { name: 'A "B": {{ .Release.Name }} $(HOME)\n---\né' };
    const receiver = { emailConfigs: [{ to: 'ops@acme.example' }] };
    const find = await render({ 'branding.name': branding.name, 'alerts.receiver': receiver });
    const data = find('ConfigMap')?.data as Record<string, string>;
    expect(JSON.parse(data['branding.json'] ?? '')).toMatchObject(branding);
    expect(find('AppDeployment')?.spec).toMatchObject({
      autoscaling: { targetCPUUtilizationPercentage: 60 },
      expose: {
        host: 'acme.exchange.example',
        tls: { secretName: 'app-tls' },
        annotations: { 'external-dns.alpha.kubernetes.io/hostname': 'acme.exchange.example' },
      },
    });
    expect(find('OrderBook')?.spec).toMatchObject({ auth: { jwt: { audience: 'book.tenant-acme' } } });
    expect(find('SequenceCounter')?.spec).toMatchObject({ auth: { jwt: { audience: 'counter.tenant-acme' } } });
    expect(find('AlertmanagerConfig')?.spec).toMatchObject({
      route: { matchers: [{ value: 'tenant-acme' }, { value: 'P0|P1' }] },
      receivers: [{ name: 'tenant', ...receiver }],
    });
  });

  test('give each application and the order book its host or path, and leave the main pods unchanged', async () => {
    const release = { image: 'shop:1', version: '1' };
    const apps = {
      api: { ...release, path: '/api', port: 3000 },
      admin: { ...release, host: 'admin.acme.example', upgrade: 'Never' },
      jobs: { ...release, port: 4000 },
    };
    const maintenanceWindows = [{ startTime: '02:00' }];
    const manifests = await renderTenant('acme', { apps, maintenanceWindows, 'book.host': 'book.acme.example' });
    const specOf = (name: string) => manifests.find(({ metadata }) => metadata.name === name)?.spec;
    const exposed = (host: string, path: string, secretName: string) => ({ host, path, tls: { secretName } });
    expect(specOf('api')).toMatchObject({
      upgrade: 'Fleet',
      maintenance: { windows: maintenanceWindows },
      expose: exposed('acme.exchange.example', '/api', 'app-tls'),
    });
    expect(specOf('admin')).toMatchObject({
      upgrade: 'Never',
      expose: exposed('admin.acme.example', '/', 'admin-tls'),
    });
    expect(specOf('jobs')).not.toHaveProperty('expose');
    expect(specOf('book')).toMatchObject({ expose: exposed('book.acme.example', '/', 'book-tls') });
    expect(specOf('tenant-applications')).toHaveProperty('ingress.3.ports', [
      { protocol: 'TCP', port: 8080 },
      { protocol: 'TCP', port: 3000 },
    ]);
    const alone = (await render({}))('AppDeployment')?.spec as { template: object };
    expect(specOf('app')).toHaveProperty('template', alone.template);
  });

  test.for([
    [{ book: null }, ['app', 'counter']],
    [{ 'book.symbols': [] }, ['app', 'counter']],
    [{ counter: null }, ['app', 'book']],
    [{ 'book.enabled': false, 'counter.enabled': false, auth: {}, 'auth.jwt': null }, ['app']],
  ] as const)('need no order book and no counter: %j', async ([values, names]) => {
    const manifests = await renderTenant('acme', values);
    const has = (name: string): boolean => names.some((one) => one === name);
    expect(Object.keys(specsOf(manifests)).sort()).toEqual(names);
    expect(manifests.some(({ kind }) => kind === 'PersistentVolumeClaim')).toBe(has('book'));
    expect(JSON.stringify(manifests).includes('COUNTER_URL')).toBe(has('counter'));
  });

  test('open no egress if they name no API server', async () => {
    const values = { book: null, counter: null, 'network.apiServer.cidrs': [], 'network.egress': [] };
    const policy = specsOf(await renderTenant('acme', values), /NetworkPolicy/)['tenant-egress'];
    expect(policy).toMatchObject({ egress: [{ to: [{ podSelector: {} }] }, { to: [{ namespaceSelector: {} }] }] });
  });

  test('of the manual give a front end, a back end and a key-value store in at most 15 lines', async () => {
    const values = readFileSync(`${tenantChartDirectory}/examples/shop.yaml`, 'utf8');
    expect(readFileSync(`${repository}/docs/operations/tenants.md`, 'utf8')).toContain(values);
    expect(values.trimEnd().split('\n').length).toBeLessThanOrEqual(15);
    const flags = ['--kube-version=1.34.4', ...examples('platform', 'valkey', 'shop')];
    const specs = specsOf(
      parseManifests(await helm(['template', 'acme', tenantChartDirectory, ...flags])),
      /Deploy|Set$/,
    );
    expect(Object.keys(specs).sort()).toEqual(['api', 'app', 'store']);
  });

  test('can set and remove any field of the three resources', async () => {
    const container = { command: ['serve'], envFrom: [{ secretRef: { name: 'db' } }], readinessProbe: { exec: {} } };
    const sidecar = { name: 'proxy', image: 'proxy:1' };
    const app = { gates: [{ name: 'migrate' }], drain: { quietSeconds: 0 }, ports: [{ name: 'a', containerPort: 81 }] };
    const pod = { containers: [sidecar, { name: 'app', ...container }], volumes: [{ name: 'tmp', emptyDir: {} }] };
    const manifests = await renderTenant('acme', {
      'app.spec': { ...app, autoscaling: null, template: { spec: pod } },
      'counter.spec': { ordering: 'Unique', auth: { jwt: { audience: 'numbers' } } },
      'book.spec': { limits: { maxOrdersPerAccount: 5 }, backup: { target: { s3: { bucket: 'books' } } } },
    });
    const specs = specsOf(manifests);
    const containers = [{ name: 'app', resources: {}, ...container }, sidecar];
    expect(specs).toMatchObject({
      app: { ...app, template: { spec: { containers, volumes: [{ name: 'branding' }, { name: 'tmp' }] } } },
      counter: { ordering: 'Unique', auth: { jwt: { issuer: 'https://login.example', audience: 'numbers' } } },
      book: { limits: { maxOpenOrders: 50_000, maxOrdersPerAccount: 5 } },
    });
    expect(specs.app).not.toHaveProperty('autoscaling');
    expect(specs.book).toHaveProperty('backup.target', { s3: { bucket: 'books' } });
    expect(specsOf(manifests, /Policy/)['tenant-applications']).toHaveProperty('ingress.3.ports.0.port', 81);
  });

  test('combine shared and own variables for every application', async () => {
    const secret = { secretKeyRef: { name: 'db', key: 'password' } };
    const shared = `--set-json=env=${JSON.stringify({ LEVEL: 'info', LIMIT: 1_000_000, PASSWORD: secret })}`;
    const values = { 'app.env': [{ name: 'LEVEL', value: 'warn' }], apps: { api: { ...api, env: { LIMIT: null } } } };
    const specs = specsOf(await renderTenant('acme', values, shared, '--set=env.REGION=eu'));
    const ownOf = (name: string) => JSON.parse(JSON.stringify(specs[name])).template.spec.containers[0].env.slice(4);
    const common = [
      { name: 'PASSWORD', valueFrom: secret },
      { name: 'REGION', value: 'eu' },
    ];
    expect(ownOf('app')).toEqual([{ name: 'LIMIT', value: '1000000' }, ...common, { name: 'LEVEL', value: 'warn' }]);
    expect(ownOf('api')).toEqual([{ name: 'LEVEL', value: 'info' }, ...common]);
  });

  test('pin all resources of a customer with one value', async () => {
    const specs = specsOf(await renderTenant('acme', { pinned: true, apps: { api: { ...api, upgrade: 'Fleet' } } }));
    const never = { upgrade: 'Never' };
    expect(specs).toMatchObject({ app: never, api: never, counter: never, book: never });
  });

  test('confine extra objects to the tenant, keep those with data, and stop them during a suspension', async () => {
    const metadata = { namespace: 'other' };
    const database = { apiVersion: 'db.example/v1', kind: 'Cluster', metadata, spec: { owner: '{{ .Release.Name }}' } };
    const values = { 'extraObjects.database': database, 'extraObjects.store-service': null, suspended: true };
    const find = await render(values, ...examples('valkey'));
    expect(find('Cluster')).toMatchObject({
      metadata: { name: 'database', namespace: 'tenant-acme', annotations: { 'helm.sh/resource-policy': 'keep' } },
      spec: { owner: 'acme' },
    });
    expect(find('StatefulSet')).toMatchObject({ metadata: { name: 'store' }, spec: { replicas: 0 } });
    expect(find('Service')).toBeUndefined();
  });

  test('can replace the shared Ingress class with a Gateway', async () => {
    const find = await render({ 'expose.ingressClassName': null, 'expose.gatewayName': 'public' });
    expect(find('AppDeployment')?.spec).toHaveProperty('expose.gatewayName', 'public');
    expect(find('AppDeployment')?.spec).not.toHaveProperty('expose.ingressClassName');
  });

  test('can remove the shared TLS settings and an annotation with null', async () => {
    const find = await render({ 'expose.tls': null, 'expose.annotations': { 'cert-manager.io/cluster-issuer': null } });
    expect(find('AppDeployment')?.spec).toHaveProperty('expose', {
      host: 'acme.exchange.example',
      ingressClassName: 'nginx',
      annotations: { 'external-dns.alpha.kubernetes.io/hostname': 'acme.exchange.example' },
    });
  });

  test('enable tracing, and probe the host unless the tenant is suspended', async () => {
    const tracing = { endpoint: 'http://collector:4318' };
    const values = { 'uptime.prober': 'blackbox:9115', tracing };
    const find = await render(values);
    expect(find('Probe')?.spec).toMatchObject({
      jobName: 'sluice-uptime',
      targets: {
        staticConfig: { static: ['https://acme.exchange.example/'], labels: { namespace: 'tenant-acme', name: 'app' } },
      },
    });
    for (const kind of ['OrderBook', 'SequenceCounter']) expect(find(kind)?.spec).toMatchObject({ tracing });
    expect((await render({ ...values, suspended: true }))('Probe')).toBeUndefined();
  });

  test('need no backup volume with S3, and no certificate with a Gateway', async () => {
    const find = await render({
      'book.backup.target': { s3: { bucket: 'books' } },
      'expose.ingressClassName': null,
      'expose.gatewayName': 'public',
    });
    expect(find('PersistentVolumeClaim')).toBeUndefined();
    expect(find('AppDeployment')?.spec).not.toHaveProperty('expose.tls');
  });
});

test('a pod of a tenant cannot have affinity or anti-affinity to pods of other namespaces', async () => {
  const cluster = await connectKubeconfig({ path: inject('kubeconfig') }, { userAgent: 'test/1.0' });
  onTestFinished(() => cluster.close());
  const { client } = cluster;
  const path = '/api/v1/namespaces/tenant-affinity';
  const rendered = await renderTenant('affinity');
  const quota = rendered.find(({ metadata }) => metadata.name === 'tenant-cross-namespace-affinity');
  await client.raw('POST', '/api/v1/namespaces', { metadata: { name: 'tenant-affinity' } });
  await client.raw('POST', `${path}/resourcequotas`, quota);
  const create = (kind: string, scope: object) => {
    const term = { topologyKey: 'kubernetes.io/hostname', labelSelector: {}, ...scope };
    const affinity = { [kind]: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
    const pod = { metadata: { generateName: 'pod-' }, spec: { containers: [{ name: 'app', image: 'app' }], affinity } };
    return client.raw('POST', `${path}/pods`, pod).then(
      () => 'created',
      ({ message }) => message,
    );
  };
  await expect.poll(() => create('podAntiAffinity', { namespaces: ['neighbor'] })).toContain('exceeded quota');
  expect(await create('podAntiAffinity', { namespaceSelector: {} })).toContain('exceeded quota');
  expect(await create('podAffinity', { namespaces: ['neighbor'] })).toContain('exceeded quota');
  expect(await create('podAntiAffinity', {})).toBe('created');
});

/** Starts a control plane with the operator and its admission policies. */
async function platform() {
  const cluster = await emptyCluster('sluice-system');
  await cluster.install();
  await untilEstablished(cluster.kubectl, 'crd', '--all');
  await cluster.startOperator();
  const get = (name: string, objects: string, path: string) =>
    cluster.kubectl('get', objects, '-n', `tenant-${name}`, '-o', `jsonpath={${path}}`);
  return {
    ...cluster,
    get,
    installTenant: (name: string, values = {}) => cluster.helm(...installTenantArguments(name, values)),
    untilPods: (name: string, count: number) =>
      cluster.waitFor(async () => `${(await get(name, 'pods', '.items[*].kind')).split('Pod').length - 1}`, `${count}`),
  };
}

describe('on an API server', { timeout: 600_000 }, () => {
  const accepted = '.items[*].status.conditions[?(@.type=="Accepted")].reason';
  beforeAll(() => helmPath().then(() => {}), HELM_BUILD_MS);

  test('a tenant is onboarded, suspended, resumed and uninstalled', { tags: LONG_TAG }, async () => {
    const { kubectl, installTenant, get, untilPods, waitFor, helm: runHelm } = await platform();
    const can = (group: string, request: string, namespace = 'tenant-acme') =>
      kubectl('auth', 'can-i', ...request.split(' '), '-n', namespace, '--as=user', `--as-group=${group}`).then(
        () => true,
        () => false,
      );
    const allowed = async (group: string, requests: string[], namespace?: string) => {
      const results = await Promise.all(requests.map((request) => can(group, request, namespace)));
      return requests.filter((_, index) => results[index]);
    };

    await installTenant('acme');
    await waitFor(() => get('acme', 'appd,seqc,ob', accepted), 'Valid Valid Valid');
    // Two of the application, two of the counter, the order book and its backup pod.
    await untilPods('acme', 6);
    const reads = ['list orderbooks'];
    const writes = ['patch orderbooks', 'get secrets'];
    const confinement = ['delete networkpolicies', 'patch resourcequotas', 'create rolebindings', 'create services'];
    expect(await allowed('acme-admins', [...reads, ...writes, ...confinement])).toEqual([...reads, ...writes]);
    expect(await allowed('acme-support', [...reads, ...writes])).toEqual(reads);
    expect(await allowed('acme-admins', [...reads, ...writes], 'shop')).toEqual([]);

    // The autoscaler owns spec.replicas after it has scaled.
    await kubectl('scale', 'appd/app', '-n', 'tenant-acme', '--replicas=3');
    await installTenant('acme', { suspended: true });
    await untilPods('acme', 0);
    expect(await allowed('acme-admins', [...reads, ...writes])).toEqual(reads);
    await installTenant('acme');
    await untilPods('acme', 6);

    await runHelm('uninstall', 'acme');
    await untilPods('acme', 0);
    const remaining = await get('acme', 'pvc,leases,quota,networkpolicies,rolebindings', '.items[*].metadata.name');
    expect(remaining.split(' ')).toEqual(
      expect.arrayContaining(['book-backups', 'data-book-0', 'counter-ledger', 'tenant', 'tenant-default-deny']),
    );
    expect(await allowed('acme-admins', reads)).toEqual([]);
  });

  test('helm --wait installs a suspended tenant, whose gates run when it resumes', { tags: LONG_TAG }, async () => {
    const { helm: runHelm, get, waitFor, createWorkloads, reconciled } = await platform();
    // The API server rejects owner references to a new CRD for some seconds, which Helm would report as a failure.
    await createWorkloads();
    await reconciled();
    const gates = [{ name: 'migrate', before: 'Pods', job: { command: ['migrate'] } }];
    const install = (suspended: boolean, ...flags: string[]) =>
      runHelm(
        ...installTenantArguments('acme', { suspended, apps: { api: { ...api, spec: { gates } } } }),
        ...examples('valkey'),
        ...flags,
      );
    for (const _ of ['install', 'upgrade']) await install(true, '--wait', '--timeout=60s');
    expect(await get('acme', 'pods,jobs', '.items[*].metadata.name')).toBe('');
    await install(false);
    await waitFor(() => get('acme', 'jobs', '.items[*].kind'), 'Job');
    await waitFor(() => get('acme', 'pods/book-0', '.kind'), 'Pod');
    expect(await get('acme', 'pvc/book-backups', '.kind')).toBe('PersistentVolumeClaim');
  });

  test('a tenant cannot be installed again while its applications are being deleted', { tags: LONG_TAG }, async () => {
    const { kubectl, installTenant, get, waitFor, helm: runHelm, stopOperator, startOperator } = await platform();
    await installTenant('acme');
    await waitFor(() => get('acme', 'appd,seqc,ob', accepted), 'Valid Valid Valid');
    // Without the operator, the finalizers stay as they do during a drain.
    await stopOperator();
    await runHelm('uninstall', 'acme');
    await expect(installTenant('acme')).rejects.toThrow(
      'is still being deleted. Try again after: kubectl wait --for=delete appdeployment/app -n tenant-acme',
    );
    await startOperator();
    await kubectl('wait', '--for=delete', 'appd/app', 'seqc/counter', 'ob/book', '-n', 'tenant-acme', '--timeout=3m');
    await installTenant('acme');
    await waitFor(() => get('acme', 'appd,seqc,ob', accepted), 'Valid Valid Valid');
  });

  test('the quota of each plan has room for a rollout at full size and a restore', { tags: LONG_TAG }, async () => {
    const { kubectl, file, installTenant, get, untilPods } = await platform();
    for (const plan of ['small', 'medium', 'large']) {
      await installTenant(plan, { plan });
      const [app, counter, book] = JSON.parse(await get(plan, 'appd,seqc,ob', '.items'));
      const namespace = `tenant-${plan}`;
      const appPods = 2 * app.spec.autoscaling.maxReplicas;
      // Remove the autoscaler, which would scale back to its maximum.
      const patch = JSON.stringify({ spec: { autoscaling: null, replicas: appPods } });
      await kubectl('patch', 'appd/app', '-n', namespace, '--type=merge', '-p', patch);
      const copy = { ...book, metadata: { name: 'copy', namespace }, status: undefined };
      await kubectl('create', '-f', await file('copy.json', copy));
      const { spec } = JSON.parse(await get(plan, 'pvc/book-backups', '@'));
      const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: copy.metadata, spec };
      await kubectl('create', '-f', await file('claim.json', claim));
      await untilPods(plan, appPods + counter.spec.replicas + 2 * (book.spec.replicas + 1));
      expect(await get(plan, 'quota/tenant', '.status.used.persistentvolumeclaims')).toBe(
        `${2 * (book.spec.replicas + 1)}`,
      );
    }
  });
});
