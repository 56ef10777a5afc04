import { type AppDeployment, conditionSeverity, type OrderBook } from '@sluice/api';
import type { Condition } from '@sluice/runtime';
import type { FleetMember } from '../framework/fleet-permit.ts';

/** The health of a resource, and since when it has had it, in milliseconds since the epoch. */
export interface Health {
  /** The condition that fails the health gate, as text. Undefined if the resource is healthy. */
  readonly problem: string | undefined;
  readonly sinceMs: number;
  /** Whether the resource has given up its rollout, so that waiting for the progress deadline is pointless. */
  readonly isFinal?: boolean;
}

/** The conditions besides `Ready` that a faulty version can break. They fail the gate if their severity is `warning`. */
const GATED_TYPES: ReadonlySet<string> = new Set(['Accepted', 'Diverged', 'Published', 'BackedUp', 'BackupVerified']);

export function healthOf(resource: FleetMember): Health {
  const { kind, metadata, status } = resource;
  const conditions = status?.conditions ?? [];
  const ready = conditions.find(({ type }) => type === 'Ready');
  if (ready === undefined) {
    return { problem: 'It has no Ready condition.', sinceMs: Date.parse(metadata.creationTimestamp ?? '') || 0 };
  }
  const fails = (condition: Condition): boolean =>
    GATED_TYPES.has(condition.type) && conditionSeverity(kind, condition) === 'warning';
  const failing = ready.status === 'True' ? conditions.find(fails) : ready;
  return failing === undefined
    ? { problem: undefined, sinceMs: Date.parse(ready.lastTransitionTime) }
    : problemIn(failing);
}

/** A standby is never `Ready`, so only the kstatus conditions show since when it has a problem. */
export function standbyHealthOf(book: OrderBook): Health {
  const health = healthOf(book);
  const reason = book.status?.conditions?.find(({ type }) => type === 'Ready')?.reason;
  // An upgraded standby stays unconfirmed until its primary, which waits for it, is upgraded too.
  if (reason === 'StandbyUnconfirmed') return { ...health, problem: undefined };
  const unsettled = trueCondition(book, 'Stalled') ?? trueCondition(book, 'Reconciling');
  if (unsettled !== undefined) return problemIn(unsettled);
  return reason === 'Standby' ? { ...health, problem: undefined } : health;
}

/** An application stays `Ready` while its stable version serves, so a failed rollout shows only as `Stalled`. */
export function appHealthOf(app: AppDeployment): Health {
  const stalled = trueCondition(app, 'Stalled');
  if (stalled === undefined) return healthOf(app);
  const { from, to, aborted } = app.status?.lastRollout ?? {};
  if (aborted === undefined) return { ...problemIn(stalled), isFinal: stalled.reason === 'ProgressDeadlineExceeded' };
  // An aborted change of the configuration says nothing about the version.
  if (from === to) return healthOf(app);
  const problem = `Its rollout was aborted (${aborted.reason}): ${aborted.message}`;
  return { problem, sinceMs: Date.parse(aborted.time), isFinal: true };
}

/** Describes the rollout that an application has not finished, if any. */
export function rolloutInProgress(app: AppDeployment): Health | undefined {
  const reconciling = trueCondition(app, 'Reconciling');
  return reconciling && problemIn(reconciling);
}

function trueCondition({ status }: FleetMember, type: string): Condition | undefined {
  return status?.conditions?.find((one) => one.type === type && one.status === 'True');
}

function problemIn({ type, status, reason, message, lastTransitionTime }: Condition): Health {
  return { problem: `${type} is ${status} (${reason}): ${message}`, sinceMs: Date.parse(lastTransitionTime) };
}
