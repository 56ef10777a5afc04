import { memberName } from '@sluice/contract';
import { controllerOf, type Pod, StatefulSet } from '@sluice/runtime';
import { requestedImage } from '../../children/workload-container.ts';
import { isOrphaning } from '../../framework/orphaning.ts';
import type { BookPlan } from '../effects.ts';
import { sizeOf } from '../members/replication.ts';
import type { Model } from '../model.ts';
import { childrenOf } from '../objects.ts';
import type { Effective } from '../observed.ts';
import { isIrrevocable } from '../transition/state.ts';
import { templateStorage, unrecordedClaims } from '../volumes/claims.ts';
import { retentionSettled, settleUnusedClaims } from '../volumes/retention.ts';
import { awaitedHistory } from './records.ts';

/** How long a deletion waits for the volumes or the StatefulSet to be replaced. */
const TRANSITION_MS = 120_000;
const WAIT_FOR_OTHERS_MS = 1_000;

/** Whether the OrderBook is being deleted and may go. */
export function isDeletionDue(observed: Effective, nowMs: number): boolean {
  const { deletionTimestamp } = observed.book.metadata;
  if (deletionTimestamp === undefined) return false;
  const isCollected = observed.statefulSet?.metadata.deletionTimestamp !== undefined;
  const hasTimedOut = nowMs - Date.parse(deletionTimestamp) >= TRANSITION_MS;
  return isCollected || hasTimedOut || !(isReplacingVolumes(observed) || hasOrphanedMember(observed));
}

/** Without a volume to retain, the same manifest would start an empty primary. */
function isReplacingVolumes({ book, statefulSet, claims }: Effective): boolean {
  if (statefulSet === undefined || book.spec.deletionPolicy !== 'Retain') return false;
  const hasNewVolume = book.state.step === 'Recovering' && claims.length > 0;
  const lacksAwaitingClaim =
    claims.length === 0 && book.spec.bootstrap === undefined && awaitedHistory({ claims, statefulSet }) !== undefined;
  return lacksAwaitingClaim || (isIrrevocable(book.state) && !hasNewVolume);
}

/**
 * While its StatefulSet is replaced, a member has no owner and would keep running after the deletion. The cache may still
 * show the former StatefulSet as its owner.
 */
function hasOrphanedMember({ book, statefulSet, pods }: Effective): boolean {
  const isOrphaned = (pod: Pod): boolean => {
    const owner = controllerOf(pod);
    // Only a pod that a StatefulSet has created will be adopted again.
    if (owner === undefined) return pod.metadata.labels?.['controller-revision-hash'] !== undefined;
    return statefulSet !== undefined && owner.kind === StatefulSet.kind && owner.uid !== statefulSet.metadata.uid;
  };
  return !isOrphaning(book) && pods.some((pod) => pod.metadata.deletionTimestamp === undefined && isOrphaned(pod));
}

/**
 * Plans the deletion of an OrderBook. The garbage collector deletes the children, and the volumes follow the current
 * `spec.deletionPolicy`. A policy change made just before the deletion must reach the claims before the finalizer is
 * removed, and so must the record of what they hold.
 */
export function finalize(observed: Effective, { claimRecords }: Model): BookPlan {
  const { book, statefulSet, claims, images, platform, backup } = observed;
  const nothing = { before: [], delete: [], status: undefined, events: [], after: [] };
  const waiting = { ...nothing, finalizer: true, requeueAfterMs: WAIT_FOR_OTHERS_MS };
  if (statefulSet === undefined || isOrphaning(book)) return { ...nothing, apply: [], finalizer: false };
  const isRetaining = book.spec.deletionPolicy === 'Retain';
  const unrecorded = isRetaining ? unrecordedClaims(observed, claimRecords) : [];
  if (unrecorded.length > 0) return { ...waiting, apply: unrecorded };
  if (retentionSettled(book, statefulSet, claims)) return { ...nothing, apply: [], finalizer: false };
  // The StatefulSet is about to be deleted, so keep its image. Only the retention policy still needs to change.
  const image = requestedImage(statefulSet) ?? images[book.spec.version] ?? '';
  const size = sizeOf(observed);
  const unused = settleUnusedClaims(book, statefulSet, claims, size.pods);
  const children = childrenOf(book, {
    image,
    platform,
    live: statefulSet,
    leader: memberName(book.metadata.name, 0),
    templateStorage: templateStorage(book, statefulSet),
    size,
    backup: { live: backup.statefulSet, isPaused: true, timeline: 1, requests: [] },
    recovery: undefined,
    leaseAnnotations: {},
  });
  return { ...waiting, before: unused.release, apply: children.slice(-1), delete: unused.delete };
}
