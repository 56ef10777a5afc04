import { type BackupStatus, isSameLocation, PREVIOUS_RELEASE } from '@sluice/api';
import { backupName, type SnapshotRecord } from '@sluice/contract';
import type { ConditionInput } from '@sluice/runtime';
import { describeProblem, SNAPSHOT_ANNOTATION } from '../children/backup-report.ts';
import type { Rejection } from '../framework/acceptance.ts';
import { withConditionWarnings } from '../framework/condition-warnings.ts';
import { setConditionsWithKstatus } from '../framework/kstatus.ts';
import type { KindPlan } from '../framework/reconcile-kind.ts';
import { emptyPlan } from '../framework/reconcile-kind.ts';
import type { Observed } from './observe.ts';

// A Backup has no children. The OrderBook controller passes pending requests to the backup pod, and this plan mirrors the pod's report.

type Facts = Omit<BackupStatus, 'observedGeneration' | 'conditions'>;

interface Assessment {
  readonly facts: Facts;
  readonly ready: ConditionInput;
  /**
   * The requeue delay. Changes to the backup pod's Lease do not trigger a reconcile of a Backup, so the controller
   * polls the cache. Undefined once the Backup's status can no longer change.
   */
  readonly requeueAfterMs: number | undefined;
}

const WAITING_MS = 2_000;
const BLOCKED_MS = 15_000;
const EXPIRY_MS = 3_600_000;

/**
 * Computes the plan for a Backup, without side effects. `rejection` is the reason why the operator does not act on this
 * Backup, if there is one.
 */
export function plan(observed: Observed, nowMs: number, rejection?: Rejection): KindPlan<BackupStatus, never> {
  const { metadata, status: before } = observed.backup;
  const { facts, ready, requeueAfterMs } = rejection === undefined ? assess(observed) : pending(rejection, undefined);
  const generation = metadata.generation ?? 1;
  // A missing or unconfigured OrderBook is not a stall, because a GitOps tool may apply it right after the Backup.
  const reasons = { stalled: [rejection?.reason ?? 'BackupFails'], atRest: ['Expired'] };
  const conditions = setConditionsWithKstatus(before?.conditions, [ready], reasons, { generation, nowMs });
  return {
    ...emptyPlan,
    status: { observedGeneration: generation, conditions, ...facts },
    events: withConditionWarnings([], {
      kind: 'Backup',
      before: before?.conditions,
      after: conditions,
      isRollingOut: false,
    }),
    ...(requeueAfterMs !== undefined && { requeueAfterMs }),
  };
}

function assess(observed: Observed): Assessment {
  const { backup, report } = observed;
  const { observedGeneration: _, conditions: __, ...known } = backup.status ?? {};
  if (known.phase === 'Expired') return expired(known);
  const name = known.snapshot ?? backup.metadata.annotations?.[SNAPSHOT_ANNOTATION];
  const record = report?.snapshots.find((snapshot) =>
    name === undefined ? snapshot.requests.includes(backup.metadata.uid ?? '') : snapshot.name === name,
  );
  if (report !== undefined && record !== undefined)
    return completed({
      ...factsOf(record, report.uid),
      ...placeOf(known.target === undefined ? observed.book?.spec.backup : known),
    });
  if (known.phase === 'Completed') return isPruned(observed, known) ? expired(known) : completed(known);
  return name !== undefined && report?.range !== undefined ? expired(known) : waiting(observed);
}

function factsOf({ name, sequence, takenAt, bytes, verified, keyId }: SnapshotRecord, uid: string): Facts {
  return {
    phase: 'Completed',
    uid,
    snapshot: name,
    sequence: String(sequence),
    time: takenAt,
    sizeBytes: bytes,
    verified,
    ...(keyId !== undefined && { keyID: keyId }),
  };
}

function placeOf({ target, encryption }: Facts = {}): Facts {
  return { ...(target !== undefined && { target }), ...(encryption !== undefined && { encryption }) };
}

/**
 * Whether retention has removed the Backup's snapshot. It removes snapshots only from the backup history that the order
 * book currently writes.
 */
function isPruned({ backup, book, report }: Observed, { uid, target, snapshot = '', time = '' }: Facts): boolean {
  if (target !== undefined && !isSameLocation(target, book?.spec.backup?.target)) return false;
  // The snapshot of an on-demand Backup outlives the restorable range. Only the backup pod knows whether it is still there.
  const isOnDemand = backup.metadata.annotations?.[SNAPSHOT_ANNOTATION] === undefined;
  if (isOnDemand && book?.status?.version !== PREVIOUS_RELEASE)
    return report !== undefined && report.uid === uid && report.missingSnapshots?.includes(snapshot) === true;
  const range = book?.status?.backup;
  return range !== undefined && range.uid === uid && Date.parse(time) < Date.parse(range.firstTime);
}

function completed(facts: Facts): Assessment {
  const message = `The snapshot at sequence number ${facts.sequence} is stored${facts.verified === true ? ' and verified' : ''}.`;
  return { facts, ready: { type: 'Ready', status: 'True', reason: 'Completed', message }, requeueAfterMs: EXPIRY_MS };
}

function expired(facts: Facts): Assessment {
  const ready = notReady('Expired', 'The snapshot is no longer among the backups of the order book.');
  return { facts: { ...facts, phase: 'Expired' }, ready, requeueAfterMs: undefined };
}

function waiting({ backup, book, report }: Observed): Assessment {
  const name = backup.spec.orderBookName;
  const blocked = (reason: string, message: string): Assessment => pending({ reason, message }, BLOCKED_MS);
  if (book === undefined) return blocked('OrderBookNotFound', `OrderBook ${name} does not exist in this namespace.`);
  if (book.spec.backup === undefined) {
    return blocked('BackupNotConfigured', `OrderBook ${name} has no backup target. Set its spec.backup.`);
  }
  if (book.status?.conditions?.some(({ type, status }) => type === 'Hibernated' && status === 'True')) {
    return blocked('OrderBookHibernated', `OrderBook ${name} is hibernated. The snapshot is taken when it resumes.`);
  }
  if (report?.problem !== undefined) {
    return blocked('BackupFails', describeProblem(report.problem));
  }
  return pending(
    { reason: 'InProgress', message: `Waiting for pod ${backupName(name)}-0 to take the snapshot.` },
    WAITING_MS,
  );
}

function pending({ reason, message }: Rejection, requeueAfterMs: number | undefined): Assessment {
  return { facts: { phase: 'Pending' }, ready: notReady(reason, message), requeueAfterMs };
}

function notReady(reason: string, message: string): ConditionInput {
  return { type: 'Ready', status: 'False', reason, message };
}
