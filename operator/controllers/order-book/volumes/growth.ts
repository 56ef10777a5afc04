import type { OrderBook } from '@sluice/api';
import { quorumKeys, reportKeys } from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import type { Observed } from '../observed.ts';
import { quantityBytes } from '../quantity.ts';
import { claimTemplateOf, requestedBytes } from './claims.ts';

// With `spec.storage.maxSize`, the volumes grow as the leader's volume fills. The claims themselves record the size reached.

const GROW_AT_PERCENT = 80;
const GROWTH_FACTOR = 1.5;
const MEBIBYTE = 2 ** 20;

type Input = Pick<Observed, 'book' | 'claims' | 'lease' | 'statefulSet'>;

/** Replaces `spec.storage.size` with the size that automatic growth has reached or needs now. */
export function withGrownSize({ book, claims, lease, statefulSet }: Input): OrderBook {
  const { size, maxSize } = book.spec.storage;
  if (maxSize === undefined) return book;
  const least = quantityBytes(size) ?? 0;
  const most = quantityBytes(maxSize) ?? 0;
  const reached = Math.max(least, requestedBytes(claimTemplateOf(statefulSet)), ...claims.map(requestedBytes));
  const wanted = isNearlyFull(lease, reached) ? reached * GROWTH_FACTOR : reached;
  if (wanted === least) return book;
  const grown = wanted >= most ? maxSize : `${Math.ceil(wanted / MEBIBYTE)}Mi`;
  return { ...book, spec: { ...book.spec, storage: { ...book.spec.storage, size: grown } } };
}

/**
 * Whether the leader reports a nearly full filesystem of about `bytes`. A smaller one has yet to grow. A larger one is
 * shared with other volumes, as with the local-path provisioner, so growing the claim would free no space.
 */
export function isNearlyFull(lease: Lease | undefined, bytes: number): boolean {
  const annotations = lease?.metadata.annotations ?? {};
  const share = Number(annotations[reportKeys.volumeBytes]) / bytes;
  return Number(annotations[quorumKeys.diskUsed]) >= GROW_AT_PERCENT && share > 0.75 && share < 1.1;
}
