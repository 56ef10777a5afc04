/** Simulates a user who acts at any moment of a rollout, including its drains, delays and pauses. */
import type { Gate } from '@sluice/api';
import fc from 'fast-check';
import { expect } from 'vitest';
import { gate } from './gated.ts';
import { ReleaseJudge, versionOf } from './release-judge.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import { blueGreen, canary, manual, release, rolling, type Strategy, step } from './strategies.ts';
import { crash, expectReadyBackends } from './traffic-model.ts';

const strategy = fc.constantFrom<Strategy>(
  blueGreen(false, 600),
  blueGreen(true, 20),
  blueGreen(true),
  canary(manual(25)),
  canary(step(50), manual(100)),
  canary(manual(80)),
  { type: 'Rolling', rolling },
  { type: 'Rolling', rolling: { maxSurge: 0, maxUnavailable: 1 } },
);
const gates = fc.subarray([gate('migrate', 'Pods'), gate('seed', 'Pods'), gate('smoke', 'Traffic')]);

const actions = {
  release: fc.constant(0),
  request: fc.constantFrom('promote', 'promote', 'promote', 'promote', 'abort', 'retry', 'promote-all'),
  scale: fc.constantFrom(0, 1, 2, 3, 6),
  pause: fc.boolean(),
  reject: fc.boolean(),
  strategy,
  gates,
  undo: fc.constant(0),
  crashPod: fc.nat(9),
  /** The operator exits after this many writes. */
  crashOperator: fc.nat(6),
  loseStatus: fc.constant(0),
};
type Actions = typeof actions;
type ValueOf<T> = T extends fc.Arbitrary<infer Value> ? Value : never;
type Action = { [Kind in keyof Actions]: { kind: Kind; value: ValueOf<Actions[Kind]> } }[keyof Actions];

const weights: Partial<Record<string, number>> = { release: 3, request: 5, scale: 2 };
const action = fc.oneof(
  ...Object.entries(actions).map(([kind, value]) => ({
    arbitrary: fc.record({ kind: fc.constant(kind), value: value as fc.Arbitrary<unknown> }) as fc.Arbitrary<Action>,
    weight: weights[kind] ?? 1,
  })),
);

export const scenario = fc.record({
  replicas: fc.integer({ min: 1, max: 4 }),
  strategy,
  gates: fc.oneof(fc.constant<Gate[]>([]), gates),
  hasGateway: fc.boolean(),
  /** Each action is followed by a number of rounds, in which every component acts once. */
  script: fc.array(fc.tuple(action, fc.constantFrom(0, 1, 2, 3, 5, 8)), { minLength: 1, maxLength: 14, size: 'max' }),
});

export type Scenario = ValueOf<typeof scenario>;

const ROUND_SECONDS = 3;

export class ReleaseSimulation {
  readonly cluster: SimulatedCluster;
  private readonly judge: ReleaseJudge;
  private latest = 1;
  private requests = 0;

  constructor({ replicas, strategy, gates, hasGateway }: Scenario) {
    const expose = { host: 'shop.example.com', path: '/', gatewayName: 'public' };
    const spec = { image: 'shop:v1', replicas, strategy, gates, ...(hasGateway && { expose }) };
    this.cluster = new SimulatedCluster(() => ({ broken: false, connections: 1, drainSeconds: 30 }), spec);
    this.judge = new ReleaseJudge(this.cluster);
    while (this.cluster.app.status?.stableRevision === undefined) this.run(1);
  }

  /** Releases v2, and then follows the script. Throws if an invariant is violated. */
  play(script: Scenario['script']): void {
    this.act({ kind: 'release', value: 0 });
    this.run(5);
    for (const [next, rounds] of script) {
      this.act(next);
      this.run(rounds);
    }
    const migrations = this.cluster.gates.passed.filter(({ gate }) => gate !== 'smoke');
    const runs = migrations.map(({ gate, version }) => `${gate} ${version}`);
    expect(runs, 'migrations that ran').toEqual([...new Set(runs)]);
  }

  private run(rounds: number): void {
    const { cluster } = this;
    for (let round = 0; round < rounds; round++) {
      // Admitting pods makes them ready, which triggers another reconcile.
      if (cluster.reconcile().after.some(({ kind }) => kind === 'AdmitClients')) cluster.reconcile();
      this.judge.check();
      expectReadyBackends(cluster);
      cluster.replicaSetController();
      for (const name of [...cluster.pods.keys()]) cluster.kubelet(name);
      cluster.gateway();
      cluster.gates.run();
      cluster.tick(ROUND_SECONDS);
    }
  }

  private act({ kind, value }: Action): void {
    const { cluster, judge } = this;
    if (kind === 'release') release(cluster, `v${++this.latest}`);
    if (kind === 'scale') cluster.edit({ replicas: value });
    if (kind === 'pause') cluster.edit({ paused: value });
    if (kind === 'reject') cluster.edit({ configMaps: value ? [{ name: 'missing' }] : [] });
    if (kind === 'strategy') cluster.edit({ strategy: value });
    if (kind === 'gates') cluster.edit({ gates: value });
    if (kind === 'crashOperator') {
      cluster.reconcile(value);
      judge.check();
    }
    if (kind === 'request') cluster.requestAction(`${value} ${++this.requests}`);
    if (kind === 'loseStatus') {
      const { status: _, ...restored } = cluster.app;
      cluster.app = restored;
    }
    if (kind === 'undo') {
      release(cluster, `v${Math.max(1, this.latest - 1)}`);
      judge.allowReturn();
    }
    if (kind === 'crashPod') {
      const pods = cluster.live();
      const pod = pods[value % pods.length];
      if (pod === undefined) return;
      crash(pod);
      judge.recordFailure(versionOf(pod));
    }
  }
}
