import { AppDeployment } from '@sluice/api';
import { HorizontalPodAutoscaler } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import { inMemoryOperator } from '../../testing/in-memory-operator.ts';
import { running } from '../testing/settled.ts';
import { autoscale, isInScaleSelector } from '../testing/simulated-autoscaler.ts';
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

const noUsage = { idle: 0, load: 0 };

describe.each([
  ['a Gateway canary at 50%', canary(manual(50))],
  ['a Gateway canary at 80%', canary(manual(80))],
  ['a Gateway canary at 100%', canary(manual(100))],
  ['a blue-green preview', blueGreen(false)],
  ['a blue-green delay', blueGreen(true, 600)],
  ['a rolling update', { type: 'Rolling', rolling } as const],
])('the autoscaler gives the same result as without a rollout during %s', (_name, strategy) => {
  test.each([
    { name: 'idle memory below its target', memory: { idle: 36, load: 0 }, replicas: 4 },
    { name: 'memory within the tolerance', memory: { idle: 52, load: 0 }, replicas: 4 },
    { name: 'memory just beyond the tolerance', memory: { idle: 57, load: 0 }, replicas: 10 },
    { name: 'idle CPU below its target', cpu: { idle: 36, load: 0 }, replicas: 4 },
    { name: 'a CPU load within the tolerance', cpu: { idle: 0, load: 210 }, replicas: 4 },
    { name: 'a CPU load for 6 pods', cpu: { idle: 0, load: 290 }, replicas: 6 },
    { name: 'a CPU load for 8 pods', cpu: { idle: 0, load: 380 }, replicas: 8 },
    { name: 'a CPU load for 2 pods', cpu: { idle: 0, load: 90 }, replicas: 2 },
  ])('with $name', ({ cpu = noUsage, memory = noUsage, replicas }) => {
    const cluster = running({
      replicas: 4,
      minReadySeconds: 5,
      strategy,
      expose: { host: 'shop.example.com', path: '/', gatewayName: 'public' },
      autoscaling: {
        minReplicas: Math.min(4, replicas),
        maxReplicas: 10,
        targetCPUUtilizationPercentage: 50,
        targetMemoryUtilizationPercentage: 50,
      },
    });
    const counts: number[] = [];
    release(cluster, 'v2');
    runFor(cluster, 10);
    runFor(cluster, 15, () => {
      autoscale(cluster, { cpu, memory });
      counts.push(cluster.app.spec.replicas);
    });
    expect({ most: Math.max(...counts), last: counts.at(-1) }).toEqual({ most: replicas, last: replicas });
  });
});

test("a user's own autoscaler sees no extra pods of a canary, and every pod after the rollout", () => {
  const expose = { host: 'shop.example.com', path: '/', gatewayName: 'public' };
  const cluster = running({ replicas: 4, strategy: canary(manual(50)), expose });
  const counts = () => ({
    live: cluster.live().length,
    selected: cluster.live().filter((pod) => isInScaleSelector(cluster, pod)).length,
    reported: cluster.app.status?.servingReplicas,
  });
  release(cluster, 'v2');
  runFor(cluster, 15);
  expect(counts()).toEqual({ live: 6, selected: 4, reported: 4 });
  cluster.requestAction('abort');
  runFor(cluster, 15);
  expect(counts()).toEqual({ live: 4, selected: 4, reported: 4 });
});
