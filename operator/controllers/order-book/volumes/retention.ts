import type { OrderBook } from '@sluice/api';
import { ordinalOf } from '@sluice/contract';
import { isOwn, PersistentVolumeClaim, type PlannedDelete, type StatefulSet } from '@sluice/runtime';
import { bookLabels } from '../names.ts';

// `spec.deletionPolicy` takes effect through an owner reference from each claim to the StatefulSet. The StatefulSet controller maintains
// it only for claims that have a pod, so the operator handles those that a scale-in left behind.

/** Removes the StatefulSet from the owners of a claim, so that the garbage collector keeps the claim. */
export interface ReleaseClaim {
  readonly kind: 'ReleaseClaim';
  readonly claim: PersistentVolumeClaim;
  readonly ownerUid: string;
}

/** Whether deleting the StatefulSet now would retain or delete every volume as `spec.deletionPolicy` specifies. */
export function retentionSettled(
  book: OrderBook,
  statefulSet: StatefulSet,
  claims: readonly PersistentVolumeClaim[],
): boolean {
  const hasPolicy = statefulSet.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === book.spec.deletionPolicy;
  return hasPolicy && unsettled(book, statefulSet, claims).length === 0;
}

/**
 * Applies `spec.deletionPolicy` to the PersistentVolumeClaims that a scale-in left behind: those whose ordinal is
 * `pods` or more.
 */
export function settleUnusedClaims(
  book: OrderBook,
  statefulSet: StatefulSet,
  claims: readonly PersistentVolumeClaim[],
  pods: number,
): { readonly delete: PlannedDelete[]; readonly release: ReleaseClaim[] } {
  const { name } = book.metadata;
  const unused = unsettled(book, statefulSet, claims).filter(
    ({ metadata }) => (ordinalOf(`data-${name}`, metadata.name) ?? 0) >= pods,
  );
  if (book.spec.deletionPolicy === 'Retain') {
    const ownerUid = statefulSet.metadata.uid ?? '';
    return { delete: [], release: unused.map((claim) => ({ kind: 'ReleaseClaim', claim, ownerUid })) };
  }
  const belongs = { through: statefulSet, labels: bookLabels(name) };
  const own = unused.filter((claim) => isOwn(book, claim, belongs));
  return { delete: own.map((object) => ({ resource: PersistentVolumeClaim, object, belongs })), release: [] };
}

/** Claims that the garbage collector would keep although the policy is Delete, or delete although it is Retain. */
function unsettled(
  { spec }: OrderBook,
  statefulSet: StatefulSet,
  claims: readonly PersistentVolumeClaim[],
): PersistentVolumeClaim[] {
  return claims.filter(({ metadata }) => {
    const isCollected = metadata.ownerReferences?.some(({ uid }) => uid === statefulSet.metadata.uid) === true;
    return metadata.deletionTimestamp === undefined && isCollected !== (spec.deletionPolicy === 'Delete');
  });
}
