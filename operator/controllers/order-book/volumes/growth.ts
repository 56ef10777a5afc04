import { leaderReport } from '@sluice/contract';
import type { Observed } from '../observed.ts';
import { quantityBytes } from '../quantity.ts';
import { capacityBytes, MEBIBYTE, requestedBytes } from './claim-state.ts';
import { claimOfPod, claimTemplateOf } from './claims.ts';

// With `spec.storage.maxSize`, the volumes grow as the leader's volume fills. The claims themselves record the size reached.

const GROW_AT_PERCENT = 80;
const GROWTH_FACTOR = 1.5;

type Input = Pick<Observed, 'book' | 'claims' | 'lease' | 'statefulSet'>;

/** Returns `spec.storage.size`, or the size that automatic growth has reached or needs now. */
export function grownSize({ book, claims, lease, statefulSet }: Input): string {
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
export function nearlyFullBytes({ claims, lease }: Pick<Input, 'claims' | 'lease'>): number | undefined {
  // A leader that stops leaves its report on the Lease.
  const claim = claimOfPod(claims, lease?.spec?.holderIdentity ?? '') ?? claims[0];
  if (claim === undefined) return undefined;
  const bytes = capacityBytes(claim);
  const { volumeBytes = 0, diskUsed = 0 } = leaderReport.read(lease);
  const share = volumeBytes / bytes;
  const isNearlyFull = diskUsed >= GROW_AT_PERCENT && share > 0.75 && share < 1.1;
  return isNearlyFull ? bytes : undefined;
}
