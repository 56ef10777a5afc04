import type { AppDeployment } from '@sluice/api';
import { describe, expect, test } from 'vitest';
import { holding } from '../../operator/controllers/app-deployment/testing/samples.ts';
import { condition, running, settle } from '../../operator/controllers/app-deployment/testing/settled.ts';
import type { SimulatedCluster } from '../../operator/controllers/app-deployment/testing/simulated-cluster.ts';
import {
  blueGreen,
  canary,
  manual,
  release,
  rollOut,
  serving,
  step,
  wait,
} from '../../operator/controllers/app-deployment/testing/strategies.ts';
import { type CommandName, planCommand, runCommand, writeCommand } from '../testing/simulated-commands.ts';
import { podProblem, rolloutState } from './rollout-line.ts';
import { rolloutLog } from './rollout-tree.ts';

function succeed(cluster: SimulatedCluster, name: CommandName, revision?: string): void {
  expect(runCommand(cluster, name, revision)).toBeUndefined();
  settle(cluster);
}

/** Returns a cluster in which v1 is stable and v2 waits at a manual step. */
function atGate(spec: Partial<AppDeployment['spec']> = {}): SimulatedCluster {
  const cluster = running({ replicas: 4, strategy: canary(manual(50)), ...spec });
  rollOut(cluster, 'v2');
  return cluster;
}

/** Runs `rollout restart`, checks that at most one pod is missing at any time, and counts the replaced pods. */
function restartedPods(cluster: SimulatedCluster): number {
  const [before, ready] = [cluster.live().map(({ metadata }) => metadata.name), cluster.ready()];
  expect(runCommand(cluster, 'restart')).toBeUndefined();
  settle(cluster, () => expect(cluster.ready()).toBeGreaterThanOrEqual(ready - 1));
  return before.filter((name) => !cluster.pods.has(name)).length;
}

test.for([
  ['canary', canary(manual(50)), 4, { v1: 2, v2: 2 }],
  ['blue-green', blueGreen(false), 8, { v1: 4 }],
] as const)(
  'restart at a %s gate replaces the pods of both versions, and opens no gate',
  ([, strategy, pods, versions]) => {
    const cluster = atGate({ strategy });
    expect(restartedPods(cluster)).toBe(pods);
    expect(serving(cluster)).toEqual(versions);
    expect(condition(cluster, 'Progressing')?.message).toContain('waiting for manual promotion');
  },
);

test('at zero replicas, status, restart and undo succeed', () => {
  const cluster = running({ strategy: canary(manual(50)) });
  cluster.edit({ replicas: 0 });
  rollOut(cluster, 'v2');
  expect(rolloutState(cluster.app, undefined, cluster.nowMs).kind).toBe('succeeded');
  succeed(cluster, 'restart');
  succeed(cluster, 'undo');
  expect(cluster.app.status?.version).toBe('v1');
});

test('in a pipe, a five-minute drain prints its changes and one line every 30 seconds', () => {
  const cluster = running({ replicas: 1 });
  release(cluster, 'v2');
  const changedLines = rolloutLog();
  const printed: string[] = [];
  for (let second = 0; second < 300; second++) {
    cluster.reconcile();
    cluster.replicaSetController();
    for (const { metadata } of cluster.live()) cluster.kubelet(metadata.name);
    for (const { metadata } of cluster.draining())
      cluster.drainReports.set(metadata.name, holding(1 + (second % 7), second));
    printed.push(...changedLines(cluster.app, cluster.nowMs));
    cluster.tick(1);
  }
  expect(printed.filter((line) => line.includes('deadline in')).length).toBeGreaterThan(8);
  expect(printed.length).toBeLessThan(30);
});

test("a held drain is shown once, with the client's pod and the operator's command, and is no pod problem", () => {
  const cluster = running({ replicas: 2 });
  cluster.edit({ drain: { ...cluster.app.spec.drain, maxDraining: 1 } });
  release(cluster, 'v2');
  const clients = [{ address: '10.0.0.3', port: 8080, connections: 1 }];
  for (let round = 0; round < 6; round++) {
    cluster.reconcile();
    cluster.replicaSetController();
    for (const { metadata } of cluster.live()) cluster.kubelet(metadata.name);
    for (const { metadata } of cluster.draining())
      cluster.drainReports.set(metadata.name, { ...holding(1, 10), clients });
  }
  const lines = rolloutLog(new Map([['10.0.0.3', 'shop/cart-0']]))(cluster.app, cluster.nowMs);
  expect(lines.filter((line) => /is held by|kubectl/.test(line))).toEqual([
    expect.stringMatching(/^shop-\S+ is held by pod shop\/cart-0 \(10.0.0.3\) on port 8080\.$/),
    expect.stringMatching(/^A keep-alive.* kubectl patch appd shop -n demo /),
  ]);
  expect([condition(cluster, 'Progressing')?.reason, podProblem(cluster.app)]).toEqual(['RollingOut', undefined]);
});

const expose = { host: 'shop.example.com', path: '/', gatewayName: 'public' };
const backends = ({ route }: SimulatedCluster) => route?.spec?.rules?.at(-1)?.backendRefs.map(({ name }) => name);

describe('an aborted version', () => {
  test.each([5, 1])('is not selected by undo, with revisionHistoryLimit %s', (revisionHistoryLimit) => {
    const cluster = atGate({ revisionHistoryLimit });
    succeed(cluster, 'abort');
    rollOut(cluster, 'v3');
    succeed(cluster, 'promote');
    succeed(cluster, 'undo');
    expect(serving(cluster)).toEqual({ v1: 4 });
  });

  test('is not selected by undo even if it completed earlier', () => {
    const cluster = atGate();
    succeed(cluster, 'promote');
    cluster.edit({ version: 'v1', image: 'registry.example/shop:v1' });
    settle(cluster);
    succeed(cluster, 'abort');
    succeed(cluster, 'undo');
    expect(runCommand(cluster, 'undo')).toContain('no earlier revision');
  });

  test('is not rolled out by restart, which replaces the stable pods', () => {
    const cluster = atGate();
    succeed(cluster, 'abort');
    expect(restartedPods(cluster)).toBe(4);
    expect([serving(cluster), condition(cluster, 'Progressing')?.reason]).toEqual([{ v1: 4 }, 'RolloutAborted']);
  });

  test('gets no pods when a rejected spec is scaled up from zero', () => {
    const cluster = atGate();
    succeed(cluster, 'abort');
    cluster.edit({ replicas: 0 });
    settle(cluster);
    cluster.edit({ replicas: 2, template: { spec: { hostNetwork: true } } });
    settle(cluster);
    expect(serving(cluster)).toEqual({ v1: 2 });
  });

  test('keeps no pods during the steps of the next rollout', () => {
    const cluster = atGate({ strategy: canary(manual(25), manual(50)) });
    succeed(cluster, 'promote');
    runCommand(cluster, 'abort');
    rollOut(cluster, 'v3');
    expect(serving(cluster)).toEqual({ v1: 3, v3: 1 });
  });

  test('gets no Gateway requests when undo follows the abort at once', () => {
    const cluster = atGate({ expose });
    wait(cluster, 10);
    runCommand(cluster, 'abort');
    runCommand(cluster, 'undo');
    expect(backends(cluster)).toEqual([`shop-${cluster.app.status?.stableRevision}`]);
  });

  test('passes through the steps when --to-revision asks for it', () => {
    const cluster = atGate();
    const aborted = cluster.app.status?.currentRevision;
    succeed(cluster, 'abort');
    succeed(cluster, 'undo');
    expect(planCommand(cluster, 'undo', aborted).warnings).toEqual([expect.stringContaining('rollout steps')]);
    succeed(cluster, 'undo', aborted);
    expect(serving(cluster)).toEqual({ v1: 2, v2: 2 });
  });

  test('does not block a version that is applied while the app is paused', () => {
    const cluster = atGate();
    succeed(cluster, 'abort');
    succeed(cluster, 'pause');
    rollOut(cluster, 'v3');
    succeed(cluster, 'resume');
    expect(serving(cluster)).toEqual({ v1: 2, v3: 2 });
  });
});

describe('undo', () => {
  test('returns to the last accepted version when the spec is rejected', () => {
    const cluster = running();
    rollOut(cluster, 'v2');
    cluster.edit({ version: 'v3', template: { spec: { hostNetwork: true } } });
    settle(cluster);
    succeed(cluster, 'undo');
    expect(serving(cluster)).toEqual({ v2: 3 });
  });

  test('resumes a paused rollout', () => {
    const cluster = atGate();
    succeed(cluster, 'pause');
    succeed(cluster, 'undo');
    expect(serving(cluster)).toEqual({ v1: 4 });
  });

  test('returns to a version that was superseded while its predecessor was still draining', () => {
    const cluster = running();
    release(cluster, 'v2');
    while (condition(cluster, 'Progressing')?.reason !== 'Draining') {
      cluster.reconcile();
      cluster.replicaSetController();
      for (const { metadata } of cluster.live()) cluster.kubelet(metadata.name);
    }
    cluster.edit({ strategy: canary(manual(34)) });
    rollOut(cluster, 'v3');
    expect(serving(cluster)).toEqual({ v2: 2, v3: 1 });
    succeed(cluster, 'undo');
    expect(serving(cluster)).toEqual({ v2: 3 });
  });

  test('rejects an unknown revision and the current one', () => {
    const cluster = running();
    expect(runCommand(cluster, 'undo', 'ffffffff')).toContain('(version v1)');
    expect(runCommand(cluster, 'undo', cluster.app.status?.currentRevision)).toContain('already describes');
  });
});

describe.each([
  ['canary', canary(manual(50))],
  ['blue-green', blueGreen(false)],
])('with a manual %s step', (_name, strategy) => {
  test('undo skips the steps', () => {
    const cluster = atGate({ strategy });
    succeed(cluster, 'promote');
    succeed(cluster, 'undo');
    expect(serving(cluster)).toEqual({ v1: 4 });
  });

  test('restart skips the steps, also when it is repeated', () => {
    const cluster = running({ strategy });
    for (let count = 0; count < 2; count++) {
      const before = cluster.live().map(({ metadata }) => metadata.name);
      succeed(cluster, 'restart');
      expect(condition(cluster, 'Progressing')?.reason).toBe('RolloutComplete');
      expect(before.filter((name) => cluster.pods.has(name))).toEqual([]);
    }
  });

  test('restart does not let a new version skip the steps', () => {
    const cluster = running({ strategy });
    writeCommand(cluster, planCommand(cluster, 'restart'));
    rollOut(cluster, 'v2');
    expect(condition(cluster, 'Progressing')?.reason).toBe('StepInProgress');
  });
});

test('after skipped steps, a Gateway does not send all requests to the first pod', () => {
  const cluster = atGate({ expose, strategy: canary(manual(25)) });
  wait(cluster, 10);
  runCommand(cluster, 'promote-all');
  expect(backends(cluster)).toEqual(['shop']);
});

test.each(['abort', 'promote', 'promote-all', 'retry'] as const)('%s fails if there is no rollout', (name) => {
  expect(runCommand(running(), name)).toMatch(/has no (rollout in progress|aborted rollout)/);
});

test('a promotion that races with a new version fails and opens no gate', () => {
  const cluster = atGate();
  const plan = planCommand(cluster, 'promote-all');
  writeCommand(cluster, plan);
  rollOut(cluster, 'v3');
  expect(plan.failureIn(cluster.app)).toContain('had no effect');
  expect(serving(cluster)).toEqual({ v1: 2, v3: 2 });
});

test('a promotion that races with the end of a timed step does not open the next gate', () => {
  const cluster = atGate({ strategy: canary(step(25, { pauseSeconds: 60 }), manual(50)) });
  const plan = planCommand(cluster, 'promote');
  wait(cluster, 60);
  writeCommand(cluster, plan);
  settle(cluster);
  expect(serving(cluster)).toEqual({ v1: 2, v2: 2 });
});

test('status succeeds after a clean rollout that follows a missing image', () => {
  const cluster = running();
  rollOut(cluster, 'bad');
  rollOut(cluster, 'v2');
  expect(rolloutState(cluster.app, undefined, cluster.nowMs).kind).toBe('succeeded');
});
