import { REVISION_LABEL } from '@sluice/contract';
import {
  controllerOf,
  HorizontalPodAutoscaler,
  type PlannedDelete,
  PodDisruptionBudget,
  ReplicaSet,
  Service,
} from '@sluice/runtime';
import { unwantedWays } from '../children/ways-in.ts';
import type { Model } from './assess.ts';
import { revisionName } from './names.ts';
import type { Observed } from './observe.ts';
import { isOrphan, isServed, type Revision } from './revisions.ts';

/** Children that nothing asks for any more. What is shared stays where it is not known what was accepted. */
export function surplusChildren(
  observed: Observed,
  { hash, all, others, isHeld, inForce: { shared }, limits, exposure: { way } }: Model,
): PlannedDelete[] {
  const { app, services, autoscalers, disruptionBudgets } = observed;
  const expired = isHeld
    ? []
    : history(
        app.spec.revisionHistoryLimit,
        others.filter(({ revision }) => revision !== limits.stable),
      );
  const served = new Set([hash, ...all.filter(isServed).map(({ revision }) => revision)]);
  const idleServices = services.filter(({ metadata: { labels, name } }) => {
    const revision = labels?.[REVISION_LABEL];
    return revision !== undefined && name === revisionName(app.metadata.name, revision) && !served.has(revision);
  });
  const scalers = shared !== undefined && shared.autoscaling === undefined ? autoscalers : [];
  const budgets = shared !== undefined && !shared.disruption.enabled ? disruptionBudgets : [];
  return [
    ...expired.flatMap(({ replicaSet }) => (replicaSet === undefined ? [] : [deletion(ReplicaSet, replicaSet)])),
    ...idleServices.map((service) => deletion(Service, service)),
    ...scalers.map((one) => deletion(HorizontalPodAutoscaler, one)),
    ...budgets.map((one) => deletion(PodDisruptionBudget, one)),
    ...(isHeld ? [] : unwantedWays(way, observed)),
  ];
}

/** Old revisions without pods beyond revisionHistoryLimit. */
function history(limit: number, others: readonly Revision[]): Revision[] {
  const idle = others.filter((one) => one.asked === 0 && one.pods === 0 && !isOrphan(one));
  return idle.slice(0, Math.max(0, idle.length - limit));
}

/** Pods are ours through their ReplicaSet. Of those whose ReplicaSet is gone the garbage collector takes care. */
export function ownPods({ replicaSets }: Observed, planned: readonly PlannedDelete[]): PlannedDelete[] {
  return planned.flatMap((one) => {
    const through = replicaSets.find(({ metadata }) => metadata.uid === controllerOf(one.object)?.uid);
    return through === undefined ? [] : [{ ...one, belongs: { through } }];
  });
}

export function deletion(resource: PlannedDelete['resource'], object: PlannedDelete['object']): PlannedDelete {
  return { resource, object, propagationPolicy: 'Background' };
}
