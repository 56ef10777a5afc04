import { isUpdating } from '../../children/stateful-set-update.ts';
import type { Observed } from '../observed.ts';
import type { ChildrenInput } from './input.ts';
import { hasCurrentTemplate } from './stateful-set.ts';

export interface Rollout {
  readonly replicas: number;
  readonly readyReplicas: number;
  /** Whether all pods run the current spec and are ready. */
  readonly complete: boolean;
  /** Whether pods are being replaced, or are about to be. */
  readonly isRollingOut: boolean;
}

/** Computes the rollout state of a counter's StatefulSet. `desired` is undefined if the catalog lacks the version. */
export function rolloutOf({ statefulSet }: Observed, desired: ChildrenInput | undefined): Rollout {
  const { replicas = 0, readyReplicas = 0, updatedReplicas = 0, observedGeneration = 0 } = statefulSet?.status ?? {};
  const { generation = 1 } = statefulSet?.metadata ?? {};
  // A StatefulSet that still has the previous spec also reports a completed rollout.
  const isCurrent =
    desired !== undefined && statefulSet?.spec?.replicas === desired.replicas && hasCurrentTemplate(desired);
  const wanted = desired?.replicas;
  const hasAllPods = replicas === wanted && readyReplicas === wanted && updatedReplicas === wanted;
  return {
    replicas,
    readyReplicas,
    complete: isCurrent && observedGeneration >= generation && hasAllPods,
    isRollingOut: !isCurrent || isUpdating(statefulSet),
  };
}
