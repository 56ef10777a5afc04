import type { AppDeployment } from '@sluice/api';
import type { Pod, Service } from '@sluice/runtime';
import { rfc3339 } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { isReady } from '../children/pod-ready.ts';
import { APP_CONTAINER, podSelector } from './names.ts';
import { plan } from './plan.ts';
import { availableAtMs, revisionOfPod } from './pods.ts';
import { sampleApp } from './testing/samples.ts';
import { behavior, condition, running, settle } from './testing/settled.ts';
import { SimulatedCluster } from './testing/simulated-cluster.ts';

// Regression tests for the planner. See docs/app-deployment/README.md for the expected behavior.

type Spec = AppDeployment['spec'];

const invalid = { reason: 'InvalidTemplate', message: 'requests must be less than or equal to the limit' };

const versionsReady = (cluster: SimulatedCluster) =>
  cluster
    .live()
    .filter(isReady)
    .map(({ metadata }) => metadata.labels?.['app.kubernetes.io/version']);
const renamed = { version: 'v2', image: 'shop:v2', ports: [{ name: 'web', containerPort: 8080 }] };
const servicePorts = (cluster: SimulatedCluster) =>
  cluster.services.get('shop')?.spec?.ports?.map(({ name, port, targetPort }) => `${name} ${port} ${targetPort}`);

/** Returns a check that clients of port 8080 can reach at least `least` pods. */
function servedAll(cluster: SimulatedCluster, least = 3): () => void {
  return () => expect(cluster.reached(8080).length).toBeGreaterThanOrEqual(least);
}

// Objects that all revisions share must keep working for the pods that are running.

test('renaming a port keeps every pod in the Service and ends with the new name', () => {
  const cluster = running();
  cluster.edit(renamed);
  settle(cluster, servedAll(cluster));
  expect(servicePorts(cluster)).toEqual(['web 8080 web']);
  expect(condition(cluster, 'Progressing')?.reason).toBe('RolloutComplete');
});

test.each<[string, Partial<Spec>, boolean]>([
  ['never gets ready', { ...renamed, version: 'bad' }, false],
  ['is paused', { ...renamed, paused: true }, false],
  ['is rejected by the operator', { ...renamed, template: { spec: { hostNetwork: true } } }, false],
  ['is rejected by the server', renamed, true],
])('renaming a port in a version that %s keeps the old pods reachable', (_name, spec, rejects) => {
  const cluster = running();
  const before = JSON.stringify([cluster.services.get('shop'), [...cluster.disruptionBudgets.values()]]);
  const known = new Set(cluster.replicaSets.keys());
  if (rejects) {
    cluster.rejects = ({ kind, metadata }) =>
      kind === 'ReplicaSet' && !known.has(metadata.name) ? invalid : undefined;
  }
  cluster.edit({ ...spec, disruption: { enabled: true, maxUnavailable: 3 } });
  settle(cluster, servedAll(cluster));
  expect(versionsReady(cluster)).toEqual(['v1', 'v1', 'v1']);
  if (spec.version !== 'bad') {
    expect(JSON.stringify([cluster.services.get('shop'), [...cluster.disruptionBudgets.values()]])).toBe(before);
  }
  // The Service must also keep routing to its pods when the spec is corrected and the rollout continues.
  cluster.rejects = () => undefined;
  const { template, ...rest } = cluster.app.spec;
  expect(template?.spec?.hostNetwork).not.toBe(false);
  cluster.app = { ...cluster.app, spec: { ...rest, paused: false, version: 'v3', image: 'shop:v3' } };
  cluster.edit({});
  settle(cluster, servedAll(cluster));
  expect(servicePorts(cluster)).toEqual(['web 8080 web']);
});

test('ports that swap numbers keep routing to the same container port, and then get their new names', () => {
  const ports = (a: number, b: number) => [
    { name: 'a', containerPort: a },
    { name: 'b', containerPort: b },
  ];
  const cluster = running({ ports: ports(8080, 9090) });
  cluster.edit({ version: 'v2', image: 'shop:v2', ports: ports(9090, 8080) });
  settle(cluster, servedAll(cluster));
  expect(servicePorts(cluster)).toContain('sluice-swap-8080 8080 b');
  cluster.snapshot();
  // The plan must request a requeue, because no event would trigger another reconcile.
  const { requeueAfterMs = 0 } = cluster.reconcile();
  expect(requeueAfterMs).toBeGreaterThan(0);
  cluster.tick(Math.ceil(requeueAfterMs / 1000));
  settle(cluster, servedAll(cluster));
  expect(servicePorts(cluster)).toEqual(['a 9090 a', 'b 8080 b']);
});

test('no pod is replaced while the API server rejects the Service of the new revision', () => {
  const cluster = running();
  const known = new Set(cluster.services.keys());
  const quota = { reason: 'Forbidden', message: 'exceeded quota: small, requested: count/services=1' };
  cluster.rejects = ({ kind, metadata }) => (kind === 'Service' && !known.has(metadata.name) ? quota : undefined);
  cluster.edit({ version: 'v2', image: 'shop:v2' });
  settle(cluster, () => expect(versionsReady(cluster)).toEqual(['v1', 'v1', 'v1']));
  expect(condition(cluster, 'Accepted')).toMatchObject({ status: 'False', ...quota });
  expect(condition(cluster, 'Ready')?.message).toBe(
    'The spec was not accepted. Version v1 keeps running: 3 of 3 pods are ready.',
  );
  cluster.rejects = () => undefined;
  settle(cluster, servedAll(cluster));
  expect(versionsReady(cluster)).toEqual(['v2', 'v2', 'v2']);
});

test('a new app gets no pods while the API server rejects one of its children', () => {
  const cluster = new SimulatedCluster(behavior);
  cluster.rejects = ({ kind }) => (kind === 'PodDisruptionBudget' ? invalid : undefined);
  settle(cluster, () => expect(cluster.pods.size).toBe(0));
  expect(condition(cluster, 'Ready')?.message).toBe('The spec was not accepted, and no pods are running.');
  cluster.rejects = () => undefined;
  settle(cluster);
  expect(cluster.ready()).toBe(3);
});

test('ReplicaSets orphaned by an app of the same name are adopted without replacing pods', () => {
  const cluster = running();
  for (const { metadata } of cluster.replicaSets.values()) delete metadata.ownerReferences;
  const { status: _ofBefore, ...app } = cluster.app;
  cluster.app = { ...app, metadata: { ...app.metadata, uid: 'uid-of-another' } };
  const pods = [...cluster.pods.keys()];
  settle(cluster, () => expect([...cluster.pods.keys()]).toEqual(pods));
  const [replicaSet] = cluster.replicaSets.values();
  expect(replicaSet?.metadata.ownerReferences?.[0]?.uid).toBe('uid-of-another');
});

test('a renumbered port is served at both numbers while old pods exist', () => {
  const cluster = running();
  cluster.edit({ version: 'v2', image: 'shop:v2', ports: [{ name: 'http', containerPort: 9090 }] });
  settle(cluster, () => {
    if (versionsReady(cluster).includes('v1')) expect(cluster.reached(8080).length).toBeGreaterThanOrEqual(3);
  });
  expect(servicePorts(cluster)).toEqual(['http 9090 http']);
});

test('a Service of a revision keeps the ports of its pods', () => {
  const cluster = running({ drain: { mode: 'Auto', quietSeconds: 3, deadlineSeconds: 300, maxDraining: 10 } });
  const old = cluster.app.status?.currentRevision ?? '';
  cluster.edit(renamed);
  cluster.snapshot();
  cluster.reconcile();
  const ports = (revision: string) => cluster.services.get(`shop-${revision}`)?.spec?.ports?.map(({ name }) => name);
  expect([ports(old), ports(cluster.app.status?.currentRevision ?? '')]).toEqual([['http'], ['web']]);
});

test('a Service deleted while the spec is rejected is recreated from the last accepted spec', () => {
  const cluster = running();
  cluster.edit({ ...renamed, template: { spec: { hostNetwork: true } } });
  settle(cluster);
  cluster.services.delete('shop');
  settle(cluster);
  expect(servicePorts(cluster)).toEqual(['http 8080 http']);
});

test('an invalid sluice.dev/shared annotation is ignored', () => {
  const cluster = running();
  for (const text of ['{', '[]', '{"ports":[{"name":1}],"disruption":{}}', '{"ports":7,"disruption":null}']) {
    for (const { metadata } of cluster.replicaSets.values()) {
      metadata.annotations = { ...metadata.annotations, 'sluice.dev/shared': text };
    }
    cluster.edit({ paused: true, version: 'v2' });
    cluster.snapshot();
    cluster.reconcile();
    expect(servicePorts(cluster)).toEqual(['http 8080 http']);
    expect(cluster.disruptionBudgets.size).toBe(1);
  }
});

// Migration from a Deployment: an AppDeployment of the same name adopts the existing Service.

test('an adopted Service switches only when all new pods are available, and keeps its type and port names', () => {
  const cluster = new SimulatedCluster(behavior);
  const serviceToAdopt: Service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'shop', namespace: 'demo', annotations: { 'sluice.dev/adopt-by': 'AppDeployment/shop' } },
    spec: { type: 'LoadBalancer', selector: { app: 'shop' }, ports: [{ port: 8080, targetPort: 8080 }] },
  };
  cluster.serviceToAdopt = serviceToAdopt;
  settle(cluster, () => {
    if (cluster.ready() < 3) expect(cluster.services.has('shop')).toBe(false);
  });
  const written = cluster.services.get('shop')?.spec;
  expect(written?.selector).toEqual(podSelector('shop'));
  expect(written?.ports).toEqual([{ port: 8080, targetPort: 'http', protocol: 'TCP' }]);
  expect(written?.type).toBeUndefined();
  expect(condition(cluster, 'Progressing')?.reason).toBe('RolloutComplete');
});

test('a Service is not adopted by an app that never becomes ready', () => {
  const cluster = new SimulatedCluster(behavior, { version: 'bad', image: 'shop:bad' });
  cluster.serviceToAdopt = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'shop', namespace: 'demo', annotations: { 'sluice.dev/adopt-by': 'AppDeployment/shop' } },
    spec: { selector: { app: 'shop' }, ports: [{ port: 8080 }] },
  };
  settle(cluster);
  expect(cluster.services.has('shop')).toBe(false);
});

// Tests of the PodDisruptionBudget.

test('the PodDisruptionBudget allows evictions while new pods cannot start', () => {
  const cluster = running();
  cluster.edit({ version: 'bad', image: 'shop:bad' });
  settle(cluster);
  const [budget] = cluster.disruptionBudgets.values();
  expect(budget?.spec).toMatchObject({ minAvailable: 2, unhealthyPodEvictionPolicy: 'AlwaysAllow' });
  expect(budget?.spec?.maxUnavailable).toBeUndefined();
  expect(cluster.ready() - 2).toBe(1);
});

test.each([
  [3, 1, 2],
  [1, 1, 0],
  [0, 1, 0],
  [4, '25%', 3],
  [5, '25%', 3],
  [3, '100%', 0],
  [3, 0, 3],
])('of %s replicas with maxUnavailable %s, %s must stay', (replicas, maxUnavailable, minAvailable) => {
  const cluster = running({ replicas, disruption: { enabled: true, maxUnavailable } });
  expect([...cluster.disruptionBudgets.values()].map(({ spec }) => spec?.minAvailable)).toEqual([minAvailable]);
});

test('the budget can be switched off, and on again', () => {
  const cluster = running();
  cluster.edit({ disruption: { enabled: false, maxUnavailable: 1 } });
  settle(cluster);
  expect(cluster.disruptionBudgets.size).toBe(0);
  cluster.edit({ disruption: { enabled: true, maxUnavailable: 1 } });
  settle(cluster);
  expect(cluster.disruptionBudgets.size).toBe(1);
});

// Tests of scaling.

test.each<[string, Partial<Spec>]>([
  ['rejected', { version: 'v2', template: { spec: { hostNetwork: true } } }],
  ['paused', { version: 'v2', image: 'shop:v2', paused: true }],
])('a %s spec scales the last accepted revision, and the status reports it', (kind, spec) => {
  const cluster = running();
  cluster.edit(spec);
  settle(cluster);
  for (const replicas of [5, 2, 0, 4]) {
    cluster.edit({ replicas });
    settle(cluster);
    expect(versionsReady(cluster)).toEqual(Array(replicas).fill('v1'));
    const [budget] = cluster.disruptionBudgets.values();
    expect(budget?.spec?.minAvailable).toBe(Math.max(0, replicas - 1));
  }
  expect(condition(cluster, 'Progressing')).toMatchObject(
    kind === 'paused'
      ? { status: 'Unknown', reason: 'Paused' }
      : {
          status: 'False',
          reason: 'NotAccepted',
          message: 'Version v2 is not being rolled out because the spec was not accepted. See the Accepted condition.',
        },
  );
  if (kind === 'rejected') {
    expect(condition(cluster, 'Ready')?.message).toBe(
      'The spec was not accepted. Version v1 keeps running: 4 of 4 pods are ready.',
    );
  }
});

test('enabling autoscaling never scales below minReplicas', () => {
  const cluster = running({ replicas: 4 });
  const autoscaling = { minReplicas: 4, maxReplicas: 6, targetCPUUtilizationPercentage: 60 };
  const atLeastFour = () => expect(cluster.ready()).toBeGreaterThanOrEqual(4);
  // The user omits `replicas` from the applied manifest, so the API server sets it to the default.
  cluster.edit({ replicas: 1, autoscaling });
  settle(cluster, atLeastFour);
  expect(condition(cluster, 'Ready')?.message).toBe('4 of 4 pods are ready.');
  cluster.edit({ replicas: 5 });
  settle(cluster, atLeastFour);
  expect(cluster.ready()).toBe(5);
  // Disable autoscaling again.
  const { autoscaling: _dropped, ...without } = cluster.app.spec;
  cluster.app = { ...cluster.app, spec: { ...without, replicas: 4 } };
  settle(cluster, atLeastFour);
  expect([cluster.ready(), cluster.autoscalers.size]).toEqual([4, 0]);
});

test('an autoscaled app with zero replicas is stopped', () => {
  const autoscaling = { minReplicas: 2, maxReplicas: 6, targetCPUUtilizationPercentage: 60 };
  const cluster = running({ replicas: 3, autoscaling });
  cluster.edit({ replicas: 0 });
  settle(cluster);
  expect(cluster.ready()).toBe(0);
});

test('the autoscaler of the last accepted spec stays while a spec without one is rejected', () => {
  const autoscaling = { minReplicas: 2, maxReplicas: 6, targetCPUUtilizationPercentage: 60 };
  const cluster = running({ autoscaling });
  const { autoscaling: _dropped, ...without } = cluster.app.spec;
  cluster.app = { ...cluster.app, spec: { ...without, template: { spec: { hostNetwork: true } } } };
  settle(cluster);
  expect(cluster.autoscalers.size).toBe(1);
});

// Tests of when a pod counts as available.

function unready(cluster: SimulatedCluster, pods: readonly Pod[]): void {
  for (const pod of pods) {
    pod.status = { ...pod.status, phase: 'Running', conditions: [{ type: 'Ready', status: 'False' }] };
  }
  expect(cluster.ready()).toBe(cluster.live().filter(isReady).length);
}

test('unready pods are replaced at once even if maxDraining is reached', () => {
  const drain = { mode: 'Auto', quietSeconds: 3, deadlineSeconds: 300, maxDraining: 3 } as const;
  const cluster = running({ drain });
  const held = new Set(cluster.pods.keys());
  const rounds = (count: number, broken: boolean) => {
    for (let round = 0; round < count; round += 1) {
      cluster.snapshot();
      cluster.reconcile();
      cluster.replicaSetController();
      for (const name of [...cluster.pods.keys()]) if (!held.has(name)) cluster.kubelet(name);
      if (broken)
        unready(
          cluster,
          cluster.live().filter((pod) => revisionOfPod(pod) === v2),
        );
      cluster.tick(1);
    }
  };
  cluster.edit({ version: 'v2', image: 'shop:v2' });
  const v2 = plan(cluster.observe(), cluster.nowMs).status?.currentRevision ?? '';
  rounds(12, false);
  expect([cluster.draining().length, cluster.ready()]).toEqual([3, 3]);
  unready(cluster, cluster.live());
  cluster.edit({ version: 'v1', image: 'registry.example/shop:v1' });
  rounds(10, true);
  expect(versionsReady(cluster)).toEqual(['v1', 'v1', 'v1']);
});

test('with minReadySeconds, a version that crashes soon after startup replaces no pod and is reported', () => {
  const cluster = running({ minReadySeconds: 15, progressDeadlineSeconds: 20 });
  rollToCrashing(cluster, 8, () => {
    expect(versionsReady(cluster).filter((version) => version === 'v1')).toHaveLength(3);
  });
  cluster.snapshot();
  cluster.reconcile();
  expect(condition(cluster, 'Progressing')).toMatchObject({ status: 'False', reason: 'ProgressDeadlineExceeded' });
  expect(condition(cluster, 'Progressing')?.message).toContain('container app has restarted 7 times');
});

test('without minReadySeconds, a version stops replacing pods after its first crash', () => {
  const cluster = running({ progressDeadlineSeconds: 20 });
  rollToCrashing(cluster, 3);
  expect(versionsReady(cluster).filter((version) => version === 'v1').length).toBeGreaterThanOrEqual(2);
});

/** Simulates one minute of a rollout to a version that crashes every `everySeconds`. Calls `check` every second. */
function rollToCrashing(cluster: SimulatedCluster, everySeconds: number, check: () => void = () => {}): void {
  cluster.edit({ version: 'v2', image: 'shop:v2' });
  for (let second = 0, restarts = 0; second < 60; second += 1) {
    cluster.snapshot();
    cluster.reconcile();
    cluster.replicaSetController();
    for (const name of [...cluster.pods.keys()]) cluster.kubelet(name);
    cluster.tick(1);
    if (second % everySeconds === everySeconds - 1) {
      restarts += 1;
      crash(cluster, 'v2', restarts);
    }
    check();
  }
}

/** Simulates a crash and restart of the app container in every pod of a version. */
function crash(cluster: SimulatedCluster, version: string, restartCount: number): void {
  for (const pod of cluster
    .live()
    .filter(({ metadata }) => metadata.labels?.['app.kubernetes.io/version'] === version)) {
    const status = { name: APP_CONTAINER, ready: false, restartCount, image: '', imageID: '', state: {} };
    const ready = { type: 'Ready', status: 'False', lastTransitionTime: rfc3339(cluster.nowMs) };
    pod.status = { phase: 'Running', conditions: [ready], containerStatuses: [status] };
  }
}

test('new pods get no traffic for minReadySeconds during a rollout, but have no delay after it', () => {
  const cluster = running({ minReadySeconds: 15, progressDeadlineSeconds: 600 });
  const delays = () =>
    new Map(
      [...cluster.replicaSets.values()].map(({ metadata, spec }) => [
        metadata.annotations?.['sluice.dev/version'],
        spec?.template?.spec?.containers[0]?.readinessProbe?.initialDelaySeconds,
      ]),
    );
  // The first version has no readiness delay, because no other version is serving.
  expect(delays().get('v1')).toBeUndefined();
  cluster.edit({ version: 'v2', image: 'shop:v2' });
  cluster.snapshot();
  cluster.reconcile();
  expect(delays().get('v2')).toBe(15);
  for (let step = 0; step < 4; step += 1) {
    settle(cluster);
    cluster.tick(15);
  }
  settle(cluster);
  expect(versionsReady(cluster)).toEqual(['v2', 'v2', 'v2']);
  expect(delays().get('v2')).toBeUndefined();
});

describe('a pod that got ready', () => {
  const started = Date.parse('2026-01-01T00:00:00Z');
  const podReadyAfter = (seconds: number, initialDelaySeconds?: number): Pod => {
    const probe = { periodSeconds: 2, ...(initialDelaySeconds === undefined ? {} : { initialDelaySeconds }) };
    const running = { startedAt: rfc3339(started) };
    const ready = { type: 'Ready', status: 'True', lastTransitionTime: rfc3339(started + seconds * 1000) };
    return {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'a' },
      spec: { containers: [{ name: APP_CONTAINER, readinessProbe: probe }] },
      status: {
        conditions: [ready],
        containerStatuses: [{ name: APP_CONTAINER, restartCount: 0, state: { running } }],
      },
    } as unknown as Pod;
  };

  test.each([
    ['at its first probe, delayed by minReadySeconds, is available at once', 17, 15, 17],
    ['after its first probe waits for minReadySeconds', 40, 15, 55],
    ['at its first probe, after a shorter delay, waits for the remainder', 7, 5, 17],
    ['without a probe delay waits for minReadySeconds', 1, undefined, 16],
  ])('%s', (_what, readyAfter, delay, availableAfter) => {
    expect(availableAtMs(podReadyAfter(readyAfter, delay), sampleApp({ minReadySeconds: 15 }).spec)).toBe(
      started + availableAfter * 1000,
    );
  });
});

test('a pod becomes available after minReadySeconds', () => {
  const cluster = running({ minReadySeconds: 15, progressDeadlineSeconds: 600 });
  expect(cluster.app.status).toMatchObject({ readyReplicas: 3, availableReplicas: 3 });
  cluster.edit({ replicas: 4 });
  for (let round = 0; round < 3; round += 1) {
    cluster.snapshot();
    cluster.reconcile();
    cluster.replicaSetController();
    for (const name of [...cluster.pods.keys()]) cluster.kubelet(name);
  }
  cluster.snapshot();
  const { requeueAfterMs, status } = cluster.reconcile();
  expect([requeueAfterMs, status?.readyReplicas, status?.availableReplicas]).toEqual([15_000, 4, 3]);
});

test('an app with its own recommended labels is selected by sluice.dev labels only', () => {
  const labels = { 'app.kubernetes.io/name': 'podinfo', 'app.kubernetes.io/instance': 'prod' };
  const cluster = running({ template: { metadata: { labels } } });
  const selectors = [
    ...[...cluster.services.values()].map(({ spec }) => spec?.selector),
    ...[...cluster.replicaSets.values(), ...cluster.disruptionBudgets.values()].map(
      ({ spec }) => spec?.selector?.matchLabels,
    ),
  ];
  const keys = selectors.flatMap((selector) => Object.keys(selector ?? {}));
  expect(new Set(keys)).toEqual(new Set(['sluice.dev/app-deployment', 'sluice.dev/revision']));
  for (const { metadata } of cluster.live())
    expect(metadata.labels).toMatchObject(Object.assign({}, labels, ...selectors));
});
