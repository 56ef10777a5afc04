import { AWAITS_GATES_ANNOTATION } from '../names.ts';
import type { Observed } from '../observe.ts';
import { isRestartOf } from '../revisions/restart.ts';
import type { Revision } from '../revisions/revisions.ts';
import type { Rollout } from '../rollout/current-step.ts';
import { type GateRun, runsOf } from './gate-runs.ts';

/**
 * Returns the runs of the gates that precede a revision's pods, or none if they do not apply. A new revision's ReplicaSet
 * is annotated until they have passed. That outlasts the status and the Jobs, so no rollback, scale-up or restore from a
 * backup repeats them.
 */
export function runsBeforePods(
  observed: Observed,
  current: Revision,
  others: readonly Revision[],
  rollout: Rollout | undefined,
): GateRun[] {
  const { spec, status } = observed.app;
  const gates = spec.gates?.filter(({ before }) => before === 'Pods') ?? [];
  if (gates.length === 0) return [];
  const hasRun = current.pods > 0 || status?.completedRevisions?.includes(current.revision) === true;
  const isRestart = (): boolean => others.some((one) => !awaitsGates(one) && isRestartOf(observed, one));
  const applies = current.replicaSet === undefined ? !hasRun && !isRestart() : awaitsGates(current);
  return applies ? runsOf(observed, current.revision, rollout, gates, '') : [];
}

export function awaitsGates({ replicaSet }: Revision): boolean {
  return replicaSet?.metadata.annotations?.[AWAITS_GATES_ANNOTATION] !== undefined;
}
