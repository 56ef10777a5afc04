import { leaderReport, MAX_VOTERS, memberReport, ordinalOf } from '@sluice/contract';
import type { Lease, PersistentVolumeClaim, Pod, StatefulSet } from '@sluice/runtime';
import { isServing } from '../members/members.ts';
import { claimName } from '../names.ts';
import type { Effective } from '../observed.ts';
import { quantityBytes } from '../quantity.ts';
import { isNeverBound, provides, requestedBytes } from './claim-state.ts';
import { claimsInUse, claimTemplateOf, describeStorage, type TemplateStorage, templateStorage } from './claims.ts';
import { leastSize } from './least-size.ts';
import { classOfNewClaims, wasRecreatedFor } from './storage-class.ts';

// A volume that has another class or cannot expand is replaced: its member gets an empty one and copies the others' state.

/** Deletes the StatefulSet and keeps its pods, so that the plan can create it with another claim template. */
export interface OrphanStatefulSet {
  readonly kind: 'OrphanStatefulSet';
  readonly statefulSet: StatefulSet;
}

/** A running member renews its Lease about every 10 seconds. A pod on a failed node stays ready for much longer. */
const HEARTBEAT_MS = 20_000;

/** Returns the claims with data that only a new volume can bring in line with the spec. */
export function claimsToReplace({ book, claims, expandableClasses }: Effective): PersistentVolumeClaim[] {
  const { size, storageClassName } = book.spec.storage;
  return claimsInUse({ book, claims }).filter((claim) => {
    const { storageClassName: actual = '' } = claim.spec ?? {};
    const isStuck = !provides(claim, size) && !expandableClasses.has(actual);
    return !isNeverBound(claim) && (isStuck || (storageClassName ?? actual) !== actual);
  });
}

/** Whether the StatefulSet would create claims with the size and class of the spec. */
export function hasCurrentClaimTemplate(observed: Effective): boolean {
  const { book, statefulSet } = observed;
  if (isOutgrown(observed)) return false;
  if (wasRecreatedFor(book.spec.storage, statefulSet)) return true;
  const template = claimTemplateOf(statefulSet);
  const hasSize = requestedBytes(template) === quantityBytes(leastSize(observed) ?? book.spec.storage.size);
  return hasSize && template?.spec?.storageClassName === classOfNewClaims(observed);
}

/** Whether the volumes have become larger than the spec and than the claim template. */
function isOutgrown(observed: Effective): boolean {
  const least = leastSize(observed);
  return least !== undefined && least !== templateStorage(observed.book, observed.statefulSet).least;
}

/** Returns the effect that lets the plan replace the immutable claim template, if more claims may be created from it. */
export function claimTemplateChange(observed: Effective): OrphanStatefulSet | undefined {
  const { statefulSet, isClassMissing = false } = observed;
  if (statefulSet === undefined) return undefined;
  const isOutdated = isClassMissing ? revertsToDefaultClass(observed) : !hasCurrentClaimTemplate(observed);
  return isOutdated && (isOutgrown(observed) || needsClaimTemplate(observed))
    ? { kind: 'OrphanStatefulSet', statefulSet }
    : undefined;
}

/** A single member keeps its claim, unless that never had a volume or is about to be deleted. */
function needsClaimTemplate({ book, statefulSet, claims, podRejection }: Effective): boolean {
  if (book.spec.replicas > 1) return true;
  const isStopped = statefulSet?.spec?.replicas === 0;
  if (claims.length === 0) return isStopped || podRejection !== undefined;
  const isDeletingVolumes = isStopped && book.state.step === 'DeletingVolumes';
  return isDeletingVolumes || claimsInUse({ book, claims }).every(isNeverBound);
}

/** Whether a class that was removed from the spec does not exist, and no claim has a volume. */
function revertsToDefaultClass({ book, statefulSet, claims, isClassMissing = false }: Effective): boolean {
  const { storage } = book.spec;
  const wasTried = wasRecreatedFor(storage, statefulSet);
  return isClassMissing && storage.storageClassName === undefined && !wasTried && claims.every(isNeverBound);
}

/** Returns the size and class for the claim template of the StatefulSet that `claimTemplateChange` recreates. */
export function recreatedStorage(observed: Effective): TemplateStorage {
  const { storage } = observed.book.spec;
  const storageClassName = revertsToDefaultClass(observed) ? undefined : classOfNewClaims(observed);
  const least = leastSize(observed);
  return { size: least ?? storage.size, storageClassName, requested: describeStorage(storage), least };
}

/** Returns the size and class for the claim template of the current StatefulSet, or of a first one over retained claims. */
export function currentStorage(observed: Effective): TemplateStorage {
  const { book, statefulSet } = observed;
  return statefulSet === undefined && isOutgrown(observed)
    ? recreatedStorage(observed)
    : templateStorage(book, statefulSet);
}

/**
 * Returns the member whose volume may be replaced now: followers first, and only while all other members are caught up
 * and every other voter is running. A member that is not serving comes first, because its new claim may be what stops it.
 */
export function nextToReplace(observed: Effective, leader: string, nowMs: number): Pod | undefined {
  const { book, pods } = observed;
  if (pods.length < 3 || observed.isClassMissing === true || !hasCurrentClaimTemplate(observed)) return undefined;
  const { name } = book.metadata;
  const outdated = new Set(claimsToReplace(observed).map(({ metadata }) => metadata.name));
  const rank = (pod: Pod): number => (isServing(pod) ? 1 : 0) + (pod.metadata.name === leader ? 1 : 0);
  const [target] = pods
    .filter(({ metadata }) => outdated.has(claimName(name, ordinalOf(name, metadata.name) ?? 0)))
    .sort((a, b) => rank(a) - rank(b));
  return target !== undefined && isDispensable(observed, target, nowMs) ? target : undefined;
}

/** Whether all members but `target` are caught up, and every other voter is running. */
export function isDispensable({ pods, members, lease }: Effective, target: Pod, nowMs: number): boolean {
  const leaseOf = (pod: Pod): Lease | undefined => members.find(({ metadata }) => metadata.name === pod.metadata.name);
  const others = pods.filter((pod) => pod !== target);
  const isHealthy = (pod: Pod): boolean => {
    const own = leaseOf(pod);
    const sinceMs = Math.max(nowMs - HEARTBEAT_MS, Date.parse(pod.metadata.creationTimestamp ?? '') || 0);
    const follows = memberReport.read(own).follows === true;
    return isServing(pod) && follows && Date.parse(own?.spec?.renewTime ?? '') >= sinceMs;
  };
  const ids = others.map((pod) => memberReport.read(leaseOf(pod)).id);
  const voters = leaderReport.read(lease).voterIds?.ids ?? [];
  const remaining = voters.filter((id) => !id.startsWith(`${target.metadata.name}.`));
  const hasVoters = remaining.length >= Math.min(MAX_VOTERS, pods.length) - 1;
  return others.every(isHealthy) && hasVoters && remaining.every((id) => ids.includes(id));
}
