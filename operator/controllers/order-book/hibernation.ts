import type { OrderBook } from '@sluice/api';
import { bookRequests, leaderReport } from '@sluice/contract';
import type { ConditionInput, Lease } from '@sluice/runtime';

// Hibernation stops the pods of an OrderBook on request or after an idle period, and keeps its data.

/** Whether an OrderBook is hibernating, or when it will be. */
export interface Idleness {
  readonly shouldHibernate: boolean;
  /** The time of the last command, start or wake-up, in milliseconds since the epoch. */
  readonly sinceMs: number;
  /** Milliseconds until hibernation starts. Zero if the OrderBook is hibernating. */
  readonly leftMs: number;
}

/**
 * Computes the idle state. Undefined if hibernation is disabled, or the leader has not reported an activity time yet.
 */
export function idlenessOf(book: OrderBook, leaderLease: Lease | undefined, nowMs: number): Idleness | undefined {
  const { hibernation } = book.spec;
  const { activeAtMs } = leaderReport.read(leaderLease);
  if (activeAtMs === undefined) return undefined;
  const { hibernate, wakeAtMs = 0 } = bookRequests.read(book);
  // A time in the future counts as now.
  if (hibernate) return { shouldHibernate: true, sinceMs: Math.min(activeAtMs, nowMs), leftMs: 0 };
  if (hibernation === undefined) return undefined;
  const sinceMs = Math.min(Math.max(activeAtMs, wakeAtMs), nowMs);
  const leftMs = Math.max(0, sinceMs + hibernation.afterIdleSeconds * 1_000 - nowMs);
  return { shouldHibernate: leftMs === 0, sinceMs, leftMs };
}

export function hibernated(book: OrderBook, idleness: Idleness | undefined): ConditionInput | undefined {
  if (idleness === undefined) return undefined;
  const type = 'Hibernated';
  if (!idleness.shouldHibernate)
    return { type, status: 'False', reason: 'InUse', message: 'The order book is not hibernated.' };
  const { metadata } = book;
  const { hibernate, wakeAtMs } = bookRequests.read(book);
  const effect = `Its pods are stopped and its volumes are kept. To resume, run: kubectl sluice book wake ${metadata.name} -n ${metadata.namespace}`;
  if (hibernate) {
    const message = `The order book is hibernated by the ${bookRequests.keyOf('hibernate')} annotation. ${effect}`;
    return { type, status: 'True', reason: 'Requested', message };
  }
  const isInvalid = wakeAtMs === undefined && bookRequests.has(book, 'wakeAtMs');
  const hint = isInvalid
    ? `The ${bookRequests.keyOf('wakeAtMs')} annotation has no effect, because it is not an RFC 3339 time. `
    : '';
  const since = new Date(idleness.sinceMs).toISOString().replace(/\.\d+Z$/, 'Z');
  const message = `The order book is hibernated because it has been idle since ${since}. ${hint}${effect}`;
  return { type, status: 'True', reason: 'Idle', message };
}
