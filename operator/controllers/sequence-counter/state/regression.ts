import { ADVANCE_KEY, findRollback, ledgerName, marksInLeases } from '@sluice/contract';
import { isOwn } from '@sluice/runtime';
import { truncateMessage } from '../../sanitize-text.ts';
import { isMarkedUnverified, isUnverified } from '../ledger/binding.ts';
import { originOf, statusLedgerUid } from '../ledger/cluster-restore.ts';
import { highWaterIn, type LedgerContent, numberIn } from '../ledger/marks.ts';
import { findUnreachableStore } from '../ledger/migration.ts';
import type { Evidence } from './evidence.ts';

/** Why no numbers may be issued from the ledger. */
export interface Regression {
  readonly reason: `Ledger${'Missing' | 'Replaced' | 'Behind' | 'Unreadable' | 'Unverified' | 'Unreachable'}`;
  readonly message: string;
  /** Whether no pod may run. After a restore, the pod template and the status are as old as the backup. */
  readonly stopsPods?: true;
  /** Where this counter's own ledger has lost writes. Replicas find a loss in the store again after a restart. */
  readonly lostIn?: 'Lease' | 'Store';
}

/** The checks of a readable ledger, in the order in which they take precedence. */
const checks = [replaced, unverified, rolledBack, unreachable, refusedByReplica];

/** Detects a ledger that cannot be trusted, without side effects. */
export function findRegression(evidence: Evidence): Regression | undefined {
  const regression = firstFailure(evidence);
  // Some backup tools restore the status too, which is then as outdated as the ledger.
  return regression && originOf(evidence.counter).isRestored ? { ...regression, stopsPods: true } : regression;
}

function firstFailure(evidence: Evidence): Regression | undefined {
  const { ledger, content } = evidence;
  if (ledger === undefined) return missing(evidence);
  if (content !== undefined) return checks.map((check) => check(evidence, content)).find(Boolean);
  const message = `The ledger Lease ${ledger.metadata.name} has an invalid epoch or high-water mark.`;
  return { reason: 'LedgerUnreadable', message };
}

/** The ledger is created before all other children, so any existing child proves that there was one. */
function missing({ counter, members, statefulSet }: Evidence): Regression | undefined {
  const known = statusLedgerUid(counter);
  if (known !== undefined)
    return { reason: 'LedgerMissing', message: `The ledger Lease with UID ${known} no longer exists.` };
  const { isRestored, ledgerUid } = originOf(counter);
  const hasChildren = members.length > 0 || (statefulSet !== undefined && isOwn(counter, statefulSet));
  if (!isRestored && ledgerUid === undefined && !hasChildren) return undefined;
  const message = `This SequenceCounter was restored or recreated without its ledger ${ledgerName(counter.metadata.name)}, and may have issued numbers before.`;
  return { reason: 'LedgerMissing', message, stopsPods: true };
}

function replaced({ counter }: Evidence, { uid, advanced }: LedgerContent): Regression | undefined {
  const known = statusLedgerUid(counter) ?? uid;
  const wasAdvanced = advanced !== undefined && advanced === counter.metadata.annotations?.[ADVANCE_KEY];
  if (known === uid || wasAdvanced) return undefined;
  const message = `The ledger Lease was replaced: its UID is ${uid}, but the status records ${known}.`;
  return { reason: 'LedgerReplaced', message };
}

function unverified({ counter, ledger }: Evidence): Regression | undefined {
  if (ledger === undefined || !isUnverified(counter, ledger)) return undefined;
  const cause = isMarkedUnverified(ledger)
    ? 'was left by an earlier SequenceCounter that was deleted with its namespace or while it was stopped'
    : 'was restored from a backup or cannot be verified';
  const message = `The ledger ${ledger.metadata.name} ${cause}, so it may be behind numbers that were issued.`;
  return { reason: 'LedgerUnverified', message, stopsPods: true };
}

function rolledBack({ counter, members, placement }: Evidence, content: LedgerContent): Regression | undefined {
  const { counters } = counter.spec;
  const epoch = numberIn(counter.status?.epoch) ?? 0n;
  const highWater = new Map(counters.map(({ name }) => [name, highWaterIn(counter, name) ?? 0n]));
  // The Lease mirrors an external ledger only periodically, so the replicas' marks may be ahead of it.
  const witnessed = placement.current.type === 'Lease' ? marksInLeases(members) : undefined;
  const rollback = findRollback(content, { epoch, highWater, witnessed }, counters);
  if (rollback === undefined) return undefined;
  return { reason: 'LedgerBehind', message: `The ledger has lost writes: ${rollback}.`, lostIn: 'Lease' };
}

function unreachable({ placement, reports }: Evidence): Regression | undefined {
  const message = findUnreachableStore(placement, reports);
  return message === undefined ? undefined : { reason: 'LedgerUnreachable', message };
}

function refusedByReplica({ counter, placement, reports }: Evidence, content: LedgerContent): Regression | undefined {
  const [problem] = reports.ledger;
  // The replicas accept a new ledger only once the status has its UID.
  if (problem === undefined || statusLedgerUid(counter) !== content.uid) return undefined;
  const isInStore = placement.current.type !== 'Lease';
  // In the Lease, only an unused ledger can have a problem that the operator cannot see for itself.
  if (!isInStore && (content.epoch !== 0n || placement.isPlaced)) return undefined;
  const message = truncateMessage(`A replica reports a problem with the ledger: ${problem}.`);
  return { reason: 'LedgerBehind', message, lostIn: isInStore ? 'Store' : 'Lease' };
}
