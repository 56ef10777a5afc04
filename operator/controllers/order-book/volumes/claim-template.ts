import type { OrderBook } from '@sluice/api';
import { bookRequests, podRequests } from '@sluice/contract';
import type { StatefulSet } from '@sluice/runtime';
import type { Effective } from '../observed.ts';
import { quantityBytes } from '../spec/quantity.ts';
import { capacityBytes, isNeverBound, requestedBytes } from './claim-state.ts';
import { claimsInUse, claimsToExpand } from './claims.ts';
import { claimTemplateOf, LEAST_SIZE_ANNOTATION, leastSize } from './growth.ts';

// The claim template of a StatefulSet is immutable, so a new size or StorageClass takes a new StatefulSet.

/** Annotation on a StatefulSet that was recreated for another claim template: the size and class that were requested. */
export const TEMPLATE_ANNOTATION = 'sluice.dev/claim-template';

export interface TemplateStorage {
  readonly size: string;
  readonly storageClassName?: string | undefined;
  /** The value of `TEMPLATE_ANNOTATION`. */
  readonly requested?: string | undefined;
  /** The value of `LEAST_SIZE_ANNOTATION`. */
  readonly least?: string | undefined;
}

/** Returns the size and class for the volume claim template, which is immutable once the StatefulSet exists. */
export function templateStorage({ spec }: OrderBook, live: StatefulSet | undefined): TemplateStorage {
  const { resources, storageClassName } = claimTemplateOf(live)?.spec ?? {};
  const size = resources?.requests?.storage;
  if (size === undefined) return spec.storage;
  const { [TEMPLATE_ANNOTATION]: requested, [LEAST_SIZE_ANNOTATION]: least } = live?.metadata.annotations ?? {};
  return { size, storageClassName, requested, least };
}

/** Returns the size and class for the claim template of the current StatefulSet, or of a first one over retained claims. */
export function currentStorage(observed: Effective): TemplateStorage {
  const { book, statefulSet } = observed;
  return statefulSet === undefined && isOutgrown(observed)
    ? recreatedStorage(observed)
    : templateStorage(book, statefulSet);
}

/** Returns the size and class for the claim template of the StatefulSet that replaces the current one. */
export function recreatedStorage(observed: Effective): TemplateStorage {
  const { storage } = observed.book.spec;
  const storageClassName = revertsToDefaultClass(observed) ? undefined : classOfNewClaims(observed);
  const least = leastSize(observed);
  return { size: least ?? storage.size, storageClassName, requested: describeStorage(storage), least };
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

/** Whether the StatefulSet must be recreated, because more claims may be created from its outdated claim template. */
export function needsNewClaimTemplate(observed: Effective): boolean {
  const isOutdated = observed.isClassMissing ? revertsToDefaultClass(observed) : !hasCurrentClaimTemplate(observed);
  return isOutdated && (isOutgrown(observed) || mayCreateClaims(observed));
}

/** Whether the volumes have become larger than the spec and than the claim template. */
function isOutgrown(observed: Effective): boolean {
  const least = leastSize(observed);
  return least !== undefined && least !== templateStorage(observed.book, observed.statefulSet).least;
}

/** A single member keeps its claim, unless that never had a volume or is about to be deleted. */
function mayCreateClaims({ book, statefulSet, claims, podRejection }: Effective): boolean {
  if (book.spec.replicas > 1) return true;
  const isStopped = statefulSet?.spec?.replicas === 0;
  if (claims.length === 0) return isStopped || podRejection !== undefined;
  const isDeletingVolumes = isStopped && book.transition?.step === 'DeletingVolumes';
  return isDeletingVolumes || claimsInUse({ book, claims }).every(isNeverBound);
}

/** Whether a class that was removed from the spec does not exist, and no claim has a volume. */
function revertsToDefaultClass({ book, statefulSet, claims, isClassMissing = false }: Effective): boolean {
  const { storage } = book.spec;
  const wasTried = wasRecreatedFor(storage, statefulSet);
  return isClassMissing && storage.storageClassName === undefined && !wasTried && claims.every(isNeverBound);
}

/**
 * Returns the StorageClass that a new claim must get. Undefined stands for the default class of the cluster. A class that
 * is removed from the spec stays in use, unless it has provided no volume.
 */
export function classOfNewClaims({ book, claims, statefulSet }: Effective): string | undefined {
  const { storage } = book.spec;
  if (storage.storageClassName !== undefined) return storage.storageClassName;
  const inherited = claimTemplateOf(statefulSet)?.spec?.storageClassName;
  if (inherited === undefined || wasRecreatedFor(storage, statefulSet)) return inherited;
  const provisioned = claims.filter((claim) => capacityBytes(claim) > 0).map(({ spec }) => spec?.storageClassName);
  if (provisioned.length > 0) return provisioned.includes(inherited) ? inherited : provisioned[0];
  // The claims are also Pending for a moment when they replace volumes that the class did provide.
  const hasHadData = (book.transition ?? book.status?.sequence ?? book.status?.recovery?.sequence) !== undefined;
  const isUnprovisioned = claims.length > 0 && claims.every(isNeverBound) && !hasHadData;
  return isUnprovisioned ? undefined : inherited;
}

/** Whether the claim template was requested for `storage`. An admission webhook may have changed it, and would do so again. */
function wasRecreatedFor(storage: OrderBook['spec']['storage'], statefulSet: StatefulSet | undefined): boolean {
  return statefulSet?.metadata.annotations?.[TEMPLATE_ANNOTATION] === describeStorage(storage);
}

function describeStorage({ size, storageClassName = '' }: TemplateStorage): string {
  return `${size}/${storageClassName}`;
}

/** Returns the StorageClass of new claims if a volume may have to be provisioned, so that it must exist. */
export function classToVerify(observed: Effective): string | undefined {
  const { book, claims } = observed;
  const name = classOfNewClaims(observed);
  if (name === undefined || name === '') return undefined;
  const isProvisioned =
    claims.length > 0 &&
    claims.every(({ spec, status }) => spec?.storageClassName === name && status?.phase === 'Bound') &&
    claimsToExpand(book, claims).length === 0;
  const isRecloning = observed.pods.some((pod) => podRequests.read(pod).reclone);
  const isRequested = bookRequests.has(book, 'restore') || bookRequests.has(book, 'demote');
  const mayReplaceData = isRequested || book.transition !== undefined;
  return isProvisioned && !isRecloning && !mayReplaceData ? undefined : name;
}
