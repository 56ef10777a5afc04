import { systemClock } from '@sluice/runtime';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createScreen, during } from '../cli/screen/screen.ts';
import { endConformance, prepareConformance, runConformanceTests } from '../hack/local/gateway/conformance.ts';
import { installGateway, throughGateway } from '../hack/local/gateway/install.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import type { Cluster } from './fixtures/cluster.ts';
import { complete, reasonIs, scene, spec, useShop } from './fixtures/shop.ts';

let cluster: Cluster;

beforeAll(async () => {
  cluster = await useShop();
  const screen = createScreen(systemClock, process.stderr);
  await during(screen, 'gateway', (step) => installGateway(cluster.kubectl, step));
  await during(screen, 'conformance suite', prepareConformance);
}, 1_800_000);
afterAll(() => endConformance(cluster.kubectl));

test('a Gateway passes the suite of the Gateway API before, during and after a canary', {
  tags: LONG_TAG,
}, async () => {
  await scene(async ({ namespace, apply, reaches, order }) => {
    const expose = throughGateway(`${namespace}.example.com`);
    const canary = { stickySessions: true, steps: [{ weight: 30, autoPromote: false }] };
    const more = { expose, replicas: 1, progressDeadlineSeconds: 300, strategy: { type: 'Canary', canary } };
    await apply(spec('1', {}, more));
    await reaches('version 1', complete('1'));
    const before = await runConformanceTests();
    expect(before.failed).toEqual([]);
    expect(before.passed).toContain('HTTPRouteWeight');
    await apply(spec('2', {}, more));
    await reaches('the step', reasonIs('Progressing', 'StepInProgress'));
    expect(await runConformanceTests()).toEqual(before);
    await order('promote');
    await reaches('version 2', complete('2'));
    expect(await runConformanceTests()).toEqual(before);
  });
});
