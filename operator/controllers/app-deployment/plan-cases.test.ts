import type { AppDeployment } from '@sluice/api';
import type { Pod, Service } from '@sluice/runtime';
import { rfc3339 } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { isReady } from '../children/pod-ready.ts';
import { APP_CONTAINER, appLabels } from './names.ts';
import { plan } from './plan.ts';
import { availableAtMs, revisionOfPod } from './pods.ts';
import { sampleApp } from './testing/samples.ts';
import { behaviour, condition, running, settle } from './testing/settled.ts';
import { World } from './testing/world.ts';

// Small inputs that once gave a wrong answer, with the right one; see docs/app-deployment/README.md.

type Spec = AppDeployment['spec'];

const invalid = { reason: 'InvalidTemplate', message: 'requests must be less than or equal to the limit' };

const versionsReady = (world: World) =>
  world
    .live()
    .filter(isReady)
    .map(({ metadata }) => metadata.labels?.['app.kubernetes.io/version']);
const renamed = { version: 'v2', image: 'shop:v2', ports: [{ name: 'web', containerPort: 8080 }] };
const servicePorts = (world: World) =>
  world.services.get('shop')?.spec?.ports?.map(({ name, port, targetPort }) => `${name} ${port} ${targetPort}`);

/** While the user changes something, every client of port 8080 finds at least `least` pods. */
function servedAll(world: World, least = 3): () => void {
  return () => expect(world.reached(8080).length).toBeGreaterThanOrEqual(least);
}

// Shared objects follow the pods that need them.

test('a renamed port loses no pod from the Service at any step, and has its name in the end', () => {
  const world = running();
  world.edit(renamed);
  settle(world, servedAll(world));
  expect(servicePorts(world)).toEqual(['web 8080 web']);
  expect(condition(world, 'Progressing')?.reason).toBe('RolloutComplete');
});

test.each<[string, Partial<Spec>, boolean]>([
  ['never gets ready', { ...renamed, version: 'bad' }, false],
  ['is paused', { ...renamed, paused: true }, false],
  ['is rejected by the operator', { ...renamed, template: { spec: { hostNetwork: true } } }, false],
  ['is rejected by the server', renamed, true],
])('a renamed port of a version that %s takes no request from the old pods', (_name, spec, rejects) => {
  const world = running();
  const before = JSON.stringify([world.services.get('shop'), [...world.disruptionBudgets.values()]]);
  const known = new Set(world.replicaSets.keys());
  if (rejects) {
    world.rejects = ({ kind, metadata }) => (kind === 'ReplicaSet' && !known.has(metadata.name) ? invalid : undefined);
  }
  world.edit({ ...spec, disruption: { enabled: true, maxUnavailable: 3 } });
  settle(world, servedAll(world));
  expect(versionsReady(world)).toEqual(['v1', 'v1', 'v1']);
  if (spec.version !== 'bad') {
    expect(JSON.stringify([world.services.get('shop'), [...world.disruptionBudgets.values()]])).toBe(before);
  }
  // The way back and the way on lose none either.
  world.rejects = () => undefined;
  const { template, ...rest } = world.app.spec;
  expect(template?.spec?.hostNetwork).not.toBe(false);
  world.app = { ...world.app, spec: { ...rest, paused: false, version: 'v3', image: 'shop:v3' } };
  world.edit({});
  settle(world, servedAll(world));
  expect(servicePorts(world)).toEqual(['web 8080 web']);
});

test('two ports that swap their numbers: each number leads to the same port of every pod, and then has its new name', () => {
  const ports = (a: number, b: number) => [
    { name: 'a', containerPort: a },
    { name: 'b', containerPort: b },
  ];
  const world = running({ ports: ports(8080, 9090) });
  world.edit({ version: 'v2', image: 'shop:v2', ports: ports(9090, 8080) });
  settle(world, servedAll(world));
  expect(servicePorts(world)).toContain('sluice-swap-8080 8080 b');
  world.look();
  // Nothing else would wake the operator.
  const { requeueAfterMs = 0 } = world.act();
  expect(requeueAfterMs).toBeGreaterThan(0);
  world.tick(Math.ceil(requeueAfterMs / 1000));
  settle(world, servedAll(world));
  expect(servicePorts(world)).toEqual(['a 9090 a', 'b 8080 b']);
});

test('a version of which the server rejects the Service replaces no pod, until it takes it', () => {
  const world = running();
  const known = new Set(world.services.keys());
  const quota = { reason: 'Forbidden', message: 'exceeded quota: small, requested: count/services=1' };
  world.rejects = ({ kind, metadata }) => (kind === 'Service' && !known.has(metadata.name) ? quota : undefined);
  world.edit({ version: 'v2', image: 'shop:v2' });
  settle(world, () => expect(versionsReady(world)).toEqual(['v1', 'v1', 'v1']));
  expect(condition(world, 'Accepted')).toMatchObject({ status: 'False', ...quota });
  expect(condition(world, 'Ready')?.message).toBe('Spec not accepted. Version v1 stays: 3 of 3 pods are ready.');
  world.rejects = () => undefined;
  settle(world, servedAll(world));
  expect(versionsReady(world)).toEqual(['v2', 'v2', 'v2']);
});

test('an app of which the server rejects an object has no pods yet', () => {
  const world = new World(behaviour);
  world.rejects = ({ kind }) => (kind === 'PodDisruptionBudget' ? invalid : undefined);
  settle(world, () => expect(world.pods.size).toBe(0));
  expect(condition(world, 'Ready')?.message).toBe('Spec not accepted. Nothing runs.');
  world.rejects = () => undefined;
  settle(world);
  expect(world.ready()).toBe(3);
});

test('ReplicaSets that an app of this name has left behind are taken over as they are: no pod goes', () => {
  const world = running();
  for (const { metadata } of world.replicaSets.values()) delete metadata.ownerReferences;
  const { status: _ofBefore, ...app } = world.app;
  world.app = { ...app, metadata: { ...app.metadata, uid: 'uid-of-another' } };
  const pods = [...world.pods.keys()];
  settle(world, () => expect([...world.pods.keys()]).toEqual(pods));
  const [replicaSet] = world.replicaSets.values();
  expect(replicaSet?.metadata.ownerReferences?.[0]?.uid).toBe('uid-of-another');
});

test('a port of another number is answered at both numbers while old pods are there', () => {
  const world = running();
  world.edit({ version: 'v2', image: 'shop:v2', ports: [{ name: 'http', containerPort: 9090 }] });
  settle(world, () => {
    if (versionsReady(world).includes('v1')) expect(world.reached(8080).length).toBeGreaterThanOrEqual(3);
  });
  expect(servicePorts(world)).toEqual(['http 9090 http']);
});

test('a Service of a revision keeps the ports of its pods', () => {
  const world = running({ drain: { mode: 'Auto', quietSeconds: 3, deadlineSeconds: 300, maxDraining: 10 } });
  const old = world.app.status?.currentRevision ?? '';
  world.edit(renamed);
  world.look();
  world.act();
  const ports = (revision: string) => world.services.get(`shop-${revision}`)?.spec?.ports?.map(({ name }) => name);
  expect([ports(old), ports(world.app.status?.currentRevision ?? '')]).toEqual([['http'], ['web']]);
});

test('a Service that somebody deletes while spec is rejected comes back as the last accepted spec had it', () => {
  const world = running();
  world.edit({ ...renamed, template: { spec: { hostNetwork: true } } });
  settle(world);
  world.services.delete('shop');
  settle(world);
  expect(servicePorts(world)).toEqual(['http 8080 http']);
});

test('ReplicaSets of an operator of before say nothing of their ports, and lose none', () => {
  const world = running();
  for (const { metadata } of world.replicaSets.values()) delete metadata.annotations?.['sluice.dev/shared'];
  world.edit(renamed);
  settle(world, servedAll(world));
  expect(servicePorts(world)).toEqual(['web 8080 web']);
});

test('what says of a revision what it shares is not trusted when somebody has changed it', () => {
  const world = running();
  for (const text of ['{', '[]', '{"ports":[{"name":1}],"disruption":{}}', '{"ports":7,"disruption":null}']) {
    for (const { metadata } of world.replicaSets.values()) {
      metadata.annotations = { ...metadata.annotations, 'sluice.dev/shared': text };
    }
    world.edit({ paused: true, version: 'v2' });
    world.look();
    world.act();
    expect(servicePorts(world)).toEqual(['http 8080 http']);
    expect(world.disruptionBudgets.size).toBe(1);
  }
});

// A Deployment and its Service, and then an app of their name.

test('a Service that is handed over keeps its pods until there are enough new ones, and its type and port names for good', () => {
  const world = new World(behaviour);
  const handed: Service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'shop', namespace: 'demo', annotations: { 'sluice.dev/adopt-by': 'AppDeployment/shop' } },
    spec: { type: 'LoadBalancer', selector: { app: 'shop' }, ports: [{ port: 8080, targetPort: 8080 }] },
  };
  world.handed = handed;
  settle(world, () => {
    if (world.ready() < 3) expect(world.services.has('shop')).toBe(false);
  });
  const written = world.services.get('shop')?.spec;
  expect(written?.selector).toEqual(appLabels('shop'));
  expect(written?.ports).toEqual([{ port: 8080, targetPort: 'http', protocol: 'TCP' }]);
  expect(written?.type).toBeUndefined();
  expect(condition(world, 'Progressing')?.reason).toBe('RolloutComplete');
});

test('a Service that is handed over to an app that never gets ready stays as it is', () => {
  const world = new World(behaviour, { version: 'bad', image: 'shop:bad' });
  world.handed = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'shop', namespace: 'demo', annotations: { 'sluice.dev/adopt-by': 'AppDeployment/shop' } },
    spec: { selector: { app: 'shop' }, ports: [{ port: 8080 }] },
  };
  settle(world);
  expect(world.services.has('shop')).toBe(false);
});

// The budget of disruptions.

test('a new version that cannot start leaves room to evict: the budget is a number', () => {
  const world = running();
  world.edit({ version: 'bad', image: 'shop:bad' });
  settle(world);
  const [budget] = world.disruptionBudgets.values();
  expect(budget?.spec).toMatchObject({ minAvailable: 2, unhealthyPodEvictionPolicy: 'AlwaysAllow' });
  expect(budget?.spec?.maxUnavailable).toBeUndefined();
  expect(world.ready() - 2).toBe(1);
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
  const world = running({ replicas, disruption: { enabled: true, maxUnavailable } });
  expect([...world.disruptionBudgets.values()].map(({ spec }) => spec?.minAvailable)).toEqual([minAvailable]);
});

test('the budget can be switched off, and on again', () => {
  const world = running();
  world.edit({ disruption: { enabled: false, maxUnavailable: 1 } });
  settle(world);
  expect(world.disruptionBudgets.size).toBe(0);
  world.edit({ disruption: { enabled: true, maxUnavailable: 1 } });
  settle(world);
  expect(world.disruptionBudgets.size).toBe(1);
});

// Scaling.

test.each<[string, Partial<Spec>]>([
  ['rejected', { version: 'v2', template: { spec: { hostNetwork: true } } }],
  ['paused', { version: 'v2', image: 'shop:v2', paused: true }],
])('a %s spec is scaled with the last accepted revision, and status tells the truth', (kind, spec) => {
  const world = running();
  world.edit(spec);
  settle(world);
  for (const replicas of [5, 2, 0, 4]) {
    world.edit({ replicas });
    settle(world);
    expect(versionsReady(world)).toEqual(Array(replicas).fill('v1'));
    const [budget] = world.disruptionBudgets.values();
    expect(budget?.spec?.minAvailable).toBe(Math.max(0, replicas - 1));
  }
  expect(condition(world, 'Progressing')).toMatchObject(
    kind === 'paused'
      ? { status: 'Unknown', reason: 'Paused' }
      : { status: 'False', reason: 'NotAccepted', message: 'Spec not accepted: version v2 is not rolled out.' },
  );
  if (kind === 'rejected') {
    expect(condition(world, 'Ready')?.message).toBe('Spec not accepted. Version v1 stays: 4 of 4 pods are ready.');
  }
});

test('who hands replicas over to the autoscaler never has fewer pods than its minimum', () => {
  const world = running({ replicas: 4 });
  const autoscaling = { minReplicas: 4, maxReplicas: 6, targetCPUUtilizationPercentage: 60 };
  const atLeastFour = () => expect(world.ready()).toBeGreaterThanOrEqual(4);
  // The field is gone from what the user applies: the server fills its default in.
  world.edit({ replicas: 1, autoscaling });
  settle(world, atLeastFour);
  expect(condition(world, 'Ready')?.message).toBe('4 of 4 pods are ready.');
  world.edit({ replicas: 5 });
  settle(world, atLeastFour);
  expect(world.ready()).toBe(5);
  // And back.
  const { autoscaling: _dropped, ...without } = world.app.spec;
  world.app = { ...world.app, spec: { ...without, replicas: 4 } };
  settle(world, atLeastFour);
  expect([world.ready(), world.autoscalers.size]).toEqual([4, 0]);
});

test('an autoscaled app of zero replicas is stopped, as its autoscaler reads it', () => {
  const autoscaling = { minReplicas: 2, maxReplicas: 6, targetCPUUtilizationPercentage: 60 };
  const world = running({ replicas: 3, autoscaling });
  world.edit({ replicas: 0 });
  settle(world);
  expect(world.ready()).toBe(0);
});

test('the autoscaler of the last accepted spec stays while a spec without one is rejected', () => {
  const autoscaling = { minReplicas: 2, maxReplicas: 6, targetCPUUtilizationPercentage: 60 };
  const world = running({ autoscaling });
  const { autoscaling: _dropped, ...without } = world.app.spec;
  world.app = { ...world.app, spec: { ...without, template: { spec: { hostNetwork: true } } } };
  settle(world);
  expect(world.autoscalers.size).toBe(1);
});

// What counts as available.

function unready(world: World, pods: readonly Pod[]): void {
  for (const pod of pods) {
    pod.status = { ...pod.status, phase: 'Running', conditions: [{ type: 'Ready', status: 'False' }] };
  }
  expect(world.ready()).toBe(world.live().filter(isReady).length);
}

test('pods that turn unready give way at once, though streams hold as many draining pods as may be', () => {
  const drain = { mode: 'Auto', quietSeconds: 3, deadlineSeconds: 300, maxDraining: 3 } as const;
  const world = running({ drain });
  const held = new Set(world.pods.keys());
  const rounds = (count: number, broken: boolean) => {
    for (let round = 0; round < count; round += 1) {
      world.look();
      world.act();
      world.replicaSetController();
      for (const name of [...world.pods.keys()]) if (!held.has(name)) world.kubelet(name);
      if (broken)
        unready(
          world,
          world.live().filter((pod) => revisionOfPod(pod) === v2),
        );
      world.tick(1);
    }
  };
  world.edit({ version: 'v2', image: 'shop:v2' });
  const v2 = plan(world.observe(), world.nowMs).status?.currentRevision ?? '';
  rounds(12, false);
  expect([world.draining().length, world.ready()]).toEqual([3, 3]);
  unready(world, world.live());
  world.edit({ version: 'v1', image: 'registry.example/shop:v1' });
  rounds(10, true);
  expect(versionsReady(world)).toEqual(['v1', 'v1', 'v1']);
});

test('a version that ends a few seconds after it got ready replaces none with minReadySeconds, and is named', () => {
  const world = running({ minReadySeconds: 15, progressDeadlineSeconds: 20 });
  rollToCrashing(world, 8, () => {
    expect(versionsReady(world).filter((version) => version === 'v1')).toHaveLength(3);
  });
  world.look();
  world.act();
  expect(condition(world, 'Progressing')).toMatchObject({ status: 'False', reason: 'ProgressDeadlineExceeded' });
  expect(condition(world, 'Progressing')?.message).toContain('container app has ended 7 times');
});

test('without minReadySeconds a version that crashes takes no more pods once it has crashed', () => {
  const world = running({ progressDeadlineSeconds: 20 });
  rollToCrashing(world, 3);
  expect(versionsReady(world).filter((version) => version === 'v1').length).toBeGreaterThanOrEqual(2);
});

/** A minute of a rollout to a version whose app ends every so many seconds; `check` sees each second. */
function rollToCrashing(world: World, everySeconds: number, check: () => void = () => {}): void {
  world.edit({ version: 'v2', image: 'shop:v2' });
  for (let second = 0, restarts = 0; second < 60; second += 1) {
    world.look();
    world.act();
    world.replicaSetController();
    for (const name of [...world.pods.keys()]) world.kubelet(name);
    world.tick(1);
    if (second % everySeconds === everySeconds - 1) {
      restarts += 1;
      crash(world, 'v2', restarts);
    }
    check();
  }
}

/** The app of every pod of a version ends and starts again. */
function crash(world: World, version: string, restartCount: number): void {
  for (const pod of world.live().filter(({ metadata }) => metadata.labels?.['app.kubernetes.io/version'] === version)) {
    const status = { name: APP_CONTAINER, ready: false, restartCount, image: '', imageID: '', state: {} };
    const ready = { type: 'Ready', status: 'False', lastTransitionTime: rfc3339(world.nowMs) };
    pod.status = { phase: 'Running', conditions: [ready], containerStatuses: [status] };
  }
}

test('while an old version serves, a new one meets no client before it has run for minReadySeconds; later pods do not wait', () => {
  const world = running({ minReadySeconds: 15, progressDeadlineSeconds: 600 });
  const delays = () =>
    new Map(
      [...world.replicaSets.values()].map(({ metadata, spec }) => [
        metadata.annotations?.['sluice.dev/version'],
        spec?.template?.spec?.containers[0]?.readinessProbe?.initialDelaySeconds,
      ]),
    );
  // Nobody else serves.
  expect(delays().get('v1')).toBeUndefined();
  world.edit({ version: 'v2', image: 'shop:v2' });
  world.look();
  world.act();
  expect(delays().get('v2')).toBe(15);
  for (let step = 0; step < 4; step += 1) {
    settle(world);
    world.tick(15);
  }
  settle(world);
  expect(versionsReady(world)).toEqual(['v2', 'v2', 'v2']);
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
    ['at the first look of a probe that began late is available at once', 17, 15, 17],
    ['later than that has only just come up, and is watched', 40, 15, 55],
    ['at the first look of a probe that began a little late is watched for the rest', 7, 5, 17],
    ['with a probe that began at once is watched', 1, undefined, 16],
  ])('%s', (_what, readyAfter, delay, availableAfter) => {
    expect(availableAtMs(podReadyAfter(readyAfter, delay), sampleApp({ minReadySeconds: 15 }).spec)).toBe(
      started + availableAfter * 1000,
    );
  });
});

test('a pod is waited for exactly as long as minReadySeconds says', () => {
  const world = running({ minReadySeconds: 15, progressDeadlineSeconds: 600 });
  expect(world.app.status).toMatchObject({ readyReplicas: 3, availableReplicas: 3 });
  world.edit({ replicas: 4 });
  for (let round = 0; round < 3; round += 1) {
    world.look();
    world.act();
    world.replicaSetController();
    for (const name of [...world.pods.keys()]) world.kubelet(name);
  }
  world.look();
  const { requeueAfterMs, status } = world.act();
  expect([requeueAfterMs, status?.readyReplicas, status?.availableReplicas]).toEqual([15_000, 4, 3]);
});
