import { randomBytes } from 'node:crypto';
import { AppDeployment } from '@sluice/api';
import { parseDrainReport } from '@sluice/drain';
import {
  HorizontalPodAutoscaler,
  type KubeClient,
  Namespace,
  Pod,
  PodDisruptionBudget,
  ReplicaSet,
  Service,
  ServiceAccount,
} from '@sluice/runtime';
import { afterAll, beforeAll, beforeEach, expect, inject, onTestFinished, test } from 'vitest';
import { kubernetesMinor } from '../../../test-harness/control-plane/binaries.ts';
import { type RunningController, startController } from '../testing/start-controller.ts';
import { appDeploymentController } from './controller.ts';
import { podSelector } from './names.ts';
import { drainReport, type KubeletBehavior, simulateKubelet } from './testing/kubelet.ts';

// Tests the controller against a real API server and kube-controller-manager, with simulated kubelets.

let running: RunningController;
let client: KubeClient;
let namespace: string;
/** The number of open connections that each draining pod reports, by pod name. */
const shown = new Map<string, number>();

beforeAll(async () => {
  const poll = async ({ metadata }: Pod) => {
    const open = shown.get(metadata.name);
    return open === undefined ? undefined : { ...parsed(), open };
  };
  const controller = appDeploymentController({
    catalog: { drain: 'sluice/drain:1', imagePullSecrets: [{ name: 'sluice' }] },
    poll,
  });
  running = await startController(inject('kubeconfig'), /^appd-/, controller);
  ({ client } = running);
});

afterAll(() => running.stop());

beforeEach(async () => {
  namespace = `appd-${randomBytes(4).toString('hex')}`;
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
});

function parsed() {
  const report = parseDrainReport(drainReport(0));
  if (report === undefined) throw new Error('the sample is no report');
  return { ...report, phase: 'holding' as const };
}

async function kubelet(behavior?: KubeletBehavior): Promise<void> {
  onTestFinished(await simulateKubelet(client, namespace, behavior));
}

/** The garbage collector discovers new kinds only every 30 s. */
const garbageCollected = { timeout: 60_000 };

const key = () => ({ namespace, name: 'shop' });

async function apply(spec: object): Promise<void> {
  const defaults = { version: 'v1', image: 'shop:v1', replicas: 3, ports: [{ name: 'http', containerPort: 8080 }] };
  const object = {
    apiVersion: 'sluice.dev/v1alpha1',
    kind: 'AppDeployment',
    metadata: { name: 'shop', namespace },
    spec: { ...defaults, ...spec },
  };
  await client.apply(AppDeployment, object, { fieldManager: 'user' });
}

/** Waits until the status reflects the latest generation and satisfies `passes`. */
async function reaches(what: string, passes: (app: AppDeployment) => boolean): Promise<AppDeployment> {
  let last: AppDeployment | undefined;
  await expect
    .poll(
      async () => {
        last = await client.get(AppDeployment, key());
        return last?.status?.observedGeneration === last?.metadata.generation && last !== undefined && passes(last);
      },
      { timeout: 30_000, interval: 100, message: what },
    )
    .toBe(true);
  if (last === undefined) throw new Error('unreachable');
  return last;
}

const reason = (app: AppDeployment, type: string) =>
  app.status?.conditions?.find((condition) => condition.type === type)?.reason;
const complete = (version: string) => (app: AppDeployment) =>
  reason(app, 'Progressing') === 'RolloutComplete' && app.status?.lastRollout?.to === version;
const names = async (resource: typeof Pod | typeof Service | typeof ReplicaSet | typeof PodDisruptionBudget) =>
  (await client.list(resource as typeof Pod, { namespace })).items.map(({ metadata }) => metadata.name);

test('an app starts behind its Services, can be scaled, and causes no writes when idle', async () => {
  await kubelet();
  await apply({});
  const app = await reaches('the first rollout', complete('v1'));
  expect(app.status).toMatchObject({
    replicas: 3,
    readyReplicas: 3,
    updatedReplicas: 3,
    version: 'v1',
    drainingPods: 0,
  });
  const hash = app.status?.currentRevision;
  expect((await names(Service)).sort()).toEqual(['shop', `shop-${hash}`]);
  expect(await names(PodDisruptionBudget)).toEqual(['shop']);
  const path = `/apis/sluice.dev/v1alpha1/namespaces/${namespace}/appdeployments/shop/scale`;
  const scale = await client.raw('GET', path);
  expect(scale).toMatchObject({
    status: { replicas: 3, selector: 'sluice.dev/app-deployment=shop,!sluice.dev/extra-pod,!sluice.dev/gate-of' },
  });
  await client.mergePatch(AppDeployment, key(), { spec: { replicas: 4 } }, { subresource: 'scale' });
  await reaches('four pods', ({ status }) => status?.readyReplicas === 4);

  const versions = async () => {
    const app = await client.get(AppDeployment, key());
    const { items } = await client.list(ReplicaSet, { namespace });
    const services = await client.list(Service, { namespace });
    return [app, ...items, ...services.items].map((object) => object?.metadata.resourceVersion);
  };
  let before = await versions();
  await expect
    .poll(
      async () => {
        const [was, is] = [before, await versions()];
        before = is;
        return is.join() === was.join();
      },
      { timeout: 20_000, interval: 2000 },
    )
    .toBe(true);
});

test('a rollout surges, limits draining pods, and reports open and drained connections', async () => {
  let held = true;
  await kubelet({ ends: () => (held ? undefined : drainReport(5)) });
  await apply({ drain: { maxDraining: 2 } });
  await reaches('the first rollout', complete('v1'));
  const appliedAt = Date.now();
  await apply({ version: 'v2', image: 'shop:v2', drain: { maxDraining: 2 } });
  const draining = await reaches('two draining pods', ({ status }) => status?.drainingPods === 2);
  expect(draining.status?.readyReplicas).toBeGreaterThanOrEqual(3);
  const pods = draining.status?.revisions?.flatMap((revision) => revision.draining ?? []) ?? [];
  expect(pods).toHaveLength(2);
  for (const { pod, deadlineTime } of pods) {
    expect(Date.parse(deadlineTime ?? '') - appliedAt).toBeGreaterThan(280_000);
    shown.set(pod, 5);
  }
  await reaches('ten open connections', ({ status }) => status?.openConnections === 10);
  held = false;
  const app = await reaches('the second rollout', complete('v2'));
  expect(app.status?.lastRollout).toMatchObject({
    from: 'v1',
    to: 'v2',
    connections: { drained: 15, severedByDeadline: 0, severedByNode: 0, unknown: 0, podsWithoutReport: 0 },
  });
  expect(app.status?.revisions).toHaveLength(1);
  expect((await client.list(ReplicaSet, { namespace })).items.map(({ spec }) => spec?.replicas).sort()).toEqual([0, 3]);
  expect((await names(Service)).sort()).toEqual(['shop', `shop-${app.status?.currentRevision}`]);
});

test('reverting the version during a rollout deletes the new pods and keeps the old ones', async () => {
  await kubelet({ starts: ({ spec }) => spec?.containers[0]?.image !== 'shop:bad' });
  await apply({ progressDeadlineSeconds: 10 });
  await reaches('the first rollout', complete('v1'));
  const before = (await names(Pod)).sort();
  await apply({ version: 'bad', image: 'shop:bad', progressDeadlineSeconds: 10 });
  const stalled = await reaches('the stall', (app) => reason(app, 'Progressing') === 'ProgressDeadlineExceeded');
  expect(reason(stalled, 'Ready')).toBe('AllRevisionsServed');
  await apply({ progressDeadlineSeconds: 10 });
  await reaches('the way back', complete('v1'));
  expect((await names(Pod)).sort()).toEqual(before);
});

test.each([
  ['breaks a rule', { ports: [{ containerPort: 99_999 }] }],
  ['has a field of the wrong type', { resources: { limits: { memory: 'lots' } } }],
  ['has an unknown field', { portz: [] }],
])('a template that %s is reported in the status, and existing pods keep running', async (_name, container) => {
  await kubelet();
  await apply({});
  await reaches('the first rollout', complete('v1'));
  const before = (await names(Pod)).sort();
  await apply({ version: 'v2', template: { spec: { containers: [{ name: 'app', ...container }] } } });
  const rejected = await reaches('the rejection', (app) => reason(app, 'Accepted') !== 'Valid');
  expect(reason(rejected, 'Accepted')).toBe('InvalidTemplate');
  expect((await names(Pod)).sort()).toEqual(before);
  await apply({ version: 'v2', image: 'shop:v2' });
  await reaches('the mended rollout', complete('v2'));
});

test('deleting an autoscaled app removes all children after the drain', async () => {
  let held = true;
  await kubelet({ ends: () => (held ? undefined : drainReport(1)) });
  await apply({ autoscaling: { maxReplicas: 5 } });
  await reaches('the first rollout', complete('v1'));
  expect(await client.get(HorizontalPodAutoscaler, key())).toBeDefined();
  const app = await client.get(AppDeployment, key());
  await client.delete(AppDeployment, key(), { preconditions: { uid: app?.metadata.uid ?? '' } });
  await reaches('three pods that drain', ({ status }) => status?.drainingPods === 3);
  // The Service must remain until the last connection has closed, because the endpoints depend on it.
  expect(await names(Service)).toContain('shop');
  held = false;
  await expect.poll(() => client.get(AppDeployment, key()), { timeout: 20_000 }).toBeUndefined();
  await expect
    .poll(
      async () => [
        ...(await names(Pod)),
        ...(await names(ReplicaSet)),
        ...(await names(Service)),
        ...(await names(PodDisruptionBudget)),
      ],
      garbageCollected,
    )
    .toEqual([]);
});

test('--cascade=orphan deletes the app at once and leaves ownerless children that can be deleted later', async () => {
  await kubelet();
  await apply({});
  await reaches('the first rollout', complete('v1'));
  const pods = await names(Pod);
  const app = await client.get(AppDeployment, key());
  await client.delete(AppDeployment, key(), {
    preconditions: { uid: app?.metadata.uid ?? '' },
    propagationPolicy: 'Orphan',
  });
  await expect.poll(() => client.get(AppDeployment, key()), garbageCollected).toBeUndefined();
  const [set] = (await client.list(ReplicaSet, { namespace })).items;
  expect(set?.metadata.ownerReferences ?? []).toEqual([]);
  expect(set?.metadata.deletionTimestamp).toBeUndefined();
  expect((await names(Pod)).sort()).toEqual(pods.sort());
  expect(await names(Service)).toContain('shop');
  // The pods have the operator's finalizer. It must be removed even though no AppDeployment counts their connections.
  const preconditions = { uid: set?.metadata.uid ?? '' };
  await client.delete(ReplicaSet, { namespace, name: set?.metadata.name ?? '' }, { preconditions });
  await expect.poll(() => names(Pod), { timeout: 20_000 }).toEqual([]);
});

test('--cascade=foreground removes all children after the drain', async () => {
  let held = true;
  await kubelet({ ends: () => (held ? undefined : drainReport(1)) });
  await apply({});
  await reaches('the first rollout', complete('v1'));
  const app = await client.get(AppDeployment, key());
  await client.delete(AppDeployment, key(), {
    preconditions: { uid: app?.metadata.uid ?? '' },
    propagationPolicy: 'Foreground',
  });
  await reaches('three pods that drain', ({ status }) => status?.drainingPods === 3);
  held = false;
  await expect.poll(() => client.get(AppDeployment, key()), garbageCollected).toBeUndefined();
  expect(await names(Pod)).toEqual([]);
  expect(await names(ReplicaSet)).toEqual([]);
});

test('a foreign Service is left unchanged until it is annotated, and keeps its settings when adopted', async () => {
  let starts = false;
  await kubelet({ starts: () => starts });
  const theirs = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'shop', namespace, annotations: { team: 'shop' } },
    spec: {
      type: 'NodePort',
      selector: { app: 'shop' },
      ports: [{ port: 80, targetPort: 8080 }],
      sessionAffinity: 'ClientIP',
    },
  };
  const { metadata } = await client.create(Service, theirs);
  await apply({ ports: [{ name: 'http', containerPort: 8080, servicePort: 80 }] });
  await reaches('the rejection', (app) => reason(app, 'Accepted') === 'NameTaken');
  expect((await client.get(Service, key()))?.metadata.resourceVersion).toBe(metadata.resourceVersion);
  expect(await names(ReplicaSet)).toEqual([]);

  await client.mergePatch(Service, key(), {
    metadata: { annotations: { 'sluice.dev/adopt-by': 'AppDeployment/shop' } },
  });
  // A name conflict is retried after a delay, or immediately when the spec changes.
  await apply({ ports: [{ name: 'http', containerPort: 8080, servicePort: 80 }], progressDeadlineSeconds: 500 });
  await reaches('three pods', ({ status }) => status?.replicas === 3);
  const before = await client.get(Service, key());
  expect(before?.spec?.selector).toEqual({ app: 'shop' });
  starts = true;
  await reaches('the first rollout', complete('v1'));
  const after = await client.get(Service, key());
  expect(after?.spec).toMatchObject({
    type: 'NodePort',
    clusterIP: before?.spec?.clusterIP,
    sessionAffinity: 'ClientIP',
    ports: [{ port: 80, targetPort: 'http', nodePort: before?.spec?.ports?.[0]?.nodePort }],
    selector: podSelector('shop'),
  });
  expect(after?.spec?.ports).toHaveLength(1);
  expect(after?.spec?.ports?.[0]?.name).toBeUndefined();
  expect(after?.metadata.annotations).toMatchObject({ team: 'shop' });
});

test('pods drain and are released when their namespace is deleted', async () => {
  let held = true;
  await kubelet({ ends: () => (held ? undefined : drainReport(1)) });
  await apply({});
  await reaches('the first rollout', complete('v1'));
  const found = await client.get(Namespace, { namespace: '', name: namespace });
  await client.delete(
    Namespace,
    { namespace: '', name: namespace },
    { preconditions: { uid: found?.metadata.uid ?? '' } },
  );
  await reaches('three pods that drain', ({ status }) => status?.drainingPods === 3);
  // A user deletes the ReplicaSets manually. They cannot be recreated in a terminating namespace.
  const sets = await client.list(ReplicaSet, { namespace });
  for (const { metadata } of sets.items) {
    await client.delete(ReplicaSet, { namespace, name: metadata.name }, { preconditions: { uid: metadata.uid ?? '' } });
  }
  // Kubernetes 1.30 deletes the AppDeployment together with the pods. Later versions wait for the pods first.
  if (kubernetesMinor === 30) await reaches('its deletion', ({ metadata }) => metadata.deletionTimestamp !== undefined);
  else await reaches('the rejection', (app) => reason(app, 'Accepted') === 'NamespaceTerminating');
  held = false;
  await expect.poll(() => names(Pod), { timeout: 20_000 }).toEqual([]);
});

test("pods get the catalog's pull secrets in addition to those of their ServiceAccount", async () => {
  const metadata = { name: 'shop', namespace };
  const imagePullSecrets = [{ name: 'team' }];
  await client.create(ServiceAccount, { apiVersion: 'v1', kind: 'ServiceAccount', metadata, imagePullSecrets });
  await apply({ replicas: 1, template: { podDefaults: 'Kubernetes', spec: { serviceAccountName: 'shop' } } });
  await reaches('a pod', ({ status }) => status?.replicas === 1);
  const [pod] = (await client.list(Pod, { namespace })).items;
  expect(pod?.spec?.imagePullSecrets).toEqual([{ name: 'team' }, { name: 'sluice' }]);
});

test('a worker without ports runs and has no Service', async () => {
  await kubelet();
  await apply({ ports: [], minReadySeconds: 1 });
  await reaches('the first rollout', complete('v1'));
  expect(await names(Service)).toEqual([]);
});
