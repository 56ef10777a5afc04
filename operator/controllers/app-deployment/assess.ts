import type { AppDeployment } from '@sluice/api';
import { type Exposure, exposureBefore, exposureOf } from '../children/exposure.ts';
import { isReady } from '../children/pod-ready.ts';
import type { Rejection } from '../framework/acceptance.ts';
import { configRejection } from './config/pin-config.ts';
import { type Retirement, retire } from './drain/terminating-pods.ts';
import { type Withdrawal, withdrawalOf } from './drain/withdrawal.ts';
import { runsBeforePods } from './gates/before-pods.ts';
import { type GateRun, runsOf } from './gates/gate-runs.ts';
import type { Observed } from './observe.ts';
import { podState } from './pods.ts';
import { appPorts, type Shared } from './resources/shared-settings.ts';
import { isInRollbackWindow } from './revisions/history.ts';
import { isRestartOf } from './revisions/restart.ts';
import { revisionFor } from './revisions/revision-hash.ts';
import { acceptedRevision, type Revision, revisionsOf } from './revisions/revisions.ts';
import { successionOf } from './revisions/takeover.ts';
import { recordedSuccessor } from './revisions/takeover-record.ts';
import { pendingAction } from './rollout/actions.ts';
import { evaluateAnalysis } from './rollout/analysis.ts';
import { noStep, type Rollout, type StepInput, type StepState, stepStateOf } from './rollout/current-step.ts';
import { rolloutFailure } from './rollout/progress.ts';
import { type RolloutLimits, resolveLimits } from './rollout/replica-counts.ts';
import { restoringUntilMs, rollbackDespite } from './rollout/rollback.ts';
import { currentRollout, suspendedRollout } from './rollout/rollout-status.ts';
import { isSplit, type Step, smokeTestSteps, stepsOf } from './rollout/steps.ts';
import { analysisRejection, gateRejection, previewRejection, weightRejection } from './rollout/validate-strategy.ts';
import { templateRejection } from './template/pod-template.ts';
import { isRouted, routedUntilMs } from './traffic/observed-route.ts';
import type { AppPort } from './traffic/service-ports.ts';

/** The derived state of an AppDeployment, computed once per plan. `plan` bases its decisions on it. */
export interface Model {
  /** Why the spec cannot be applied. Undefined if it is accepted, or if the app is being deleted. */
  readonly rejection: Rejection | undefined;
  /** Whether the rollout is suspended because the spec is rejected or paused. A rollback still proceeds. */
  readonly isHeld: boolean;
  /** The earlier revision that becomes the current and stable one although the spec is rejected. */
  readonly returnsTo: Revision | undefined;
  /** The hash of the revision that the spec describes. */
  readonly hash: string;
  readonly current: Revision;
  readonly others: readonly Revision[];
  /** All revisions, starting with the current one. */
  readonly all: readonly Revision[];
  /** The revision that an abort returns to. Undefined if there is none, or if it is the one being rolled out. */
  readonly stable: Revision | undefined;
  /** The hash of the stable revision, even if it is the current one or has no ReplicaSet. */
  readonly stableHash: string | undefined;
  /** The revision that took over last, or that a rollback returns to. Clients must not reach an earlier one. */
  readonly incumbent: Revision | undefined;
  /** The revision of the most recently accepted spec. */
  readonly last: Revision | undefined;
  readonly inForce: SpecInForce;
  readonly retirement: Retirement;
  readonly limits: RolloutLimits;
  /** See the function of the same name. */
  readonly restoringUntilMs: number | undefined;
  readonly exposure: Exposure;
  readonly withdrawal: Withdrawal;
  /** Whether a Service that is annotated for adoption keeps its own selector, because too few pods are available. */
  readonly awaitsAdoption: boolean;
  /** The aborted and superseded revisions that still request pods, and the stable one if the steps were skipped. */
  readonly dropped: readonly Revision[];
  /** The time until which a Gateway may still route to `dropped`, in milliseconds since the epoch. */
  readonly routedUntilMs: number | undefined;
  /** The rollout from the status, or the one that starts now. Undefined before the first rollout. */
  readonly rollout: Rollout | undefined;
  /** The runs of the gates that precede the current revision's pods. */
  readonly beforePods: readonly GateRun[];
  /** The progress of the rollout through its steps. */
  readonly stepState: StepState;
}

/** The parts of the accepted spec that apply to objects other than pods. */
interface SpecInForce {
  /** The hash of the revision that the current spec describes. Undefined if an earlier spec is still in effect. */
  readonly hash: string | undefined;
  readonly shared: Shared | undefined;
  readonly ports: readonly AppPort[];
  /** The revision that `ports` belongs to. */
  readonly revision: string | undefined;
}

/**
 * Derives an AppDeployment's `Model` from the observed state, without side effects. `rejection` is set when the
 * reconcile plans a second time, and is the reason why its first plan could not be applied.
 */
export function assess(observed: Observed, nowMs: number, rejection?: Rejection): Model {
  const { app, pods, live, lostNodes } = observed;
  const hash = revisionFor(observed.digests, observed.replicaSets);
  const { current, others } = revisionsOf(observed, hash, nowMs);
  const all = [current, ...others];
  const last = acceptedRevision(all, app.status?.currentRevision ?? recordedSuccessor(app, observed.replicaSets));
  const size = sizeOf(observed, all, last, nowMs);
  const isDeleting = app.metadata.deletionTimestamp !== undefined;
  const rejected = isDeleting ? undefined : (rejection ?? rejectionOf(observed, hash, size));
  const isPaused = rejected !== undefined || app.spec.paused;
  const returnsTo = rejected && rollbackDespite(rejected, app, hash, all);
  const { stableHash, incumbent } = successionOf(observed, all, hash, isPaused);
  const hasTakenOver = incumbent === hash;
  const rollout = isPaused
    ? suspendedRollout(app, returnsTo, all, nowMs)
    : currentRollout(app, hash, all, { desired: size.desired, hasTakenOver }, nowMs);
  // A suspended spec may describe the stable revision while the rollout of another one is still in effect.
  const isRevertSuspended = isPaused && last !== current;
  const stable = existing(isRevertSuspended ? all : others, stableHash);
  const beforePods = runsBeforePods(observed, all, hash, incumbent, rollout);
  const now = { current, others, stable, rollout, beforePods, isPaused, hasTakenOver, nowMs };
  const stepState = returnsTo ? { ...noStep, rollbackTarget: returnsTo } : currentStepState(observed, now, size);
  const isAborted = stepState.statusFields.aborted !== undefined;
  // A rollback takes precedence over a pause.
  const isHeld = isAborted ? rejected !== undefined || stepState.rollbackTarget === undefined : isPaused;
  const inForce = specInForce(app, hash, last, rejected === undefined);
  const available = all.find(({ revision }) => revision === inForce.revision)?.available ?? 0;
  const limits = limitsOf(size, stepState, stable?.revision, isSplit(app.spec));
  const restoredMs = stepState.rollbackTarget === undefined ? restoringUntilMs(others, stable, nowMs) : undefined;
  const target = stepState.rollbackTarget ?? current;
  const skippedTime = stepState.step === undefined ? stepState.statusFields.stepTime : undefined;
  const kept = skippedTime === undefined ? stable : undefined;
  const dropped = all.filter((one) => one !== target && one !== kept && one.requested > 0);
  const droppedTime = stepState.statusFields.aborted?.time ?? skippedTime ?? rollout?.startTime;
  return {
    rejection: rejected,
    isHeld,
    returnsTo,
    hash,
    current,
    others,
    all,
    stable,
    stableHash,
    incumbent: stepState.rollbackTarget ?? existing(all, incumbent),
    last,
    inForce,
    awaitsAdoption: observed.serviceToAdopt !== undefined && available < Math.max(1, size.desired),
    retirement: retire({ pods, revisions: app.status?.revisions ?? [], live, lostNodes, nowMs }),
    limits:
      restoredMs === undefined
        ? limits
        : { ...limits, kept: Math.max(limits.kept ?? 0, Math.min(size.desired, stable?.requested ?? 0)) },
    restoringUntilMs: restoredMs,
    exposure: isHeld ? exposureBefore(app) : exposureOf({ ...observed, primary: app, nowMs }),
    withdrawal: withdrawalOf(observed, nowMs),
    dropped,
    routedUntilMs: droppedTime === undefined ? undefined : routedUntilMs(observed, dropped, droppedTime),
    rollout,
    beforePods,
    stepState,
  };
}

function existing(revisions: readonly Revision[], hash: string | undefined): Revision | undefined {
  return revisions.find(({ revision, replicaSet }) => revision === hash && replicaSet !== undefined);
}

function currentStepState(
  observed: Observed,
  now: Pick<
    StepInput,
    'current' | 'others' | 'stable' | 'rollout' | 'beforePods' | 'isPaused' | 'hasTakenOver' | 'nowMs'
  >,
  size: RolloutLimits,
): StepState {
  const { app, measured } = observed;
  const { spec } = app;
  const { current, nowMs } = now;
  const inSteps = spec.strategy.type !== 'Rolling';
  return stepStateOf({
    ...now,
    steps: stepsFor(observed, now, size),
    desired: size.desired,
    gateRunsOf: ({ gates, hash }) => runsOf(observed, current.revision, now.rollout, gates, hash),
    action: pendingAction(app, current.revision),
    failureIn: (step) => {
      const planned = step?.pods ?? size.desired;
      return rolloutFailure(observed, current, { planned, isHidden: step?.isHidden === true, nowMs });
    },
    isRouted: (weight) => {
      // A stable revision without a ready pod cannot take its share, which must not keep it from being replaced.
      const isUnattainable = weight < 100 && now.stable?.ready === 0;
      return isUnattainable || isRouted(observed, current, weight);
    },
    analysisOf: (step) => {
      const { stepHashes, stepsDone = 0, stepTime, analysis = [] } = now.rollout ?? {};
      const isStoredStep = stepHashes?.[stepsDone] === step.hash;
      const entries = spec.analysis?.filter(({ name }) => step.analysis.includes(name)) ?? [];
      const hasBegun = isStoredStep && stepTime !== undefined;
      return evaluateAnalysis(entries, measured, { records: isStoredStep ? analysis : [], hasBegun, nowMs });
    },
    rollback: spec.rollback ?? { automatic: inSteps || spec.upgrade === 'Fleet', onFailedAnalysis: 'Rollback' },
  });
}

function stepsFor(
  observed: Observed,
  { current, stable, hasTakenOver }: Pick<StepInput, 'current' | 'stable' | 'hasTakenOver'>,
  { desired, maxSurge }: RolloutLimits,
): Step[] {
  const { app } = observed;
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

function rejectionOf(observed: Observed, hash: string, size: RolloutLimits): Rejection | undefined {
  const { app } = observed;
  const message = templateRejection(app.metadata.name, app.spec);
  if (message !== undefined) return { reason: 'UnsupportedTemplate', message: `${message}.` };
  if (app.spec.expose !== undefined && app.spec.ports.length === 0) {
    return {
      reason: 'PortRequired',
      message: 'spec.expose needs a port. Add one to spec.ports, or remove spec.expose.',
    };
  }
  // An autoscaler that scales down to one pod between rollouts must not invalidate the spec.
  const isAutoscaledAtRest = app.spec.autoscaling !== undefined && hash === (app.status?.stableRevision ?? hash);
  const invalid =
    analysisRejection(app.spec) ??
    gateRejection(app.spec) ??
    previewRejection(app) ??
    (isAutoscaledAtRest ? undefined : weightRejection(app.spec, size));
  return (
    configRejection(app, observed.config) ??
    (invalid === undefined ? undefined : { reason: 'InvalidStrategy', message: invalid })
  );
}

function specInForce(app: AppDeployment, hash: string, last: Revision | undefined, isAccepted: boolean): SpecInForce {
  // A spec that was paused after its rollout started has already been accepted, so its non-pod settings apply.
  const inForce = isAccepted && (!app.spec.paused || app.status?.currentRevision === hash);
  const ports = inForce ? appPorts(app.spec.ports) : (last?.ports ?? []);
  if (inForce) return { hash, shared: app.spec, ports, revision: hash };
  return { hash: undefined, shared: last?.shared, ports, revision: last?.revision };
}

/** Returns the desired number of pods. As with a HorizontalPodAutoscaler, zero stops even an autoscaled app. */
function desiredReplicas({ replicas, autoscaling }: AppDeployment['spec'], last: Shared | undefined): number {
  // Users who enable autoscaling omit `replicas`, so it has its default value until the autoscaler writes it.
  const least = Math.max(autoscaling?.minReplicas ?? 0, last?.autoscaling?.minReplicas ?? 0);
  return replicas === 0 || autoscaling === undefined ? replicas : Math.max(replicas, least);
}

/** Computes the rollout limits that apply in every step. */
function sizeOf(
  { app, pods, lostNodes }: Observed,
  revisions: readonly Revision[],
  last: Revision | undefined,
  nowMs: number,
): RolloutLimits {
  const { strategy, drain } = app.spec;
  const desired = desiredReplicas(app.spec, last?.shared);
  // An unready pod serves no clients, so it does not count toward `maxDraining`, before or after its deletion.
  const draining = pods.filter((pod) => podState(pod, nowMs, lostNodes) === 'draining' && isReady(pod)).length;
  const leaving = revisions.reduce((sum, { ready, requested }) => sum + Math.max(0, ready - requested), 0);
  return {
    desired,
    ...resolveLimits(desired, strategy.rolling),
    mayDrain: drain.maxDraining - draining - leaving,
  };
}

/** Adjusts the rollout limits for the current step, whose pod counts may exceed `maxSurge`. */
function limitsOf(
  size: RolloutLimits,
  { step, rollbackTarget }: StepState,
  stable: string | undefined,
  isSplitByGateway: boolean,
): RolloutLimits {
  if (rollbackTarget !== undefined && isSplitByGateway) {
    // The steps have run both revisions at full size, so there is room to start all stable pods at once. The aborted
    // revision keeps a pod until one of them is available.
    const maxUnavailable = Math.min(size.maxUnavailable, Math.max(0, size.desired - 1));
    return { ...size, maxSurge: Math.max(size.maxSurge, size.desired), maxUnavailable, stable };
  }
  if (rollbackTarget !== undefined || step === undefined) return { ...size, stable };
  const { pods, kept } = step;
  return { ...size, maxSurge: Math.max(size.maxSurge, pods + kept - size.desired), pods, kept, stable };
}
