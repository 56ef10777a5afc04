import { selectsLabels } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { isReady } from '../../children/pod-ready.ts';
import { podSelector } from '../names.ts';
import { condition, running, settle } from '../testing/settled.ts';
import type { SimulatedCluster } from '../testing/simulated-cluster.ts';
import { blueGreen, release, rollOut, serving } from '../testing/strategies.ts';

const selectorOf = (cluster: SimulatedCluster) => cluster.services.get('shop')?.spec?.selector ?? {};

/** Returns the versions that receive new connections through the app's Service. */
function reachedVersions(cluster: SimulatedCluster): string[] {
  const pods = cluster.live().filter((pod) => isReady(pod) && selectsLabels(selectorOf(cluster), pod.metadata.labels));
  return [...new Set(pods.map(({ metadata }) => metadata.labels?.['app.kubernetes.io/version'] ?? ''))].sort();
}

/** Returns a cluster in which v2 is promoted, and the pods of v1 are kept for ten minutes. */
function promoted(more: Parameters<typeof running>[0] = {}): SimulatedCluster {
  const cluster = running({ strategy: blueGreen(false, 600), ...more });
  rollOut(cluster, 'v2');
  expect(reachedVersions(cluster)).toEqual(['v1']);
  cluster.requestAction('promote');
  settle(cluster, () => expect(reachedVersions(cluster)).not.toEqual([]));
  return cluster;
}

test('promotion moves all new connections to the new pods while the old pods keep running', () => {
  const cluster = promoted();
  expect([reachedVersions(cluster), serving(cluster)]).toEqual([['v2'], { v1: 3, v2: 3 }]);
  expect(cluster.app.status?.revisions?.map(({ weight }) => weight)).toEqual([100, 0]);
  cluster.tick(600);
  settle(cluster, () => expect(reachedVersions(cluster)).toEqual(['v2']));
  expect([condition(cluster, 'Progressing')?.reason, selectorOf(cluster)]).toEqual([
    'RolloutComplete',
    podSelector('shop'),
  ]);
});

test('old pods that wait for maxDraining receive no new connections', () => {
  const drain = { mode: 'Auto', quietSeconds: 3, deadlineSeconds: 300, maxDraining: 1 } as const;
  const cluster = running({ strategy: blueGreen(true), drain });
  release(cluster, 'v2');
  settle(cluster, () => {
    if (cluster.draining().length > 0) expect(reachedVersions(cluster)).toEqual(['v2']);
  });
  expect(serving(cluster)).toEqual({ v2: 3 });
});

test('the selector does not change if all old pods are deleted at once', () => {
  const cluster = running({ strategy: blueGreen(true) });
  release(cluster, 'v2');
  settle(cluster, () => expect(selectorOf(cluster)).toEqual(podSelector('shop')));
  expect(serving(cluster)).toEqual({ v2: 3 });
});

test('an abort after promotion returns all new connections to the old pods without a gap', () => {
  const cluster = promoted();
  cluster.requestAction('abort');
  settle(cluster, () => expect(reachedVersions(cluster)).not.toEqual([]));
  expect([reachedVersions(cluster), selectorOf(cluster)]).toEqual([['v1'], podSelector('shop')]);
});

test('scaling up after promotion does not return traffic to the old pods', () => {
  const cluster = promoted();
  cluster.edit({ replicas: 5 });
  settle(cluster, () => expect(reachedVersions(cluster)).toEqual(['v2']));
  expect(serving(cluster)).toEqual({ v1: 5, v2: 5 });
});

test('the old pods serve again if no new pod is ready', () => {
  const failed = promoted();
  for (const pod of failed.live()) if (pod.spec?.containers[0]?.image === 'shop:v2') pod.status = { phase: 'Pending' };
  failed.reconcile();
  expect(reachedVersions(failed)).toEqual(['v1']);
});

test('both revisions receive traffic while an analysis compares them', () => {
  const cluster = promoted({ analysis: [{ name: 'errors', query: 'q', maxOfStable: '1.5', minimumSamples: 0 }] });
  expect(reachedVersions(cluster)).toEqual(['v1', 'v2']);
});
