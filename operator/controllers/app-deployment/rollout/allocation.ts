import type { Model } from '../assess.ts';
import { podLimit } from '../gates/plan-gates.ts';
import type { Observed } from '../observe.ts';
import { type Backends, finalBackends, keptBackends, rollbackBackends, weightedBackends } from '../traffic/backends.ts';
import { type Traffic, trafficOf } from '../traffic/traffic.ts';
import { surgingRevisions } from './pod-restart.ts';
import { rollbackSizes, type Sizes, sizesToward, suspendedSizes } from './revision-sizes.ts';

export interface Allocation extends Sizes {
  readonly traffic: Traffic;
}

/** Derives the pod count and the traffic of every revision from the state of the rollout, without side effects. */
export function allocate(observed: Observed, model: Model, nowMs: number): Allocation {
  const [{ sizes, recheckAtMs }, backends] = podsAndBackends(observed, model, nowMs);
  for (const revision of surgingRevisions(observed, model, sizes, nowMs)) sizes.set(revision, 2);
  for (const one of model.all) {
    const limit = podLimit(model, one);
    if (limit !== undefined) sizes.set(one.revision, Math.min(limit, sizes.get(one.revision) ?? 0));
  }
  return { sizes, recheckAtMs, traffic: trafficOf(observed, model, sizes, backends) };
}

function podsAndBackends(observed: Observed, model: Model, nowMs: number): [Sizes, Backends] {
  const { state } = model;
  const { desired } = model.limits;
  switch (state.kind) {
    case 'steady':
      return [sizesToward(observed, model, { pods: desired, kept: 0 }, nowMs), finalBackends(observed, model)];
    case 'gating':
      return [sizesToward(observed, model, { pods: 0, kept: desired }, nowMs), weightedBackends(observed, model, 0)];
    case 'stepping':
      return [sizesToward(observed, model, state.step, nowMs), weightedBackends(observed, model, state.weight)];
    case 'suspended':
      return [{ sizes: suspendedSizes(observed, model), recheckAtMs: [] }, keptBackends(observed, model)];
    case 'rollingBack':
      return [rollbackSizes(observed, model, state.target, nowMs), rollbackBackends(observed, model, state.target)];
    case 'deleting':
      return [{ sizes: new Map(), recheckAtMs: [] }, 'unchanged'];
  }
}
