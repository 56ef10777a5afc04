import { ordinalOf, podRequests } from '@sluice/contract';
import { PersistentVolumeClaim, type PlannedDelete, Pod } from '@sluice/runtime';
import { readySinceMs } from '../../children/pod-ready.ts';
import { outdatedPods } from '../../children/stateful-set-update.ts';
import { isRecovering } from '../backup/recovery.ts';
import { bookLabels, claimName } from '../names.ts';
import type { Effective } from '../observed.ts';
import { nextToReplace } from '../volumes/replacement.ts';
import { isServing, podFailureOf } from './members.ts';

// The operator replaces the members of an OrderBook one at a time, in an order that a StatefulSet cannot
// express.

/**
 * How long every member must have been ready before a serving member is replaced. In this time, the others open their
 * connections to the new member, which may become the leader. kube-proxy also finishes adding it: kube-proxy limits its
 * rate of updates, so an immediate deletion would leave the next pod in the Service for longer.
 */
const MIN_READY_MS = 6_000;

/**
 * Returns the next pod to delete, together with its PersistentVolumeClaim if the member needs a new volume. Returns
 * nothing if all members are up to date, or if other members must become available first. Followers are replaced first
 * and the leader last, so that leadership moves only once, to a member that already runs the new version.
 */
export function nextReplacement(
  observed: Effective,
  leader: string,
  nowMs: number,
  { next, delayMs }: RollingStep,
): PlannedDelete[] {
  const { book, statefulSet, pods, claims } = observed;
  if (statefulSet === undefined || pods.some(({ metadata }) => metadata.deletionTimestamp !== undefined)) return [];
  const { name } = book.metadata;
  const remove = (pod: Pod): PlannedDelete => ({ resource: Pod, object: pod, belongs: { through: statefulSet } });
  const outdated = outdatedPods(statefulSet, pods);
  // A stuck outdated pod serves no clients, so it is safe to delete, and the new template may be what fixes it.
  // The same holds for the pod of a standby, which never becomes ready.
  const isStandby = (pod: Pod): boolean => book.spec.bootstrap?.recovery.standby === true && isRecovering(pod);
  const stuck = outdated.find((pod) => !isServing(pod) && (podFailureOf(pod) !== undefined || isStandby(pod)));
  if (stuck !== undefined) return [remove(stuck)];
  if (pods.length < (statefulSet.spec?.replicas ?? 0)) return [];
  const unavailable = pods.filter((pod) => !isServing(pod));
  const requested = pods.find((pod) => podRequests.read(pod).reclone);
  const toReclone = requested ?? nextToReplace(observed, leader, nowMs);
  const canProvision = observed.isClassMissing !== true;
  if (toReclone !== undefined && canProvision && pods.length > 1 && unavailable.every((pod) => pod === toReclone)) {
    const volume = claimName(name, ordinalOf(name, toReclone.metadata.name) ?? 0);
    const claim = claims.find(({ metadata }) => metadata.name === volume);
    const belongs = { through: statefulSet, labels: bookLabels(name) };
    // Kubernetes completes the deletion of the claim when no pod uses it.
    const removeClaim = claim && { resource: PersistentVolumeClaim, object: claim, belongs };
    return [...(removeClaim === undefined ? [] : [removeClaim]), remove(toReclone)];
  }
  // A version can also run without ever becoming ready. Replacing the only unavailable member disrupts no other.
  if (unavailable.length > 0)
    return unavailable.length === 1
      ? outdated.filter((pod) => pod === unavailable[0] && !isRecovering(pod)).map(remove)
      : [];
  return next === undefined || delayMs !== undefined ? [] : [remove(next)];
}

/** The state of a rolling update of healthy members. */
export interface RollingStep {
  /** The next pod to replace. Undefined unless all members are serving. */
  readonly next: Pod | undefined;
  /** How long its deletion must still wait, or undefined if not at all. */
  readonly delayMs: number | undefined;
}

export function rollingStep(observed: Effective, leader: string, nowMs: number): RollingStep {
  const { statefulSet, pods } = observed;
  const isHealthy =
    statefulSet !== undefined && pods.length >= (statefulSet.spec?.replicas ?? 0) && pods.every(isServing);
  const outdated = isHealthy ? outdatedPods(statefulSet, pods) : [];
  const next = outdated.find(({ metadata }) => metadata.name !== leader) ?? outdated[0];
  const delays = pods
    .map((pod) => (readySinceMs(pod) ?? Number.NEGATIVE_INFINITY) + MIN_READY_MS - nowMs)
    // A node whose clock is far ahead must not block the update.
    .filter((delayMs) => delayMs <= 2 * MIN_READY_MS);
  const delayMs = Math.max(0, ...delays);
  return { next, delayMs: next !== undefined && delayMs > 0 ? delayMs : undefined };
}
