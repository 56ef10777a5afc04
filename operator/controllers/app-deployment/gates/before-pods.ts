import type { AppDeployment } from '@sluice/api';
import { AWAITS_GATES_ANNOTATION, MIGRATED_ANNOTATION } from '../names.ts';
import type { Observed } from '../observe.ts';
import { codeHash, recordedCodeHash } from '../revisions/code-hash.ts';
import type { Revision } from '../revisions/revisions.ts';
import type { Rollout } from '../rollout/current-step.ts';
import { type GateRun, runsOf } from './gate-runs.ts';

const MAX_MIGRATED = 32;

/**
 * Returns the runs of the gates that precede a revision's pods, or none if its code has passed them. A new revision's
 * ReplicaSet is annotated until then. That outlasts the status and the Jobs, so no rollback, scale-up, configuration
 * change or restore from a backup repeats them.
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
  const all = [current, ...others];
  const isMigrated = all.some((one) => one.hasSpecCode && hasPassed(one)) || migratedCode(all).includes(codeHash(spec));
  const hasRun = current.pods > 0 || status?.completedRevisions?.includes(current.revision) === true;
  if (isMigrated || (current.replicaSet === undefined && hasRun)) return [];
  return runsOf(observed, current.revision, rollout, gates, '');
}

export function hasMigrations({ spec }: AppDeployment): boolean {
  return spec.gates?.some(({ before }) => before === 'Pods') === true;
}

/** Returns the latest code hashes that need no migration. `revisions` starts with the current one, followed by the oldest. */
export function migratedCode([current, ...others]: readonly Revision[]): string[] {
  const newestFirst = current === undefined ? [] : [current, ...others.toReversed()];
  const retained = newestFirst.filter(hasPassed).flatMap(({ replicaSet }) => recordedCodeHash(replicaSet) ?? []);
  const recorded = newestFirst.flatMap(
    ({ replicaSet }) => replicaSet?.metadata.annotations?.[MIGRATED_ANNOTATION]?.split(',') ?? [],
  );
  return [...new Set([...retained, ...recorded])].slice(0, MAX_MIGRATED);
}

function hasPassed(revision: Revision): boolean {
  return revision.replicaSet !== undefined && !awaitsGates(revision);
}

export function awaitsGates({ replicaSet }: Revision): boolean {
  return replicaSet?.metadata.annotations?.[AWAITS_GATES_ANNOTATION] !== undefined;
}
