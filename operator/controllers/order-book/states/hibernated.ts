import { bookRequests, leaderReport } from '@sluice/contract';
import { rfc3339 } from '@sluice/runtime';
import type { Explanation } from '../../framework/checks.ts';
import type { Model } from '../assess.ts';
import type { Evidence, LiveState, Phase } from './state.ts';

// Hibernated: the pods are stopped on request or after an idle period, and the volumes are kept.

export function detectHibernated(_: Model, { idleness }: Evidence): Phase | undefined {
  return idleness?.leftMs === 0 ? { phase: 'Hibernated', idleSinceMs: idleness.sinceMs } : undefined;
}

/** Returns undefined if hibernation is disabled, or the leader has not reported an activity time yet. */
export function idlenessOf({ book, lease, nowMs }: Model): Evidence['idleness'] {
  const { hibernation } = book.spec;
  const { activeAtMs } = leaderReport.read(lease);
  if (activeAtMs === undefined) return undefined;
  const { hibernate, wakeAtMs = 0 } = bookRequests.read(book);
  // A time in the future counts as now.
  const sinceMs = Math.min(Math.max(activeAtMs, wakeAtMs), nowMs);
  if (hibernate) return { sinceMs, leftMs: 0 };
  return hibernation && { sinceMs, leftMs: Math.max(0, sinceMs + hibernation.afterIdleSeconds * 1_000 - nowMs) };
}

/** A rejected spec starts no pod, so an order book that is idle may still be hibernated. */
export function isHibernating(state: LiveState): boolean {
  return state.phase === 'Hibernated' || (state.phase === 'Rejected' && state.isIdle);
}

export function explainHibernated({ book }: Model, idleSinceMs: number): Explanation {
  const { name, namespace } = book.metadata;
  const { hibernate, wakeAtMs } = bookRequests.read(book);
  const effect = `Its pods are stopped and its volumes are kept. To resume, run: kubectl sluice book wake ${name} -n ${namespace}`;
  if (hibernate) {
    const message = `The order book is hibernated by the ${bookRequests.keyOf('hibernate')} annotation. ${effect}`;
    return { reason: 'Requested', message };
  }
  const isInvalid = wakeAtMs === undefined && bookRequests.has(book, 'wakeAtMs');
  const hint = isInvalid
    ? `The ${bookRequests.keyOf('wakeAtMs')} annotation has no effect, because it is not an RFC 3339 time. `
    : '';
  const message = `The order book is hibernated because it has been idle since ${rfc3339(idleSinceMs)}. ${hint}${effect}`;
  return { reason: 'Idle', message };
}
