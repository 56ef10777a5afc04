import type { OrderBook } from '@sluice/api';
import { type KubeObject, PersistentVolumeClaim, type PlannedApply, type StatefulSet } from '@sluice/runtime';
import { DATA_VERSION_ANNOTATION } from '../../framework/release-channel.ts';
import { RESTORED_ANNOTATION } from '../backup/recovery.ts';
import { bookLabels } from '../names.ts';
import type { Observed } from '../observed.ts';
import { quantityBytes } from '../quantity.ts';

/** Returns the claims that request less storage than the spec and are not being deleted. */
export function claimsToExpand(book: OrderBook, claims: readonly PersistentVolumeClaim[]): PersistentVolumeClaim[] {
  const wanted = quantityBytes(book.spec.storage.size) ?? 0;
  return claims.filter((claim) => requestedBytes(claim) < wanted && claim.metadata.deletionTimestamp === undefined);
}

/**
 * Returns the server-side applies for PersistentVolumeClaims that must be expanded, or lack the running version or `stamp`,
 * the value of `RESTORED_ANNOTATION`. Each apply carries the size and the annotations, because what is left out would be
 * removed. Claims retained from an earlier OrderBook are changed only after a StatefulSet uses them again.
 */
export function changedClaims(
  { book, statefulSet, claims, expandableClasses }: Observed,
  stamp: string | undefined,
): PlannedApply[] {
  if (statefulSet === undefined) return [];
  const growing = claimsToExpand(book, claims).filter(({ spec }) =>
    expandableClasses.has(spec?.storageClassName ?? ''),
  );
  return claims.flatMap((claim) => {
    const { name, namespace = '', annotations: present } = claim.metadata;
    const restored = stamp ?? present?.[RESTORED_ANNOTATION];
    const annotations = {
      [DATA_VERSION_ANNOTATION]: book.spec.version,
      ...(restored !== undefined && { [RESTORED_ANNOTATION]: restored }),
    };
    const isAnnotated = Object.entries(annotations).every(([key, value]) => present?.[key] === value);
    if (claim.metadata.deletionTimestamp !== undefined || (isAnnotated && !growing.includes(claim))) return [];
    const storage = growing.includes(claim) ? book.spec.storage.size : claim.spec?.resources?.requests?.storage;
    const object: KubeObject & { spec: unknown } = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name, namespace, annotations },
      spec: { resources: { requests: { storage } } },
    };
    const belongs = { through: statefulSet, labels: bookLabels(book.metadata.name) };
    return [{ resource: PersistentVolumeClaim, object, observed: claim, belongs }];
  });
}

type ClaimLike = Pick<PersistentVolumeClaim, 'spec'>;

export function claimTemplateOf(statefulSet: StatefulSet | undefined): ClaimLike | undefined {
  return statefulSet?.spec?.volumeClaimTemplates?.[0];
}

/** Annotation on a StatefulSet that was recreated for another claim template: the size and class that were requested. */
export const TEMPLATE_ANNOTATION = 'sluice.dev/claim-template';

export interface TemplateStorage {
  readonly size: string;
  readonly storageClassName?: string | undefined;
  /** The value of `TEMPLATE_ANNOTATION`. */
  readonly requested?: string | undefined;
}

export function describeStorage({ size, storageClassName = '' }: TemplateStorage): string {
  return `${size}/${storageClassName}`;
}

/** Returns the size and class for the volume claim template, which only `isRecreated` can change. */
export function templateStorage(
  { spec }: OrderBook,
  live: StatefulSet | undefined,
  isRecreated = false,
): TemplateStorage {
  const { resources, storageClassName } = claimTemplateOf(live)?.spec ?? {};
  const size = resources?.requests?.storage;
  if (size === undefined) return spec.storage;
  if (isRecreated) return { storageClassName, ...spec.storage, requested: describeStorage(spec.storage) };
  return { size, storageClassName, requested: live?.metadata.annotations?.[TEMPLATE_ANNOTATION] };
}

/** Returns the size of the smallest volume. A volume whose expansion has not completed counts with its earlier size. */
export function smallestSize(claims: readonly PersistentVolumeClaim[]): string | undefined {
  return claims
    .flatMap(({ spec, status }) => [spec?.resources?.requests?.storage, status?.capacity?.storage])
    .filter((size) => size !== undefined)
    .sort((a, b) => (quantityBytes(a) ?? 0) - (quantityBytes(b) ?? 0))[0];
}

export function requestedBytes(claim: ClaimLike | undefined): number {
  return quantityBytes(claim?.spec?.resources?.requests?.storage ?? '0') ?? 0;
}
