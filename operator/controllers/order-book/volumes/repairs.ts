import { claimRecords, leaderDirectives, leaderReport, podRequests } from '@sluice/contract';
import { controllerOf, isOwn, PersistentVolumeClaim, type PlannedDelete, Pod, type StatefulSet } from '@sluice/runtime';
import { readySinceMs } from '../../children/pod-ready.ts';
import { outdatedPods } from '../../children/stateful-set-update.ts';
import { isRecovering } from '../backup/recovery.ts';
import { isServing, podFailureOf } from '../members/members.ts';
import { bookLabels } from '../names.ts';
import type { Effective } from '../observed.ts';
import { quantityBytes } from '../quantity.ts';
import { isNeverBound, requestedBytes, resizePendingSinceMs } from './claim-state.ts';
import { claimOfPod, claimsInUse, TEMPLATE_ANNOTATION } from './claims.ts';
import { leastSize } from './least-size.ts';
import { claimsToReplace, hasCurrentClaimTemplate, isDispensable } from './replacement.ts';
import { classOfNewClaims } from './storage-class.ts';

/** Most drivers resize a mounted filesystem. The kubelet gets this long to do so before the pod is restarted. */
const ONLINE_RESIZE_MS = 180_000;
/** How long the other members must have been ready before a restart, so that clients can reach them. */
const MIN_READY_MS = 10_000;
const WAIT_FOR_MEMBERS_MS = 5_000;
const WAIT_FOR_CLASS_MS = 30_000;

/**
 * Returns the deletions that let the volumes follow the spec without discarding data: outdated claims that never had a
 * volume together with their pods, or else one pod whose filesystem waits for a restart. `leader` is a pod name.
 */
export function volumeRepairs(observed: Effective, leader: string, nowMs: number): PlannedDelete[] {
  const { book, statefulSet } = observed;
  if (statefulSet === undefined) return [];
  const pods = observed.pods.filter((pod) => controllerOf(pod)?.uid === statefulSet.metadata.uid);
  const belongs = { through: statefulSet, labels: bookLabels(book.metadata.name) };
  const removePod = (object: Pod): PlannedDelete => ({ resource: Pod, object, belongs: { through: statefulSet } });
  const replacements = outdatedUnboundClaims(observed, statefulSet).flatMap((claim): PlannedDelete[] => {
    const pod = observed.pods.find(({ metadata }) => claimOfPod([claim], metadata.name) !== undefined);
    // A recreated StatefulSet must first adopt the pod.
    if (!isOwn(book, claim, belongs) || (pod !== undefined && !pods.includes(pod))) return [];
    // The claim comes first. If it was bound after it was observed, its precondition fails and the pod is kept.
    const removeClaim = { resource: PersistentVolumeClaim, object: claim, belongs };
    return pod === undefined ? [removeClaim] : [removeClaim, removePod(pod)];
  });
  if (replacements.length > 0) return replacements;
  const pod = nextToRestart({ ...observed, pods }, statefulSet, leader, nowMs);
  return pod === undefined ? [] : [removePod(pod)];
}

/** Returns when to reconcile again for what triggers no watch event: time, Lease renewals and a new StorageClass. */
export function volumeRecheckMs(observed: Effective): number | undefined {
  const { book, pods, isClassMissing } = observed;
  const isResizing = pods.length > 0 && claimsInUse(observed).some((one) => resizePendingSinceMs(one) !== undefined);
  const isReplacing = book.spec.replicas > 1 && claimsToReplace(observed).length > 0;
  if (isResizing || isReplacing) return WAIT_FOR_MEMBERS_MS;
  return isClassMissing === true ? WAIT_FOR_CLASS_MS : undefined;
}

function outdatedUnboundClaims(observed: Effective, statefulSet: StatefulSet): PersistentVolumeClaim[] {
  const { book, claims, isClassMissing } = observed;
  if (isClassMissing === true || !hasCurrentClaimTemplate(observed)) return [];
  const wantedClass = classOfNewClaims(observed);
  const wasRecreated = statefulSet.metadata.annotations?.[TEMPLATE_ANNOTATION] !== undefined;
  return claims.filter((claim) => {
    // A later claim comes from the current template. If it differs, admission changed it, and would do so again.
    const isEarlier = createdMs(claim) <= createdMs(statefulSet);
    // The name of the default class is unknown, so a claim from a replaced template may have another one.
    const hasOtherClass = wantedClass === undefined ? wasRecreated : claim.spec?.storageClassName !== wantedClass;
    const hasOtherSize = requestedBytes(claim) !== quantityBytes(leastSize(observed) ?? book.spec.storage.size);
    const isRemovable = isNeverBound(claim) && claim.metadata.deletionTimestamp === undefined;
    return isRemovable && isEarlier && (hasOtherClass || hasOtherSize);
  });
}

/** Returns the pod to restart for a pending filesystem resize: once per resize, and followers first. */
function nextToRestart(observed: Effective, statefulSet: StatefulSet, leader: string, nowMs: number): Pod | undefined {
  const { book, pods, claims } = observed;
  if (book.state.step !== 'Steady' && book.state.step !== 'Recovering') return undefined;
  if (pods.some(({ metadata }) => metadata.deletionTimestamp !== undefined)) return undefined;
  const waiting = pods.filter((pod) => {
    const claim = claimOfPod(claims, pod.metadata.name);
    // Only a resize that the operator requested restarts a pod.
    const sinceMs = claim && claimRecords.read(claim).isResized ? resizePendingSinceMs(claim) : undefined;
    return sinceMs !== undefined && createdMs(pod) <= sinceMs && nowMs - sinceMs >= ONLINE_RESIZE_MS;
  });
  // Restarting a failing member or a standby disrupts no client, and a full volume may be why it fails.
  const isStandby = (pod: Pod): boolean => isIdleStandby(observed) && isRecovering(pod);
  const idle = waiting.find((pod) => !isServing(pod) && (podFailureOf(pod) !== undefined || isStandby(pod)));
  if (idle !== undefined) return idle;
  const target = waiting.find(({ metadata }) => metadata.name !== leader) ?? waiting[0];
  if (target === undefined || !isSettled(observed, statefulSet, nowMs)) return undefined;
  return pods.length === 1 || isDispensable(observed, target, nowMs) ? target : undefined;
}

/** A restart during a promotion would prolong the outage, because the wait for the fence timeout starts again. */
function isIdleStandby({ book, lease }: Effective): boolean {
  const isPromoting = leaderDirectives.read(lease).promote !== undefined || leaderReport.read(lease).standby?.hasFence;
  return book.spec.bootstrap?.recovery.standby === true && isPromoting !== true;
}

/** Whether all members serve, and no update, scaling or volume replacement is about to stop one. */
function isSettled(observed: Effective, statefulSet: StatefulSet, nowMs: number): boolean {
  const { book, pods } = observed;
  const isAvailable = (pod: Pod): boolean => isServing(pod) && nowMs - (readySinceMs(pod) ?? 0) >= MIN_READY_MS;
  const isReplacing = claimsToReplace(observed).length > 0 || pods.some((pod) => podRequests.read(pod).reclone);
  return (
    pods.length === book.spec.replicas &&
    pods.every(isAvailable) &&
    outdatedPods(statefulSet, pods).length === 0 &&
    (pods.length === 1 || !isReplacing)
  );
}

function createdMs({ metadata }: Pod | PersistentVolumeClaim | StatefulSet): number {
  return Date.parse(metadata.creationTimestamp ?? '');
}
