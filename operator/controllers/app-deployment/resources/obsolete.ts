import { REVISION_LABEL } from '@sluice/contract';
import {
  controllerOf,
  HorizontalPodAutoscaler,
  type PlannedDelete,
  PodDisruptionBudget,
  ReplicaSet,
  Service,
} from '@sluice/runtime';
import { obsoleteRoutes } from '../../children/routes.ts';
import type { Model } from '../assess.ts';
import { PREVIEW_LABEL, revisionName } from '../names.ts';
import type { Observed } from '../observe.ts';
import { hasPodsWithPorts, isOrphan, isServed, type Revision } from '../revisions/revisions.ts';
import { isHeld } from '../rollout/state.ts';

/**
 * Returns the child objects that are no longer needed. Objects that all revisions share are kept if the last accepted
 * spec is unknown.
 */
export function surplusChildren(
  observed: Observed,
  { hash, all, others, stable, state, inForce: { shared }, exposure: { expose } }: Model,
): PlannedDelete[] {
  const { app, services, autoscalers, disruptionBudgets } = observed;
  // Until the status names another revision, the ReplicaSet of an aborted one is the record of its code.
  const aborted = app.status?.lastRollout?.aborted && app.status.currentRevision;
  const needed = [stable?.revision, aborted, observed.release?.admission?.previousRevision];
  const candidates = others.filter(({ revision }) => !needed.includes(revision));
  const expired = isHeld(state) ? [] : history(app, candidates);
  const served = new Set([hash, ...all.filter(isServed).map(({ revision }) => revision)]);
  const isWorker = shared?.ports.length === 0 && !hasPodsWithPorts(all);
  const idleServices = services.filter(({ metadata: { labels, name } }) => {
    if (name === app.metadata.name) return isWorker;
    if (labels?.[PREVIEW_LABEL] !== undefined)
      return !isHeld(state) && (isWorker || name !== app.spec.strategy.blueGreen?.previewService);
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
    ...(isHeld(state) ? [] : obsoleteRoutes(expose, observed)),
  ];
}

/** Returns the old revisions without pods that exceed `revisionHistoryLimit`. Rollback targets are retained first. */
function history({ spec, status }: Observed['app'], others: readonly Revision[]): Revision[] {
  const oldestFirst = status?.completedRevisions?.toReversed() ?? [];
  const idle = others
    .filter((one) => one.requested === 0 && one.pods === 0 && !isOrphan(one))
    .sort((a, b) => oldestFirst.indexOf(a.revision) - oldestFirst.indexOf(b.revision));
  return idle.slice(0, Math.max(0, idle.length - spec.revisionHistoryLimit));
}

/**
 * Filters the planned pod deletions to the pods that the app owns through a ReplicaSet. The garbage collector deletes
 * pods whose ReplicaSet is gone.
 */
export function ownPods({ replicaSets }: Observed, planned: readonly PlannedDelete[]): PlannedDelete[] {
  return planned.flatMap((one) => {
    const through = replicaSets.find(({ metadata }) => metadata.uid === controllerOf(one.object)?.uid);
    return through === undefined ? [] : [{ ...one, belongs: { through } }];
  });
}

export function deletion(resource: PlannedDelete['resource'], object: PlannedDelete['object']): PlannedDelete {
  return { resource, object, propagationPolicy: 'Background' };
}
