import { expect, test } from 'vitest';
import { MIGRATED_ANNOTATION } from '../names.ts';
import { codeHash } from '../revisions/code-hash.ts';
import { gate, gatedCluster } from '../testing/gated.ts';
import { settle } from '../testing/settled.ts';
import type { SimulatedCluster } from '../testing/simulated-cluster.ts';
import { blueGreen, canary, manual, request, rollOut, serving } from '../testing/strategies.ts';

const migrate = gate('migrate', 'Pods');
const seed = gate('seed', 'Pods');

const runs = ({ gates }: SimulatedCluster) => gates.started.map(({ gate, version }) => `${gate} ${version}`);

test.each([
  ['a canary step', canary(manual(34)), { v1: 2, v2: 1 }],
  ['a blue-green delay', blueGreen(true, 600), { v1: 3, v2: 3 }],
])('a migration that is added after an abort in %s runs before the retry gets a pod', (_name, strategy, pods) => {
  const cluster = gatedCluster({ strategy });
  rollOut(cluster, 'v2');
  request(cluster, 'abort');
  cluster.edit({ gates: [migrate] });
  cluster.gates.isHeld = true;
  request(cluster, 'retry');
  expect([runs(cluster), serving(cluster)]).toEqual([['migrate v2'], { v1: 3 }]);
  cluster.gates.isHeld = false;
  settle(cluster);
  expect([runs(cluster), serving(cluster)]).toEqual([['migrate v2'], pods]);
});

test('of two migrations, only the one without a recorded pass runs, although the status and the Jobs are lost', () => {
  const cluster = gatedCluster({ strategy: canary(manual(34)) });
  cluster.edit({ gates: [migrate] });
  rollOut(cluster, 'v2');
  const { status: _, ...restored } = cluster.app;
  cluster.app = restored;
  cluster.gates.jobs.clear();
  cluster.edit({ gates: [migrate, seed] });
  settle(cluster);
  expect(runs(cluster)).toEqual(['migrate v2', 'seed v2']);
});

test('a migration that is added during a rollout withdraws the new pods without a loss of capacity', () => {
  const cluster = gatedCluster({ replicas: 4, strategy: canary(manual(75)) });
  rollOut(cluster, 'v2');
  cluster.edit({ gates: [migrate] });
  cluster.gates.isHeld = true;
  settle(cluster, () => expect(cluster.ready()).toBeGreaterThanOrEqual(4));
  expect([runs(cluster), serving(cluster)]).toEqual([['migrate v2'], { v1: 4 }]);
});

test('a scale to zero gives no traffic to a pod that awaits its smoke test', () => {
  const cluster = gatedCluster({ gates: [gate('smoke', 'Traffic')] });
  rollOut(cluster, 'slow-smoke');
  cluster.edit({ replicas: 0 });
  settle(cluster, () => expect(serving(cluster)).not.toHaveProperty('slow-smoke'));
});

test('a record without the name of a gate, as release 1.0.0 stores it, covers every migration of its code', () => {
  const cluster = gatedCluster({ strategy: canary(manual(34)) });
  rollOut(cluster, 'v2');
  const { metadata } = [...cluster.replicaSets.values()].at(-1) ?? {};
  Object.assign(metadata?.annotations ?? {}, { [MIGRATED_ANNOTATION]: codeHash(cluster.app.spec) });
  cluster.edit({ gates: [migrate, seed] });
  settle(cluster, () => expect(serving(cluster)).toEqual({ v1: 2, v2: 1 }));
  expect(runs(cluster)).toEqual([]);
});
