import type { AppDeployment } from '@sluice/api';
import type { DrainReport } from '@sluice/drain';
import { type Pod, selectsLabels } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { ENDPOINT_LABEL } from '../names.ts';
import { revisionOfPod } from '../pods.ts';
import { gatewayPod, holding } from '../testing/samples.ts';
import { condition, running, settle } from '../testing/settled.ts';
import type { SimulatedCluster } from '../testing/simulated-cluster.ts';
import { release } from '../testing/strategies.ts';
import { expectReadyBackends, runFor } from '../testing/traffic-model.ts';

const ENVOY = '10.0.0.1';
const TRAEFIK = '10.0.0.2';
const CALLER = '10.0.0.3';
const envoyLabels = { 'app.kubernetes.io/name': 'envoy', 'app.kubernetes.io/managed-by': 'envoy-gateway' };
const requestMode: AppDeployment['spec']['ports'] = [{ name: 'http', containerPort: 8080, drainMode: 'Request' }];

/** Returns a cluster with two gateways, in which a drain lasts longer than any of these tests. */
function behindGateways(replicas = 1): SimulatedCluster {
  const cluster = running({ replicas });
  cluster.behavior = () => ({ broken: false, connections: 0, drainSeconds: 200 });
  cluster.gatewayPods.push(
    gatewayPod(ENVOY, envoyLabels),
    gatewayPod(TRAEFIK, { 'app.kubernetes.io/name': 'traefik' }),
  );
  return cluster;
}

/** Returns the report of a drain that five idle connections from each address have held for ten seconds. */
function heldBy(...addresses: string[]): DrainReport {
  const open = 5 * addresses.length;
  return {
    ...holding(open, 10),
    idle: open,
    clients: addresses.map((address) => ({ address, port: 8080, connections: 5 })),
  };
}

/** Rolls out a version until an old pod drains, and returns that pod. */
function startDrain(cluster: SimulatedCluster, version = 'v2'): Pod {
  release(cluster, version);
  runFor(cluster, 8);
  return cluster.draining().at(-1) ?? expect.unreachable();
}

function report(cluster: SimulatedCluster, pod: Pod, drain: DrainReport): void {
  cluster.drainReports.set(pod.metadata.name, drain);
  runFor(cluster, 3, () => expectReadyBackends(cluster));
}

/** Counts the Services that have the pod as an endpoint: the app's own, and that of the pod's revision. */
function servicesOf({ services }: SimulatedCluster, { metadata }: Pod): number {
  return [...services.values()].filter(({ spec }) => selectsLabels(spec?.selector ?? {}, metadata.labels)).length;
}

describe('a pod behind Envoy Gateway', () => {
  test('leaves the endpoints once only idle connections of Envoy hold it, and the selector is then restored', () => {
    const cluster = behindGateways();
    const selector = cluster.services.get('shop')?.spec?.selector;
    const pod = startDrain(cluster);
    expect(servicesOf(cluster, pod)).toBe(2);
    report(cluster, pod, heldBy(ENVOY));
    expect(servicesOf(cluster, pod)).toBe(0);
    cluster.drainReports.clear();
    runFor(cluster, 2);
    expect(servicesOf(cluster, pod), 'while its agent does not respond').toBe(0);
    cluster.tick(200);
    settle(cluster);
    expect(cluster.services.get('shop')?.spec?.selector).toEqual(selector);
  });

  test('leaves the endpoints in a scale-down, while a pod with a direct client stays', () => {
    const cluster = behindGateways(3);
    cluster.edit({ replicas: 1 });
    runFor(cluster, 3);
    const [pooled, called] = cluster.draining() as [Pod, Pod];
    report(cluster, pooled, heldBy(ENVOY));
    report(cluster, called, heldBy(CALLER));
    expect([servicesOf(cluster, pooled), servicesOf(cluster, called)]).toEqual([0, 2]);
  });

  test('leaves the endpoints behind more replicas of Envoy than the status names', () => {
    const cluster = behindGateways();
    const addresses = Array.from({ length: 8 }, (_, index) => `10.0.1.${index}`);
    cluster.gatewayPods.push(...addresses.map((address) => gatewayPod(address, envoyLabels)));
    const pod = startDrain(cluster);
    report(cluster, pod, heldBy(...addresses));
    expect(servicesOf(cluster, pod)).toBe(0);
    expect(cluster.app.status?.revisions?.at(-1)?.draining?.[0]?.clients).toHaveLength(3);
  });

  test.for<[string, DrainReport]>([
    ['a direct client is connected too', heldBy(ENVOY, CALLER)],
    ['another gateway is connected too', heldBy(ENVOY, TRAEFIK)],
    ['the report does not name the client of every connection', { ...heldBy(ENVOY), open: 6, idle: 6 }],
    ['a connection transfers data', { ...heldBy(ENVOY), idle: 4 }],
    ['its termination may not have reached every node', { ...heldBy(ENVOY), oldestSeconds: 4 }],
  ])('stays in the endpoints if %s', ([, drain]) => {
    const cluster = behindGateways();
    const pod = startDrain(cluster);
    report(cluster, pod, drain);
    expect(servicesOf(cluster, pod)).toBe(2);
  });

  test('returns to the endpoints while no pod is ready, and stays for the clients that it gets there', () => {
    const cluster = behindGateways();
    const pod = startDrain(cluster);
    report(cluster, pod, heldBy(ENVOY));
    for (const replacement of cluster.live()) replacement.status = { phase: 'Pending' };
    cluster.reconcile();
    expect(servicesOf(cluster, pod)).toBe(2);
    report(cluster, pod, heldBy(ENVOY, CALLER));
    expect([cluster.ready(), servicesOf(cluster, pod)]).toEqual([1, 2]);
  });

  test('stays in the endpoints while another pod lacks the endpoint label', () => {
    const cluster = behindGateways(2);
    for (const { metadata } of cluster.live()) delete metadata.labels?.[ENDPOINT_LABEL];
    cluster.edit({ replicas: 1 });
    runFor(cluster, 3);
    const [first] = cluster.draining() as [Pod];
    report(cluster, first, heldBy(ENVOY));
    expect([first, ...cluster.live()].map((pod) => servicesOf(cluster, pod))).toEqual([2, 2]);
  });
});

describe('a drain that clients hold', () => {
  const message = (cluster: SimulatedCluster) => condition(cluster, 'Progressing')?.message;
  const released = (cluster: SimulatedCluster) =>
    cluster.reconcile().after.filter(({ kind }) => kind === 'ReleasePort');

  test("behind Traefik is explained after ten seconds, with the gateway's setting", () => {
    const cluster = behindGateways();
    const pod = startDrain(cluster);
    report(cluster, pod, { ...heldBy(TRAEFIK), oldestSeconds: 9 });
    expect(message(cluster)).toBe('All replicas are ready; 1 pod is draining.');
    report(cluster, pod, heldBy(TRAEFIK));
    expect(message(cluster)).toContain(
      `Pod ${pod.metadata.name} is held by Traefik (10.0.0.2) on port 8080. To close idle connections sooner, lower Traefik's serversTransport.forwardingTimeouts.idleConnTimeout (default 90 s).`,
    );
  });

  test.for<[string, (cluster: SimulatedCluster) => unknown]>([
    ['a scale to zero', (cluster) => cluster.edit({ replicas: 0 })],
    ['a deletion', ({ app }) => Object.assign(app.metadata, { deletionTimestamp: '2026-01-01T00:00:00Z' })],
  ])('with new connections after %s is explained, although none is open', ([, removeLastPod]) => {
    const cluster = behindGateways();
    removeLastPod(cluster);
    runFor(cluster, 5);
    const { name } = (cluster.draining()[0] ?? expect.unreachable()).metadata;
    cluster.drainReports.set(name, holding(0, 0));
    runFor(cluster, 3);
    expect(message(cluster)).not.toContain('new connections');
    runFor(cluster, 10);
    expect(message(cluster)).toContain(`No pod is ready, so new connections still reach pod ${name}`);
  });

  test('is not blamed on new connections while another pod is ready', () => {
    const cluster = behindGateways();
    report(cluster, startDrain(cluster), holding(0, 0));
    runFor(cluster, 20);
    expect(message(cluster)).toBe('All replicas are ready; 1 pod is draining.');
  });

  test('is explained while it keeps the rollout at maxDraining', () => {
    const cluster = behindGateways(3);
    cluster.edit({ drain: { ...cluster.app.spec.drain, maxDraining: 1 } });
    report(cluster, startDrain(cluster), heldBy(CALLER));
    expect(condition(cluster, 'Progressing')).toMatchObject({
      reason: 'RollingOut',
      message: expect.stringContaining('is held by 10.0.0.3 on port 8080'),
    });
  });

  test('for a keep-alive caller ends with the command in the status, which starts no rollout', () => {
    const cluster = behindGateways();
    const pod = startDrain(cluster);
    report(cluster, pod, { ...heldBy(CALLER), idle: 0 });
    expect(message(cluster)).toContain(
      `kubectl patch appd shop -n demo --type json -p '[{"op":"add","path":"/spec/ports/0/drainMode","value":"Request"}]'`,
    );
    expect(released(cluster)).toEqual([]);
    const revisions = cluster.live().map(revisionOfPod);
    cluster.edit({ ports: requestMode });
    runFor(cluster, 3);
    expect(released(cluster)).toEqual([{ kind: 'ReleasePort', pods: [pod], port: 8080 }]);
    expect(cluster.live().map(revisionOfPod)).toEqual(revisions);
  });

  test('ends if the mode was changed before the rollout', () => {
    const cluster = behindGateways();
    cluster.edit({ ports: requestMode });
    settle(cluster);
    report(cluster, startDrain(cluster), heldBy(CALLER));
    expect(released(cluster)).toHaveLength(1);
  });

  test('continues if the mode came with the new version, because the old one may not shut down gracefully', () => {
    const cluster = behindGateways();
    cluster.edit({ ports: requestMode });
    report(cluster, startDrain(cluster), heldBy(CALLER));
    expect(released(cluster)).toEqual([]);
    expect(message(cluster)).toMatch(/is held by 10.0.0.3 on port 8080\.$/);
  });
});
