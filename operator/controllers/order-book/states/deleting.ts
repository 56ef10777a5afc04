import { controllerOf, type Pod, StatefulSet } from '@sluice/runtime';
import { isOrphaning } from '../../framework/orphaning.ts';
import type { Model } from '../assess.ts';
import { isTerminating } from '../members/pods.ts';
import type { Effective } from '../observed.ts';
import { isIrrevocable } from '../transition/transition.ts';
import { awaitedHistory } from '../volumes/claims.ts';
import type { Phase } from './state.ts';

// Deleting: the OrderBook has a deletion timestamp, and nothing needs to finish first.

/** How long a deletion waits for the volumes or the StatefulSet to be replaced. */
const TRANSITION_MS = 120_000;

export function detectDeleting(model: Model): Phase | undefined {
  const { deletionTimestamp } = model.book.metadata;
  if (deletionTimestamp === undefined) return undefined;
  const isCollected = model.statefulSet?.metadata.deletionTimestamp !== undefined;
  const hasTimedOut = model.nowMs - Date.parse(deletionTimestamp) >= TRANSITION_MS;
  const mustWait = isReplacingVolumes(model) || hasOrphanedMember(model);
  return isCollected || hasTimedOut || !mustWait ? { phase: 'Deleting' } : undefined;
}

/** Without a volume to retain, the same manifest would start an empty primary. */
function isReplacingVolumes(model: Model): boolean {
  const { book, statefulSet, claims } = model;
  if (statefulSet === undefined || book.spec.deletionPolicy !== 'Retain') return false;
  const hasNewVolume = book.transition?.step === 'Recovering' && claims.length > 0;
  const lacksAwaitingClaim = claims.length === 0 && !book.restoreFrom && awaitedHistory(model) !== undefined;
  return lacksAwaitingClaim || (isIrrevocable(book.transition) && !hasNewVolume);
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
  return !isOrphaning(book) && pods.some((pod) => !isTerminating(pod) && isOrphaned(pod));
}
