import { describe, expect, test } from 'vitest';
import { condition, running, settle } from '../testing/settled.ts';
import { blueGreen, canary, manual, request, rollOut, type Step, serving, step, wait } from '../testing/strategies.ts';
import { evaluateAnalysis, type Measurement } from './analysis.ts';

const errors = { name: 'errors', query: 'x', max: '0.01', minimumSamples: 0 };

describe('a rollout that waits at a manual step', () => {
  const waiting = (steps: Step[], promotions = 0) => {
    const cluster = running({ replicas: 4, strategy: canary(...steps) });
    rollOut(cluster, 'v2');
    for (let count = 0; count < promotions; count++) request(cluster, `promote ${count}`);
    return cluster;
  };

  test.each<[string, Step[], number, Step[], number]>([
    ['a completed step is removed', [step(25), manual(50)], 0, [manual(50)], 2],
    ['a completed step is removed and another is appended', [step(25), manual(50)], 0, [manual(50), step(75)], 2],
    ['an identical completed step is removed', [manual(50), manual(50)], 1, [manual(50)], 2],
    ['a manual step is inserted before it', [step(25), manual(50)], 0, [manual(1), step(25), manual(50)], 1],
    ['its weight is lowered', [step(25), manual(50)], 0, [manual(25)], 1],
    [
      'the pause of a completed step changes',
      [step(25), manual(50)],
      0,
      [step(25, { pauseSeconds: 99 }), manual(50)],
      2,
    ],
  ])('keeps waiting when %s', (_name, before, promotions, after, newPods) => {
    const cluster = waiting(before, promotions);
    cluster.edit({ strategy: canary(...after) });
    settle(cluster);
    expect(serving(cluster)).toEqual({ v1: 4 - newPods, v2: newPods });
    expect(condition(cluster, 'Progressing')?.message).toContain('waiting for manual promotion');
  });

  test('keeps waiting when the steps are edited and restored while it is paused', () => {
    const cluster = waiting([step(25), manual(50)]);
    const { strategy } = cluster.app.spec;
    cluster.edit({ paused: true, strategy: canary(step(25)) });
    settle(cluster);
    cluster.edit({ paused: false, strategy });
    settle(cluster);
    expect(serving(cluster)).toEqual({ v1: 2, v2: 2 });
  });

  test('continues when that step is removed', () => {
    const cluster = waiting([step(25), manual(50)]);
    cluster.edit({ strategy: canary(step(25)) });
    settle(cluster);
    expect(serving(cluster)).toEqual({ v2: 4 });
  });

  test('can be aborted while its strategy is rejected', () => {
    const cluster = waiting([manual(50)]);
    cluster.edit({ strategy: canary(step(50, { analysis: ['erors'] })) });
    request(cluster, 'abort');
    expect(serving(cluster)).toEqual({ v1: 4 });
  });
});

test.each([
  ['a misspelled analysis name', { strategy: canary(step(25, { analysis: ['erors'] })) }, '"erors"'],
  ['spec.analysis with the Rolling strategy', {}, 'Rolling strategy'],
])('%s is rejected, and the old version keeps serving', (_name, spec, fragment) => {
  const cluster = running();
  cluster.edit({ ...spec, analysis: [errors] });
  rollOut(cluster, 'v2');
  expect(serving(cluster)).toEqual({ v1: 3 });
  expect(condition(cluster, 'Accepted')).toMatchObject({
    status: 'False',
    reason: 'InvalidStrategy',
    message: expect.stringContaining(fragment),
  });
});

test.each([
  [0, { v2: 3 }],
  [1, { v1: 3 }],
])('a default blue-green rollout keeps its old pods until the analysis has a result: %s', (number, expected) => {
  const cluster = running({ strategy: blueGreen(true), analysis: [errors] });
  rollOut(cluster, 'v2');
  expect(serving(cluster)).toEqual({ v1: 3, v2: 3 });
  cluster.measured = new Map([['errors', { value: { number } }]]);
  settle(cluster);
  expect(serving(cluster)).toEqual(expected);
});

test('an infinite result fails a bound that it exceeds, and never passes', () => {
  const infinite = { number: Number.POSITIVE_INFINITY };
  const kindOf = (bounds: object, measurement: Measurement) => {
    const entry = { name: 'errors', query: 'x', minimumSamples: 0, ...bounds };
    return evaluateAnalysis([entry], new Map([['errors', measurement]]), { records: [], hasBegun: true, nowMs: 0 })
      .result.kind;
  };
  expect(kindOf({ max: '1' }, { value: infinite })).toBe('failed');
  expect(kindOf({ min: '1' }, { value: infinite })).toBe('unknown');
  expect(kindOf({ maxOfStable: '1' }, { value: { number: 9 }, stable: infinite })).toBe('unknown');
  expect(kindOf({ max: '1' }, { value: { number: 0 }, samples: infinite })).toBe('unknown');
});

describe('a canary with maxSurge 0', () => {
  const strategy = (weight: number) => ({ ...canary(manual(weight)), rolling: { maxSurge: 0, maxUnavailable: 1 } });

  test('and one replica is rejected, and the old pod keeps serving', () => {
    const cluster = running({ replicas: 1 });
    cluster.edit({ strategy: strategy(10) });
    rollOut(cluster, 'v2');
    expect([condition(cluster, 'Accepted')?.reason, serving(cluster)]).toEqual(['InvalidStrategy', { v1: 1 }]);
  });

  test('keeps an old pod at any weight below 100, also when it is scaled down to one', () => {
    const cluster = running({ replicas: 3, strategy: strategy(90) });
    rollOut(cluster, 'v2');
    expect(serving(cluster)).toEqual({ v1: 1, v2: 2 });
    cluster.edit({ replicas: 1 });
    settle(cluster);
    expect(serving(cluster).v1).toBe(1);
  });

  test('that is autoscaled to one pod is rejected only when a rollout starts', () => {
    const autoscaling = { minReplicas: 1, maxReplicas: 5, targetCPUUtilizationPercentage: 60 };
    const cluster = running({ replicas: 1, autoscaling, strategy: strategy(10) });
    expect(condition(cluster, 'Accepted')?.reason).toBe('Valid');
    rollOut(cluster, 'v2');
    expect([condition(cluster, 'Accepted')?.reason, serving(cluster)]).toEqual(['InvalidStrategy', { v1: 1 }]);
  });
});

test.each(['deleting it', 'raising maxUnavailable'])(
  'a new release in mid-canary names the stable pod that stays unready, and proceeds after %s',
  (remedy) => {
    const cluster = running({ replicas: 4, strategy: canary(manual(25)) });
    rollOut(cluster, 'v2');
    const stuck = cluster.live().find(({ spec }) => spec?.containers[0]?.image?.endsWith('v1'));
    const name = stuck?.metadata.name ?? '';
    // The containers stay ready, so the simulated kubelet leaves the pod as it is.
    Object.assign(stuck ?? {}, {
      status: { phase: 'Running', conditions: [{ type: 'ContainersReady', status: 'True' }] },
    });
    rollOut(cluster, 'v3');
    wait(cluster, 900);
    expect(condition(cluster, 'Progressing')?.message).toContain(`Waiting for pod ${name} of the stable version v1`);
    if (remedy === 'deleting it') cluster.pods.delete(name);
    else cluster.edit({ strategy: { ...cluster.app.spec.strategy, rolling: { maxSurge: 1, maxUnavailable: 1 } } });
    settle(cluster);
    expect(condition(cluster, 'Progressing')?.message).toContain('waiting for manual promotion');
  },
);
