import type { AppDeployment } from '@sluice/api';
import { RESTART_AT_ANNOTATION } from '@sluice/contract';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { cases } from '../../hack/test/tier.ts';
import { revisionOfPod } from '../../operator/controllers/app-deployment/pods.ts';
import { revisionOf } from '../../operator/controllers/app-deployment/revisions/revision-hash.ts';
import { condition, running, settle } from '../../operator/controllers/app-deployment/testing/settled.ts';
import type { SimulatedCluster } from '../../operator/controllers/app-deployment/testing/simulated-cluster.ts';
import {
  blueGreen,
  canary,
  release,
  type Strategy,
  serving,
  step,
} from '../../operator/controllers/app-deployment/testing/strategies.ts';
import { type CommandName, commands, runCommand } from '../testing/simulated-commands.ts';

// Runs random sequences of user actions against the planner and the plugin's commands, and compares the result with a
// model of what the user has allowed. Pods of version "bad" never become ready.

type Action =
  | { readonly kind: 'release'; readonly version: string }
  | { readonly kind: 'command'; readonly name: CommandName }
  | { readonly kind: 'strategy'; readonly strategy: Strategy }
  | { readonly kind: 'removeFirstStep' }
  | { readonly kind: 'scale'; readonly replicas: number }
  | { readonly kind: 'wait'; readonly seconds: number }
  | { readonly kind: 'losePod'; readonly index: number };

interface Model {
  /** The hash and version of the last revision that served all traffic with the user's approval. */
  stable: { readonly hash: string; readonly version: string };
  /** The revisions whose rollout was aborted and that the user has not requested again. */
  readonly aborted: Set<string>;
  /** Identifies the rollout that `promoted` and `isApproved` belong to. */
  rollout: string;
  promoted: (number | string)[];
  /** Whether the user has promoted, removed or skipped every manual gate of the rollout. */
  isApproved: boolean;
}

const anyStep = fc
  .tuple(fc.constantFrom(25, 50, 75), fc.constantFrom(0, 900), fc.boolean())
  .map(([weight, pauseSeconds, autoPromote]) => step(weight, { pauseSeconds, autoPromote }));
const anyCanary = fc
  .array(anyStep, { minLength: 1, maxLength: 3 })
  .map((steps) => canary(...steps.toSorted((a, b) => a.weight - b.weight)));
const anyStrategy = fc.oneof(
  { arbitrary: anyCanary, weight: 4 },
  { arbitrary: fc.boolean().map((auto) => blueGreen(auto)), weight: 1 },
);
const anyRelease = fc.constantFrom('v2', 'v3', 'v1', 'bad').map((version): Action => ({ kind: 'release', version }));
const anyAction = fc.oneof(
  { arbitrary: anyRelease, weight: 3 },
  {
    arbitrary: fc
      .constantFrom(...commands, 'promote', 'abort', 'undo')
      .map((name): Action => ({ kind: 'command', name })),
    weight: 9,
  },
  { arbitrary: anyStrategy.map((strategy): Action => ({ kind: 'strategy', strategy })), weight: 1 },
  { arbitrary: fc.constant<Action>({ kind: 'removeFirstStep' }), weight: 1 },
  { arbitrary: fc.nat(3).map((replicas): Action => ({ kind: 'scale', replicas })), weight: 3 },
  { arbitrary: fc.constantFrom(608, 3600).map((seconds): Action => ({ kind: 'wait', seconds })), weight: 3 },
  { arbitrary: fc.nat(5).map((index): Action => ({ kind: 'losePod', index })), weight: 1 },
);

/**
 * Returns the steps of the rollout strategy and whether each needs a manual promotion. Canary steps are named by
 * weight.
 */
function gatesOf({ strategy }: AppDeployment['spec']): { name: number | string; isManual: boolean }[] {
  if (strategy.blueGreen !== undefined) return [{ name: 'switch', isManual: !strategy.blueGreen.autoPromote }];
  return strategy.canary?.steps.map(({ weight, autoPromote }) => ({ name: weight, isManual: !autoPromote })) ?? [];
}

const restartAt = ({ metadata }: AppDeployment) => metadata.annotations?.[RESTART_AT_ANNOTATION];

function hadEffect(name: CommandName, before: AppDeployment, after: AppDeployment): boolean {
  const [was, is] = [before.status?.lastRollout, after.status?.lastRollout];
  if (name === 'pause' || name === 'resume') return after.spec.paused === (name === 'pause');
  if (name === 'restart' && restartAt(after) !== restartAt(before)) return true;
  if (name === 'undo' || name === 'restart') return revisionOf(after.spec) !== revisionOf(before.spec);
  if (name === 'abort') return was?.aborted === undefined && is?.aborted !== undefined;
  if (name === 'retry') return was?.aborted !== undefined && is?.aborted === undefined;
  return (is?.stepsDone ?? 0) > (was?.stepsDone ?? 0);
}

function performCommand(cluster: SimulatedCluster, model: Model, name: CommandName): void {
  const before = cluster.app;
  const error = runCommand(cluster, name);
  const message = `the exit code of ${name} matches its effect (${error})`;
  expect(error === undefined, message).toBe(hadEffect(name, before, cluster.app));
  if (error !== undefined) return;
  followRollout(cluster, model);
  const gate = gatesOf(before.spec)[before.status?.lastRollout?.stepsDone ?? 0];
  if (name === 'promote' && gate !== undefined) model.promoted.push(gate.name);
  if (name === 'promote-all' || name === 'undo') model.isApproved = true;
  if (name === 'retry') model.aborted.delete(before.status?.currentRevision ?? '');
}

function perform(cluster: SimulatedCluster, model: Model, action: Action): void {
  const { version, strategy } = cluster.app.spec;
  const steps = strategy.canary?.steps ?? [];
  if (action.kind === 'command') performCommand(cluster, model, action.name);
  if (action.kind === 'release' && action.version !== version) {
    release(cluster, action.version);
    model.aborted.delete(revisionOf(cluster.app.spec));
  }
  if (action.kind === 'strategy') cluster.edit({ strategy: action.strategy });
  if (action.kind === 'removeFirstStep' && steps.length > 1) cluster.edit({ strategy: canary(...steps.slice(1)) });
  if (action.kind === 'scale') cluster.edit({ replicas: action.replicas });
  if (action.kind === 'wait') cluster.tick(action.seconds);
  if (action.kind === 'losePod') cluster.pods.delete(cluster.live().at(-1 - action.index)?.metadata.name ?? '');
}

/** Discards the user's approvals when another rollout starts. */
function followRollout({ app: { status } }: SimulatedCluster, model: Model): void {
  const rollout = `${status?.currentRevision} ${status?.lastRollout?.startTime}`;
  if (rollout !== model.rollout) Object.assign(model, { rollout, promoted: [], isApproved: false });
}

/** Checks the invariants that hold after every reconcile. */
function checkStatus(cluster: SimulatedCluster, model: Model): void {
  const { spec, status } = cluster.app;
  const { to, aborted } = status?.lastRollout ?? {};
  const reason = condition(cluster, 'Progressing')?.reason;
  followRollout(cluster, model);
  if (to !== 'bad')
    expect([reason, aborted?.reason], 'waiting is not a stall').not.toContain('ProgressDeadlineExceeded');
  const hasOpenGate = gatesOf(spec).some(({ name, isManual }) => isManual && !model.promoted.includes(name));
  if (!spec.paused && (!hasOpenGate || spec.version === model.stable.version)) model.isApproved = true;
  if (spec.replicas === 0) {
    expect(status?.stableRevision, 'no revision becomes stable without pods').toBe(model.stable.hash);
    return;
  }
  if (status?.version !== undefined) expect(status.version, 'status.version serves').not.toBe('bad');
  if (reason !== 'RolloutComplete') return;
  expect(model.isApproved, 'no gate is skipped').toBe(true);
  expect(serving(cluster), 'a complete rollout serves').toEqual({ [spec.version]: spec.replicas });
  model.stable = { hash: revisionOf(spec), version: spec.version };
}

/** Checks the invariants that hold once all pods have started or drained. */
function checkPods(cluster: SimulatedCluster, model: Model): void {
  const { currentRevision = '', lastRollout } = cluster.app.status ?? {};
  if (lastRollout?.aborted !== undefined) model.aborted.add(currentRevision);
  const revisions = cluster.live().map(revisionOfPod);
  expect(
    revisions.filter((hash) => model.aborted.has(hash)),
    'no aborted version returns',
  ).toEqual([]);
  if (!model.isApproved && cluster.app.spec.replicas > 0)
    expect(revisions, 'the stable revision serves behind a gate').toContain(model.stable.hash);
}

test('any sequence of user actions does what the user meant', () => {
  const actions = fc.array(anyAction, { minLength: 4, maxLength: 12, size: 'max' });
  fc.assert(
    fc.property(anyStrategy, anyRelease, actions, (strategy, first, rest) => {
      const cluster = running({ replicas: 2, image: 'shop:v1', strategy });
      const stable = { hash: revisionOf(cluster.app.spec), version: 'v1' };
      const model: Model = { stable, aborted: new Set(), rollout: '', promoted: [], isApproved: true };
      for (const action of [first, ...rest]) {
        perform(cluster, model, action);
        // Reconcile before the pods start, because a real operator also runs while new pods are not ready yet.
        for (let round = 0; round < 2; round++) {
          cluster.reconcile();
          checkStatus(cluster, model);
          cluster.replicaSetController();
        }
        settle(cluster, () => checkStatus(cluster, model));
        checkPods(cluster, model);
      }
    }),
    { numRuns: cases(60) },
  );
});
