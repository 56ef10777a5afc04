import type { AppDeployment } from '@sluice/api';
import { expect, test } from 'vitest';
import { condition, running, settle } from '../testing/settled.ts';
import type { SimulatedCluster } from '../testing/simulated-cluster.ts';
import { canary, manual, request, rollOut, wait } from '../testing/strategies.ts';
import { runFor } from '../testing/traffic-model.ts';

type Metric = NonNullable<AppDeployment['spec']['analysis']>[number];

const aborted = ({ app }: SimulatedCluster) => app.status?.lastRollout?.aborted;

function measure(cluster: SimulatedCluster, number: number | undefined): void {
  cluster.measured.set('errors', { value: number === undefined ? { why: 'the query returned no data' } : { number } });
}

function withMetric(limits: Partial<Metric>): SimulatedCluster {
  const analysis = [{ name: 'errors', query: 'q', max: '0.01', minimumSamples: 0, ...limits }];
  const cluster = running({ replicas: 4, analysis, strategy: canary(manual(25), manual(50)) });
  measure(cluster, 0);
  return cluster;
}

/** Reports `number` for one evaluation, during which the operator reconciles five times. */
function sample(cluster: SimulatedCluster, number: number): void {
  measure(cluster, number);
  runFor(cluster, 5);
  measure(cluster, 0);
}

test.each([
  [{}, 1],
  [{ failureLimit: 2 }, 3],
])('with %j, a sample of 0.011 against a limit of 0.01 aborts the release at occurrence %i', (limits, fatal) => {
  const cluster = withMetric(limits);
  rollOut(cluster, 'v2');
  for (let count = 1; count < fatal; count++) {
    sample(cluster, 0.011);
    expect(condition(cluster, 'Progressing')?.message).toContain(`(${count} of 2 tolerated failures)`);
    sample(cluster, 0);
    expect(condition(cluster, 'Progressing')?.message).toContain('waiting for manual promotion');
  }
  sample(cluster, 0.011);
  expect(aborted(cluster)?.reason).toBe('AnalysisFailed');
});

test('each step has its own failure limit', () => {
  const cluster = withMetric({ failureLimit: 1 });
  rollOut(cluster, 'v2');
  sample(cluster, 0.011);
  request(cluster, 'promote');
  sample(cluster, 0.011);
  expect(aborted(cluster)).toBeUndefined();
});

test('an analysis without data fails after its timeout, and waits indefinitely without one', () => {
  const messages = [{ timeoutSeconds: 300 }, {}].map((limits) => {
    const cluster = withMetric(limits);
    measure(cluster, undefined);
    rollOut(cluster, 'v2');
    wait(cluster, 280);
    expect(aborted(cluster)).toBeUndefined();
    wait(cluster, 20);
    return aborted(cluster)?.message;
  });
  expect(messages).toEqual([
    'The analysis was inconclusive for 300 s: analysis metric errors has no result: the query returned no data.',
    undefined,
  ]);
});

test('the timeout does not run while pods start or the rollout is paused, and restarts with each result', () => {
  const cluster = withMetric({ timeoutSeconds: 60 });
  cluster.behavior = () => ({ broken: false, connections: 1, startSeconds: 100 });
  measure(cluster, undefined);
  rollOut(cluster, 'v2');
  wait(cluster, 100);
  cluster.edit({ paused: true });
  wait(cluster, 100);
  cluster.edit({ paused: false });
  settle(cluster);
  wait(cluster, 40);
  sample(cluster, 0);
  measure(cluster, undefined);
  settle(cluster);
  wait(cluster, 40);
  expect(aborted(cluster)).toBeUndefined();
  wait(cluster, 20);
  expect(aborted(cluster)?.reason).toBe('AnalysisFailed');
});
