/** Computes the next pod count of each revision, for each state of a rollout. */
import type { Model } from '../assess.ts';
import { podLimit } from '../gates/plan-gates.ts';
import type { Observed } from '../observe.ts';
import type { Revision } from '../revisions/revisions.ts';
import { routedCanary, routedUntilMs } from '../traffic/observed-route.ts';
import { nextSizes, type RolloutLimits, sizesWhileSuspended } from './replica-counts.ts';
import { restoringUntilMs } from './rollback.ts';
import { isSplit, type Step, splitShares } from './steps.ts';

export interface Sizes {
  /** The number of pods that each revision should have now. */
  readonly sizes: Map<string, number>;
  /** When the sizes may change without an event, in milliseconds since the epoch. */
  readonly recheckAtMs: readonly (number | undefined)[];
}

/** Moves toward `pods` pods of the current revision and `kept` pods of the stable one. */
export function sizesToward(observed: Observed, model: Model, goal: Pick<Step, 'pods' | 'kept'>, nowMs: number): Sizes {
  const { current, others, stable, limits } = model;
  const restoredMs = restoringUntilMs(others, stable, nowMs);
  const restoring = restoredMs === undefined ? 0 : Math.min(limits.desired, stable?.requested ?? 0);
  const kept = Math.max(goal.kept, restoring);
  const { sizes, recheckAtMs } = resize(observed, model, current, { ...limits, pods: goal.pods, kept }, nowMs);
  return { sizes, recheckAtMs: [...recheckAtMs, restoredMs] };
}

export function rollbackSizes(observed: Observed, model: Model, target: Revision, nowMs: number): Sizes {
  const { limits } = model;
  if (!isSplit(observed.app.spec)) return resize(observed, model, target, limits, nowMs);
  // The steps have run both revisions at full size, so there is room to start all stable pods at once. The aborted
  // revision keeps a pod until one of them is available.
  const maxSurge = Math.max(limits.maxSurge, limits.desired);
  const maxUnavailable = Math.min(limits.maxUnavailable, Math.max(0, limits.desired - 1));
  return resize(observed, model, target, { ...limits, maxSurge, maxUnavailable }, nowMs);
}

/** Replaces the other revisions with `target`, but removes no pod that a client may still depend on. */
function resize(observed: Observed, model: Model, target: Revision, limits: RolloutLimits, nowMs: number): Sizes {
  const { all, stable, incumbent } = model;
  const others = all.filter((one) => one !== target);
  const sizes = nextSizes(target, others, { ...limits, stable: stable?.revision });
  const { dropped, untilMs } = leavingRoute(observed, model, others);
  const isStillRouted = untilMs !== undefined && nowMs < untilMs;
  if (isStillRouted) for (const { revision, requested } of dropped) sizes.set(revision, requested);
  // The incumbent keeps a pod for as long as a revision that it replaced has one, even in a scale to zero.
  const isOutlived = others.some((one) => one !== incumbent && sizes.get(one.revision) !== 0);
  if (incumbent !== undefined && isOutlived && sizes.get(incumbent.revision) === 0)
    sizes.set(incumbent.revision, Math.min(1, incumbent.requested));
  return { sizes, recheckAtMs: isStillRouted ? [untilMs] : [] };
}

/**
 * Returns the revisions that an abort, a newer rollout or skipping the steps has taken off the route, and the time until
 * which a Gateway may still send them requests.
 */
function leavingRoute(observed: Observed, { state, position, stable, rollout }: Model, others: readonly Revision[]) {
  const skipTime = state.kind === 'steady' ? position.stepTime : undefined;
  const dropped = others.filter((one) => one.requested > 0 && (one !== stable || skipTime !== undefined));
  const since = position.aborted?.time ?? skipTime ?? rollout?.startTime;
  return { dropped, untilMs: since === undefined ? undefined : routedUntilMs(observed, dropped, since) };
}

export function suspendedSizes(observed: Observed, model: Model): Map<string, number> {
  const { all, last, incumbent, limits, position, rollout } = model;
  const existing = all.filter((one) => one.replicaSet !== undefined && podLimit(model, one) !== 0);
  const split = routedCanary(observed, model);
  if (split !== undefined) {
    // The route keeps its weights, so each revision needs the pods for its own.
    const { canary, weight } = split;
    const { pods, kept } = splitShares(weight, limits.desired);
    const wanted = { pods: Math.min(kept, Math.max(pods, canary.requested)), kept, maxSurge: kept };
    const others = existing.filter((one) => one !== canary);
    return nextSizes(canary, others, { ...limits, ...wanted, stable: incumbent?.revision });
  }
  // Scaling must not shift pods to a revision that was aborted or has not passed its steps.
  const { aborted, steps = 0, stepsDone = 0 } = position;
  const isBarred = last !== undefined && podLimit(model, last) !== undefined;
  const isUnapproved = aborted !== undefined || stepsDone < steps || rollout?.withoutPods === true || isBarred;
  const favored = isUnapproved || last === incumbent ? incumbent : undefined;
  return sizesWhileSuspended(existing, last?.revision, limits, favored?.revision);
}
