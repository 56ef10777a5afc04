import type { AppDeploymentStatus } from '@sluice/api';
import { HorizontalPodAutoscaler, type PlannedApply, type Pod, ReplicaSet } from '@sluice/runtime';
import { exposureRequeueMs } from '../children/exposure.ts';
import type { Rejection } from '../framework/acceptance.ts';
import { isOrphaning } from '../framework/orphaning.ts';
import type { KindPlan } from '../framework/reconcile-kind.ts';
import { emptyPlan } from '../framework/reconcile-kind.ts';
import { idleStateOf } from './activity.ts';
import { assess, type Model } from './assess.ts';
import { configDelays, configStatusFields } from './config/config-status.ts';
import { obsoleteReloadTarget } from './config/reloader.ts';
import { obsoleteSnapshots } from './config/snapshots.ts';
import { heldDrainText } from './drain/held-drain.ts';
import { drainLimited } from './drain/mesh-proxy.ts';
import { type ReleasePort, releasedPorts } from './drain/released-ports.ts';
import { type ShortenDrains, shortenedDrains } from './drain/shortened-drains.ts';
import type { ProlongDrains } from './drain/stand-ins.ts';
import type { Retirement } from './drain/terminating-pods.ts';
import { ignoredActionEvents, ignoredSigtermEvents, rolloutEvents } from './events.ts';
import { gatePodUpdates } from './gates/gate-pods.ts';
import { phaseOf } from './gates/gate-runs.ts';
import { gateEvents, gateStatusFields, obsoleteJobs } from './gates/plan-gates.ts';
import type { Observed } from './observe.ts';
import { availableAtMs, isHidden, isLive, type PatchPod } from './pods.ts';
import { wantedChildren } from './resources/desired.ts';
import { deletion, ownPods, surplusChildren } from './resources/obsolete.ts';
import { portsKnownMs } from './resources/services.ts';
import { unsupportedRevisionStatus } from './revisions/unsupported-revision.ts';
import { type Allocation, allocate } from './rollout/allocation.ts';
import { outdatedPodMarks, podsToRestart } from './rollout/pod-restart.ts';
import { isRolledBack, nextDeadlineStart, type Progress, progressOf } from './rollout/progress.ts';
import { stallAtMs } from './rollout/progress-deadline.ts';
import { restoringUntilMs, withRecoveredAbort } from './rollout/rollback.ts';
import { updatedRollout } from './rollout/rollout-status.ts';
import { hidesNewPods, isHeld, targetOf, undoTargetOf } from './rollout/state.ts';
import { statusOf } from './status.ts';
import { isSwapping } from './traffic/service-ports.ts';

/**
 * Removes the finalizer from terminated pods, after a status that includes their connection counts has been written.
 */
export interface ReleasePods {
  readonly kind: 'ReleasePods';
  readonly pods: readonly Pod[];
}

/** Sets the readiness gate of pods that were started without traffic, so that they begin to receive it. */
export interface AdmitClients {
  readonly kind: 'AdmitClients';
  readonly pods: readonly Pod[];
}

export type AppEffect = ReleasePods | AdmitClients | ShortenDrains | ProlongDrains | ReleasePort | PatchPod;
export type AppPlan = KindPlan<AppDeploymentStatus, AppEffect>;

/** The interval at which live connection counts are polled while pods drain. */
export const POLL_MS = 2000;

/**
 * Computes the plan for one AppDeployment, without side effects. `rejection` is set when the reconcile plans a second
 * time, and is the reason why its first plan could not be applied, such as a template that the API server rejected or a
 * name conflict.
 */
export function plan(given: Observed, nowMs: number, rejection?: Rejection): AppPlan {
  const observed = withRecoveredAbort(given, nowMs);
  const { app } = observed;
  // With `--cascade=orphan`, the app is deleted at once and its children keep serving. Pod finalizers are removed as the
  // pods terminate.
  if (isOrphaning(app)) return { ...emptyPlan, finalizer: false };
  const unsupported = unsupportedRevisionStatus(observed, nowMs);
  if (unsupported !== undefined) return { ...emptyPlan, status: unsupported, finalizer: true };
  const model = assess(observed, nowMs, rejection);
  const { state, hash, retirement } = model;
  const allocation = allocate(observed, model, nowMs);
  if (state.kind === 'deleting') return finalize(observed, model, allocation, nowMs);
  const { sizes, measured, lastPods } = allocation;
  const planned = sizes.get(hash) ?? 0;
  const progressInput = { ...model, observed, planned, nowMs };
  const progress = progressOf(progressInput);
  const deadlineStartTime = nextDeadlineStart(progressInput);
  const isOver = progress.kind === 'complete' || isRolledBack(progressInput);
  const statusFields = {
    ...model.position,
    ...gateStatusFields(observed, model, isOver),
    ...(deadlineStartTime !== undefined && { deadlineStartTime }),
  };
  const rollout = updatedRollout(model.rollout, statusFields, isOver, retirement, nowMs);
  const idle = idleStateOf(app, observed.activityResult, nowMs);
  const status = statusOf({
    ...model,
    ...allocation,
    app,
    nowMs,
    rollout,
    currentRevision: currentRevisionOf(observed, model),
    progress,
    drainLimited: drainLimited(observed.pods),
    heldDrain: heldDrainText(observed, model, nowMs),
    idle,
    configFields: configStatusFields(observed, nowMs),
  });
  const children = wantedChildren(observed, model, allocation, nowMs);
  return {
    before: [],
    // After a rejection, update only existing objects, so that the same error does not block the status update.
    apply: rejection === undefined ? children : children.filter((one) => exists(observed, one)),
    delete: [
      ...ownPods(observed, [...retirement.delete, ...podsToRestart(observed, model, sizes, nowMs)]),
      ...surplusChildren(observed, model),
      ...obsoleteJobs(observed, model),
      ...(isHeld(state) ? [] : [...obsoleteSnapshots(observed), ...obsoleteReloadTarget(observed)]),
    ],
    status,
    finalizer: true,
    events: [
      ...rolloutEvents(app.status, status),
      ...gateEvents(app.status, status),
      ...ignoredActionEvents(app, status),
      ...ignoredSigtermEvents(retirement),
    ],
    after: [
      ...released(retirement),
      ...admitted(model),
      ...model.withdrawal.patches,
      ...lastPods.effects,
      ...measured.patches,
      ...shortenedDrains(observed, model),
      ...releasedPorts(observed, model),
      ...gatePodUpdates(observed),
      ...outdatedPodMarks(observed, model, sizes, nowMs),
    ],
    ...nextRequeue(observed, model, allocation, progress, nowMs, [
      idle.recheckMs,
      ...configDelays(observed, status, nowMs),
    ]),
  };
}

/** Returns the revision whose rollout is in effect. A suspended spec changes it only by returning to an earlier one. */
function currentRevisionOf({ app }: Observed, model: Model): string | undefined {
  if (model.rejection === undefined && !app.spec.paused) return model.hash;
  return undoTargetOf(model)?.revision ?? app.status?.currentRevision;
}

/** Returns the effect that admits traffic to the gated pods of the revision that should serve, if the rollout allows it. */
function admitted(model: Model): AdmitClients[] {
  const { state, limits } = model;
  if (state.kind === 'suspended' || hidesNewPods(state)) return [];
  // A rollout has no steps at zero replicas, which does not mean that they have passed.
  if (limits.desired === 0) return [];
  const waiting = targetOf(model).livePods.filter(isHidden);
  return waiting.length === 0 ? [] : [{ kind: 'AdmitClients', pods: waiting }];
}

function exists(observed: Observed, { object: { kind, metadata } }: PlannedApply): boolean {
  const { replicaSets, services, autoscalers, disruptionBudgets, snapshots, route, ingress, reloadTarget } = observed;
  const single = [route, ingress, reloadTarget].filter((one) => one !== undefined);
  const known = [replicaSets, services, autoscalers, disruptionBudgets, snapshots, single];
  return known.flat().some((one) => one.kind === kind && one.metadata.name === metadata.name);
}

function released({ release }: Retirement): ReleasePods[] {
  return release.length === 0 ? [] : [{ kind: 'ReleasePods', pods: release }];
}

function nextRequeue(
  observed: Observed,
  { retirement, current, others, stable, state, exposure }: Model,
  { traffic, lastPods }: Allocation,
  progress: Progress,
  nowMs: number,
  delaysMs: readonly (number | undefined)[] = [],
): { requeueAfterMs?: number } {
  // No watch reports the connection counts of draining pods or the state of a gate's pod.
  const hasRunningGate = progress.kind === 'gate' || observed.jobs.some((job) => phaseOf(job) === 'Running');
  const pollMs = retirement.draining > 0 || hasRunningGate ? POLL_MS : undefined;
  const ports = observed.services.flatMap(({ spec }) => spec?.ports ?? []);
  const stallMs = progress.kind === 'rolling' ? stallAtMs(observed, current, nowMs) : undefined;
  const availableMs = observed.pods.filter(isLive).map((pod) => availableAtMs(pod, observed.app.spec));
  const moments = [
    ...[...delaysMs, pollMs, exposureRequeueMs(exposure)].map((ms) => (ms === undefined ? undefined : nowMs + ms)),
    ...traffic.leaving.map(({ untilMs }) => untilMs),
    restoringUntilMs(others, stable, nowMs),
    stallMs !== undefined && stallMs > nowMs ? stallMs : undefined,
    state.kind === 'stepping' ? state.wakeAtMs : undefined,
    ...lastPods.wakeAtMs,
    ...retirement.overdueAtMs,
    ...availableMs.filter((atMs) => atMs !== undefined && atMs > nowMs),
    isSwapping(ports) ? portsKnownMs(observed.app) : undefined,
  ];
  const nextMs = Math.min(...moments.filter((atMs) => atMs !== undefined));
  return Number.isFinite(nextMs) ? { requeueAfterMs: Math.max(0, nextMs - nowMs) } : {};
}

/** Plans the deletion of the app. Its pods drain first, and its Services remain until then to keep their endpoints. */
function finalize(observed: Observed, model: Model, allocation: Allocation, nowMs: number): AppPlan {
  const { app, pods, replicaSets, autoscalers } = observed;
  const gone = pods.length === 0 && replicaSets.length === 0;
  const { retirement } = model;
  const progress: Progress = { kind: 'draining' };
  const { currentRevision, lastRollout: rollout } = app.status ?? {};
  const status = statusOf({
    ...model,
    ...allocation,
    app,
    nowMs,
    rollout,
    currentRevision,
    progress,
    heldDrain: heldDrainText(observed, model, nowMs),
  });
  return {
    ...emptyPlan,
    delete: [
      ...autoscalers.map((one) => deletion(HorizontalPodAutoscaler, one)),
      ...replicaSets.map((one) => deletion(ReplicaSet, one)),
      ...ownPods(observed, retirement.delete),
    ],
    status: gone ? undefined : status,
    finalizer: !gone,
    events: ignoredSigtermEvents(retirement),
    after: released(retirement),
    ...nextRequeue(observed, model, allocation, progress, nowMs),
  };
}
