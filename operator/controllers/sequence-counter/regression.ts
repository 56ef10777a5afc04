import type { SequenceCounter } from '@sluice/api';
import { HOME, ledgerName, originKeys } from '@sluice/contract';
import { isOwn, type Lease, type StatefulSet } from '@sluice/runtime';
import { truncateMessage } from '../sanitize-text.ts';
import { isUnverified, UNVERIFIED } from './binding.ts';
import { highWaterIn, type Ledger, numberIn, readLedger, witnessedMarks } from './ledger.ts';
import { ADVANCE_KEY } from './names.ts';
import { originOf, statusLedgerUid } from './origin.ts';
import { countReplicasWithAccess, currentMembers, placementOf, reportedErrors } from './placement.ts';

/** Why no numbers may be issued from the ledger. */
export interface Regression {
  readonly reason:
    | 'LedgerMissing'
    | 'LedgerReplaced'
    | 'LedgerBehind'
    | 'LedgerUnreadable'
    | 'LedgerUnverified'
    | 'LedgerUnreachable';
  readonly message: string;
  /**
   * Whether the StatefulSet must be scaled to zero. After a restore, its template and the status that its replicas
   * check are as old as the backup.
   */
  readonly stopsPods?: true;
  /** Whether replicas found it in the external store. They find it again as long as the Lease has the highest marks. */
  readonly isInStore?: true;
}

interface Evidence {
  readonly counter: SequenceCounter;
  readonly ledger: Lease | undefined;
  readonly members: readonly Lease[];
  readonly statefulSet: StatefulSet | undefined;
}

/**
 * Detects a ledger that cannot be trusted by comparing it with the SequenceCounter's status and annotations and with
 * the replicas' Leases. Has no side effects.
 */
export function findRegression(evidence: Evidence): Regression | undefined {
  const regression = compareLedger(evidence);
  // Some backup tools restore the status too, which is then as outdated as the ledger.
  return regression !== undefined && originOf(evidence.counter).isRestored
    ? { ...regression, stopsPods: true }
    : regression;
}

function compareLedger(evidence: Evidence): Regression | undefined {
  const { counter, ledger: lease, members } = evidence;
  if (lease === undefined) return missingLedger(evidence);
  const ledger = readLedger(lease);
  if (ledger === undefined) {
    return {
      reason: 'LedgerUnreadable',
      message: `The ledger Lease ${lease.metadata.name} has an invalid epoch or high-water mark.`,
    };
  }
  const known = statusLedgerUid(counter);
  if (known !== undefined && known !== ledger.uid && !wasAdvanced(counter, ledger)) {
    return {
      reason: 'LedgerReplaced',
      message: `The ledger Lease was replaced: its UID is ${ledger.uid}, but the status records ${known}.`,
    };
  }
  if (isUnverified(counter, lease)) {
    const cause =
      lease.metadata.annotations?.[originKeys.ledgerUid] === UNVERIFIED
        ? 'was left by an earlier SequenceCounter that was deleted with its namespace or while it was stopped'
        : 'was restored from a backup or cannot be verified';
    const message = `The ledger ${lease.metadata.name} ${cause}, so it may be behind numbers that were issued.`;
    return { reason: 'LedgerUnverified', message, stopsPods: true };
  }
  const epoch = numberIn(counter.status?.epoch) ?? 0n;
  if (ledger.epoch < epoch) {
    return {
      reason: 'LedgerBehind',
      message: `The ledger was rolled back: its epoch decreased from ${epoch} to ${ledger.epoch}.`,
    };
  }
  const { now, wanted } = placementOf(counter, lease);
  const reported = reportedErrors(currentMembers(counter, members));
  // Ignore the replicas' errors about a new ledger until the status has its UID, because they accept the ledger only
  // after that. In the Lease, only an unused ledger can have a problem that the operator cannot see for itself.
  const isReportRelevant = known === ledger.uid && (now !== HOME || (ledger.epoch === 0n && wanted !== HOME));
  if (isStranded(evidence)) {
    const message = `The ledger cannot be migrated from ${now} to ${wanted}, because no replica can use ${now}.`;
    return { reason: 'LedgerUnreachable', message };
  }
  if (isReportRelevant && reported.ledger !== undefined) {
    const message = truncateMessage(`A replica reports a problem with the ledger: ${reported.ledger}.`);
    return { reason: 'LedgerBehind', message, ...(now !== HOME && { isInStore: true }) };
  }
  if (now === HOME) return markBehind(counter, ledger, witnessedMarks(members));
  // The Lease mirrors an external ledger only periodically, so the replicas' marks may be ahead of it.
  return markBehind(counter, ledger, new Map());
}

/** Whether the spec moves the ledger out of an external store that no replica can use. An advance abandons that store. */
export function isStranded({ counter, ledger, members }: Pick<Evidence, 'counter' | 'ledger' | 'members'>): boolean {
  const { now, wanted, isRehearsal } = placementOf(counter, ledger);
  const isLeaving = now !== HOME && now !== wanted && !isRehearsal;
  const current = currentMembers(counter, members);
  return isLeaving && reportedErrors(current).store !== undefined && countReplicasWithAccess(now, current) === 0;
}

/**
 * Returns the regression for a missing ledger, or undefined if the SequenceCounter is new. The ledger is created before
 * all other children, so any existing child proves that there was a ledger.
 */
function missingLedger({ counter, members, statefulSet }: Evidence): Regression | undefined {
  const known = statusLedgerUid(counter);
  if (known !== undefined)
    return { reason: 'LedgerMissing', message: `The ledger Lease with UID ${known} no longer exists.` };
  const { isRestored, ledgerUid } = originOf(counter);
  const hasChildren = members.length > 0 || (statefulSet !== undefined && isOwn(counter, statefulSet));
  if (!isRestored && ledgerUid === undefined && !hasChildren) return undefined;
  const message = `This SequenceCounter was restored or recreated without its ledger ${ledgerName(counter.metadata.name)}, and may have issued numbers before.`;
  return { reason: 'LedgerMissing', message, stopsPods: true };
}

function markBehind(
  { spec, status }: SequenceCounter,
  ledger: Ledger,
  witnessed: ReadonlyMap<string, bigint>,
): Regression | undefined {
  for (const { name, start, step } of spec.counters) {
    const high = ledger.highs.get(name) ?? BigInt(start);
    const reserved = witnessed.get(name) ?? 0n;
    if (high < reserved) {
      const message = `The ledger would resume counter ${name} at ${high}, but a replica has already reserved numbers up to ${reserved - BigInt(step)}.`;
      return { reason: 'LedgerBehind', message };
    }
    const highWater = highWaterIn(status, name) ?? 0n;
    if (highWater > BigInt(start) && high <= highWater) {
      const message = `The ledger would resume counter ${name} at ${high}, but numbers up to ${highWater} may already have been issued.`;
      return { reason: 'LedgerBehind', message };
    }
  }
  return undefined;
}

/**
 * Whether the ledger's high-water marks were already raised for the advance request in the SequenceCounter's
 * annotation.
 */
function wasAdvanced(counter: SequenceCounter, ledger: Ledger): boolean {
  const request = counter.metadata.annotations?.[ADVANCE_KEY];
  return request !== undefined && ledger.advanced === request;
}
