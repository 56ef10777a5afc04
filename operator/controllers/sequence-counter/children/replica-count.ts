import { isPreviousRelease } from '@sluice/api';
import { type Marks, marksInLeases, replicaOrdinalOf } from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import { isUpdating } from '../../children/stateful-set-update.ts';
import { requestedImage } from '../../children/workload-container.ts';
import type { Observed } from '../observed.ts';

/**
 * Returns `spec.replicas`, or 2 while a single replica with an external store is upgraded from the previous release.
 * This release may refuse the URL of the store, which the operator cannot read, and a StatefulSet replaces the first pod
 * only once the second is ready.
 */
export function desiredReplicas(
  { counter, statefulSet, images }: Observed,
  version: string,
  hasStore: boolean,
): number {
  const { replicas } = counter.spec;
  if (replicas !== 1 || !hasStore || isPreviousRelease(version)) return replicas;
  const running = requestedImage(statefulSet);
  const isStarting =
    running !== images[version] && Object.keys(images).some((one) => isPreviousRelease(one) && images[one] === running);
  const isUnderWay = statefulSet?.spec?.replicas === 2 && isUpdating(statefulSet);
  return isStarting || isUnderWay ? 2 : 1;
}

/**
 * Returns the number of replicas that need a Lease: the desired ones, and terminating pods, which still use theirs.
 * Replica counts alone are not enough, because pods terminate in any order and some may belong to a deleted
 * StatefulSet. `highs` are the marks of the ledger.
 */
export function countMembers(observed: Observed, replicas: number, highs: Marks | undefined): number {
  const { counter, members, statefulSet, surplusPods } = observed;
  const { metadata, spec, status } = statefulSet ?? {};
  const isScaledIn = spec?.replicas !== undefined && spec.replicas <= replicas;
  const isObserved = (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 1);
  const settled = isScaledIn && isObserved && (status?.replicas ?? 0) <= replicas;
  const used = settled ? surplusPods : members.map(({ metadata: { name } }) => name);
  // The Lease of a former replica may be the only record of numbers that an external store has lost.
  const isAhead = (member: Lease): boolean =>
    [...marksInLeases([member])].some(([name, high]) => high > (highs?.get(name) ?? 0n));
  const needed = [...used, ...members.filter(isAhead).map(({ metadata: { name } }) => name)];
  return Math.max(replicas, ...needed.map((name) => (replicaOrdinalOf(counter.metadata.name, name) ?? 0) + 1));
}
