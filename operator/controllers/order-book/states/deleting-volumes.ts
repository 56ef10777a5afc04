import { objectStoreUrl } from '@sluice/api';
import { memberName } from '@sluice/contract';
import { Lease, type PersistentVolumeClaim, type PlannedDelete } from '@sluice/runtime';
import type { Model } from '../assess.ts';
import { createdMs, isTerminating, named } from '../members/pods.ts';
import type { Effective, EffectiveBook } from '../observed.ts';
import { claimName, claimOrdinal } from '../spec/names.ts';
import { runsPreviousRelease } from '../spec/previous-release.ts';
import { proceed, type TransitionProgress } from '../transition/progress.ts';
import type { Committed } from '../transition/transition.ts';
import { claimDeletion } from '../volumes/claims.ts';
import { claimsToReplace } from '../volumes/replacement.ts';
import { recovering } from './restoring.ts';
import type { Phase } from './state.ts';

// DeletingVolumes: a transition has passed its point of no return. The members stop, and their data is deleted.

export function detectDeletingVolumes({ book }: Model): Phase | undefined {
  return book.transition?.step === 'DeletingVolumes' ? { phase: 'DeletingVolumes' } : undefined;
}

export function advanceDeletion(observed: Effective, current: Committed): TransitionProgress {
  const { book, pods, isClassMissing } = observed;
  if (isClassMissing === true)
    return proceed(current, `StorageClass ${book.spec.storage.storageClassName} does not exist. No volume is deleted.`);
  const remaining = [...pods, ...obsoleteClaims(observed), ...obsoleteLeases(observed)];
  if (remaining.length === 0) return recovering(current);
  return proceed(current, 'Stopping the members and deleting their volumes.');
}

/** Returns the claims, and the Leases that describe their data, once no pod can write to either. */
export function obsoleteData(observed: Effective): PlannedDelete[] {
  const { book, statefulSet, pods, backup, isClassMissing } = observed;
  const isStopped = [statefulSet, backup.statefulSet].every((set) => !set?.spec?.replicas && !set?.status?.replicas);
  if (statefulSet === undefined || !isStopped || pods.length > 0 || isClassMissing === true) return [];
  const claims = obsoleteClaims(observed).map((claim) => claimDeletion(claim, statefulSet, book));
  const leases = obsoleteLeases(observed).map((object) => ({ resource: Lease, object }));
  return [...claims, ...leases].filter(({ object }) => !isTerminating(object));
}

function obsoleteLeases({ lease, backup, members }: Effective): Lease[] {
  return [lease, backup.lease, ...members].filter((one) => one !== undefined);
}

/**
 * Returns the claims that a transition deletes. An object store can expire the backups at any time, so a restore from one
 * keeps the first claim, whose data the init container replaces once it has the new data. A backup volume expires
 * nothing, and may be attached to another node than that claim.
 */
function obsoleteClaims(observed: Effective): readonly PersistentVolumeClaim[] {
  const { book } = observed;
  const claims = observed.claims.filter((claim) => !isLeftover(book, claim));
  const isRestore = book.transition?.type === 'Restore';
  if (!isRestore || objectStoreUrl(book.spec.backup?.target) === undefined || runsPreviousRelease(book)) return claims;
  // The restore is how a single member moves to a volume that the spec asks for.
  const outdated = book.spec.replicas === 1 ? claimsToReplace(observed) : [];
  const first = named(claims, claimName(memberName(book.metadata.name, 0)));
  return claims.filter((claim) => claim !== first || isTerminating(claim) || outdated.includes(claim));
}

/**
 * Whether an earlier resource of this name left the claim, and no member uses it. It may have the last copy of commands
 * that were never archived, and the ID of its log keeps it from joining.
 */
function isLeftover(book: EffectiveBook, claim: PersistentVolumeClaim): boolean {
  const isUnused = (claimOrdinal(book.metadata.name, claim.metadata.name) ?? 0) >= Math.max(1, book.spec.replicas);
  return isUnused && createdMs(claim) < createdMs(book) && !runsPreviousRelease(book);
}
