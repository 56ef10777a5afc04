import { claimRecords, leaderDirectives, leaderReport, podRequests } from '@sluice/contract';
import { isOwn, type PersistentVolumeClaim, type PlannedDelete, type Pod, type StatefulSet } from '@sluice/runtime';
import { readySinceMs } from '../../children/pod-ready.ts';
import { outdatedPods } from '../../children/stateful-set-update.ts';
import type { Model } from '../assess.ts';
import {
  controlledPods,
  createdMs,
  isRecovering,
  isServing,
  isTerminating,
  named,
  podDeletion,
  podFailureOf,
} from '../members/pods.ts';
import type { Effective } from '../observed.ts';
import { claimName } from '../spec/names.ts';
import { quantityBytes } from '../spec/quantity.ts';
import { isNeverBound, requestedBytes, resizePendingSinceMs } from './claim-state.ts';
import { classOfNewClaims, hasCurrentClaimTemplate, TEMPLATE_ANNOTATION } from './claim-template.ts';
import { belongsThrough, claimDeletion, claimsInUse } from './claims.ts';
import { leastSize } from './growth.ts';
import { claimsToReplace, isDispensable } from './replacement.ts';

/** Most drivers resize a mounted filesystem. The kubelet gets this long to do so before the pod is restarted. */
const ONLINE_RESIZE_MS = 180_000;
/** How long the other members must have been ready before a restart, so that clients can reach them. */
const MIN_READY_MS = 10_000;
const WAIT_FOR_MEMBERS_MS = 5_000;
const WAIT_FOR_CLASS_MS = 30_000;

/** Deletes outdated claims that never had a volume, or else restarts one pod whose filesystem waits for a resize. */
export function volumeRepairs(model: Model, statefulSet: StatefulSet): PlannedDelete[] {
  const { book, pods } = model;
  const replacements = outdatedUnboundClaims(model, statefulSet).flatMap((claim) => {
    const pod = pods.find(({ metadata }) => claimName(metadata.name) === claim.metadata.name);
    // A recreated StatefulSet must first adopt the pod.
    const isOrphaned = pod !== undefined && !controlledPods(model).includes(pod);
    if (isOrphaned || !isOwn(book, claim, belongsThrough(statefulSet, book))) return [];
    // The claim comes first. If it was bound after it was observed, its precondition fails and the pod is kept.
    const removeClaim = claimDeletion(claim, statefulSet, book);
    return pod === undefined ? [removeClaim] : [removeClaim, podDeletion(pod, statefulSet)];
  });
  if (replacements.length > 0) return replacements;
  const pod = nextToRestart(model, statefulSet);
  return pod === undefined ? [] : [podDeletion(pod, statefulSet)];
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
    return isNeverBound(claim) && !isTerminating(claim) && isEarlier && (hasOtherClass || hasOtherSize);
  });
}

/** Returns the pod to restart for a pending filesystem resize: once per resize, and followers first. */
function nextToRestart(model: Model, statefulSet: StatefulSet): Pod | undefined {
  const { book, claims, report, nowMs } = model;
  const pods = controlledPods(model);
  const isTransitioning = book.transition !== undefined && book.transition.step !== 'Recovering';
  if (isTransitioning || pods.some(isTerminating)) return undefined;
  const waiting = pods.filter((pod) => {
    const claim = named(claims, claimName(pod.metadata.name));
    // Only a resize that the operator requested restarts a pod.
    const sinceMs = claim && claimRecords.read(claim).isResized ? resizePendingSinceMs(claim) : undefined;
    return sinceMs !== undefined && createdMs(pod) <= sinceMs && nowMs - sinceMs >= ONLINE_RESIZE_MS;
  });
  // Restarting a failing member or a standby disrupts no client, and a full volume may be why it fails.
  const isStandby = (pod: Pod): boolean => isIdleStandby(model) && isRecovering(pod);
  const idle = waiting.find((pod) => !isServing(pod) && (podFailureOf(pod) !== undefined || isStandby(pod)));
  if (idle !== undefined) return idle;
  const target = waiting.find(({ metadata }) => metadata.name !== report?.holder) ?? waiting[0];
  if (target === undefined || !isSettled(model, statefulSet, pods)) return undefined;
  return pods.length === 1 || isDispensable(model, target) ? target : undefined;
}

/** A restart during a promotion would prolong the outage, because the wait for the fence timeout starts again. */
function isIdleStandby({ book, lease }: Effective): boolean {
  const isPromoting = leaderDirectives.read(lease).promote !== undefined || leaderReport.read(lease).standby?.hasFence;
  return book.restoreFrom?.standby === true && isPromoting !== true;
}

/** Whether all members serve, and no update, scaling or volume replacement is about to stop one. */
function isSettled(model: Model, statefulSet: StatefulSet, pods: readonly Pod[]): boolean {
  const { book, nowMs } = model;
  const isAvailable = (pod: Pod): boolean => isServing(pod) && nowMs - (readySinceMs(pod) ?? 0) >= MIN_READY_MS;
  const isReplacing = claimsToReplace(model).length > 0 || pods.some((pod) => podRequests.read(pod).reclone);
  return (
    pods.length === book.spec.replicas &&
    pods.every(isAvailable) &&
    outdatedPods(statefulSet, pods).length === 0 &&
    (pods.length === 1 || !isReplacing)
  );
}
