import type { AppDeployment, OrderBook, Workload } from '@sluice/api';
import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { registerResourceMetrics, resourceMetrics } from './resource-metrics.ts';

const noneSevered = { severedByDeadline: 0, severedByNode: 0, unknown: 0, podsWithoutReport: 0 };
const app = {
  apiVersion: 'sluice.dev/v1alpha1',
  kind: 'AppDeployment',
  metadata: { namespace: 'demo', name: 'go-app' },
  spec: { version: '1.1.0', replicas: 3 },
  status: {
    conditions: [{ type: 'Ready', status: 'False', reason: 'RollingOut', message: '', lastTransitionTime: '' }],
    readyReplicas: 3,
    updatedReplicas: 1,
    revisions: [
      { version: '1.1.0', readyReplicas: 1 },
      { version: '1.0.0', readyReplicas: 1 },
      { version: '1.0.0', readyReplicas: 1 },
    ],
    drainingPods: 2,
    openConnections: 17,
    lastRollout: {
      to: '1.1.0',
      startTime: '2026-11-21T09:00:00Z',
      connections: { drained: 4, closedByApp: 1, ...noneSevered },
    },
  },
} as unknown as AppDeployment;
const book = {
  apiVersion: 'sluice.dev/v1alpha1',
  kind: 'OrderBook',
  metadata: { namespace: 'demo', name: 'spot', creationTimestamp: '1970-01-01T00:01:00Z' },
  spec: { version: '1.0.0', replicas: 1 },
} as unknown as OrderBook;

/** The samples of a scrape, without comments. */
async function scrape(registry: Registry): Promise<string[]> {
  return (await registry.metrics()).split('\n').filter((line) => line !== '' && !line.startsWith('#'));
}

test('exports the values in the status, and omits unset ones', async () => {
  const registry = new Registry();
  registerResourceMetrics(registry, () => [app, book]);
  expect(await scrape(registry)).toEqual([
    'sluice_resource_info{kind="AppDeployment",namespace="demo",name="go-app",version="1.1.0"} 1',
    'sluice_resource_info{kind="OrderBook",namespace="demo",name="spot",version="1.0.0"} 1',
    'sluice_resource_condition{kind="AppDeployment",namespace="demo",name="go-app",type="Ready"} 0',
    'sluice_resource_replicas{kind="AppDeployment",namespace="demo",name="go-app"} 3',
    'sluice_resource_replicas{kind="OrderBook",namespace="demo",name="spot"} 1',
    'sluice_resource_ready_replicas{kind="AppDeployment",namespace="demo",name="go-app"} 3',
    'sluice_resource_active{kind="AppDeployment",namespace="demo",name="go-app"} 1',
    'sluice_resource_active{kind="OrderBook",namespace="demo",name="spot"} 1',
    'sluice_resource_created_timestamp_seconds{kind="OrderBook",namespace="demo",name="spot"} 60',
    'sluice_app_updated_replicas{namespace="demo",name="go-app"} 1',
    'sluice_app_version_ready_replicas{namespace="demo",name="go-app",version="1.1.0"} 1',
    'sluice_app_version_ready_replicas{namespace="demo",name="go-app",version="1.0.0"} 2',
    'sluice_app_draining_pods{namespace="demo",name="go-app"} 2',
    'sluice_app_draining_connections{namespace="demo",name="go-app"} 17',
    'sluice_app_last_rollout_start_timestamp_seconds{namespace="demo",name="go-app",version="1.1.0"} 1795251600',
    'sluice_app_last_rollout_connections{namespace="demo",name="go-app",outcome="drained"} 4',
    'sluice_app_last_rollout_connections{namespace="demo",name="go-app",outcome="closedByApp"} 1',
    'sluice_app_last_rollout_connections{namespace="demo",name="go-app",outcome="severedByDeadline"} 0',
    'sluice_app_last_rollout_connections{namespace="demo",name="go-app",outcome="severedByNode"} 0',
    'sluice_app_last_rollout_connections{namespace="demo",name="go-app",outcome="unknown"} 0',
    'sluice_orderbook_member_ready{namespace="demo",name="spot",member="spot-0"} 0',
  ]);
});

test('exports the ordering and the used fraction of a counter', async () => {
  const counter = {
    kind: 'SequenceCounter',
    metadata: { namespace: 'demo', name: 'ids' },
    spec: { ordering: 'Strict', counters: [{ name: 'default', start: 1, step: 1, max: 100 }] },
    status: { counters: [{ name: 'default', remaining: '25' }] },
  } as unknown as Workload;
  const registry = new Registry();
  registerResourceMetrics(registry, () => [counter]);
  expect((await scrape(registry)).filter((line) => line.startsWith('sluice_counter'))).toEqual([
    'sluice_counter_info{namespace="demo",name="ids",ordering="Strict"} 1',
    'sluice_counter_used_ratio{namespace="demo",name="ids",counter="default"} 0.75',
  ]);
});

test('a deleted resource leaves no series behind', async () => {
  const registry = new Registry();
  let resources: Workload[] = [app, book];
  registerResourceMetrics(registry, () => resources);
  await scrape(registry);
  resources = [book];
  expect((await scrape(registry)).filter((line) => line.includes('go-app'))).toEqual([]);
});

test('every gauge is registered under its name', () => {
  const registry = new Registry();
  registerResourceMetrics(registry, () => []);
  const names = Object.values(resourceMetrics).map(({ name }) => name);
  expect(registry.getMetricsAsArray().map(({ name }) => name)).toEqual(names);
});
