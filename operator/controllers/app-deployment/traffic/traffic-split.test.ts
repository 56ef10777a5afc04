import type { AppDeployment } from '@sluice/api';
import { expect, test } from 'vitest';
import { readySinceMs } from '../../children/pod-ready.ts';
import { revisionOfPod } from '../pods.ts';
import { SPREAD_SECONDS } from '../rollout/steps.ts';
import { condition, running, settle } from '../testing/settled.ts';
import type { SimulatedCluster } from '../testing/simulated-cluster.ts';

type Spec = AppDeployment['spec'];
type Canary = NonNullable<Spec['strategy']['canary']>;

const expose = { host: 'shop.example.com', path: '/', gatewayName: 'public' };
const manualStep = (weight: number) => ({ weight, pauseSeconds: 0, autoPromote: false, analysis: [] });
const strategy = (canary: Canary): Spec['strategy'] => {
  return { type: 'Canary', rolling: { maxSurge: '25%', maxUnavailable: 0 }, canary };
};

/** Returns the backend weights of the route's last rule by version. The key `all` stands for the app's main Service. */
function shares(cluster: SimulatedCluster): Record<string, number> {
  const refs = cluster.route?.spec?.rules?.at(-1)?.backendRefs ?? [];
  const versionOf = (service: string): string => {
    const replicaSet = cluster.replicaSets.get(service);
    return replicaSet?.metadata.annotations?.['sluice.dev/version'] ?? 'all';
  };
  return Object.fromEntries(refs.map(({ name, weight = 100 }) => [versionOf(name), weight]));
}

/**
 * Asserts that every Service that the Gateway routes to has a ready pod whose endpoint has propagated to the Gateway.
 */
function expectReadyBackends(cluster: SimulatedCluster): void {
  const known = cluster
    .live()
    .filter((pod) => (readySinceMs(pod) ?? cluster.nowMs) + SPREAD_SECONDS * 1_000 <= cluster.nowMs);
  const revisions = new Set(known.map(revisionOfPod));
  for (const { backendRefs } of cluster.takenRoute()?.spec?.rules ?? []) {
    for (const { name } of backendRefs) {
      const isAppService = name === cluster.app.metadata.name;
      expect(
        isAppService ? cluster.ready() > 0 : revisions.has(name.slice(-8)),
        `${name} has no pod that is ready`,
      ).toBe(true);
    }
  }
}

/** Advances time until pod changes and then route changes have propagated to the proxies, and settles after each. */
function propagate(cluster: SimulatedCluster, check = (): void => expectReadyBackends(cluster)): void {
  settle(cluster, check);
  for (let times = 0; times < 2; times++) {
    cluster.tick(SPREAD_SECONDS);
    settle(cluster, check);
  }
}

const release = (cluster: SimulatedCluster, version: string): void =>
  cluster.edit({ version, image: `shop:${version}` });

test('a Gateway routes the exact weight to the new revision, and an abort needs no new pods', () => {
  const cluster = running({ replicas: 4, expose, strategy: strategy({ steps: [manualStep(5), manualStep(50)] }) });
  expect(shares(cluster)).toEqual({ v1: 100 });
  release(cluster, 'v2');
  propagate(cluster);
  expect(shares(cluster)).toEqual({ v1: 95, v2: 5 });
  expect(cluster.ready()).toBe(5);
  expect(cluster.app.status?.revisions?.map(({ version, weight }) => [version, weight])).toEqual([
    ['v2', 5],
    ['v1', 95],
  ]);
  cluster.requestAction('promote');
  propagate(cluster);
  expect(shares(cluster)).toEqual({ v1: 50, v2: 50 });
  cluster.requestAction('abort');
  cluster.snapshot();
  cluster.reconcile();
  expect(shares(cluster)).toEqual({ v1: 100 });
  expect(cluster.ready()).toBe(6);
  propagate(cluster);
  expect(cluster.ready()).toBe(4);
  expect(condition(cluster, 'Exposed')).toMatchObject({ status: 'True', reason: 'Routed' });
});

test('all requests move to the new revision before the first old pod is deleted', () => {
  const cluster = running({ replicas: 3, expose, strategy: strategy({ steps: [manualStep(10)] }) });
  release(cluster, 'v2');
  propagate(cluster);
  cluster.requestAction('promote');
  propagate(cluster, () => {
    expectReadyBackends(cluster);
    const old = cluster.live().filter(({ metadata }) => metadata.labels?.['app.kubernetes.io/version'] === 'v1');
    if (old.length < 3) expect(shares(cluster)).toEqual({ v2: 100 });
  });
  expect(condition(cluster, 'Progressing')?.reason).toBe('RolloutComplete');
  expect(cluster.ready()).toBe(3);
});

test('the weight drops to 0 when no new pod is ready', () => {
  const cluster = running({ replicas: 2, expose, strategy: strategy({ steps: [manualStep(50)] }) });
  release(cluster, 'v2');
  propagate(cluster);
  for (const pod of cluster.live()) {
    if (pod.metadata.labels?.['app.kubernetes.io/version'] === 'v2') pod.status = { phase: 'Running' };
  }
  cluster.snapshot();
  cluster.reconcile();
  expect(shares(cluster)).toEqual({ v1: 100 });
});

test('filters and timeouts apply to every route rule', () => {
  const filters = [{ type: 'RequestHeaderModifier', requestHeaderModifier: { remove: ['x-debug'] } }];
  const timeouts = { request: '10s' };
  const match = [{ header: 'X-Preview', value: 'yes' }];
  const exposure = { ...expose, filters, timeouts };
  const cluster = running({ replicas: 2, expose: exposure, strategy: strategy({ steps: [manualStep(0)], match }) });
  release(cluster, 'v2');
  propagate(cluster);
  const more = { filters, timeouts };
  expect(cluster.route?.spec?.rules).toMatchObject([more, more]);
});

test('a step reports that it is waiting for the Gateway', () => {
  const cluster = running({ replicas: 2, expose, strategy: strategy({ steps: [manualStep(50)] }) });
  cluster.gatewayIsDown = true;
  release(cluster, 'v2');
  propagate(cluster);
  expect(condition(cluster, 'Progressing')?.message).toBe(
    'Step 1 of 2 (50% of the requests) is waiting for the Gateway to accept the route.',
  );
  expect(condition(cluster, 'Exposed')).toMatchObject({ status: 'Unknown', reason: 'WaitingForGateway' });
  cluster.requestAction('abort');
  settle(cluster);
  cluster.tick(30);
  settle(cluster);
  expect(cluster.ready()).toBe(2);
});

test('matching requests reach the new revision even at weight 0, until the rollout ends', () => {
  const match = [
    { header: 'X-Preview', value: 'yes' },
    { cookie: 'preview', value: 'yes' },
  ];
  const cluster = running({ replicas: 2, expose, strategy: strategy({ steps: [manualStep(0)], match }) });
  expect(cluster.route?.spec?.rules).toHaveLength(1);
  release(cluster, 'v2');
  propagate(cluster);
  expect(shares(cluster)).toEqual({ v1: 100 });
  const [preview] = cluster.route?.spec?.rules ?? [];
  expect(preview?.matches.map(({ headers }) => headers)).toEqual([
    [{ name: 'X-Preview', value: 'yes' }],
    [{ type: 'RegularExpression', name: 'Cookie', value: '^(.*;\\s*)?preview=yes(;.*)?$' }],
  ]);
  expect(preview?.backendRefs[0]?.name).toBe(`shop-${cluster.app.status?.currentRevision}`);
  cluster.requestAction('promote-all');
  propagate(cluster);
  expect(cluster.route?.spec?.rules).toHaveLength(1);
  expect(shares(cluster)).toEqual({ v2: 100 });
});

/**
 * Simulates one request from each client. `clients` and the returned `after` map each cookie ('' for none) to the
 * fraction of clients that hold it. `atNew` is the fraction that the new version served.
 */
function afterRequest(cluster: SimulatedCluster, clients: Readonly<Record<string, number>>) {
  const after: Record<string, number> = {};
  let atNew = 0;
  for (const [cookie, share] of Object.entries(clients)) {
    const rule = (cluster.route?.spec?.rules ?? []).find(({ matches }) =>
      matches.some(({ headers = [] }) => headers.every(({ value }) => new RegExp(value).test(`a=b; ${cookie}`))),
    );
    const refs = rule?.backendRefs ?? [];
    const sum = refs.reduce((total, { weight = 1 }) => total + weight, 0);
    for (const { name, weight = 1, filters } of refs) {
      const part = (share * weight) / sum;
      const isNew = name.endsWith(cluster.app.status?.currentRevision ?? '');
      if (isNew) atNew += part;
      if (cookie.includes('=new-')) expect(isNew, 'a client of the new version is sent back').toBe(true);
      const nextCookie = JSON.stringify(filters ?? '').match(/"name":"Set-Cookie","value":"([^;]+);/)?.[1] ?? cookie;
      after[nextCookie] = (after[nextCookie] ?? 0) + part;
    }
  }
  return { after, atNew };
}

test('with sticky sessions, each step moves its share of clients and none moves back', () => {
  const weights = [20, 60, 75];
  const cluster = running({
    replicas: 4,
    expose,
    strategy: strategy({ steps: weights.map(manualStep), stickySessions: true }),
  });
  expect(cluster.route?.spec?.rules).toHaveLength(1);
  release(cluster, 'v2');
  let clients: Record<string, number> = { '': 1 };
  for (const weight of weights) {
    propagate(cluster);
    for (let request = 1; request <= 3; request++) {
      const { after, atNew } = afterRequest(cluster, clients);
      expect(atNew).toBeCloseTo(weight / 100);
      clients = after;
    }
    // The share of first-time clients that reach the new version also equals the step's weight.
    expect(afterRequest(cluster, { '': 1 }).atNew).toBeCloseTo(weight / 100);
    cluster.requestAction(`promote ${weight}`);
  }
  propagate(cluster);
  expect(shares(cluster)).toEqual({ v2: 100 });
  expect(cluster.route?.spec?.rules).toHaveLength(1);
});

test('after an abort clients of the new version are back at the old one', () => {
  const cluster = running({
    replicas: 2,
    expose,
    strategy: strategy({ steps: [manualStep(50)], stickySessions: true }),
  });
  release(cluster, 'v2');
  propagate(cluster);
  const { after } = afterRequest(cluster, { '': 1 });
  cluster.requestAction('abort');
  cluster.snapshot();
  cluster.reconcile();
  expect(shares(cluster)).toEqual({ v1: 100 });
  expect(cluster.route?.spec?.rules).toHaveLength(1);
  // When the same version is retried, each client is routed to the version that it had before the abort.
  cluster.requestAction('retry');
  propagate(cluster);
  expect(afterRequest(cluster, after).after).toEqual(after);
});

test('a host changed in a paused spec is not claimed, and the previous host is kept', () => {
  const cluster = running({ replicas: 1, expose });
  const before = [cluster.route, cluster.app.status?.exposed, condition(cluster, 'Exposed')?.message];
  cluster.edit({ paused: true, expose: { ...expose, host: 'other.example.com' } });
  settle(cluster);
  expect([cluster.route, cluster.app.status?.exposed, condition(cluster, 'Exposed')?.message]).toEqual(before);
});

test('other strategies leave the route as it is', () => {
  const cluster = running({ replicas: 3, expose });
  const before = cluster.route;
  expect(shares(cluster)).toEqual({ all: 100 });
  release(cluster, 'v2');
  settle(cluster, () => expect(cluster.route).toBe(before));
});

test('a host belongs to the first namespace that claims it, and the route is deleted with spec.expose', () => {
  const cluster = running({ replicas: 1, expose });
  const since = cluster.app.status?.exposed?.time ?? '';
  const neighbor = (namespace: string, path: string, time?: string): AppDeployment => ({
    ...cluster.app,
    metadata: { name: 'other', namespace, uid: 'other', creationTimestamp: '2020-01-01T00:00:00Z' },
    spec: { ...cluster.app.spec, expose: { ...expose, path } },
    status: time === undefined ? {} : { exposed: { host: expose.host, path, time } },
  });
  // The AppDeployment in the other namespace was created earlier, but claimed the host later.
  cluster.neighbors = [
    neighbor('elsewhere', '/', '2030-01-01T00:00:00Z'),
    neighbor('demo', '/other', '2000-01-01T00:00:00Z'),
  ];
  settle(cluster);
  expect(cluster.app.status?.exposed).toEqual({ host: expose.host, path: '/', time: since });
  cluster.neighbors = [neighbor('elsewhere', '/x', '2000-01-01T00:00:00Z')];
  settle(cluster);
  expect(cluster.route).toBeUndefined();
  expect(condition(cluster, 'Exposed')).toMatchObject({ status: 'False', reason: 'HostTaken' });
  expect(condition(cluster, 'Ready')).toMatchObject({ status: 'False', reason: 'NotExposed' });
  expect(condition(cluster, 'Exposed')?.message).toContain('another namespace');
  cluster.neighbors = [];
  const { gatewayName: _gateway, ...byIngress } = { ...expose, ingressClassName: 'traefik' };
  cluster.edit({ expose: byIngress });
  settle(cluster);
  expect(cluster.ingress?.spec?.rules?.[0]?.host).toBe(expose.host);
  const { expose: _expose, ...rest } = cluster.app.spec;
  cluster.app = { ...cluster.app, spec: rest };
  settle(cluster);
  expect(cluster.ingress).toBeUndefined();
  expect(condition(cluster, 'Exposed')).toBeUndefined();
});

test('spec.expose without a Gateway or class creates an Ingress of the default class', () => {
  const cluster = running({ replicas: 1, expose: { host: expose.host, path: '/' } });
  propagate(cluster);
  expect(cluster.ingress?.spec?.rules?.[0]?.host).toBe(expose.host);
  expect(condition(cluster, 'Exposed')?.message).toContain('Ingress of the default class');
  cluster.edit({ expose });
  propagate(cluster);
  expect([cluster.ingress, cluster.route === undefined]).toEqual([undefined, false]);
});

test('an Ingress is not Exposed until it has an address, which does not hold back Ready', () => {
  const cluster = running({ replicas: 1, expose: { host: expose.host, path: '/', ingressClassName: 'missing' } });
  expect(condition(cluster, 'Exposed')).toMatchObject({ status: 'Unknown', reason: 'WaitingForAddress' });
  expect(condition(cluster, 'Ready')?.status).toBe('True');
  Object.assign(cluster.ingress ?? {}, { status: { loadBalancer: { ingress: [{ hostname: 'lb.example' }] } } });
  cluster.reconcile();
  expect(condition(cluster, 'Exposed')).toMatchObject({ status: 'True', reason: 'IngressMade' });
});

test('an Ingress gets the TLS settings and annotations, and an HTTPRoute the listener and annotations', () => {
  const annotations = { 'cert-manager.io/cluster-issuer': 'public' };
  const { host } = expose;
  const tls = { secretName: 'shop-tls' };
  const cluster = running({ replicas: 1, expose: { host, path: '/', ingressClassName: 'nginx', tls, annotations } });
  expect(cluster.ingress).toMatchObject({ metadata: { annotations }, spec: { tls: [{ hosts: [host], ...tls }] } });
  cluster.edit({ expose: { ...expose, sectionName: 'https', annotations } });
  propagate(cluster);
  expect(cluster.route).toMatchObject({ metadata: { annotations }, spec: { parentRefs: [{ sectionName: 'https' }] } });
});
