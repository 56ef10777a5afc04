import type { Model } from '../assess.ts';
import { podLimit } from '../gates/plan-gates.ts';
import type { Observed } from '../observe.ts';
import { routedWeight } from '../traffic/observed-route.ts';
import { nextSizes, sizesWhileSuspended } from './replica-counts.ts';
import { splitShares } from './steps.ts';

/** Returns the number of pods that each revision should have now. */
export function sizesOf(observed: Observed, model: Model, nowMs: number): Map<string, number> {
  const isSuspended = model.isHeld && model.stepState.rollbackTarget === undefined;
  const sizes = isSuspended ? suspendedSizes(observed, model) : activeSizes(model, nowMs);
  for (const one of model.all) {
    const limit = podLimit(model, one);
    if (limit !== undefined) sizes.set(one.revision, Math.min(limit, sizes.get(one.revision) ?? 0));
  }
  return sizes;
}

function activeSizes(model: Model, nowMs: number): Map<string, number> {
  const { all, current, incumbent, limits, stepState, dropped, routedUntilMs } = model;
  const target = stepState.rollbackTarget ?? current;
  const others = all.filter((one) => one !== target);
  const sizes = nextSizes(target, others, limits);
  if (routedUntilMs !== undefined && nowMs < routedUntilMs)
    for (const { revision, requested } of dropped) sizes.set(revision, requested);
  // In a scale to zero, the incumbent's last pod goes last.
  const isOutlived = sizes.get(target.revision) === 0 && others.some(({ revision }) => sizes.get(revision) !== 0);
  if (target === incumbent && isOutlived) sizes.set(target.revision, Math.min(1, target.requested));
  return sizes;
}

function suspendedSizes(observed: Observed, model: Model): Map<string, number> {
  const { all, last, incumbent, limits, stepState, rollout } = model;
  const existing = all.filter((one) => one.replicaSet !== undefined && podLimit(model, one) !== 0);
  const weight = last === undefined ? 0 : routedWeight(observed, last);
  if (last !== undefined && last !== incumbent && weight > 0 && weight < 100) {
    // The route keeps its weights, so each revision needs the pods for its own.
    const { pods, kept } = splitShares(weight, limits.desired);
    const others = existing.filter((one) => one !== last);
    return nextSizes(last, others, {
      ...limits,
      pods: Math.min(kept, Math.max(pods, last.requested)),
      kept,
      maxSurge: kept,
    });
  }
  // Scaling must not shift pods to a revision that was aborted or has not passed its steps.
  const { aborted, steps = 0, stepsDone = 0 } = stepState.statusFields;
  const isBarred = last !== undefined && podLimit(model, last) !== undefined;
  const isUnapproved = aborted !== undefined || stepsDone < steps || rollout?.withoutPods === true || isBarred;
  const favored = isUnapproved || last === incumbent ? incumbent : undefined;
  return sizesWhileSuspended(existing, last?.revision, limits, favored?.revision);
}
