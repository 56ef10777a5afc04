import { RESTART_AT_ANNOTATION } from '@sluice/contract';
import { describe, expect, test } from 'vitest';
import { colorOf, configured, gate, gatedCluster } from '../testing/gated.ts';
import { condition, settle } from '../testing/settled.ts';
import type { SimulatedCluster } from '../testing/simulated-cluster.ts';
import { blueGreen, canary, manual, release, request, rollOut, serving, step, wait } from '../testing/strategies.ts';

function paint(cluster: SimulatedCluster, color: string): void {
  cluster.configure('settings', { COLOR: color });
  settle(cluster);
}

function abortedCanary(spec = {}): SimulatedCluster {
  const cluster = gatedCluster({ ...configured, strategy: canary(step(33, { pauseSeconds: 60 })), ...spec });
  rollOut(cluster, 'v2');
  request(cluster, 'abort');
  return cluster;
}

const migrations = ({ gates }: SimulatedCluster) => gates.started.map(({ version }) => version);

describe('an aborted version', () => {
  test.each([5, 0])(
    'stays aborted when only the tracked ConfigMap is edited (history limit %i)',
    (revisionHistoryLimit) => {
      const cluster = abortedCanary({ revisionHistoryLimit });
      for (const color of ['blue', 'green', 'red']) {
        cluster.configure('settings', { COLOR: color });
        for (let writes = 0; writes < 8; writes++) cluster.reconcile(writes);
        settle(cluster, () => expect(serving(cluster)).toEqual({ v1: 3 }));
      }
      expect(condition(cluster, 'Progressing')?.reason).toBe('RolloutAborted');
    },
  );

  const generated = (name: string) => ({
    spec: { containers: [{ name: 'app', envFrom: [{ configMapRef: { name } }] }] },
  });
  const summed = (digest: string) => ({ metadata: { annotations: { 'checksum/config': digest } } });

  test.each([
    ['kustomize renames its ConfigMap', generated('settings-g9h2k7m4t8'), generated('settings-b5c6d2f7g4')],
    ['Helm changes its checksum', summed('1'), summed('2')],
  ])('stays aborted when %s', (_, before, after) => {
    const cluster = abortedCanary({ configMaps: undefined, template: before });
    cluster.edit({ template: after });
    settle(cluster, () => expect(serving(cluster)).toEqual({ v1: 3 }));
  });

  test('is rolled out again when its template is corrected', () => {
    const cluster = abortedCanary({ configMaps: undefined, template: generated('setings') });
    cluster.edit({ template: generated('settings') });
    settle(cluster);
    expect(serving(cluster)).toEqual({ v1: 2, v2: 1 });
  });

  test('is retried with the new configuration, even if the retry names the revision before the edit', () => {
    const cluster = abortedCanary();
    cluster.configure('settings', { COLOR: 'blue' });
    request(cluster, `retry revision=${cluster.app.status?.currentRevision}`);
    wait(cluster, 60);
    expect([serving(cluster), colorOf(cluster, cluster.live()[0] as never)]).toEqual([{ v2: 3 }, 'blue']);
  });

  test('stays aborted when the status is lost, but not after a successful retry', () => {
    const cluster = abortedCanary();
    cluster.app = { ...cluster.app, status: {} };
    settle(cluster, () => expect(serving(cluster)).toEqual({ v1: 3 }));
    paint(cluster, 'blue');
    request(cluster, 'retry');
    wait(cluster, 60);
    cluster.app = { ...cluster.app, status: {} };
    settle(cluster, () => expect(serving(cluster)).toEqual({ v2: 3 }));
  });
});

test('after an aborted configuration change, the next one is released', () => {
  const cluster = gatedCluster({ ...configured, strategy: canary(manual(33)) });
  paint(cluster, 'blue');
  request(cluster, 'abort');
  paint(cluster, 'green');
  expect(cluster.live().map((pod) => colorOf(cluster, pod))).toEqual(['red', 'red', 'green']);
});

describe('a migration', () => {
  test.each([5, 0])(
    'does not run for a rollback after a configuration change (history limit %i)',
    (revisionHistoryLimit) => {
      const cluster = gatedCluster({ ...configured, gates: [gate('migrate', 'Pods')], revisionHistoryLimit });
      rollOut(cluster, 'v2');
      for (const color of ['blue', 'green']) paint(cluster, color);
      rollOut(cluster, 'v1');
      expect([migrations(cluster), serving(cluster)]).toEqual([['v1', 'v2'], { v1: 3 }]);
    },
  );

  test('that is running when the configuration changes counts for the new revision', () => {
    const cluster = gatedCluster({ ...configured, gates: [gate('migrate', 'Pods')] });
    cluster.gates.isHeld = true;
    rollOut(cluster, 'v2');
    paint(cluster, 'blue');
    cluster.gates.isHeld = false;
    settle(cluster);
    expect([migrations(cluster), serving(cluster)]).toEqual([['v1', 'v2'], { v2: 3 }]);
  });
});

const expose = { host: 'shop.example', path: '/', gatewayName: 'public' };

describe.each<[string, (cluster: SimulatedCluster) => void]>([
  ['a missing ConfigMap', (cluster) => cluster.configMaps.clear()],
  ['an invalid strategy', (cluster) => cluster.edit({ gates: [gate('load', 'NextStep')] })],
  [
    'an object that the API server rejects',
    (cluster) => {
      cluster.edit({ service: { type: 'NodePort' } });
      cluster.rejects = (object) =>
        JSON.stringify(object).includes('NodePort') ? { reason: 'Rejected', message: 'No.' } : undefined;
    },
  ],
])('with %s', (_, reject) => {
  function rejectedCanary(): SimulatedCluster {
    const cluster = gatedCluster({ ...configured, strategy: canary(manual(33)), expose });
    wait(cluster, 6);
    rollOut(cluster, 'v2');
    wait(cluster, 6);
    reject(cluster);
    settle(cluster);
    expect(serving(cluster)).toEqual({ v1: 3, v2: 1 });
    return cluster;
  }

  test.each<[string, (cluster: SimulatedCluster) => void]>([
    ['an abort', (cluster) => request(cluster, 'abort')],
    ['setting the version back', (cluster) => rollOut(cluster, 'v1')],
  ])('%s completes, and the Gateway routes only to the stable revision', (_, rollBack) => {
    const cluster = rejectedCanary();
    rollBack(cluster);
    wait(cluster, 6);
    const { lastRollout, stableRevision } = cluster.app.status ?? {};
    const backends = cluster.route?.spec?.rules?.flatMap(({ backendRefs }) => backendRefs.map(({ name }) => name));
    expect([serving(cluster), backends]).toEqual([{ v1: 3 }, [`shop-${stableRevision}`]]);
    expect([condition(cluster, 'Accepted')?.status, lastRollout?.completionTime]).toEqual([
      'False',
      expect.any(String),
    ]);
  });
});

test('an abort works while a paused spec already describes the stable revision', () => {
  const cluster = gatedCluster({ strategy: canary(manual(33)) });
  rollOut(cluster, 'v2');
  cluster.edit({ paused: true });
  rollOut(cluster, 'v1');
  request(cluster, 'abort');
  expect(serving(cluster)).toEqual({ v1: 3 });
});

test('the scale subresource of a blue-green rollout counts the pods that take traffic', () => {
  const cluster = gatedCluster({ replicas: 2, strategy: blueGreen(false, 600) });
  rollOut(cluster, 'v2');
  expect(cluster.app.status).toMatchObject({ replicas: 4, servingReplicas: 2 });
  request(cluster, 'promote');
  expect(cluster.app.status).toMatchObject({ replicas: 4, servingReplicas: 2 });
});

test('a fix that follows an abort at once removes the aborted pods first, with their short deadline', () => {
  const cluster = gatedCluster({ ...configured, replicas: 2, strategy: canary(manual(50)) });
  rollOut(cluster, 'v2');
  cluster.requestAction('abort');
  cluster.reconcile();
  cluster.replicaSetController();
  release(cluster, 'bad');
  for (let round = 0; round < 3; round++) cluster.reconcile();
  for (const name of cluster.pods.keys()) cluster.kubelet(name);
  cluster.reconcile();
  cluster.replicaSetController();
  expect(serving(cluster)).toEqual({ v1: 2 });
  const pods = cluster.draining();
  const report = {
    phase: 'holding',
    drained: 0,
    closedByApp: 0,
    open: 1,
    idle: 0,
    oldestSeconds: 1,
    deadlineSeconds: 300,
  } as const;
  for (const { metadata } of pods) cluster.drainReports.set(metadata.name, report);
  expect(cluster.reconcile().after).toContainEqual({ kind: 'ShortenDrains', pods, seconds: 30 });
});

test('a restart in the middle of a second replaces each pod once', () => {
  const cluster = abortedCanary({ replicas: 1 });
  cluster.tick(0.25);
  const annotations = {
    ...cluster.app.metadata.annotations,
    [RESTART_AT_ANNOTATION]: new Date(cluster.nowMs).toISOString(),
  };
  cluster.app = { ...cluster.app, metadata: { ...cluster.app.metadata, annotations } };
  const ended = cluster.ended.size;
  cluster.reconcile();
  cluster.replicaSetController();
  settle(cluster);
  expect(cluster.ended.size - ended).toBe(1);
});
