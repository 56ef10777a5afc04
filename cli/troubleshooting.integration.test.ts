import { mkdir, readFile, stat, symlink } from 'node:fs/promises';
import { delimiter, dirname, join, resolve } from 'node:path';
import { AppDeployment, OrderBook } from '@sluice/api';
import { APP_LABEL } from '@sluice/contract';
import { Deployment, eventually, type KubeClient, type KubeObject, Pod, type Resource } from '@sluice/runtime';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { run } from '../hack/local/cluster/command.ts';
import { appDeploymentController } from '../operator/controllers/app-deployment/controller.ts';
import { orderBookController } from '../operator/controllers/order-book/controller.ts';
import { asAccount, grant } from '../operator/controllers/testing/access/as-account.ts';
import { install } from '../operator/controllers/testing/access/policies.ts';
import { catalog } from '../operator/controllers/testing/scenarios/catalog.ts';
import { startController } from '../operator/controllers/testing/start-controller.ts';
import { controlPlaneBinaries } from '../test-harness/control-plane/binaries.ts';
import { type ControlPlane, startControlPlane } from '../test-harness/control-plane/control-plane.ts';
import { createAuthority } from '../test-harness/servers/certificate-authority.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { commandGroups } from './command-groups.ts';
import { startLogNode } from './testing/log-node.ts';
import { type PluginResult, runPlugin } from './testing/run-plugin.ts';

// The commands search the whole cluster for the operator, so this file has its own control plane. It holds an app that
// crashes, an order book whose volume is pending, and an operator Deployment that is scaled to zero.

const root = resolve(import.meta.dirname, '..');
const namespace = 'trading';
const patience = { limitMs: 120_000 };
const cleanups: (() => unknown)[] = [];
let plane: ControlPlane;
let client: KubeClient;
let viewerKubeconfig: string;
let crashedPod: string;

function sluice(kubeconfig: string, line: string): Promise<PluginResult> {
  return runPlugin(commandGroups, ['--kubeconfig', kubeconfig, '-n', namespace, ...line.split(' ')]);
}
const asAdmin = (line: string) => sluice(plane.kubeconfigPath, line);
const asViewer = (line: string) => sluice(viewerKubeconfig, line);

function logOf(container: string, query: URLSearchParams): string | undefined {
  if (container.endsWith('/proxy'))
    return query.has('sinceSeconds') ? undefined : '2026-01-01T02:00:02.5+02:00 proxy ready\n';
  if (query.get('previous') === 'true') return '2026-01-01T00:00:00Z cannot reach postgres://app:planted-in-log@db\n';
  return '2026-01-01T00:00:01Z \x1b[32mstarting\x1b[0m\n2026-01-01T00:00:03Z license planted-in-env\n';
}

async function createResources(): Promise<void> {
  const create = ({ kind, plural }: Resource, name: string, spec: object) => {
    const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ spec }) };
    const object = { apiVersion: 'sluice.dev/v1alpha1', kind, metadata: { name, annotations }, spec };
    return client.raw('POST', `/apis/sluice.dev/v1alpha1/namespaces/${namespace}/${plural}`, object);
  };
  const containers = [
    { name: 'app', env: [{ name: 'LICENSE', value: 'planted-in-env' }], args: ['--key', 'planted-in-args'] },
    { name: 'proxy', image: 'proxy:1' },
  ];
  const metadata = {
    labels: { 'app.kubernetes.io/name': 'storefront' },
    annotations: { note: 'planted-in-annotation' },
  };
  const ports = [{ name: 'http', containerPort: 8080 }];
  await create(AppDeployment, 'shop', {
    version: 'v1',
    image: 'shop:v1',
    replicas: 1,
    ports,
    template: { metadata, spec: { containers } },
  });
  await create(OrderBook, 'spot', {
    symbols: [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }],
    auth: { allowAnonymous: true },
    storage: { storageClassName: 'fast' },
    tls: { secretName: 'spot-tls' },
  });
  const operator: KubeObject & { spec: object } = parse(
    await readFile(join(root, 'config/manager/deployment.yaml'), 'utf8'),
  );
  await client.create(Deployment, {
    ...operator,
    metadata: { ...operator.metadata, namespace: 'sluice-system' },
    spec: { ...operator.spec, replicas: 0 },
  } as Deployment);
}

async function crashApp(): Promise<string> {
  const name = await eventually(
    'a pod',
    patience,
    async () => (await client.list(Pod, { namespace, labelSelector: APP_LABEL })).items[0]?.metadata.name,
  );
  await client.raw('POST', `/api/v1/namespaces/${namespace}/pods/${name}/binding`, {
    metadata: { name },
    target: { name: 'worker' },
  });
  const lastState = { terminated: { exitCode: 3, message: 'invalid key planted-in-args' } };
  const containerStatuses = [
    { name: 'app', restartCount: 5, state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState },
    { name: 'proxy', ready: true, state: { running: {} } },
  ];
  await client.mergePatch(
    Pod,
    { namespace, name },
    { status: { phase: 'Running', containerStatuses } },
    { subresource: 'status' },
  );
  return name;
}

beforeAll(async () => {
  plane = await startControlPlane({ crds: [join(root, 'crds')] });
  cleanups.push(plane.stop);
  const controllers = [
    appDeploymentController({ catalog, poll: async () => undefined }),
    orderBookController({ catalog }),
  ];
  const operator = await startController(plane.kubeconfigPath, /^trading$/, ...controllers);
  client = operator.client;
  const certificate = createAuthority(plane.directory, 'worker');
  cleanups.push(operator.stop, await startLogNode(client, 'worker', certificate, logOf));
  await client.raw('POST', '/api/v1/namespaces', { metadata: { name: namespace } });
  const stringData = { 'tls.crt': certificate.cert, 'tls.key': 'planted-in-secret' };
  await client.raw('POST', `/api/v1/namespaces/${namespace}/secrets`, { metadata: { name: 'spot-tls' }, stringData });
  await install(client, 'rbac/user-roles.yaml');
  const viewer = await asAccount(client, plane.kubeconfigPath, { namespace, name: 'on-call' });
  viewerKubeconfig = viewer.kubeconfig;
  await grant(client, viewer, 'view', namespace);
  await createResources();
  crashedPod = await crashApp();
  await eventually('the pending volume', patience, async () =>
    (await asViewer('fleet')).stdout.includes('VolumePending'),
  );
}, 300_000);

afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
});

test('a user with the view role in one namespace gets the cause, the log and a command that works', async () => {
  const { code, stdout } = await asViewer('status AppDeployment/shop');
  expect(code).toBe(1);
  expect(stdout).toMatch(
    /^AppDeployment trading\/shop: Unavailable\n\nProblem: CrashLoopBackOff\n.*code 3.*\n {2}\| cannot reach/,
  );
  expect(stdout).toContain('Not checked: nodes (forbidden), operator (forbidden)');
  const suggested = /^ +kubectl (logs .*)/m.exec(stdout)?.[1] ?? '';
  expect(suggested).toContain(`-n trading --kubeconfig=${viewerKubeconfig}`);
  expect(await plane.kubectl(...suggested.split(' '))).toContain('cannot reach');
});

test.for(['ob/spot', 'orderbook spot', 'spot', 'pod/spot-0'])(
  'status %s also checks the operator and the certificate',
  async (argument) => {
    expect(parse((await asAdmin(`status ${argument} -o yaml`)).stdout)).toMatchObject({
      state: 'Unavailable',
      findings: [
        { reason: 'VolumePending', message: expect.stringContaining('"fast" not found') },
        { reason: 'StorageClassNotFound' },
        { reason: 'OperatorDown' },
        { reason: 'CertificateExpiring' },
      ],
      notChecked: [],
    });
  },
);

test('status describes a FleetUpgrade under each name of its kind', async () => {
  const upgrade = { apiVersion: 'sluice.dev/v1alpha1', kind: 'FleetUpgrade', metadata: { name: 'next' } };
  await client.raw('POST', '/apis/sluice.dev/v1alpha1/fleetupgrades', { ...upgrade, spec: { version: '1.1.0' } });
  for (const argument of ['fup/next', 'FleetUpgrade next', 'fleetupgrades.sluice.dev'])
    expect((await asAdmin(`status ${argument}`)).stdout).toMatch(
      /^FleetUpgrade next: Unknown\n\nProblem: NotReconciled/,
    );
  expect((await asAdmin('status fup/other')).stderr).toContain('FleetUpgrade other not found');
  expect((await asAdmin('logs fup/next')).stderr).toContain('does not apply to FleetUpgrade');
});

test('fleet, status operator and version describe the whole cluster', async () => {
  expect(JSON.parse((await asAdmin('fleet -A -n default -o json')).stdout).items).toMatchObject([
    { name: 'next' },
    { name: 'shop' },
    { name: 'spot' },
  ]);
  expect(await asAdmin('fleet -n default')).toMatchObject({ code: 0, stdout: expect.stringContaining('0 resources') });
  expect((await asAdmin('status operator')).stdout).toContain(
    'kubectl scale deployment/sluice-operator --replicas=2 -n sluice-system',
  );
  expect((await asAdmin('version')).stdout).toMatch(/sluice\/operator in sluice-system\)\nKubernetes: v/);
  expect(await asViewer('version')).toMatchObject({ code: 0, stdout: expect.stringContaining('operator (forbidden)') });
});

test.for([
  ['status sopt', 1, 'no Sluice resource named sopt in namespace trading'],
  ['status spot -n default', 1, 'forbidden'],
  ['status spot -A', 2, 'cannot be used with a name'],
  ['status --context staging', 1, 'has no context staging'],
  ['logs shop -c web', 2, 'Use one of: app, proxy'],
  ['logs spot', 1, 'no container of spot has started'],
  ['set image shop shop:v2', 1, 'forbidden'],
] as const)('%s fails with its cause', async ([line, code, message]) => {
  expect(await asViewer(line)).toEqual({ code, stdout: '', stderr: expect.stringContaining(message) });
});

test('logs are merged by time, and one that cannot be read does not hide the others', async () => {
  expect((await asViewer('logs shop --no-prefix --tail -1')).stdout).toBe(
    'starting\nproxy ready\nlicense planted-in-env\n',
  );
  expect((await asViewer('logs appd/shop -p')).stdout).toContain(`[${crashedPod}/app] cannot reach`);
  expect(await asViewer('logs shop --since 5m')).toEqual({
    code: 1,
    stdout: expect.stringContaining('starting'),
    stderr: expect.stringContaining(`cannot read the log of ${crashedPod}/proxy`),
  });
});

test('a report has the objects, events and logs, but none of the planted secrets', async () => {
  const file = join(plane.directory, 'all.tar.gz');
  expect(await asAdmin(`report -A --logs -f ${file}`)).toMatchObject({ code: 0 });
  expect(await asAdmin(`report -f ${file}`)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('already exists'),
  });
  expect((await stat(file)).mode & 0o777).toBe(0o600);
  const contents = await run('tar', ['-xzOf', file]);
  expect(contents.match(/.*planted.*/g)).toBeNull();
  for (const kind of [
    'OrderBook',
    'ReplicaSet',
    'StatefulSet',
    'Pod',
    'PersistentVolumeClaim',
    'Lease',
    'Event',
    'Deployment',
  ]) {
    expect(contents).toContain(`\nkind: ${kind}\n`);
  }
  for (const kept of ['name: LICENSE', 'postgres://REDACTED@db', 'Problem: VolumePending'])
    expect(contents).toContain(kept);
  expect(contents).not.toContain('\nkind: Secret');
});

test('the report of one resource omits the others, and lists what the user may not read', async () => {
  const file = join(plane.directory, 'spot.tgz');
  expect(await asViewer(`report ob/spot -f ${file}`)).toMatchObject({ code: 0 });
  expect(await run('tar', ['-xzOf', file])).not.toContain('shop');
  expect(parse(await run('tar', ['-xzOf', file, 'spot/report.yaml'])).notCollected).toContain('operator (forbidden)');
});

test.for([
  ['status ', 'appd/shop ob/spot operator :4'],
  ['logs orderbook/', 'orderbook/spot :4'],
  ['status sp', 'spot :4'],
  ['book reclone spot ', 'spot-0 :4'],
  ['status -n ', ':4'],
] as const)('"%s" completes to %s', async ([line, expected]) => {
  const { stdout } = await asViewer(`__complete -- --kubeconfig ${viewerKubeconfig} -n trading ${line}`);
  expect(stdout.trim().split('\n')).toEqual(expected.split(' '));
});

test('kubectl completes names through kubectl_complete-sluice', { tags: LONG_TAG }, async () => {
  const bin = join(plane.directory, 'bin');
  await mkdir(bin);
  for (const name of ['kubectl-sluice', 'kubectl_complete-sluice'])
    await symlink(join(root, `bin/${name}.js`), join(bin, name));
  const { kubectl } = await controlPlaneBinaries();
  const env = {
    HOME: plane.directory,
    KUBECONFIG: viewerKubeconfig,
    PATH: [bin, dirname(process.execPath)].join(delimiter),
  };
  const words = ['sluice', 'rollout', 'undo', '-n', namespace, ''];
  expect(await run(kubectl, ['__complete', ...words], { env })).toMatch(/^shop\n:4/);
});
