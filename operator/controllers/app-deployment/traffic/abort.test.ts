import { expect, test } from 'vitest';
import { byTier } from '../../../../test-harness/tier.ts';
import { condition } from '../testing/settled.ts';
import { SimulatedCluster } from '../testing/simulated-cluster.ts';
import { canary, manual, release, serving, step } from '../testing/strategies.ts';
import { crash, expectReadyBackends, expectTrueShares, runFor } from '../testing/traffic-model.ts';

const expose = { host: 'shop.example.com', path: '/', gatewayName: 'public' };
const weights = ({ app }: SimulatedCluster) =>
  Object.fromEntries(app.status?.revisions?.map(({ version, weight }) => [version, weight]) ?? []);
const podsOf = (cluster: SimulatedCluster, version: string) =>
  cluster.live().filter(({ metadata }) => metadata.labels?.['app.kubernetes.io/version'] === version);

/** Asserts every second that a request would succeed, also through the route that the Gateway has not updated yet. */
function serveFor(cluster: SimulatedCluster, seconds: number): void {
  for (let second = 0; second < seconds; second++) {
    const previous = cluster.takenRoute();
    runFor(cluster, 1, () => expectTrueShares(cluster));
    expect(cluster.ready()).toBeGreaterThan(0);
    expectReadyBackends(cluster, previous);
    expectReadyBackends(cluster);
  }
}

/** Returns a canary of v2 with steps at 10% and 50%. Pods need 15 s to start, and those of v1 drain for ten minutes. */
function promoted(times: number, replicas = 4, rolling = canary().rolling): SimulatedCluster {
  const strategy = { ...canary(manual(10), manual(50)), rolling };
  const cluster = new SimulatedCluster(
    (version) => ({ broken: false, connections: 1, startSeconds: 15, drainSeconds: version === 'v1' ? 600 : 0 }),
    { replicas, expose, strategy },
  );
  runFor(cluster, 25);
  release(cluster, 'v2');
  serveFor(cluster, 30);
  for (let count = 0; count < times; count++) {
    cluster.requestAction(`promote ${count}`);
    serveFor(cluster, 40);
  }
  return cluster;
}

function breakVersion(cluster: SimulatedCluster, broken: string): void {
  const { behavior } = cluster;
  cluster.behavior = (version) => ({ ...behavior(version), broken: version === broken });
  podsOf(cluster, broken).forEach(crash);
}

test.each([
  [4, { maxSurge: '25%', maxUnavailable: 0 }],
  [1, { maxSurge: 0, maxUnavailable: 1 }],
  [3, { maxSurge: 1, maxUnavailable: '100%' }],
])(
  'aborting a Gateway canary that has passed its last step, while the old pods drain, fails no request (%i replicas)',
  (replicas, rolling) => {
    const cluster = promoted(2, replicas, rolling);
    expect([serving(cluster), condition(cluster, 'Progressing')?.reason]).toEqual([{ v2: replicas }, 'Draining']);
    cluster.requestAction('abort');
    serveFor(cluster, 14);
    expect(weights(cluster)).toEqual({ v1: 0, v2: 100 });
    // All stable pods start at once, whatever maxSurge is.
    serveFor(cluster, 14);
    expect(serving(cluster)).toEqual({ v1: replicas });
    expect(cluster.route?.spec?.rules?.[0]?.backendRefs[0]?.name).toBe(`shop-${cluster.app.status?.stableRevision}`);
  },
);

test('aborting at any moment of a canary with sticky sessions and a preview fails no request', () => {
  const steps = [0, 25, 75].map((weight) => step(weight, { pauseSeconds: 4 }));
  const match = [{ header: 'X-Preview', value: 'yes' }];
  const strategy = { ...canary(), canary: { steps, match, stickySessions: true } };
  const positions = new Set<number | undefined>();
  for (let seconds = 1; seconds < 110; seconds += byTier({ short: 15, long: 3 })) {
    const behavior = () => ({ broken: false, connections: 1, startSeconds: 15, drainSeconds: 60 });
    const cluster = new SimulatedCluster(behavior, { replicas: 3, expose, strategy });
    runFor(cluster, 25);
    release(cluster, 'v2');
    serveFor(cluster, seconds);
    positions.add(cluster.app.status?.lastRollout?.stepsDone);
    cluster.requestAction('abort');
    serveFor(cluster, 30);
    expect(serving(cluster), `aborted after ${seconds} s`).toEqual({ v1: 3 });
  }
  // The operator adds a step at 100%, and the last position is after that step.
  expect([...positions]).toEqual(expect.arrayContaining([0, 2, 3, 4]));
});

test('one crashing pod after the last step aborts the canary, and the other pods serve until the stable ones do', () => {
  const cluster = promoted(2);
  podsOf(cluster, 'v2').slice(0, 1).forEach(crash);
  serveFor(cluster, 30);
  expect([cluster.app.status?.lastRollout?.aborted?.reason, serving(cluster)]).toEqual(['PodsCrash', { v1: 4 }]);
});

test('the aborted revision keeps serving if the stable revision never starts', () => {
  const cluster = promoted(2, 1, { maxSurge: 0, maxUnavailable: 1 });
  breakVersion(cluster, 'v1');
  cluster.requestAction('abort');
  serveFor(cluster, 120);
  expect(serving(cluster)).toEqual({ v2: 1 });
});

test.each([0, 1])(
  'an abort after %i promotions moves all requests at once, although a stable pod is unready',
  (times) => {
    const cluster = promoted(times);
    podsOf(cluster, 'v1').slice(0, 1).forEach(crash);
    cluster.requestAction('abort');
    cluster.reconcile();
    expect(weights(cluster)).toEqual({ v1: 100, v2: 0 });
  },
);

test.each([
  ['v3', 0, { v1: 4, v3: 1 }],
  ['v3', 2, { v2: 4, v3: 1 }],
  ['v1', 1, { v1: 4 }],
])('releasing %s after %i promotions of v2 fails no request', (version, times, pods) => {
  const cluster = promoted(times);
  cluster.edit({ version, image: version === 'v1' ? 'registry.example/shop:v1' : 'shop:v3' });
  serveFor(cluster, 150);
  expect(serving(cluster)).toEqual(pods);
});

test('a canary replaces a stable revision that has no ready pod', () => {
  const cluster = promoted(0);
  breakVersion(cluster, 'v1');
  runFor(cluster, 1);
  expect(weights(cluster)).toEqual({ v1: 0, v2: 100 });
  expect(condition(cluster, 'Progressing')?.message).toContain('is waiting for manual promotion');
});

test('a paused canary keeps its weight, and loses it with its last ready pod', () => {
  const cluster = promoted(0);
  cluster.edit({ paused: true });
  serveFor(cluster, 5);
  // The Service spreads connections over one new pod and four old ones.
  expect(cluster.app.status?.revisions).toMatchObject([
    { weight: 10, serviceWeight: 20 },
    { weight: 90, serviceWeight: 80 },
  ]);
  breakVersion(cluster, 'v2');
  runFor(cluster, 1, () => expectReadyBackends(cluster));
  expect(weights(cluster)).toEqual({ v1: 100, v2: 0 });
});

test.each([
  [1, canary().rolling],
  [4, canary().rolling],
  [3, { maxSurge: 1, maxUnavailable: '100%' }],
])('skipping the remaining steps of a Gateway canary fails no request (%i replicas)', (replicas, rolling) => {
  const cluster = promoted(0, replicas, rolling);
  cluster.requestAction('promote-all');
  serveFor(cluster, 80);
  expect(serving(cluster)).toEqual({ v2: replicas });
});
