import { backupErrors, bookRequests, leaderReport } from '@sluice/contract';
import { rfc3339 } from '@sluice/runtime';
import { readBackup } from '../../children/backup-report.ts';
import type { Explanation } from '../../framework/checks.ts';
import type { Model } from '../assess.ts';
import type { Evidence, LiveState, Phase } from './state.ts';

// Hibernated: the pods are stopped on request or after an idle period, and the volumes are kept.

/** How long after the creation of a member a hibernation waits for the backups. */
const BACKUP_START_MS = 90_000;

export function detectHibernated(_: Model, { idleness }: Evidence): Phase | undefined {
  return idleness?.leftMs === 0 ? { phase: 'Hibernated', idleSinceMs: idleness.sinceMs } : undefined;
}

/** Returns undefined if hibernation is disabled, or the leader has not reported an activity time yet. */
export function idlenessOf(model: Model): Evidence['idleness'] {
  const { book, lease, nowMs } = model;
  const { hibernation, suspend } = book.spec;
  const { activeAtMs } = leaderReport.read(lease);
  if (activeAtMs === undefined)
    return suspend && !book.restoreFrom?.standby ? { sinceMs: nowMs, leftMs: 0 } : undefined;
  const { hibernate, wakeAtMs = 0 } = bookRequests.read(book);
  // A time in the future counts as now.
  const sinceMs = Math.min(Math.max(activeAtMs, wakeAtMs), nowMs);
  const backupMs = backupStartLeftMs(model);
  if (hibernate || suspend) return { sinceMs, leftMs: backupMs };
  if (hibernation === undefined) return undefined;
  return { sinceMs, leftMs: Math.max(backupMs, sinceMs + hibernation.afterIdleSeconds * 1_000 - nowMs) };
}

/** A backup pod uploads the last commands when it stops, but only once it follows the members. */
function backupStartLeftMs({ book, backup, pods, report, nowMs }: Model): number {
  const { range, problem } = readBackup(backup.lease) ?? {};
  const isBehind = book.spec.backup !== undefined && BigInt(range?.toSequence ?? -1) < BigInt(report?.sequence ?? 0);
  const canCatchUp =
    backup.podRejection === undefined && (problem === undefined || problem.code === backupErrors.unreachable);
  if (!isBehind || !canCatchUp || book.status?.phase === 'Hibernated') return 0;
  const createdMs = pods.map(({ metadata }) => Date.parse(metadata.creationTimestamp ?? '') || 0);
  return Math.max(0, ...createdMs.map((ms) => ms + BACKUP_START_MS - nowMs));
}

/** A rejected spec starts no pod, so an order book that is idle may still be hibernated. */
export function isHibernating(state: LiveState): boolean {
  return state.phase === 'Hibernated' || (state.phase === 'Rejected' && state.isIdle);
}

export function explainHibernated({ book }: Model, idleSinceMs: number): Explanation {
  const { name, namespace } = book.metadata;
  const { hibernate, wakeAtMs } = bookRequests.read(book);
  const effect = `Its pods are stopped and its volumes are kept. To resume, run: kubectl sluice book wake ${name} -n ${namespace}`;
  if (book.spec.suspend) {
    const message = 'The order book is hibernated by spec.suspend. Its volumes are kept. To resume, remove that field.';
    return { reason: 'Requested', message };
  }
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
