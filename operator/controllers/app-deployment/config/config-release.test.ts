import { referencedNames, renameReferences } from '@sluice/contract';
import { describe, expect, test } from 'vitest';
import { colorOf, configured, gatedCluster, migrateAndSmoke } from '../testing/gated.ts';
import { condition, settle } from '../testing/settled.ts';
import type { SimulatedCluster } from '../testing/simulated-cluster.ts';
import { canary, manual, request, rollOut, serving, wait } from '../testing/strategies.ts';

const colors = (cluster: SimulatedCluster) =>
  cluster
    .live()
    .map((pod) => colorOf(cluster, pod))
    .sort();
const podNames = (cluster: SimulatedCluster) => cluster.live().map(({ metadata }) => metadata.name);

function paint(cluster: SimulatedCluster, color: string): void {
  cluster.configure('settings', { COLOR: color });
  settle(cluster);
}

describe('a ConfigMap in spec.configMaps', () => {
  test('is released with the steps and the smoke test, and an abort restores its earlier content', () => {
    const cluster = gatedCluster({ ...configured, gates: migrateAndSmoke, strategy: canary(manual(33)) });
    paint(cluster, 'blue');
    expect([colors(cluster), cluster.gates.started.length]).toEqual([['blue', 'red', 'red'], 3]);
    request(cluster, 'abort');
    cluster.pods.delete(podNames(cluster)[0] ?? '');
    settle(cluster);
    expect(colors(cluster)).toEqual(['red', 'red', 'red']);
  });

  test('starts no rollout when only its metadata changes, and no migration when its content changes', () => {
    const cluster = gatedCluster({ ...configured, gates: migrateAndSmoke.slice(0, 1) });
    const before = podNames(cluster);
    paint(cluster, 'red');
    expect(podNames(cluster)).toEqual(before);
    for (const color of ['blue', 'red']) paint(cluster, color);
    expect([colors(cluster), cluster.gates.started.length]).toEqual([['red', 'red', 'red'], 1]);
  });

  test('keeps one immutable snapshot for each retained revision', () => {
    const cluster = gatedCluster({ ...configured, revisionHistoryLimit: 1 });
    for (const color of ['green', 'blue', 'black']) paint(cluster, color);
    expect([...cluster.snapshots.values()].map(({ data, immutable }) => [data?.COLOR, immutable])).toEqual([
      ['blue', true],
      ['black', true],
    ]);
  });

  test('may be deleted without affecting the pods', () => {
    const cluster = gatedCluster(configured);
    cluster.configMaps.clear();
    cluster.edit({ replicas: 4 });
    settle(cluster);
    expect([condition(cluster, 'Accepted')?.reason, colors(cluster)]).toEqual([
      'ConfigMapNotFound',
      ['red', 'red', 'red', 'red'],
    ]);
    expect(cluster.reconcile().requeueAfterMs).toBe(10_000);
  });

  test('must be used by the template', () => {
    expect(condition(gatedCluster({ configMaps: [{ name: 'settings' }] }), 'Accepted')?.reason).toBe(
      'ConfigMapNotUsed',
    );
  });
});

test('every kind of reference is found, and only those to ConfigMaps are renamed', () => {
  const podWith = (name: string) => ({
    volumes: [
      { name: 'a', configMap: { name } },
      { projected: { sources: [{ configMap: { name } }, { secret: { name: 'a' } }] } },
      { secret: { secretName: 'b' } },
    ],
    initContainers: [
      { envFrom: [{ configMapRef: { name } }, { configMapRef: { name: 'other' } }, { secretRef: { name: 'c' } }] },
    ],
    containers: [
      { env: [{ valueFrom: { configMapKeyRef: { name, key: 'a' } } }, { valueFrom: { secretKeyRef: { name: 'd' } } }] },
    ],
  });
  expect(renameReferences(podWith('a'), 'ConfigMap', new Map([['a', 'a-1']]))).toEqual(podWith('a-1'));
  expect(referencedNames(podWith('a'), 'ConfigMap')).toEqual(['a', 'other']);
  expect(referencedNames(podWith('a'), 'Secret')).toEqual(['a', 'b', 'c', 'd']);
});

describe("Reloader's annotation", () => {
  const template = {
    metadata: { annotations: { 'reloader.stakater.com/auto': 'true' } },
    spec: { containers: [{ name: 'app', envFrom: [{ secretRef: { name: 'database' } }] }] },
  };

  /** Changes the Deployment as Reloader's default strategy does, and runs one reconcile to notice it. */
  function reload(cluster: SimulatedCluster, value: string): void {
    const [container] = cluster.deployments.get('shop-reloader')?.spec?.template.spec?.containers ?? [];
    Object.assign(container ?? {}, { env: [{ name: 'STAKATER_DATABASE_SECRET', value }] });
    cluster.reconcile();
    wait(cluster, 2);
  }

  test('restarts the pods of every serving revision once for each change, and skips no step', () => {
    const cluster = gatedCluster({ template, strategy: canary(manual(33)) });
    expect(cluster.deployments.get('shop-reloader')).toMatchObject({
      metadata: { annotations: template.metadata.annotations },
      spec: { replicas: 0, template: { spec: template.spec } },
    });
    rollOut(cluster, 'v2');
    const before = podNames(cluster);
    reload(cluster, 'one');
    const after = podNames(cluster);
    expect([after.filter((name) => before.includes(name)), serving(cluster)]).toEqual([[], { v1: 2, v2: 1 }]);
    reload(cluster, 'one');
    expect(podNames(cluster)).toEqual(after);
  });

  test('with one replica, a new pod is ready before the old one is deleted', () => {
    const cluster = gatedCluster({ template, replicas: 1 });
    const [before] = podNames(cluster);
    const [container] = cluster.deployments.get('shop-reloader')?.spec?.template.spec?.containers ?? [];
    Object.assign(container ?? {}, { env: [{ name: 'STAKATER_DATABASE_SECRET', value: 'one' }] });
    const ready: number[] = [];
    for (let pass = 0; pass < 3; pass += 1) settle(cluster, () => ready.push(cluster.ready()));
    expect(Math.min(...ready)).toBe(1);
    expect(podNames(cluster)).toEqual([expect.not.stringMatching(`^${before}$`)]);
    expect(condition(cluster, 'Ready')?.status).toBe('True');
  });

  test('takes its Deployment with it when it is removed', () => {
    const cluster = gatedCluster({ template });
    cluster.edit({ template: { spec: template.spec } });
    settle(cluster);
    expect(cluster.deployments.size).toBe(0);
  });
});
