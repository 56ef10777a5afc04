/** Moves a rollout through its steps. */

import type { Rollout } from '@sluice/api';
import { rolloutActions } from '@sluice/contract';
import { rfc3339 } from '@sluice/runtime';
import { blockingRun, type GateRun, runsOf } from '../gates/gate-runs.ts';
import type { Observed } from '../observe.ts';
import { isLive, isPrepared, podState, revisionOfPod } from '../pods.ts';
import { isInRollbackWindow } from '../revisions/history.ts';
import { isRestartOf } from '../revisions/restart.ts';
import { podsUp, type Revision } from '../revisions/revisions.ts';
import { isRouted } from '../traffic/observed-route.ts';
import { pendingAction } from './actions.ts';
import { type Analysis, type AnalysisResult, evaluateAnalysis, MEASURE_MS } from './analysis.ts';
import type { RolloutLimits } from './replica-counts.ts';
import type { Standing, StepWait } from './state.ts';
import type { StepPosition } from './step-position.ts';
import { bearableWeight, type Step, smokeTestSteps, stepsOf } from './steps.ts';

export interface StepInput {
  readonly observed: Observed;
  /** The rollout from the status, or the one that starts now. Undefined before the first rollout. */
  readonly rollout: Rollout | undefined;
  readonly current: Revision;
  readonly others: readonly Revision[];
  /** The revision to roll back to. Undefined if there is none, or if the spec describes it. */
  readonly stable: Revision | undefined;
  readonly limits: RolloutLimits;
  readonly hasTakenOver: boolean;
  readonly nowMs: number;
}

/** Returns the steps of the current revision's rollout, including those that it has completed. */
export function stepsFor({ observed, current, stable, hasTakenOver, limits }: StepInput): Step[] {
  const { app } = observed;
  const { desired, maxSurge } = limits;
  if (desired === 0 || isRestartOf(observed, stable) || isInRollbackWindow(app, current.revision)) return [];
  if (stable !== undefined) {
    const steps = stepsOf(app.spec, desired, maxSurge);
    // Once the pods of a replaced revision are gone, no step brings them back.
    return hasTakenOver && stable.requested === 0 ? steps.map((step) => ({ ...step, kept: 0 })) : steps;
  }
  // With no revision to shift traffic from, a new revision only has to pass the gates that precede its traffic.
  const isUntested = current.ready === 0 && !hasTakenOver;
  return isUntested ? smokeTestSteps(app.spec, desired, maxSurge) : [];
}

/** Advances by at most one step unless a user skips them all, so that each step's pods are up before the next starts. */
export function advance(input: StepInput, steps: readonly Step[], { done, since }: StepPosition): Standing {
  if (steps.length === 0) return { state: { kind: 'steady' }, position: {}, gateRuns: [] };
  const action = pendingAction(input.observed.app, input.current.revision);
  if (action === rolloutActions.promoteAll) return atStep(input, steps, steps.length, undefined);
  const now = atStep(input, steps, done, since);
  const gateRuns = gateRunsOf(input, steps[done]);
  const isDone =
    action === rolloutActions.promote || (now.state.kind === 'stepping' && now.state.wait.for === 'nothing');
  if (!isDone || blockingRun(gateRuns) !== undefined) return now;
  const next = atStep(input, steps, done + 1, undefined);
  // The status has yet to record the result of the completed step's last gate.
  return { ...next, gateRuns: [...gateRuns, ...next.gateRuns] };
}

/** Returns the state after `stepsDone` steps. `since` is when the pods of the next one came up, if they have. */
function atStep(input: StepInput, steps: readonly Step[], stepsDone: number, since: string | undefined): Standing {
  const { observed, current, others, stable, nowMs } = input;
  const step = steps[stepsDone];
  const analysis = step && analysisOf(input, step);
  const position = {
    steps: steps.length,
    stepsDone: Math.min(stepsDone, steps.length),
    stepHashes: steps.map(({ hash }) => hash),
    ...(analysis !== undefined && analysis.records.length > 0 && { analysis: analysis.records }),
    ...(since !== undefined && { stepTime: since }),
  };
  if (step === undefined || analysis === undefined) return { state: { kind: 'steady' }, position, gateRuns: [] };

  const oldPods = others.reduce((sum, { requested, live }) => sum + Math.max(requested, live), 0);
  const arePodsUp = podsUp(current, step.isHidden) >= step.pods && oldPods <= step.kept;
  const hasBegun = arePodsUp || since !== undefined || input.hasTakenOver;
  const weight = steps[hasBegun ? stepsDone : stepsDone - 1]?.weight ?? 0;
  const stepping = { kind: 'stepping', step, weight } as const;
  if (!arePodsUp) return { state: { ...stepping, wait: { for: 'pods' } }, position, gateRuns: [] };
  // A stable revision that lacks the pods for its share must still be replaced.
  const isUnattainable = stable !== undefined && 100 - weight > bearableWeight(stable, current, input.limits.desired);
  if (step.weight !== undefined && !isUnattainable && !isRouted(observed, current, weight))
    return { state: { ...stepping, wait: { for: 'route' } }, position, gateRuns: [] };

  const stepTime = since ?? rfc3339(nowMs);
  const untilMs = Date.parse(stepTime) + step.pauseSeconds * 1_000;
  const wait: StepWait = nowMs < untilMs ? { for: 'pause', untilMs } : waitAfterPause(step, analysis.result);
  const pauseEndMs = nowMs < untilMs ? untilMs : undefined;
  const wakeAtMs = step.analysis.length > 0 ? Math.min(nowMs + MEASURE_MS, pauseEndMs ?? Infinity) : pauseEndMs;
  return {
    state: { ...stepping, wait, wakeAtMs },
    position: { ...position, stepTime },
    gateRuns: gateRunsOf(input, step),
  };
}

function waitAfterPause({ autoPromote }: Step, analysis: AnalysisResult): StepWait {
  if (analysis.kind !== 'passed') return { for: 'analysis', why: analysis.why };
  return { for: autoPromote ? 'nothing' : 'promotion' };
}

export function gateRunsOf({ observed, current, rollout, nowMs }: StepInput, step: Step | undefined): GateRun[] {
  if (step === undefined) return [];
  const runs = runsOf(observed, current.revision, rollout, step.gates, step.hash);
  // The Service of hidden pods publishes unready addresses, so a gate would also reach a pod that is starting or exiting.
  const blocker = observed.pods.find((pod) => {
    const state = podState(pod, nowMs, observed.lostNodes);
    return revisionOfPod(pod) === current.revision && (state === 'live' ? !isPrepared(pod) : state !== 'lost');
  });
  if (!step.isHidden || blocker === undefined) return runs;
  const message = `Pod ${blocker.metadata.name} must ${isLive(blocker) ? 'become ready' : 'exit'} first.`;
  return runs.map((run) => (run.phase === 'Pending' && run.blocker === undefined ? { ...run, blocker, message } : run));
}

/** Evaluates the analysis metrics that a step names. */
export function analysisOf({ observed: { app, measured }, rollout, nowMs }: StepInput, step: Step): Analysis {
  const { stepHashes, stepsDone = 0, stepTime, analysis = [] } = rollout ?? {};
  const isStoredStep = stepHashes?.[stepsDone] === step.hash;
  const entries = app.spec.analysis?.filter(({ name }) => step.analysis.includes(name)) ?? [];
  const hasBegun = isStoredStep && stepTime !== undefined;
  return evaluateAnalysis(entries, measured, { records: isStoredStep ? analysis : [], hasBegun, nowMs });
}
