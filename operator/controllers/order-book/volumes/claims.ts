import type { OrderBook } from '@sluice/api';
import {
  type ConditionInput,
  type KubeObject,
  PersistentVolumeClaim,
  type PlannedApply,
  type StatefulSet,
} from '@sluice/runtime';
import { RESTORED_ANNOTATION } from './backup/recovery.ts';
import { bookLabels } from './names.ts';
import type { Observed } from './observed.ts';
import { quantityBytes } from './quantity.ts';

/** Returns the claims that request less storage than the spec and are not being deleted. */
export function claimsToExpand(book: OrderBook, claims: readonly PersistentVolumeClaim[]): PersistentVolumeClaim[] {
  const wanted = quantityBytes(book.spec.storage.size) ?? 0;
  return claims.filter((claim) => requested(claim) < wanted && claim.metadata.deletionTimestamp === undefined);
}

/**
 * Returns the server-side applies for PersistentVolumeClaims that must be expanded or lack `stamp`, the value of
 * `RESTORED_ANNOTATION`. Each apply carries both the size and the annotation, because the one that is left out would be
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
    if (!growing.includes(claim) && restored === present?.[RESTORED_ANNOTATION]) return [];
    const storage = growing.includes(claim) ? book.spec.storage.size : claim.spec?.resources?.requests?.storage;
    const object: KubeObject & { spec: unknown } = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: {
        name,
        namespace,
        ...(restored !== undefined && { annotations: { [RESTORED_ANNOTATION]: restored } }),
      },
      spec: { resources: { requests: { storage } } },
    };
    const belongs = { through: statefulSet, labels: bookLabels(book.metadata.name) };
    return [{ resource: PersistentVolumeClaim, object, observed: claim, belongs }];
  });
}

/** Returns the size for the volume claim template. An existing template keeps its size, because it is immutable. */
export function templateSize(book: OrderBook, statefulSet: StatefulSet | undefined): string {
  const [template] = statefulSet?.spec?.volumeClaimTemplates ?? [];
  return template?.spec?.resources?.requests?.storage ?? book.spec.storage.size;
}

export function volumeSized(
  book: OrderBook,
  claims: readonly PersistentVolumeClaim[],
  expandableClasses: ReadonlySet<string>,
): ConditionInput {
  const type = 'VolumeSized';
  const { size } = book.spec.storage;
  const no = (reason: string, message: string): ConditionInput => ({ type, status: 'False', reason, message });
  if (claims.length === 0) return no('NoVolume', 'Waiting for the PersistentVolumeClaims to be created.');
  const stuck = claimsToExpand(book, claims).find(({ spec }) => !expandableClasses.has(spec?.storageClassName ?? ''));
  if (stuck !== undefined) {
    const { spec, metadata } = stuck;
    return no(
      'GrowthNotSupported',
      `Cannot expand volume ${metadata.name} from ${spec?.resources?.requests?.storage} to ${size}: StorageClass ${spec?.storageClassName} does not allow volume expansion.`,
    );
  }
  const wanted = quantityBytes(size) ?? 0;
  const growing = claims.find((claim) => {
    const capacity = claim.status?.capacity?.storage;
    return capacity !== undefined && (quantityBytes(capacity) ?? 0) < wanted;
  });
  if (growing !== undefined) return no('Growing', `Volume ${growing.metadata.name} is being expanded to ${size}.`);
  return { type, status: 'True', reason: 'AsSpecified', message: `The volumes have the requested size of ${size}.` };
}

function requested(claim: PersistentVolumeClaim): number {
  return quantityBytes(claim.spec?.resources?.requests?.storage ?? '0') ?? 0;
}
