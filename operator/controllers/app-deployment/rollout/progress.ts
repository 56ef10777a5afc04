import { drainStartMs } from '@sluice/drain';
import { type Pod, type ReplicaSet, rfc3339 } from '@sluice/runtime';
import { isReady } from '../../children/pod-ready.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Retirement } from '../drain/terminating-pods.ts';
import { blockingRun, type GateRun } from '../gates/gate-runs.ts';
import type { Observed } from '../observe.ts';
import { availableAtMs, isAvailable, isHidden as isPodHidden, podState, revisionOfPod } from '../pods.ts';
import type { Revision } from '../revisions/revisions.ts';
import type { Abort, StepInput, StepState } from './current-step.ts';
import { isCrashLooping, podProblemOf, whyUnavailable } from './pod-problems.ts';

/** The state of a rollout, which determines the Progressing condition. */
export type Progress =
  | { readonly kind: 'complete' }
  | { readonly kind: 'draining' }
  /** New pods are starting. Of the `wanted` pods, `ready` are ready and `available` have been ready for long enough. */
  | {
      readonly kind: 'rolling';
      readonly ready: number;
      readonly available: number;
      readonly wanted: number;
      /** Describes the old pod that the step waits for, if there is one. */
      readonly blocker: string | undefined;
    }
  /** All pods of the current step are up, and the step has not ended yet. */
  | { readonly kind: 'step'; readonly text: string }
  | { readonly kind: 'gate'; readonly run: GateRun }
  /** The rollout is being reverted to version `serves`. */
  | { readonly kind: 'aborted'; readonly serves: string | undefined }
  /** The rollout is complete, but pods are missing after a scale-up, a crash or a move to another node. */
  | { readonly kind: 'waiting' }
  | { readonly kind: 'paused' }
  /** The spec is not accepted, so no rollout takes place. */
  | { readonly kind: 'held' }
  /** The API server rejects the creation of pods. */
  | { readonly kind: 'rejected'; readonly why: string }
  | { readonly kind: 'stalled'; readonly why: string };

export interface ProgressInput extends Pick<StepInput, 'current' | 'others' | 'stable' | 'rollout'> {
  readonly all: readonly Revision[];
  readonly retirement: Retirement;
  readonly limits: { readonly desired: number };
  readonly stepState: StepState;
  readonly observed: Observed;
  readonly isAccepted: boolean;
  /** The number of pods that the plan requests for the current revision. */
  readonly planned: number;
  readonly nowMs: number;
}

export function progressOf(input: ProgressInput): Progress {
  const { observed, current, others, retirement, isAccepted, planned, stepState, nowMs } = input;
  const { desired } = input.limits;
  const { app } = observed;
  if (!isAccepted) return { kind: 'held' };
  if (stepState.statusFields.aborted !== undefined)
    return { kind: 'aborted', serves: stepState.rollbackTarget?.version };
  if (app.spec.paused) return { kind: 'paused' };
  const rejection = rejectionOf(current);
  if (rejection !== undefined) return { kind: 'rejected', why: rejection };
  const run = blockingRun(stepState.gateRuns);
  if (run !== undefined) return { kind: 'gate', run };
  const { step } = stepState;
  if (step !== undefined && stepState.waitsFor !== undefined) return { kind: 'step', text: stepText(stepState) };
  const noneOld = others.every(isGone);
  if (isFullyAvailable(current, desired) && noneOld && step === undefined)
    return { kind: retirement.pending === 0 ? 'complete' : 'draining' };
  const isOver = app.status?.lastRollout?.completionTime !== undefined;
  if (noneOld && isOver && app.status?.currentRevision === current.revision) return { kind: 'waiting' };
  const isHidden = step?.isHidden === true;
  const why = isOver ? undefined : stalledWhy(observed, current, { planned, isHidden, nowMs });
  if (why !== undefined) return { kind: 'stalled', why };
  const { prepared, ready, available } = current;
  const there = isHidden ? { ready: prepared, available: prepared } : { ready, available };
  return { kind: 'rolling', ...there, wanted: step?.pods ?? desired, blocker: blockerOf(input) };
}

/**
 * A step waits until the pods of a superseded revision are gone, and those remain while they stand in for unready pods
 * of the stable revision. Returns the sentences that name such a pod.
 */
function blockerOf({ observed, others, stable, stepState, nowMs }: ProgressInput): string | undefined {
  const superseded = others.find((one) => one !== stable && one.ready > 0 && one.requested > 0);
  if (stepState.step === undefined || stable === undefined || superseded === undefined) return undefined;
  const pod = observed.pods.find((one) => {
    const isLive = podState(one, nowMs, observed.lostNodes) === 'live';
    return isLive && revisionOfPod(one) === stable.revision && !isReady(one);
  });
  if (pod === undefined) return undefined;
  const text = `Waiting for pod ${pod.metadata.name} of the stable version ${stable.version} to become ready and replace a pod of version ${superseded.version}. If it stays unready, delete it or raise spec.strategy.rolling.maxUnavailable.`;
  return `${text} ${podProblemOf(pod) ?? ''}`.trimEnd();
}

/** Describes the current step, for example `Step 1 of 3 (10% of the pods) is waiting for manual promotion`. */
function stepText({ step, statusFields: { steps, stepsDone = 0 }, waitsFor }: StepState): string {
  return `Step ${stepsDone + 1} of ${steps} (${step?.title}) ${waitsFor}`;
}

/** Whether the rollback is complete: the stable revision is fully available, and no other pods remain. */
export function isRolledBack({ stepState: { rollbackTarget }, all, limits, retirement }: ProgressInput): boolean {
  if (rollbackTarget === undefined || retirement.pending > 0) return false;
  return isFullyAvailable(rollbackTarget, limits.desired) && all.every((one) => one === rollbackTarget || isGone(one));
}

function isFullyAvailable({ live, available, requested }: Revision, desired: number): boolean {
  return [live, available, requested].every((count) => count === desired);
}

function isGone({ requested, live }: Revision): boolean {
  return requested === 0 && live === 0;
}

interface ExpectedPods {
  /** The number of pods that the revision should have. */
  readonly planned: number;
  /**
   * Whether a readiness gate keeps traffic from the pods. If so, they count as ready as soon as their containers are.
   */
  readonly isHidden: boolean;
  readonly nowMs: number;
}

function stalledWhy(
  observed: Observed,
  current: Revision,
  { planned, isHidden, nowMs }: ExpectedPods,
): string | undefined {
  const there = isHidden ? current.prepared : current.available;
  const isLate = there < Math.min(planned, current.requested) && nowMs >= stallAtMs(observed, current, nowMs);
  const isKnown = observed.app.status?.currentRevision === current.revision;
  return isKnown && isLate ? stallReason(observed, current, nowMs) : undefined;
}

/** Returns why a rollout has failed: a crash loop or an exceeded progress deadline. Undefined if it has not. */
export function rolloutFailure(observed: Observed, current: Revision, pace: ExpectedPods): Abort | undefined {
  const own = observed.pods.filter((pod) => revisionOfPod(pod) === current.revision);
  const threshold = observed.app.spec.rollback?.restartThreshold;
  const crashing = own.find(
    (pod) => podState(pod, pace.nowMs, observed.lostNodes) === 'live' && isCrashLooping(pod, threshold),
  );
  if (crashing !== undefined) return { reason: 'PodsCrash', message: truncateMessage(`${podProblemOf(crashing)}`) };
  const message = stalledWhy(observed, current, pace);
  return message === undefined ? undefined : { reason: 'ProgressDeadlineExceeded', message };
}

/** Returns why a revision's pods cannot be created, such as a quota, a LimitRange or an admission webhook. */
function rejectionOf({ replicaSet, version, requested, live }: Revision): string | undefined {
  const message = replicaSet === undefined || live >= requested ? undefined : failureOf(replicaSet);
  return message === undefined ? undefined : `Pods of version ${version} cannot be created: ${message}`;
}

function failureOf({ status }: ReplicaSet): string | undefined {
  return status?.conditions?.find((one) => one.type === 'ReplicaFailure' && one.status === 'True')?.message;
}

/**
 * Returns the next value of `lastRollout.deadlineStartTime`. The deadline runs only while new pods are missing, and
 * restarts with each step, so that no pause, promotion or drain counts toward it.
 */
export function nextDeadlineStart(input: ProgressInput): string | undefined {
  const { observed, current, rollout, isAccepted, planned, stepState, nowMs } = input;
  const { spec, status } = observed.app;
  const { aborted, stepsDone } = stepState.statusFields;
  if (!isAccepted || spec.paused || aborted !== undefined) return undefined;
  if ((stepState.step?.isHidden === true ? current.prepared : current.available) >= planned) return undefined;
  const isSameStep = rollout === status?.lastRollout && rollout?.stepsDone === stepsDone;
  return (isSameStep ? rollout?.deadlineStartTime : undefined) ?? rfc3339(nowMs);
}

/** Returns when the rollout counts as stalled unless it makes progress, in milliseconds since the epoch. */
export function stallAtMs(observed: Observed, current: Revision, nowMs: number): number {
  return lastProgressMs(observed, current, nowMs) + observed.app.spec.progressDeadlineSeconds * 1000;
}

/**
 * Returns when the rollout last made progress: it began to wait for pods, a new pod came up, or an old pod began to
 * drain.
 */
function lastProgressMs(observed: Observed, current: Revision, nowMs: number): number {
  const { app, pods } = observed;
  const times = pods.map((pod) => {
    if (revisionOfPod(pod) !== current.revision) return drainStartMs(pod);
    if (isPodHidden(pod)) return containersReadyMs(pod);
    return isAvailable(pod, app.spec, nowMs) ? availableAtMs(pod, app.spec) : undefined;
  });
  const startMs = Date.parse(app.status?.lastRollout?.deadlineStartTime ?? '') || nowMs;
  return Math.max(startMs, ...times.filter((time) => time !== undefined));
}

function containersReadyMs({ status }: Pod): number | undefined {
  const condition = status?.conditions?.find((one) => one.type === 'ContainersReady' && one.status === 'True');
  return Date.parse(condition?.lastTransitionTime ?? '') || undefined;
}

function stallReason({ app, pods, lostNodes }: Observed, current: Revision, nowMs: number): string {
  const { progressDeadlineSeconds } = app.spec;
  const start = `No progress for ${progressDeadlineSeconds} s: ${current.available} of ${current.live} pods of version ${current.version} are available.`;
  const missing = pods.filter((pod) => {
    const isNew = revisionOfPod(pod) === current.revision && podState(pod, nowMs, lostNodes) === 'live';
    return isNew && !isAvailable(pod, app.spec, nowMs);
  });
  const pod = missing.find((one) => !isReady(one)) ?? missing[0];
  const why = pod === undefined ? undefined : whyUnavailable(pod);
  return why === undefined ? start : truncateMessage(`${start} ${why}`);
}

/** Returns the next time at which a ready pod becomes available, in milliseconds since the epoch. */
export function nextAvailableMs({ app, pods, lostNodes }: Observed, nowMs: number): number | undefined {
  const moments = pods
    .filter((pod) => podState(pod, nowMs, lostNodes) === 'live')
    .map((pod) => availableAtMs(pod, app.spec))
    .filter((atMs) => atMs !== undefined && atMs > nowMs);
  return moments.length === 0 ? undefined : Math.min(...moments.filter((atMs) => atMs !== undefined));
}
