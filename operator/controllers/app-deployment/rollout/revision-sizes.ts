import type { Model } from '../assess.ts';
import { podLimit } from '../gates/plan-gates.ts';
import type { Observed } from '../observe.ts';
import { routedCanary } from '../traffic/observed-route.ts';
import { surgingRevisions } from './pod-restart.ts';
import { nextSizes, sizesWhileSuspended } from './replica-counts.ts';
import { splitShares } from './steps.ts';

/** Returns the number of pods that each revision should have now. */
export function sizesOf(observed: Observed, model: Model, nowMs: number): Map<string, number> {
  const isSuspended = model.isHeld && model.stepState.rollbackTarget === undefined;
  const sizes = isSuspended ? suspendedSizes(observed, model) : activeSizes(model, nowMs);
  for (const revision of surgingRevisions(observed, model, sizes, nowMs)) sizes.set(revision, 2);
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
  // The incumbent keeps a pod for as long as a revision that it replaced has one, even in a scale to zero.
  const isOutlived = others.some((one) => one !== incumbent && sizes.get(one.revision) !== 0);
  if (incumbent !== undefined && isOutlived && sizes.get(incumbent.revision) === 0)
    sizes.set(incumbent.revision, Math.min(1, incumbent.requested));
  return sizes;
}

function suspendedSizes(observed: Observed, model: Model): Map<string, number> {
  const { all, last, incumbent, limits, stepState, rollout } = model;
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
  const { aborted, steps = 0, stepsDone = 0 } = stepState.statusFields;
  const isBarred = last !== undefined && podLimit(model, last) !== undefined;
  const isUnapproved = aborted !== undefined || stepsDone < steps || rollout?.withoutPods === true || isBarred;
  const favored = isUnapproved || last === incumbent ? incumbent : undefined;
  return sizesWhileSuspended(existing, last?.revision, limits, favored?.revision);
}
