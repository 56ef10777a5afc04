import { memberName } from '@sluice/contract';
import { isolationOf } from '../../children/network-policy.ts';
import { requestedImage } from '../../children/workload-container.ts';
import { isOrphaning } from '../../framework/orphaning.ts';
import type { BookPlan } from '../effects.ts';
import { isReplicated, sizeOf } from '../members/replication.ts';
import type { Model } from '../model.ts';
import { adminSocketWanted, childrenOf } from '../objects.ts';
import type { Effective } from '../observed.ts';
import { isIrrevocable } from '../transition/state.ts';
import { templateStorage, unrecordedClaims } from '../volumes/claims.ts';
import { retentionSettled, settleUnusedClaims } from '../volumes/retention.ts';
import { awaitedHistory } from './records.ts';

/** How long a deletion waits for the volumes to be replaced. */
const TRANSITION_MS = 120_000;
const WAIT_FOR_OTHERS_MS = 1_000;

/**
 * Whether the OrderBook is being deleted and may go. A replacement of the volumes that are to be retained finishes first.
 * Otherwise there could be none, and the same manifest would start an empty primary.
 */
export function isDeletionDue({ book, statefulSet, claims }: Effective, nowMs: number): boolean {
  const { deletionTimestamp } = book.metadata;
  if (deletionTimestamp === undefined) return false;
  const canContinue = statefulSet !== undefined && statefulSet.metadata.deletionTimestamp === undefined;
  const hasNewVolume = book.state.step === 'Recovering' && claims.length > 0;
  const lacksAwaitingClaim =
    claims.length === 0 && book.spec.bootstrap === undefined && awaitedHistory({ claims, statefulSet }) !== undefined;
  const needsNewVolume = lacksAwaitingClaim || (isIrrevocable(book.state) && !hasNewVolume);
  const isReplacing = book.spec.deletionPolicy === 'Retain' && needsNewVolume;
  return !isReplacing || !canContinue || nowMs - Date.parse(deletionTimestamp) >= TRANSITION_MS;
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
    isolation: isolationOf(book, statefulSet),
    hasAdminSocket: adminSocketWanted(book, image, statefulSet),
    size,
    isReplicated: isReplicated(observed),
    backup: { live: backup.statefulSet, isPaused: true, timeline: 1, requests: [] },
    recovery: undefined,
    leaseAnnotations: {},
  });
  return { ...waiting, before: unused.release, apply: children.slice(-1), delete: unused.delete };
}
