import { type Activity, IDLE_AFTER_DAYS, inactiveSinceMs } from '@sluice/api';
import { ACTIVITY_INTERVAL_MS } from '@sluice/contract';
import { type ConditionInput, rfc3339 } from '@sluice/runtime';

/** What a reconcile knows about the use of a resource. */
export interface IdleState {
  /** The value of `status.activity`. */
  readonly activity: Activity | undefined;
  readonly condition: ConditionInput;
  /** Milliseconds until the state must be computed again, because the passing of time triggers no watch event. */
  readonly recheckMs: number | undefined;
}

const IDLE_AFTER_MS = IDLE_AFTER_DAYS * 86_400_000;
const type = 'Idle';

/** Returns the state of a resource whose activity is being observed. */
export function observedIdleState(activity: Activity, nowMs: number): IdleState {
  const sinceMs = inactiveSinceMs(activity) ?? nowMs;
  const leftMs = sinceMs + IDLE_AFTER_MS - nowMs;
  if (leftMs <= 0) {
    const message = `There has been no activity since ${rfc3339(sinceMs)}.`;
    const condition: ConditionInput = { type, status: 'True', reason: 'NoRecentActivity', message };
    return { activity, condition, recheckMs: ACTIVITY_INTERVAL_MS };
  }
  const message = `The last activity, or the start of its observation, was less than ${IDLE_AFTER_DAYS} days ago.`;
  const condition: ConditionInput = { type, status: 'False', reason: 'RecentlyActive', message };
  return { activity, condition, recheckMs: Math.min(leftMs, ACTIVITY_INTERVAL_MS) };
}

/** Returns the state of a resource whose pods may be in use without reporting it. */
export function unreportedIdleState(activity: Activity | undefined, message: string): IdleState {
  const condition: ConditionInput = { type, status: 'Unknown', reason: 'ActivityNotReported', message };
  return { activity, condition, recheckMs: ACTIVITY_INTERVAL_MS };
}

/**
 * Parses a time that a workload reported. Returns undefined if it is invalid, or further ahead than clock skew explains.
 * A time is never clamped to `nowMs`, which would change the status in every reconcile.
 */
export function reportedTimeMs(text: string | undefined, nowMs: number): number | undefined {
  const timeMs = /^\d{4}-\d\d-\d\dT/.test(text ?? '') ? Date.parse(text ?? '') : Number.NaN;
  return plausibleTimeMs(timeMs, nowMs);
}

/** Returns `timeMs`, unless it is before the epoch or too far in the future to be a reported time. */
export function plausibleTimeMs(timeMs: number | undefined, nowMs: number): number | undefined {
  return timeMs !== undefined && timeMs >= 0 && timeMs <= nowMs + ACTIVITY_INTERVAL_MS ? timeMs : undefined;
}
