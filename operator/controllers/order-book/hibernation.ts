import type { OrderBook } from '@sluice/api';
import { bookRequestKeys, reportKeys } from '@sluice/contract';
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
export function idlenessOf(
  { metadata, spec }: OrderBook,
  leaderLease: Lease | undefined,
  nowMs: number,
): Idleness | undefined {
  const { hibernation } = spec;
  const active = timeOf(leaderLease?.metadata.annotations?.[reportKeys.activeAt], nowMs);
  if (active === undefined) return undefined;
  if (isRequested(metadata)) return { shouldHibernate: true, sinceMs: active, leftMs: 0 };
  if (hibernation === undefined) return undefined;
  const sinceMs = Math.max(active, timeOf(metadata.annotations?.[bookRequestKeys.wake], nowMs) ?? 0);
  const leftMs = Math.max(0, sinceMs + hibernation.afterIdleSeconds * 1_000 - nowMs);
  return { shouldHibernate: leftMs === 0, sinceMs, leftMs };
}

function isRequested({ annotations }: OrderBook['metadata']): boolean {
  return annotations?.[bookRequestKeys.hibernate] === 'true';
}

/** Parses a timestamp, treating a future time as now. Returns undefined if it is invalid. */
function timeOf(text: string | undefined, nowMs: number): number | undefined {
  const timeMs = /^\d{4}-\d\d-\d\dT/.test(text ?? '') ? Date.parse(text ?? '') : Number.NaN;
  return Number.isNaN(timeMs) ? undefined : Math.min(timeMs, nowMs);
}

export function hibernated({ metadata }: OrderBook, idleness: Idleness | undefined): ConditionInput | undefined {
  if (idleness === undefined) return undefined;
  const type = 'Hibernated';
  if (!idleness.shouldHibernate)
    return { type, status: 'False', reason: 'InUse', message: 'The order book is not hibernated.' };
  const effect = `Its pods are stopped and its volumes are kept. To resume, run: kubectl sluice book wake ${metadata.name} -n ${metadata.namespace}`;
  if (isRequested(metadata)) {
    const message = `The order book is hibernated by the ${bookRequestKeys.hibernate} annotation. ${effect}`;
    return { type, status: 'True', reason: 'Requested', message };
  }
  const wake = metadata.annotations?.[bookRequestKeys.wake];
  const isInvalid = wake !== undefined && timeOf(wake, idleness.sinceMs) === undefined;
  const hint = isInvalid
    ? `The ${bookRequestKeys.wake} annotation has no effect, because it is not an RFC 3339 time. `
    : '';
  const since = new Date(idleness.sinceMs).toISOString().replace(/\.\d+Z$/, 'Z');
  const message = `The order book is hibernated because it has been idle since ${since}. ${hint}${effect}`;
  return { type, status: 'True', reason: 'Idle', message };
}
