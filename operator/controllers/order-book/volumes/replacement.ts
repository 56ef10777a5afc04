import { leaderReport, MAX_VOTERS, memberReport } from '@sluice/contract';
import type { PersistentVolumeClaim, Pod } from '@sluice/runtime';
import type { Model } from '../assess.ts';
import { controlledPods, isServing, named } from '../members/pods.ts';
import type { Effective } from '../observed.ts';
import { claimName } from '../spec/names.ts';
import { isNeverBound, provides } from './claim-state.ts';
import { hasCurrentClaimTemplate } from './claim-template.ts';
import { claimsInUse } from './claims.ts';

// A volume that has another class or cannot expand is replaced: its member gets an empty one and copies the others' state.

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

/**
 * Returns the member whose volume may be replaced now: followers first, and only while all other members are caught up
 * and every other voter is running. A member that is not serving comes first, because its new claim may be what stops it.
 */
export function nextToReplace(model: Model): Pod | undefined {
  const pods = controlledPods(model);
  if (pods.length < 3 || model.isClassMissing === true || !hasCurrentClaimTemplate(model)) return undefined;
  const outdated = claimsToReplace(model);
  const rank = (pod: Pod): number => (isServing(pod) ? 1 : 0) + (pod.metadata.name === model.report?.holder ? 1 : 0);
  const [target] = pods
    .filter(({ metadata }) => named(outdated, claimName(metadata.name)) !== undefined)
    .sort((a, b) => rank(a) - rank(b));
  return target !== undefined && isDispensable(model, target) ? target : undefined;
}

/** Whether all members but `target` are caught up, and every other voter is running. */
export function isDispensable(model: Model, target: Pod): boolean {
  const { members, lease, nowMs } = model;
  const pods = controlledPods(model);
  const others = pods.filter((pod) => pod !== target);
  const isHealthy = (pod: Pod): boolean => {
    const own = named(members, pod.metadata.name);
    const sinceMs = Math.max(nowMs - HEARTBEAT_MS, Date.parse(pod.metadata.creationTimestamp ?? '') || 0);
    const follows = memberReport.read(own).follows === true;
    return isServing(pod) && follows && Date.parse(own?.spec?.renewTime ?? '') >= sinceMs;
  };
  const ids = others.map((pod) => memberReport.read(named(members, pod.metadata.name)).id);
  const voters = leaderReport.read(lease).voterIds?.ids ?? [];
  const remaining = voters.filter((id) => !id.startsWith(`${target.metadata.name}.`));
  const hasVoters = remaining.length >= Math.min(MAX_VOTERS, pods.length) - 1;
  return others.every(isHealthy) && hasVoters && remaining.every((id) => ids.includes(id));
}
