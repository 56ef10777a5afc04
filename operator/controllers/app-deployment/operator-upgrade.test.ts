import { APP_LABEL } from '@sluice/contract';
import { drainImageOf } from '@sluice/drain';
import { describe, expect, test } from 'vitest';
import { appLabels } from './names.ts';
import { gatedCluster, migrateAndSmoke } from './testing/gated.ts';
import { condition, running, settle } from './testing/settled.ts';
import type { SimulatedCluster } from './testing/simulated-cluster.ts';
import { blueGreen, canary, manual, rollOut, serving } from './testing/strategies.ts';

const NEXT_AGENT = 'sluice/drain:2';

const agents = (cluster: SimulatedCluster) => cluster.live().map(drainImageOf);

/** Returns what an upgrade of the operator must not change. */
function workloadOf({ pods, replicaSets, services, gates, app }: SimulatedCluster) {
  return structuredClone({
    pods: [...pods.values()],
    specs: [...replicaSets.values(), ...services.values()].map(({ spec }) => spec),
    jobs: gates.started,
    status: app.status,
  });
}

describe('an operator with another drain agent', () => {
  test.each([
    ['a rolling update', undefined],
    ['a canary step', canary(manual(34))],
    ['a blue-green preview', blueGreen(false)],
  ])('restarts no pod and starts no rollout after %s', (_name, strategy) => {
    const cluster = gatedCluster({ gates: migrateAndSmoke, ...(strategy && { strategy }) });
    rollOut(cluster, 'v2');
    const before = workloadOf(cluster);
    cluster.drainImage = NEXT_AGENT;
    settle(cluster, () => expect(workloadOf(cluster)).toEqual(before));
  });

  test("installs it with the application's next revision", () => {
    const cluster = running({ replicas: 1 });
    cluster.drainImage = NEXT_AGENT;
    cluster.edit({ replicas: 2 });
    settle(cluster);
    expect(agents(cluster)).toEqual(['sluice/drain:1', 'sluice/drain:1']);
    rollOut(cluster, 'v2');
    expect(agents(cluster)).toEqual([NEXT_AGENT, NEXT_AGENT]);
  });
});

describe(`a ReplicaSet that does not select by ${APP_LABEL}`, () => {
  /** Changes the selector of the app's first ReplicaSet, and returns its name. */
  function changeSelector({ replicaSets }: SimulatedCluster): string {
    const [first] = replicaSets.values();
    if (first?.spec !== undefined) first.spec.selector = { matchLabels: appLabels('shop') };
    return first?.metadata.name ?? '';
  }

  test('is reported while it has pods, and nothing is changed', () => {
    const cluster = running();
    const name = changeSelector(cluster);
    cluster.edit({ version: 'v2' });
    expect(cluster.reconcile()).toMatchObject({ apply: [], delete: [], after: [] });
    expect(condition(cluster, 'Accepted')).toMatchObject({
      status: 'False',
      reason: 'UnsupportedRevision',
      message: expect.stringContaining(`ReplicaSet ${name} `),
    });
  });

  test('is ignored in the history, and must be deleted before a return to its revision', () => {
    const cluster = running({ image: 'shop:v1' });
    rollOut(cluster, 'v2');
    const name = changeSelector(cluster);
    settle(cluster);
    expect(condition(cluster, 'Accepted')?.reason).toBe('Valid');
    rollOut(cluster, 'v1');
    expect(condition(cluster, 'Accepted')?.reason).toBe('UnsupportedRevision');
    cluster.replicaSets.delete(name);
    settle(cluster);
    expect(serving(cluster)).toEqual({ v1: 3 });
  });
});
