import type { SequenceCounter } from '@sluice/api';
import type { StatefulSet } from '@sluice/runtime';
import { isUpdating } from '../children/stateful-set-update.ts';
import { isUpToDate, type StoreInput } from './objects.ts';

export interface Rollout {
  readonly replicas: number;
  readonly readyReplicas: number;
  /** Whether all pods run the current spec and are ready. */
  readonly complete: boolean;
  /** Whether pods are being replaced, or are about to be. */
  readonly isRollingOut: boolean;
}

/**
 * Computes the rollout state of a counter's StatefulSet. `image` is undefined if the spec names a version that is not
 * in the catalog.
 */
export function rolloutOf(
  counter: SequenceCounter,
  statefulSet: StatefulSet | undefined,
  { image, ...input }: StoreInput & { readonly image: string | undefined },
): Rollout {
  const { replicas: wanted } = counter.spec;
  const { replicas = 0, readyReplicas = 0, updatedReplicas = 0, observedGeneration = 0 } = statefulSet?.status ?? {};
  const { generation = 1 } = statefulSet?.metadata ?? {};
  // Compare the StatefulSet with the spec, because one that still has the previous spec also reports a completed
  // rollout.
  const isCurrent =
    statefulSet !== undefined && image !== undefined && isUpToDate(counter, statefulSet, { image, ...input });
  const settled = isCurrent && observedGeneration >= generation;
  return {
    replicas,
    readyReplicas,
    complete: settled && replicas === wanted && readyReplicas === wanted && updatedReplicas === wanted,
    isRollingOut: !isCurrent || isUpdating(statefulSet),
  };
}
