import { type PlannedApply, Pod, type StatefulSet } from '@sluice/runtime';
import type { Size } from './replication.ts';

/** Pod label that holds the member's role. The read-only Service selects on it. */
const ROLE_LABEL = 'sluice.dev/role';

/** Returns the role selector of the read-only Service: the followers, or the leader if it is the only pod. */
export function readServiceSelector({ pods }: Size): Record<string, string> {
  return pods > 1 ? { [ROLE_LABEL]: 'follower' } : {};
}

/** Plans the role labels of the members' pods. */
export function roleLabels(statefulSet: StatefulSet, pods: readonly Pod[], leader: string): PlannedApply[] {
  if (leader === '') return [];
  // A terminating pod may be gone when the plan is executed, and the apply would then try to create it.
  const remaining = pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  return remaining.map(({ metadata: { name, namespace = '' } }) => {
    const labels = { [ROLE_LABEL]: name === leader ? 'leader' : 'follower' };
    const object: Pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace, labels } };
    return { resource: Pod, object, belongs: { through: statefulSet } };
  });
}
