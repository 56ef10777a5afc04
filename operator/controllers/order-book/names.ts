import type { OrderBook } from '@sluice/api';
import { historyOf, memberName } from '@sluice/contract';
import type { ObjectMeta } from '@sluice/runtime';
import { childMetadata, podLabels } from '../children/labels.ts';

export function bookLabels(name: string): Record<string, string> {
  return podLabels('order-book', name);
}

/** Returns the name of the leader Lease, on which the leader reports its state. */
export function leaseName(name: string): string {
  return `${name}-leader`;
}

/** Returns the name that the StatefulSet gives to a member's PersistentVolumeClaim. */
export function claimName(name: string, ordinal: number): string {
  return `data-${memberName(name, ordinal)}`;
}

export function bookChild(book: OrderBook, name: string): ObjectMeta {
  return childMetadata(book, 'order-book', name);
}

/** The name of the directory that holds the backups of one timeline of `book`. */
export function historyUid({ metadata: { uid = '' } }: OrderBook, timeline: number): string {
  return historyOf(uid, timeline);
}
