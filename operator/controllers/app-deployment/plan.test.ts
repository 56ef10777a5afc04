import { HorizontalPodAutoscaler, ReplicaSet } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { plan } from './plan.ts';
import { revisionOf } from './revisions/revision-hash.ts';
import { SimulatedCluster } from './testing/simulated-cluster.ts';

const good = () => ({ broken: false, connections: 2 });

/**
 * Runs the operator, the ReplicaSet controller and the kubelets `count` times. Terminating pods exit only if `drain` is
 * true.
 */
function rounds(cluster: SimulatedCluster, count: number, { drain = true } = {}): void {
  for (let round = 0; round < count; round += 1) {
    cluster.snapshot();
    cluster.reconcile();
    cluster.replicaSetController();
    for (const pod of [...cluster.pods.values()]) {
      if (drain || pod.metadata.deletionTimestamp === undefined) cluster.kubelet(pod.metadata.name);
    }
    cluster.tick(1);
  }
}

const sizes = (cluster: SimulatedCluster) =>
  Object.fromEntries([...cluster.replicaSets.values()].map(({ metadata, spec }) => [metadata.name, spec?.replicas]));
const condition = (cluster: SimulatedCluster, type: string) =>
  cluster.app.status?.conditions?.find((one) => one.type === type);

test('an image that never becomes ready stalls the rollout, and the old revision keeps serving', () => {
  const cluster = new SimulatedCluster((version) => ({ broken: version === 'bad', connections: 1 }), {
    progressDeadlineSeconds: 60,
  });
  rounds(cluster, 4);
  cluster.edit({ version: 'bad', image: 'nowhere:bad' });
  rounds(cluster, 20);
  expect(condition(cluster, 'Progressing')).toMatchObject({ status: 'True', reason: 'RollingOut' });
  const { requeueAfterMs } = plan(cluster.observe(), cluster.nowMs);
  expect(requeueAfterMs).toBeGreaterThan(0);
  cluster.nowMs += requeueAfterMs ?? 0;
  rounds(cluster, 3);
  expect(condition(cluster, 'Progressing')).toMatchObject({ status: 'False', reason: 'ProgressDeadlineExceeded' });
  expect(condition(cluster, 'Ready')).toMatchObject({ status: 'True' });
  expect(cluster.ready()).toBe(3);
  // Reverting the version ends the rollout. The broken pod is deleted, and the healthy pods are left unchanged.
  const before = cluster.live().filter(({ metadata }) => metadata.labels?.['app.kubernetes.io/version'] === 'v1');
  cluster.edit({ version: 'v1', image: 'registry.example/shop:v1' });
  rounds(cluster, 10);
  expect(condition(cluster, 'Progressing')).toMatchObject({ status: 'True', reason: 'RolloutComplete' });
  expect(cluster.live().map(({ metadata }) => metadata.name)).toEqual(before.map(({ metadata }) => metadata.name));
  expect(cluster.app.status?.lastRollout).toMatchObject({ from: 'v1', to: 'v1' });
});

test('maxDraining holds the rollout until earlier pods have drained, and that is not a stall', () => {
  const cluster = new SimulatedCluster(good, {
    progressDeadlineSeconds: 10,
    drain: { mode: 'Auto', quietSeconds: 3, deadlineSeconds: 3600, maxDraining: 1 },
  });
  rounds(cluster, 4);
  cluster.edit({ version: 'v2', image: 'shop:v2' });
  rounds(cluster, 60, { drain: false });
  expect(cluster.draining()).toHaveLength(1);
  expect(condition(cluster, 'Progressing')).toMatchObject({ status: 'True', reason: 'RollingOut' });
  expect(cluster.app.status).toMatchObject({ drainingPods: 1 });
  rounds(cluster, 20);
  expect(condition(cluster, 'Progressing')).toMatchObject({ reason: 'RolloutComplete' });
  expect(cluster.app.status?.lastRollout?.connections).toMatchObject({ drained: 6, podsWithoutReport: 0 });
});

test('a changed drain deadline restarts no pod and applies to new pods', () => {
  const cluster = new SimulatedCluster(good);
  rounds(cluster, 4);
  const before = [...cluster.pods.keys()];
  cluster.edit({ drain: { ...cluster.app.spec.drain, deadlineSeconds: 900 } });
  rounds(cluster, 5);
  expect([...cluster.pods.keys()]).toEqual(before);
  cluster.edit({ replicas: 4 });
  rounds(cluster, 5);
  const deadlines = cluster.live().map(({ metadata }) => metadata.annotations?.['sluice.dev/drain-deadline-seconds']);
  expect(deadlines.sort()).toEqual(['300', '300', '300', '900']);
  expect(Object.keys(sizes(cluster))).toHaveLength(1);
});

test('pausing keeps both revisions, and scaling adds pods to the larger one', () => {
  const cluster = new SimulatedCluster(good, { replicas: 4 });
  rounds(cluster, 4);
  cluster.edit({ version: 'v2', image: 'shop:v2' });
  rounds(cluster, 2);
  cluster.edit({ paused: true });
  const held = sizes(cluster);
  rounds(cluster, 10);
  expect(sizes(cluster)).toEqual(held);
  expect(condition(cluster, 'Progressing')).toMatchObject({ status: 'Unknown', reason: 'Paused' });
  cluster.edit({ replicas: 8 });
  rounds(cluster, 10);
  expect(cluster.live()).toHaveLength(8);
  cluster.edit({ replicas: 0 });
  rounds(cluster, 10);
  expect(cluster.live()).toHaveLength(0);
});

test('an unsupported template is rejected, and existing pods keep running', () => {
  const cluster = new SimulatedCluster(good);
  rounds(cluster, 4);
  const before = sizes(cluster);
  cluster.edit({ version: 'v2', template: { spec: { hostNetwork: true } } });
  rounds(cluster, 5);
  expect(sizes(cluster)).toEqual(before);
  expect(condition(cluster, 'Accepted')).toMatchObject({ status: 'False', reason: 'UnsupportedTemplate' });
  expect(condition(cluster, 'Ready')).toMatchObject({ status: 'False', reason: 'NotAccepted' });
  expect(cluster.app.status?.lastRollout?.to).toBe('v1');
});

test('the autoscaler is created and deleted with spec.autoscaling', () => {
  const cluster = new SimulatedCluster(good, {
    autoscaling: { minReplicas: 2, maxReplicas: 9, targetCPUUtilizationPercentage: 60 },
  });
  rounds(cluster, 4);
  expect([...cluster.autoscalers.values()].map(({ spec }) => spec?.scaleTargetRef.kind)).toEqual(['AppDeployment']);
  const { autoscaling, ...without } = cluster.app.spec;
  expect(autoscaling).toBeDefined();
  cluster.app = { ...cluster.app, spec: without };
  expect(plan(cluster.observe(), cluster.nowMs).delete.map(({ resource }) => resource)).toEqual([
    HorizontalPodAutoscaler,
  ]);
});

test('the newest old revisions are retained up to the limit, without Services', () => {
  const cluster = new SimulatedCluster(good, { revisionHistoryLimit: 2 });
  for (const version of ['a', 'b', 'c', 'd', 'e']) {
    cluster.edit({ version, image: `shop:${version}` });
    rounds(cluster, 20);
  }
  const versions = [...cluster.replicaSets.values()].map(
    ({ metadata }) => metadata.annotations?.['sluice.dev/version'],
  );
  expect(versions.sort()).toEqual(['c', 'd', 'e']);
  expect([...cluster.services.keys()].sort()).toEqual(['shop', `shop-${revisionOf(cluster.app.spec)}`]);
});

test.each([
  ['is marked by the node controller', 1],
  ['is not even marked, long after the grace', 20],
])('a pod on a node that %s holds up neither the rollout nor its report', (_name, tickSeconds) => {
  const cluster = new SimulatedCluster(good);
  rounds(cluster, 4);
  cluster.edit({ version: 'v2', image: 'shop:v2' });
  rounds(cluster, 10, { drain: false });
  const lost = cluster.draining()[0];
  if (lost?.spec === undefined) throw new Error('nothing drains');
  lost.spec.nodeName = 'dark';
  if (tickSeconds === 1) cluster.lostNodes.add('dark');
  for (let round = 0; round < 30; round += 1) {
    cluster.snapshot();
    cluster.reconcile();
    cluster.replicaSetController();
    for (const name of [...cluster.pods.keys()]) if (name !== lost.metadata.name) cluster.kubelet(name);
    cluster.tick(tickSeconds);
  }
  expect(cluster.app.status?.lastRollout).toMatchObject({
    completionTime: expect.any(String),
    connections: { drained: 4, podsWithoutReport: 1 },
  });
});

test('deleting with --cascade=orphan releases the app and leaves its children unchanged', () => {
  const cluster = new SimulatedCluster(good);
  rounds(cluster, 8);
  const deletionTimestamp = '2026-01-01T00:10:00Z';
  cluster.app = { ...cluster.app, metadata: { ...cluster.app.metadata, deletionTimestamp, finalizers: ['orphan'] } };
  const planned = plan(cluster.observe(), cluster.nowMs);
  expect(planned).toMatchObject({ apply: [], delete: [], finalizer: false, after: [] });
  // With foreground deletion, as with the default policy, the AppDeployment waits for its connections to drain.
  cluster.app = { ...cluster.app, metadata: { ...cluster.app.metadata, finalizers: ['foregroundDeletion'] } };
  const foreground = plan(cluster.observe(), cluster.nowMs);
  expect(foreground.finalizer).toBe(true);
  expect(foreground.delete.map(({ resource }) => resource)).toEqual([ReplicaSet]);
});
