import type { Activity } from '@sluice/api';
import { ACTIVITY_EXPIRY_MS, leaderReport } from '@sluice/contract';
import { rfc3339 } from '@sluice/runtime';
import {
  type IdleState,
  observedIdleState,
  plausibleTimeMs,
  reportedTimeMs,
  unreportedIdleState,
} from '../../framework/idle.ts';
import type { Model } from '../assess.ts';
import { isHibernating } from '../states/hibernated.ts';
import type { LiveState } from '../states/state.ts';

const NOT_REPORTED = 'Activity is unknown because no leader has renewed the leader Lease recently.';

/**
 * Derives the activity of an OrderBook from its sequence number, which only commands change. The leader's `activeAt`
 * also moves with each restart, so it only dates a change of the sequence number. The activity is therefore written
 * together with `status.sequence`, and causes no writes of its own.
 */
export function idleStateOf({ book, lease, report, throttled, nowMs }: Model, state: LiveState): IdleState {
  const { activity: stored, sequence } = book.status ?? {};
  if (report === undefined) return unreportedIdleState(stored, NOT_REPORTED);
  const activeAt = rfc3339(plausibleTimeMs(leaderReport.read(lease).activeAtMs, nowMs) ?? nowMs);
  const hasMoved = sequence !== undefined && throttled.status.sequence !== sequence;
  const activity: Activity = { observedSince: activeAt, ...stored, ...(hasMoved && { lastTime: activeAt }) };
  // A leader that cannot reach the API server still accepts orders.
  const renewedMs = reportedTimeMs(lease?.spec?.renewTime, nowMs);
  const isReporting = renewedMs !== undefined && nowMs - renewedMs < ACTIVITY_EXPIRY_MS;
  if (isReporting || isHibernating(state)) return observedIdleState(activity, nowMs);
  return unreportedIdleState(activity, NOT_REPORTED);
}
