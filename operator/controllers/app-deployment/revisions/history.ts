import type { AppDeployment, AppDeploymentStatus } from '@sluice/api';
import type { Revision } from './revisions.ts';

/** The maximum length of `status.completedRevisions`. */
const MAX_COMPLETED = 10;

/** Returns the next `status.completedRevisions`. `aborted` is the revision whose rollout is aborted now, if any. */
export function completedRevisions(
  status: AppDeploymentStatus | undefined,
  revisions: readonly Revision[],
  { stable, aborted }: { readonly stable: string | undefined; readonly aborted: string | undefined },
): string[] {
  const earlier = (status?.completedRevisions ?? inferredHistory(status, revisions)).filter((hash) => hash !== aborted);
  return [...new Set(stable === undefined ? earlier : [stable, ...earlier])].slice(0, MAX_COMPLETED);
}

/** Whether `revision` completed recently enough to be rolled out again without steps. */
export function isInRollbackWindow({ spec, status }: AppDeployment, revision: string): boolean {
  const [, ...earlier] = status?.completedRevisions ?? [];
  return earlier.slice(0, spec.rollbackWindow?.revisions ?? 0).includes(revision);
}

/**
 * Infers `status.completedRevisions` for a status written by an older operator, which did not record it. It uses the
 * stable revision and the version that the last completed rollout replaced.
 */
function inferredHistory(status: AppDeploymentStatus | undefined, revisions: readonly Revision[]): string[] {
  const { from, completionTime, aborted } = status?.lastRollout ?? {};
  const known = status?.stableRevision === undefined ? [] : [status.stableRevision];
  const replaced = revisions.filter(({ version, replicaSet }) => version === from && replicaSet !== undefined);
  const isCertain = completionTime !== undefined && aborted === undefined && replaced.length === 1;
  return isCertain ? [...known, ...replaced.map(({ revision }) => revision)] : known;
}
