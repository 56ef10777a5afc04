import { isOwn, type PersistentVolumeClaim } from '@sluice/runtime';
import { requestedImage } from '../../children/workload-container.ts';
import { isOrphaning } from '../../framework/orphaning.ts';
import type { Model } from '../assess.ts';
import { isTerminating } from '../members/pods.ts';
import { sizeOf } from '../members/scaling.ts';
import { claimOrdinal } from '../spec/names.ts';
import type { Progress } from '../states/state.ts';
import { templateStorage } from '../volumes/claim-template.ts';
import { belongsThrough, claimDeletion } from '../volumes/claims.ts';
import { type Changes, NO_CHANGES } from './changes.ts';
import { unrecordedClaims } from './claim-updates.ts';
import { memberStatefulSet } from './stateful-set.ts';

// `spec.deletionPolicy` takes effect through an owner reference from each claim to the StatefulSet. The StatefulSet
// controller maintains it only for claims that have a pod, so the operator handles those that a scale-in left behind.

/**
 * Returns what must change before the finalizer is removed, or undefined if nothing must. A policy change made just before
 * the deletion must reach the claims, and so must the record of what they hold. The garbage collector does the rest.
 */
export function changesBeforeDeletion(model: Model, progress: Progress): Changes | undefined {
  const { book, statefulSet, claims } = model;
  if (statefulSet === undefined || isOrphaning(book)) return undefined;
  const { deletionPolicy } = book.spec;
  const unrecorded = deletionPolicy === 'Retain' ? unrecordedClaims(model, progress) : [];
  if (unrecorded.length > 0) return { ...NO_CHANGES, apply: unrecorded };

  const ownerUid = statefulSet.metadata.uid ?? '';
  const isCollected = ({ metadata }: PersistentVolumeClaim): boolean =>
    metadata.ownerReferences?.some(({ uid }) => uid === ownerUid) === true;
  const unsettled = claims.filter((one) => !isTerminating(one) && isCollected(one) !== (deletionPolicy === 'Delete'));
  const hasPolicy = statefulSet.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === deletionPolicy;
  if (hasPolicy && unsettled.length === 0) return undefined;

  // The StatefulSet is about to be deleted, so keep its image. Only the retention policy still needs to change.
  const image = requestedImage(statefulSet) ?? model.image ?? '';
  const size = sizeOf(model);
  const apply = [memberStatefulSet(model, { image, size, storage: templateStorage(book, statefulSet) })];
  const unused = unsettled.filter(
    ({ metadata }) => (claimOrdinal(book.metadata.name, metadata.name) ?? 0) >= size.pods,
  );
  if (deletionPolicy === 'Retain')
    return { ...NO_CHANGES, apply, before: unused.map((claim) => ({ kind: 'ReleaseClaim', claim, ownerUid })) };
  const own = unused.filter((claim) => isOwn(book, claim, belongsThrough(statefulSet, book)));
  return { ...NO_CHANGES, apply, delete: own.map((claim) => claimDeletion(claim, statefulSet, book)) };
}
