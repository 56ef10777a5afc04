import type { OrderBook } from '@sluice/api';
import { ordinalOf } from '@sluice/contract';
import { type KubeObject, PersistentVolumeClaim, type PlannedApply, type StatefulSet } from '@sluice/runtime';
import { DATA_VERSION_ANNOTATION } from '../../framework/release-channel.ts';
import { RESTORED_ANNOTATION } from '../backup/recovery.ts';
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
 * Returns the server-side applies for PersistentVolumeClaims that need another size, or lack the running version or `stamp`,
 * the value of `RESTORED_ANNOTATION`. Each apply carries the size and the annotations, because what is left out would be
 * removed. Claims retained from an earlier OrderBook are changed only after a StatefulSet uses them again.
 */
export function changedClaims(
  { book, statefulSet, claims, expandableClasses }: Observed,
  stamp: string | undefined,
): PlannedApply[] {
  if (statefulSet === undefined) return [];
  const { size } = book.spec.storage;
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
    const lowered = canLowerRequest(claim) ? correctedRequest(claim, size) : undefined;
    const resized = growing.includes(claim) ? size : lowered;
    if (claim.metadata.deletionTimestamp !== undefined || (isAnnotated && resized === undefined)) return [];
    const storage = resized ?? claim.spec?.resources?.requests?.storage;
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

/** Returns the size and class for the volume claim template, which is immutable once the StatefulSet exists. */
export function templateStorage({ spec }: OrderBook, live: StatefulSet | undefined): TemplateStorage {
  const { resources, storageClassName } = claimTemplateOf(live)?.spec ?? {};
  const size = resources?.requests?.storage;
  if (size === undefined) return spec.storage;
  return { size, storageClassName, requested: live?.metadata.annotations?.[TEMPLATE_ANNOTATION] };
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
