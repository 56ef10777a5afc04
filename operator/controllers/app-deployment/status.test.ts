import { expect, test } from 'vitest';
import { behavior, condition, running, settle } from './testing/settled.ts';
import { SimulatedCluster } from './testing/simulated-cluster.ts';
import { canary, manual, request, rollOut, serving, wait } from './testing/strategies.ts';

/** Returns the conditions that kstatus maps to InProgress and Failed. */
const kstatus = (cluster: SimulatedCluster) =>
  ['Reconciling', 'Stalled'].filter((type) => condition(cluster, type)?.status === 'True');

test('status.version is not set to a version that never becomes ready', () => {
  const cluster = running({ replicas: 1, strategy: { type: 'Rolling', rolling: { maxSurge: 0, maxUnavailable: 1 } } });
  rollOut(cluster, 'bad');
  expect([cluster.live().length, serving(cluster), cluster.app.status?.version]).toEqual([1, {}, undefined]);
  rollOut(cluster, 'v2');
  expect(cluster.app.status?.version).toBe('v2');
});

test('the status shows the drain mode of each port', () => {
  const ports = ['stats-api', 'grpc', 'metrics'].map((name, index) => ({ name, containerPort: 8000 + index }));
  expect(running({ ports } as never).app.status?.ports).toEqual([
    { name: 'stats-api', drainMode: 'Connection' },
    { name: 'grpc', drainMode: 'Request' },
    { name: 'metrics', drainMode: 'Ignore' },
  ]);
});

test('status.version waits for the last step, and then survives the loss of a pod', () => {
  const cluster = running({ strategy: canary(manual(100)) });
  rollOut(cluster, 'v2');
  expect([serving(cluster), cluster.app.status?.version]).toEqual([{ v2: 3 }, undefined]);
  request(cluster, 'promote');
  cluster.pods.delete(cluster.live()[0]?.metadata.name ?? '');
  settle(cluster, () => expect(cluster.app.status?.version).toBe('v2'));
});

test('Ready stays False until the Service of a Deployment has been adopted', () => {
  const rolling = { maxSurge: 1, maxUnavailable: '50%' };
  const cluster = new SimulatedCluster(behavior, { replicas: 4, strategy: { type: 'Rolling', rolling } });
  cluster.serviceToAdopt = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'shop', namespace: 'demo', annotations: { 'sluice.dev/adopt-by': 'AppDeployment/shop' } },
    spec: { selector: { app: 'shop' }, ports: [{ port: 8080 }] },
  };
  cluster.reconcile();
  cluster.reconcile();
  cluster.replicaSetController();
  for (const { metadata } of cluster.live().slice(0, 2)) cluster.kubelet(metadata.name);
  cluster.reconcile();
  expect(condition(cluster, 'Ready')).toMatchObject({ status: 'False', reason: 'ServiceNotAdopted' });
  settle(cluster, () => expect(condition(cluster, 'Ready')?.status === 'True').toBe(cluster.services.has('shop')));
  expect(condition(cluster, 'Ready')?.status).toBe('True');
});

test('a bad image is Reconciling and then Stalled, and neither once it is fixed', () => {
  const cluster = running();
  expect(kstatus(cluster)).toEqual([]);
  rollOut(cluster, 'bad');
  expect(kstatus(cluster)).toEqual(['Reconciling']);
  wait(cluster, 600);
  expect(kstatus(cluster)).toEqual(['Stalled']);
  rollOut(cluster, 'v2');
  expect(kstatus(cluster)).toEqual([]);
});

test('a waiting step is Reconciling, an abort is Stalled, and a pause counts only with a pending version', () => {
  const cluster = running({ strategy: canary(manual(50)) });
  cluster.edit({ paused: true });
  settle(cluster);
  expect(kstatus(cluster)).toEqual([]);
  rollOut(cluster, 'v2');
  expect(kstatus(cluster)).toEqual(['Reconciling']);
  cluster.edit({ paused: false });
  settle(cluster);
  expect(kstatus(cluster)).toEqual(['Reconciling']);
  request(cluster, 'abort');
  expect(kstatus(cluster)).toEqual(['Stalled']);
});
