import { leaderReport } from '@sluice/contract';
import type { StatefulSet } from '@sluice/runtime';
import { named } from '../members/pods.ts';
import type { Observed } from '../observed.ts';
import { claimName } from '../spec/names.ts';
import { MEBIBYTE, quantityBytes } from '../spec/quantity.ts';
import { type ClaimLike, capacityBytes, requestedBytes } from './claim-state.ts';
import { claimsInUse } from './claims.ts';

// With `spec.storage.maxSize`, the volumes grow as the leader's volume fills. The claims themselves record the size reached.

const GROW_AT_PERCENT = 80;
const GROWTH_FACTOR = 1.5;

/** Annotation on a StatefulSet whose claim template is larger than the spec: the result of `leastSize`. */
export const LEAST_SIZE_ANNOTATION = 'sluice.dev/least-volume-size';

export function claimTemplateOf(statefulSet: StatefulSet | undefined): ClaimLike | undefined {
  return statefulSet?.spec?.volumeClaimTemplates?.[0];
}

/** Returns `spec.storage.size`, or the size that automatic growth has reached or needs now. */
export function grownSize({ book, claims, lease, statefulSet }: Observed): string {
  const { size, maxSize } = book.spec.storage;
  if (maxSize === undefined) return size;
  const least = quantityBytes(size) ?? 0;
  const most = quantityBytes(maxSize) ?? 0;
  // A request that automatic growth cannot have made comes from a `size` that has since been corrected.
  const largest = Math.max(0, ...claims.map(capacityBytes));
  const limit = largest === 0 ? most : nextSize(largest);
  const requests = [claimTemplateOf(statefulSet), ...claims].map(requestedBytes).filter((bytes) => bytes <= limit);
  const wanted = Math.max(least, ...requests, nextSize(nearlyFullBytes({ claims, lease }) ?? 0));
  if (wanted === least) return size;
  return wanted >= most ? maxSize : `${Math.ceil(wanted / MEBIBYTE)}Mi`;
}

function nextSize(bytes: number): number {
  return Math.ceil((bytes * GROWTH_FACTOR) / MEBIBYTE) * MEBIBYTE;
}

/**
 * Returns the capacity of the leader's volume if it reports a nearly full filesystem of about that size. A smaller one has
 * yet to grow. A larger one is shared with other volumes, as with the local-path provisioner, so growing the claim would
 * free no space.
 */
export function nearlyFullBytes({ claims, lease }: Pick<Observed, 'claims' | 'lease'>): number | undefined {
  // A leader that stops leaves its report on the Lease.
  const claim = named(claims, claimName(lease?.spec?.holderIdentity ?? '')) ?? claims[0];
  if (claim === undefined) return undefined;
  const bytes = capacityBytes(claim);
  const { volumeBytes = 0, diskUsed = 0 } = leaderReport.read(lease);
  const share = volumeBytes / bytes;
  const isNearlyFull = diskUsed >= GROW_AT_PERCENT && share > 0.75 && share < 1.1;
  return isNearlyFull ? bytes : undefined;
}

/**
 * Returns the size that a new volume needs for the data of the existing ones, if that exceeds the spec, for example after
 * a claim was expanded by hand. The StatefulSet records it, because the claims may be gone when it is needed.
 */
export function leastSize(observed: Observed): string | undefined {
  // A larger capacity is the driver's rounding, and a larger request has not been granted.
  const granted = claimsInUse(observed).map((claim) => Math.min(requestedBytes(claim), capacityBytes(claim)));
  const recorded = quantityBytes(observed.statefulSet?.metadata.annotations?.[LEAST_SIZE_ANNOTATION] ?? '') ?? 0;
  const bytes = Math.max(recorded, overflowedBytes(observed), ...granted);
  return bytes > (quantityBytes(observed.book.spec.storage.size) ?? 0) ? `${Math.ceil(bytes / MEBIBYTE)}Mi` : undefined;
}

/** Returns the capacity of the leader's volume if its data exceeds the request. A larger filesystem is a shared one. */
function overflowedBytes({ claims, lease }: Observed): number {
  const claim = named(claims, claimName(lease?.spec?.holderIdentity ?? ''));
  const { volumeBytes = 0, diskUsed = 0 } = leaderReport.read(lease);
  if (claim === undefined || volumeBytes > 1.1 * capacityBytes(claim)) return 0;
  return (volumeBytes * diskUsed) / 100 > requestedBytes(claim) ? capacityBytes(claim) : 0;
}
