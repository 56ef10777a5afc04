import type { AppDeployment, AppDeploymentStatus } from '@sluice/api';
import { ROLLOUT_ACTION_ANNOTATION, rolloutActions } from '@sluice/contract';
import { rfc3339 } from '@sluice/runtime';
import { blockingRun, failureText, type GateRun } from '../gates/gate-runs.ts';
import type { Revision } from '../revisions/revisions.ts';
import type { RolloutAction } from './actions.ts';
import { type Analysis, type AnalysisResult, MEASURE_MS } from './analysis.ts';
import { stepPosition } from './step-position.ts';
import type { Step } from './steps.ts';

export type Rollout = NonNullable<AppDeploymentStatus['lastRollout']>;
type Rollback = NonNullable<AppDeployment['spec']['rollback']>;
export type Abort = Omit<NonNullable<Rollout['aborted']>, 'time'>;

/** The current position of a stepped rollout, and the inputs that can advance or abort it. */
export interface StepInput {
  /** The rollout from the status, or the one that starts now. Undefined before the first rollout. */
  readonly rollout: Rollout | undefined;
  readonly current: Revision;
  readonly others: readonly Revision[];
  /** The revision to roll back to. Undefined if there is none, or if the spec describes it. */
  readonly stable: Revision | undefined;
  readonly steps: readonly Step[];
  readonly action: RolloutAction | undefined;
  /** Returns why the new pods have failed in `step` (undefined for no step), or undefined if they have not. */
  readonly failureIn: (step: Step | undefined) => Abort | undefined;
  /** Whether the Gateway already routes this percentage of requests to the new revision. */
  readonly isRouted: (weight: number) => boolean;
  /** Evaluates the analysis metrics that a step names. */
  readonly analysisOf: (step: Step) => Analysis;
  /** The runs of the gates that precede the revision's pods, and the number of pods that serve meanwhile. */
  readonly beforePods: readonly GateRun[];
  readonly desired: number;
  readonly gateRunsOf: (step: Step) => readonly GateRun[];
  readonly rollback: Rollback;
  /** Whether the rollout is paused. While it is, only an abort changes its state. */
  readonly isPaused: boolean;
  readonly hasTakenOver: boolean;
  readonly nowMs: number;
}

export interface StepState {
  /** The current step. Undefined if no step limits the number of new pods. */
  readonly step: Step | undefined;
  /** The percentage of Gateway requests that the new revision should receive now, if it has a ready pod. */
  readonly weight?: number;
  /** The revision to roll back to. Undefined if there is no rollback, or if that revision no longer exists. */
  readonly rollbackTarget: Revision | undefined;
  /** The fields to report in `status.lastRollout`. */
  readonly statusFields: Pick<Rollout, 'steps' | 'stepsDone' | 'stepHashes' | 'stepTime' | 'analysis' | 'aborted'>;
  /** The end of the step's status message, such as `is paused until …`. Undefined until the step's pods are up. */
  readonly waitsFor: string | undefined;
  /** The runs of the gates that are due now. */
  readonly gateRuns: readonly GateRun[];
  /** When the step may end automatically, in milliseconds since the epoch. */
  readonly wakeAtMs: number | undefined;
}

export const noStep: StepState = {
  step: undefined,
  rollbackTarget: undefined,
  statusFields: {},
  waitsFor: undefined,
  gateRuns: [],
  wakeAtMs: undefined,
};

/**
 * Computes the rollout's current step, without side effects. It advances automatically by at most one step, so that each
 * step's pods are up before the next step starts.
 */
export function stepStateOf(input: StepInput): StepState {
  const { beforePods, desired } = input;
  const state = positionOf(input);
  if (state.statusFields.aborted !== undefined || blockingRun(beforePods) === undefined) return state;
  const step = { ...heldStep, kept: desired, isHidden: state.step?.isHidden === true };
  return { ...noStep, step, statusFields: state.statusFields, gateRuns: beforePods };
}

/** The step in effect while the revision awaits a gate that precedes its pods. */
const heldStep = {
  hash: '',
  pods: 0,
  takesOver: false,
  pauseSeconds: 0,
  autoPromote: false,
  analysis: [],
  gates: [],
  title: '',
};

function positionOf(input: StepInput): StepState {
  const { rollout, stable, steps, action, nowMs } = input;
  if (rollout === undefined) return noStep;
  if (rollout.aborted !== undefined) return abortedState(rollout, stable, rollout.aborted);
  if (rollout.completionTime !== undefined) return noStep;
  // The steps of a paused or rejected spec are not in effect, so the stored position is kept until they are.
  const frozen = input.isPaused && { statusFields: storedPosition(rollout) };
  const { done, since } = stepPosition(rollout, steps, input.hasTakenOver);
  const step = steps[done];
  const gateRuns = step === undefined ? [] : input.gateRunsOf(step);
  const abort = abortOf(input, step, gateRuns);
  if (abort !== undefined)
    return {
      ...abortedState(rollout, stable, { time: rfc3339(nowMs), ...abort }),
      gateRuns: gateRuns.filter(({ phase }) => phase !== 'Pending'),
    };
  if (steps.length === 0) return { ...noStep, ...frozen };
  if (input.isPaused) return { ...atStep(input, done, since), ...frozen };
  if (action === rolloutActions.promoteAll) {
    // The step that takes the old pods off the route is skipped too, so the time to keep them counts from now.
    const hasWeights = steps.some(({ weight }) => weight !== undefined);
    return atStep(input, steps.length, hasWeights ? rfc3339(nowMs) : undefined);
  }
  const now = atStep(input, done, since);
  const isDone = action === rolloutActions.promote || (now.step !== undefined && now.waitsFor === '');
  if (!isDone || blockingRun(gateRuns) !== undefined) return now;
  const next = atStep(input, done + 1, undefined);
  // The status has yet to record the result of the completed step's last gate.
  return { ...next, gateRuns: [...gateRuns, ...next.gateRuns] };
}

function storedPosition({ steps, stepsDone, stepHashes, stepTime }: Rollout): StepState['statusFields'] {
  return {
    ...(steps !== undefined && { steps }),
    ...(stepsDone !== undefined && { stepsDone }),
    ...(stepHashes !== undefined && { stepHashes }),
    ...(stepTime !== undefined && { stepTime }),
  };
}

const requestedAbort: Abort = {
  reason: 'Requested',
  message: `Abort requested through the ${ROLLOUT_ACTION_ANNOTATION} annotation.`,
};

/** A failed gate aborts a rollout regardless of the rollback policy, and even if there is no revision to return to. */
function abortOf(input: StepInput, step: Step | undefined, gateRuns: readonly GateRun[]): Abort | undefined {
  const { action, stable, isPaused, beforePods } = input;
  if (action === rolloutActions.abort && stable !== undefined) return requestedAbort;
  if (isPaused) return undefined;
  const run = blockingRun([...beforePods, ...gateRuns]);
  if (run?.phase === 'Failed') return { reason: 'GateFailed', message: failureText(run) };
  return stable === undefined ? undefined : automaticAbort(input, step);
}

function automaticAbort({ failureIn, rollback, analysisOf }: StepInput, step: Step | undefined): Abort | undefined {
  const failure = rollback.automatic ? failureIn(step) : undefined;
  if (failure !== undefined) return failure;
  const analysis = step === undefined ? undefined : analysisOf(step).result;
  if (analysis?.kind !== 'failed' || rollback.onFailedAnalysis !== 'Rollback') return undefined;
  return { reason: 'AnalysisFailed', message: analysis.detail };
}

type Aborted = NonNullable<Rollout['aborted']>;

function abortedState(rollout: Rollout, rollbackTarget: Revision | undefined, aborted: Aborted): StepState {
  const { stepHashes, stepTime, ...counts } = storedPosition(rollout);
  return { ...noStep, rollbackTarget, statusFields: { ...counts, aborted } };
}

/** Describes what a step still waits for after its pause has elapsed. Returns '' if it can advance. */
function remainingWait({ autoPromote }: Step, analysis: AnalysisResult): string {
  if (analysis.kind !== 'passed') return `is waiting because ${analysis.why}`;
  return autoPromote ? '' : 'is waiting for manual promotion';
}

/**
 * Returns the rollout's state after it has completed `stepsDone` steps. `waitsFor` in the result is '' if the rollout
 * can advance to the next step.
 */
function atStep(input: StepInput, stepsDone: number, since: string | undefined): StepState {
  const { steps, current, others, nowMs } = input;
  const step = steps[stepsDone];
  const position = {
    steps: steps.length,
    stepsDone: Math.min(stepsDone, steps.length),
    stepHashes: steps.map(({ hash }) => hash),
  };
  if (step === undefined)
    return { ...noStep, statusFields: { ...position, ...(since !== undefined && { stepTime: since }) } };
  const analysis = input.analysisOf(step);
  const statusFields = { ...position, ...(analysis.records.length > 0 && { analysis: analysis.records }) };
  const podsUp = step.isHidden ? current.prepared : current.available;
  const old = others.reduce((sum, { requested, live }) => sum + Math.max(requested, live), 0);
  const arePodsUp = podsUp >= step.pods && old <= step.kept;
  const hasBegun = arePodsUp || since !== undefined || input.hasTakenOver;
  const weight = steps[hasBegun ? stepsDone : stepsDone - 1]?.weight ?? 0;
  const starting = {
    ...noStep,
    step,
    weight,
    statusFields: { ...statusFields, ...(since !== undefined && { stepTime: since }) },
  };
  if (!arePodsUp) return starting;
  if (step.weight !== undefined && !input.isRouted(step.weight))
    return { ...starting, waitsFor: 'is waiting for the Gateway to accept the route' };
  const stepTime = since ?? rfc3339(nowMs);
  const endsAtMs = Date.parse(stepTime) + step.pauseSeconds * 1_000;
  const promotion = step.autoPromote ? '' : ', and then waits for manual promotion';
  const moments = [...(nowMs < endsAtMs ? [endsAtMs] : []), ...(step.analysis.length > 0 ? [nowMs + MEASURE_MS] : [])];
  return {
    step,
    weight,
    rollbackTarget: undefined,
    gateRuns: input.gateRunsOf(step),
    statusFields: { ...statusFields, stepTime },
    waitsFor:
      nowMs < endsAtMs ? `is paused until ${rfc3339(endsAtMs)}${promotion}` : remainingWait(step, analysis.result),
    wakeAtMs: moments.length === 0 ? undefined : Math.min(...moments),
  };
}
