import type { AppDeployment } from '@sluice/api';
import { expect, test } from 'vitest';
import { condition, running, settle } from '../testing/settled.ts';
import type { SimulatedCluster } from '../testing/simulated-cluster.ts';
import { canary, manual, request, rollOut, serving, step, wait } from '../testing/strategies.ts';

function scale(cluster: SimulatedCluster, replicas: number): void {
  cluster.edit({ replicas });
  settle(cluster);
}

/** Returns a cluster in which v1 is stable, and `version` was applied at zero replicas. */
function appliedAtZero(version: string, spec: Partial<AppDeployment['spec']> = {}): SimulatedCluster {
  const cluster = running({ replicas: 2, ...spec });
  scale(cluster, 0);
  rollOut(cluster, version);
  return cluster;
}

test('a version that is applied at zero replicas is reported, but does not become stable', () => {
  const { status } = appliedAtZero('v2', { strategy: canary(manual(50)) }).app;
  expect(status).toMatchObject({ version: 'v2', replicas: 0, lastRollout: { withoutPods: true } });
  expect(status?.completedRevisions).toEqual([status?.stableRevision]);
  expect(status?.stableRevision).not.toBe(status?.currentRevision);
  expect(status?.conditions?.map(({ type }) => type)).not.toContain('Reconciling');
});

test('a failing version that was applied at zero replicas is rolled back after a scale-up', () => {
  const cluster = appliedAtZero('bad', { strategy: canary(step(50)) });
  scale(cluster, 2);
  wait(cluster, 601);
  expect(condition(cluster, 'Stalled')?.reason).toBe('RolloutAborted');
  expect(serving(cluster)).toEqual({ v1: 2 });
});

test('without automatic rollback, the failure after a scale-up is reported', () => {
  const cluster = appliedAtZero('bad');
  scale(cluster, 2);
  wait(cluster, 601);
  expect(condition(cluster, 'Stalled')?.reason).toBe('ProgressDeadlineExceeded');
});

test('a scale-up passes through the steps, also after the app was scaled to zero at a gate', () => {
  const cluster = appliedAtZero('v2', { strategy: canary(manual(50)) });
  for (const replicas of [2, 0, 2]) scale(cluster, replicas);
  expect(serving(cluster)).toEqual({ v1: 1, v2: 1 });
  request(cluster, 'promote');
  expect(cluster.app.status?.stableRevision).toBe(cluster.app.status?.currentRevision);
});

test('a paused app scales up its stable version', () => {
  const cluster = appliedAtZero('v2', { strategy: canary(manual(50)) });
  cluster.edit({ paused: true });
  scale(cluster, 2);
  expect(serving(cluster)).toEqual({ v1: 2 });
});
