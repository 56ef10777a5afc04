import type { AppDeployment, AppDeploymentStatus } from '@sluice/api';

/** The maximum length of `status.completedRevisions`. */
export const MAX_COMPLETED = 10;

/** Returns the next `status.completedRevisions`. `aborted` is the revision whose rollout is aborted now, if any. */
export function completedRevisions(
  status: AppDeploymentStatus | undefined,
  { stable, aborted }: { readonly stable: string | undefined; readonly aborted: string | undefined },
): string[] {
  const earlier = (status?.completedRevisions ?? []).filter((hash) => hash !== aborted);
  return [...new Set(stable === undefined ? earlier : [stable, ...earlier])].slice(0, MAX_COMPLETED);
}

/** Whether `revision` completed recently enough to be rolled out again without steps. */
export function isInRollbackWindow({ spec, status }: AppDeployment, revision: string): boolean {
  const [, ...earlier] = status?.completedRevisions ?? [];
  return earlier.slice(0, spec.rollbackWindow?.revisions ?? 0).includes(revision);
}
