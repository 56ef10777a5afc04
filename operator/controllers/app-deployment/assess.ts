import type { AppDeployment, Rollout } from '@sluice/api';
import { type Exposure, exposureBefore, exposureOf } from '../children/exposure.ts';
import { isReady } from '../children/pod-ready.ts';
import type { Rejection } from '../framework/acceptance.ts';
import { type Retirement, retire } from './drain/terminating-pods.ts';
import { type Withdrawal, withdrawalOf } from './drain/withdrawal.ts';
import { runsBeforePods } from './gates/before-pods.ts';
import type { GateRun } from './gates/gate-runs.ts';
import type { Observed } from './observe.ts';
import { podState } from './pods.ts';
import { appPorts, type Shared } from './resources/shared-settings.ts';
import { revisionFor } from './revisions/revision-hash.ts';
import { acceptedRevision, type Revision, revisionsOf } from './revisions/revisions.ts';
import { successionOf, successorOf } from './revisions/takeover.ts';
import { stateOf } from './rollout/next-state.ts';
import { type RolloutLimits, resolveLimits } from './rollout/replica-counts.ts';
import { rollbackDespite } from './rollout/rollback.ts';
import { currentRollout, suspendedRollout } from './rollout/rollout-status.ts';
import { isHeld, type RolloutState, rollbackTargetOf, type Standing, stepOf } from './rollout/state.ts';
import { rejectionOf } from './rollout/validate-strategy.ts';
import type { AppPort } from './traffic/service-ports.ts';

/** The state of an AppDeployment's rollout and the facts around it, computed once per plan. */
export interface Model extends Standing {
  /** Why the spec cannot be applied. Undefined if it is accepted, or if the app is being deleted. */
  readonly rejection: Rejection | undefined;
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
  readonly exposure: Exposure;
  readonly withdrawal: Withdrawal;
  /** Whether a Service that is annotated for adoption keeps its own selector, because too few pods are available. */
  readonly awaitsAdoption: boolean;
  /** The rollout from the status, or the one that starts now. Undefined before the first rollout. */
  readonly rollout: Rollout | undefined;
  /** The runs of the gates that precede the current revision's pods. */
  readonly beforePods: readonly GateRun[];
}

/** The parts of the accepted spec that apply to objects other than pods. */
interface SpecInForce {
  /** Whether the current spec is in effect, and not an earlier one. */
  readonly isCurrent: boolean;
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
  const last = acceptedRevision(all, app.status?.currentRevision ?? successorOf(observed, all));
  const limits = limitsOf(observed, all, last, nowMs);
  const isDeleting = app.metadata.deletionTimestamp !== undefined;
  const rejected = isDeleting ? undefined : (rejection ?? rejectionOf(observed, hash, limits));
  const isSpecRejected = rejected !== undefined;
  const isSuspended = isSpecRejected || app.spec.paused;
  const returnsTo = isSpecRejected ? rollbackDespite(observed, hash, all) : undefined;

  const { stableHash, incumbent } = successionOf(observed, all, hash, isSuspended);
  const hasTakenOver = incumbent === hash;
  const rollout = isSuspended
    ? suspendedRollout(app, returnsTo, all, nowMs)
    : currentRollout(app, hash, all, { desired: limits.desired, hasTakenOver }, nowMs);
  // A suspended spec may describe the stable revision while the rollout of another one is still in effect.
  const stable = existing(isSuspended && last !== current ? all : others, stableHash);
  const beforePods = runsBeforePods(observed, all, hash, incumbent, rollout);
  const facts = { current, others, stable, rollout, beforePods, limits };
  const standing = stateOf({ ...facts, observed, isSuspended, isSpecRejected, returnsTo, hasTakenOver, nowMs });

  const { state } = standing;
  const inForce = specInForce(app, hash, last, !isSpecRejected);
  const available = all.find(({ revision }) => revision === inForce.revision)?.available ?? 0;
  return {
    ...facts,
    ...standing,
    rejection: rejected,
    hash,
    all,
    stableHash,
    incumbent: rollbackTargetOf(state) ?? existing(all, incumbent),
    last,
    inForce,
    awaitsAdoption: observed.serviceToAdopt !== undefined && available < Math.max(1, limits.desired),
    retirement: retire({ pods, revisions: app.status?.revisions ?? [], live, lostNodes, nowMs }),
    limits: withStepSurge(limits, state),
    exposure: isHeld(state) ? exposureBefore(app) : exposureOf({ ...observed, primary: app, nowMs }),
    withdrawal: withdrawalOf(observed, all, nowMs),
  };
}

function existing(revisions: readonly Revision[], hash: string | undefined): Revision | undefined {
  return revisions.find(({ revision, replicaSet }) => revision === hash && replicaSet !== undefined);
}

function specInForce(app: AppDeployment, hash: string, last: Revision | undefined, isAccepted: boolean): SpecInForce {
  // A spec that was paused after its rollout started has already been accepted, so its non-pod settings apply.
  const isCurrent = isAccepted && (!app.spec.paused || app.status?.currentRevision === hash);
  if (isCurrent) return { isCurrent, shared: app.spec, ports: appPorts(app.spec.ports), revision: hash };
  return { isCurrent, shared: last?.shared, ports: last?.ports ?? [], revision: last?.revision };
}

/** Returns the desired number of pods. As with a HorizontalPodAutoscaler, zero stops even an autoscaled app. */
function desiredReplicas({ replicas, autoscaling }: AppDeployment['spec'], last: Shared | undefined): number {
  // Users who enable autoscaling omit `replicas`, so it has its default value until the autoscaler writes it.
  const least = Math.max(autoscaling?.minReplicas ?? 0, last?.autoscaling?.minReplicas ?? 0);
  return replicas === 0 || autoscaling === undefined ? replicas : Math.max(replicas, least);
}

/** Computes the rollout limits that apply in every step. */
function limitsOf(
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

/** The pod counts of a step may exceed `maxSurge`. */
function withStepSurge(limits: RolloutLimits, state: RolloutState): RolloutLimits {
  const step = state.kind === 'gating' ? undefined : stepOf(state);
  if (step === undefined) return limits;
  return { ...limits, maxSurge: Math.max(limits.maxSurge, step.pods + step.kept - limits.desired) };
}
