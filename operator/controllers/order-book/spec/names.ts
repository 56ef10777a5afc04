import type { OrderBook } from '@sluice/api';
import { historyOf, MAX_MEMBERS, memberName, ordinalOf } from '@sluice/contract';
import type { ObjectMeta } from '@sluice/runtime';
import { childMetadata, podLabels } from '../../children/labels.ts';

export function bookLabels(name: string): Record<string, string> {
  return podLabels('order-book', name);
}

/** No Service selects these labels. */
export function backupPodLabels(name: string): Record<string, string> {
  return podLabels('order-book-backup', name);
}

/** Returns the name of the leader Lease, on which the leader reports its state. */
export function leaseName(name: string): string {
  return `${name}-leader`;
}

/** Returns the names of the Leases through which members report their state to each other and to the operator. */
export function memberLeaseNames(name: string, count: number): string[] {
  return Array.from({ length: Math.min(count, MAX_MEMBERS) }, (_, ordinal) => memberName(name, ordinal));
}

/** Returns the name that the StatefulSet gives to the PersistentVolumeClaim of `pod`. */
export function claimName(pod: string): string {
  return `data-${pod}`;
}

/** Returns the ordinal of the member whose claim has this name, or undefined if it is not a member's claim. */
export function claimOrdinal(book: string, claim: string): number | undefined {
  return ordinalOf(claimName(book), claim);
}

export function bookChild(book: OrderBook, name: string): ObjectMeta {
  return childMetadata(book, 'order-book', name);
}

/** The name of the directory that holds the backups of one timeline of `book`. */
export function historyUid({ metadata: { uid = '' } }: OrderBook, timeline: number): string {
  return historyOf(uid, timeline);
}
