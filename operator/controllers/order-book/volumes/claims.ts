import type { OrderBook } from '@sluice/api';
import { claimRecords, ordinalOf } from '@sluice/contract';
import { type KubeObject, PersistentVolumeClaim, type PlannedApply, type StatefulSet } from '@sluice/runtime';
import { DATA_VERSION_ANNOTATION } from '../../framework/release-channel.ts';
import type { ClaimRecords } from '../lifecycle/records.ts';
import { bookLabels } from '../names.ts';
import type { Observed } from '../observed.ts';
import { quantityBytes } from '../quantity.ts';
import { type ClaimLike, canLowerRequest, correctedRequest, isNeverBound, isPending, provides } from './claim-state.ts';

export function claimOfPod(claims: readonly PersistentVolumeClaim[], pod: string): PersistentVolumeClaim | undefined {
  return claims.find(({ metadata }) => metadata.name === `data-${pod}`);
}

/** Returns the claims of the members, without those that a scale-in left behind. */
export function claimsInUse({ book, claims }: Pick<Observed, 'book' | 'claims'>): PersistentVolumeClaim[] {
  const prefix = `data-${book.metadata.name}`;
  return claims.filter(({ metadata }) => (ordinalOf(prefix, metadata.name) ?? 0) < book.spec.replicas);
}

/** Returns the claims that provide less storage than the spec. The request of a Pending claim is immutable. */
export function claimsToExpand(book: OrderBook, claims: readonly PersistentVolumeClaim[]): PersistentVolumeClaim[] {
  return claims.filter(
    (claim) =>
      !provides(claim, book.spec.storage.size) && !isPending(claim) && claim.metadata.deletionTimestamp === undefined,
  );
}

/**
 * Returns the server-side applies for PersistentVolumeClaims that need another size, or lack the running version or the
 * `records`. Claims retained from an earlier OrderBook are changed only after a StatefulSet uses them again.
 */
export function changedClaims(observed: Observed, records: ClaimRecords): PlannedApply[] {
  const { book, claims, expandableClasses } = observed;
  const { version, storage } = book.spec;
  const growing = claimsToExpand(book, claims).filter(({ spec }) =>
    expandableClasses.has(spec?.storageClassName ?? ''),
  );
  return claims.flatMap((claim) => {
    const lowered = canLowerRequest(claim) ? correctedRequest(claim, storage.size) : undefined;
    const size = growing.includes(claim) ? storage.size : lowered;
    const hasVersion = claim.metadata.annotations?.[DATA_VERSION_ANNOTATION] === version;
    const isCurrent = hasVersion && size === undefined && hasRecords(claim, records);
    return isCurrent ? [] : applyClaim(observed, claim, { records, version, size });
  });
}

/** Like `changedClaims`, but changes only the records. */
export function unrecordedClaims(observed: Observed, records: ClaimRecords): PlannedApply[] {
  return observed.claims.flatMap((claim) => {
    const version = claim.metadata.annotations?.[DATA_VERSION_ANNOTATION];
    return hasRecords(claim, records) ? [] : applyClaim(observed, claim, { records, version, size: undefined });
  });
}

function hasRecords(claim: PersistentVolumeClaim, records: ClaimRecords): boolean {
  const present = claimRecords.read(claim);
  const { restoredFrom = present.restoredFrom, awaitedHistory } = records;
  return restoredFrom === present.restoredFrom && awaitedHistory === present.awaitedHistory;
}

interface ClaimChange {
  readonly records: ClaimRecords;
  readonly version: string | undefined;
  /** Undefined keeps the request. */
  readonly size: string | undefined;
}

/** The apply carries the size and all annotations, because what is left out would be removed. */
function applyClaim(
  { book, statefulSet }: Observed,
  claim: PersistentVolumeClaim,
  change: ClaimChange,
): PlannedApply[] {
  const { name, namespace = '', deletionTimestamp } = claim.metadata;
  if (statefulSet === undefined || deletionTimestamp !== undefined) return [];
  const { records, version, size = claim.spec?.resources?.requests?.storage } = change;
  const { restoredFrom = claimRecords.read(claim).restoredFrom, awaitedHistory } = records;
  const isResized = change.size === undefined ? claimRecords.read(claim).isResized : true;
  const annotations = {
    ...(version !== undefined && { [DATA_VERSION_ANNOTATION]: version }),
    ...claimRecords.write({ restoredFrom, awaitedHistory, isResized }),
  };
  const object: KubeObject & { spec: unknown } = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace, annotations },
    spec: { resources: { requests: { storage: size } } },
  };
  const belongs = { through: statefulSet, labels: bookLabels(book.metadata.name) };
  return [{ resource: PersistentVolumeClaim, object, observed: claim, belongs }];
}

export function claimTemplateOf(statefulSet: StatefulSet | undefined): ClaimLike | undefined {
  return statefulSet?.spec?.volumeClaimTemplates?.[0];
}

/** Annotation on a StatefulSet that was recreated for another claim template: the size and class that were requested. */
export const TEMPLATE_ANNOTATION = 'sluice.dev/claim-template';

/** Annotation on a StatefulSet whose claim template is larger than the spec: the result of `leastSize`. */
export const LEAST_SIZE_ANNOTATION = 'sluice.dev/least-volume-size';

export interface TemplateStorage {
  readonly size: string;
  readonly storageClassName?: string | undefined;
  /** The value of `TEMPLATE_ANNOTATION`. */
  readonly requested?: string | undefined;
  /** The value of `LEAST_SIZE_ANNOTATION`. */
  readonly least?: string | undefined;
}

export function describeStorage({ size, storageClassName = '' }: TemplateStorage): string {
  return `${size}/${storageClassName}`;
}

/** Returns the size and class for the volume claim template, which is immutable once the StatefulSet exists. */
export function templateStorage({ spec }: OrderBook, live: StatefulSet | undefined): TemplateStorage {
  const { resources, storageClassName } = claimTemplateOf(live)?.spec ?? {};
  const size = resources?.requests?.storage;
  if (size === undefined) return spec.storage;
  const { [TEMPLATE_ANNOTATION]: requested, [LEAST_SIZE_ANNOTATION]: least } = live?.metadata.annotations ?? {};
  return { size, storageClassName, requested, least };
}

/**
 * Returns the size of the smallest volume, or its request if the driver rounded that up. A volume whose expansion has not
 * completed counts with its earlier size.
 */
export function smallestSize(claims: readonly PersistentVolumeClaim[]): string | undefined {
  return claims
    .filter((claim) => !isNeverBound(claim))
    .flatMap(({ spec, status }) => [spec?.resources?.requests?.storage, status?.capacity?.storage])
    .filter((size) => size !== undefined)
    .sort((a, b) => (quantityBytes(a) ?? 0) - (quantityBytes(b) ?? 0))[0];
}
