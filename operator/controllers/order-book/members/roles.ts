import { type PlannedApply, Pod, type StatefulSet } from '@sluice/runtime';
import type { Size } from './replication.ts';
import { isWithdrawn, WITHDRAWN_ANNOTATION, type Withdrawal } from './withdrawal.ts';

/** Pod label that holds the member's role. The read-only Service selects on it. */
const ROLE_LABEL = 'sluice.dev/role';

/** Returns the role selector of the read-only Service: the followers, or the leader if it is the only pod. */
export function readServiceSelector({ pods }: Size): Record<string, string> {
  return pods > 1 ? { [ROLE_LABEL]: 'follower' } : {};
}

/**
 * Returns the role selector of the main Service, which is empty except during a withdrawal. A selector cannot exclude
 * one pod, so it selects the role that the withdrawn pod does not have.
 */
export function mainServiceSelector(withdrawal: Withdrawal | undefined): Record<string, string> {
  // The other pods get their labels in the reconcile that annotates the withdrawn one.
  if (withdrawal === undefined || !isWithdrawn(withdrawal.pod)) return {};
  return { [ROLE_LABEL]: withdrawal.pod.metadata.labels?.[ROLE_LABEL] === 'leader' ? 'follower' : 'leader' };
}

/** Plans the role labels. A withdrawn follower has none, which also removes it from the read-only Service. */
export function roleLabels(
  statefulSet: StatefulSet,
  pods: readonly Pod[],
  leader: string,
  withdrawal?: Withdrawal,
): PlannedApply[] {
  if (leader === '') return [];
  // A terminating pod may be gone when the plan is executed, and the apply would then try to create it.
  const remaining = pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  return remaining.map(({ metadata: { name, namespace = '' } }) => {
    const since = withdrawal?.pod.metadata.name === name ? withdrawal.since : undefined;
    const metadata = {
      name,
      namespace,
      ...((name === leader || since === undefined) && {
        labels: { [ROLE_LABEL]: name === leader ? 'leader' : 'follower' },
      }),
      ...(since !== undefined && { annotations: { [WITHDRAWN_ANNOTATION]: since } }),
    };
    const object: Pod = { apiVersion: 'v1', kind: 'Pod', metadata };
    return { resource: Pod, object, belongs: { through: statefulSet } };
  });
}
