import { AppDeployment } from '@sluice/api';
import { HorizontalPodAutoscaler, selectsLabels } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { inMemoryOperator } from '../../testing/in-memory-operator.ts';
import { running } from '../testing/settled.ts';
import type { SimulatedCluster } from '../testing/simulated-cluster.ts';
import { blueGreen, canary, manual, release, rolling } from '../testing/strategies.ts';
import { runFor } from '../testing/traffic-model.ts';

const utilization = (name: string, averageUtilization: number) => ({
  type: 'Resource',
  resource: { name, target: { type: 'Utilization', averageUtilization } },
});

test('a memory target is added to the CPU target of the autoscaler', async () => {
  const { model, client, settle, create } = await inMemoryOperator();
  const key = { namespace: 'shop', name: 'web' };
  const metrics = () => model.peek(HorizontalPodAutoscaler, key)?.spec?.metrics;
  await create(AppDeployment, key, { version: '1', image: 'web:1', ports: [], autoscaling: { maxReplicas: 4 } });
  expect(metrics()).toEqual([utilization('cpu', 60)]);
  await client.mergePatch(AppDeployment, key, { spec: { autoscaling: { targetMemoryUtilizationPercentage: 80 } } });
  await settle();
  expect(metrics()).toEqual([utilization('cpu', 60), utilization('memory', 80)]);
});

/** Applies the formula of the HorizontalPodAutoscaler controller, for pods that each use `percent` of their memory. */
function autoscale(cluster: SimulatedCluster, percent: number): void {
  const { minReplicas = 1, maxReplicas = 1, metrics } = cluster.autoscalers.get('shop')?.spec ?? {};
  const selector = Object.fromEntries(cluster.app.status?.selector?.split(',').map((term) => term.split('=')) ?? []);
  const pods = cluster
    .live()
    .filter((pod) => pod.status?.phase === 'Running' && selectsLabels(selector, pod.metadata.labels));
  const ratio = percent / (metrics?.at(-1)?.resource?.target.averageUtilization ?? 0);
  if (Math.abs(ratio - 1) <= 0.1) return;
  cluster.edit({ replicas: Math.min(maxReplicas, Math.max(minReplicas, Math.ceil(ratio * pods.length))) });
}

describe.each([
  ['a Gateway canary', canary(manual(80))],
  ['a blue-green preview', blueGreen(false)],
  ['a blue-green delay', blueGreen(true, 600)],
  ['a rolling update', { type: 'Rolling', rolling } as const],
])('during %s, an app with a memory target of 15%%', (_name, strategy) => {
  test.each([
    [11, 3],
    [16, 3],
    [25, 10],
  ])('whose pods use %i%% is scaled to %i replicas, as without a rollout', (percent, replicas) => {
    const results = ['v1', 'v2'].map((version) => {
      const cluster = running({
        image: 'shop:v1',
        strategy,
        expose: { host: 'shop.example.com', path: '/', gatewayName: 'public' },
        autoscaling: {
          minReplicas: 3,
          maxReplicas: 10,
          targetCPUUtilizationPercentage: 60,
          targetMemoryUtilizationPercentage: 15,
        },
      });
      release(cluster, version);
      let most = 0;
      runFor(cluster, 20, () => {
        autoscale(cluster, percent);
        most = Math.max(most, cluster.app.spec.replicas);
      });
      return most;
    });
    expect(results).toEqual([replicas, replicas]);
  });
});
