import { expect, test } from 'vitest';
import { condition, running, settle } from '../testing/settled.ts';
import type { SimulatedCluster } from '../testing/simulated-cluster.ts';
import { blueGreen, canary, manual, request, rollOut, serving, step, wait } from '../testing/strategies.ts';

const reason = (cluster: SimulatedCluster) => condition(cluster, 'Progressing')?.reason;

/** Makes new pods stay unready, and returns a function that lets them start. */
function blockStartup(cluster: SimulatedCluster): () => void {
  const { behavior } = cluster;
  cluster.behavior = () => ({ broken: true, connections: 0 });
  return () => {
    cluster.behavior = behavior;
    settle(cluster);
  };
}

test.each([
  ['a manual canary step', canary(manual(50)), true],
  ['a timed step that is longer than the deadline', canary(step(50, { pauseSeconds: 605 })), false],
  ['a blue-green promotion', blueGreen(false), true],
])('waiting for %s does not count toward the progress deadline', (_name, strategy, needsPromotion) => {
  const cluster = running({ replicas: 2, minReadySeconds: 1, strategy });
  rollOut(cluster, 'v2');
  const unblock = blockStartup(cluster);
  wait(cluster, 608);
  if (needsPromotion) request(cluster, 'promote');
  unblock();
  expect([reason(cluster), serving(cluster)]).toEqual(['RolloutComplete', { v2: 2 }]);
});

test.each<[string, (cluster: SimulatedCluster) => void]>([
  ['a lost canary pod', (cluster) => cluster.pods.delete(cluster.live().at(-1)?.metadata.name ?? '')],
  ['a scale-up', (cluster) => cluster.edit({ replicas: 4 })],
  ['a promotion', (cluster) => cluster.requestAction('promote')],
])('after a long wait, %s gets a full progress deadline and no more', (_name, disturb) => {
  const cluster = running({ replicas: 2, strategy: canary(manual(50)) });
  rollOut(cluster, 'v2');
  wait(cluster, 3600);
  blockStartup(cluster);
  disturb(cluster);
  settle(cluster);
  wait(cluster, 500);
  expect(reason(cluster)).toBe('RollingOut');
  wait(cluster, 100);
  expect(cluster.app.status?.lastRollout?.aborted?.reason).toBe('ProgressDeadlineExceeded');
});

test('time spent paused does not count toward the progress deadline', () => {
  const cluster = running({ strategy: canary(step(50)) });
  const unblock = blockStartup(cluster);
  rollOut(cluster, 'v2');
  cluster.edit({ paused: true });
  settle(cluster);
  wait(cluster, 3600);
  cluster.edit({ paused: false });
  settle(cluster);
  unblock();
  expect(serving(cluster)).toEqual({ v2: 3 });
});
