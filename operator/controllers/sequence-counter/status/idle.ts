import { ACTIVITY_EXPIRY_MS, activityKeys, memberName } from '@sluice/contract';
import { type Lease, rfc3339 } from '@sluice/runtime';
import { type IdleState, observedIdleState, reportedTimeMs, unreportedIdleState } from '../../framework/idle.ts';
import type { Model } from '../assess.ts';

/**
 * Derives the activity of a SequenceCounter from its replicas' reports. High-water marks cannot show it, because they
 * rise when a replica starts, and stand still while it issues numbers from a reserved block.
 */
export function idleStateOf({ counter, members, memberCount }: Model, nowMs: number): IdleState {
  const timeIn = (lease: Lease | undefined, key: string): number | undefined =>
    reportedTimeMs(lease?.metadata.annotations?.[key], nowMs);
  const stored = counter.status?.activity;
  // The status remembers the activity of replicas whose Leases were deleted by scaling in.
  const uses = [reportedTimeMs(stored?.lastTime, nowMs), ...members.map((one) => timeIn(one, activityKeys.last))];
  const known = uses.filter((timeMs) => timeMs !== undefined);
  const last = known.length === 0 ? undefined : { lastTime: rfc3339(Math.max(...known)) };
  const starts: number[] = [];
  for (let ordinal = 0; ordinal < memberCount; ordinal++) {
    const name = memberName(counter.metadata.name, ordinal);
    const lease = members.find(({ metadata }) => metadata.name === name);
    const [sinceMs, reportedMs] = [timeIn(lease, activityKeys.since), timeIn(lease, activityKeys.reported)];
    if (sinceMs === undefined || reportedMs === undefined || nowMs - reportedMs >= ACTIVITY_EXPIRY_MS) {
      const message = `Activity is unknown because replica ${name} does not report it. The replica is not running or cannot reach the API server.`;
      return unreportedIdleState(last, message);
    }
    starts.push(sinceMs);
  }
  // The earliest start counts, so that adding a replica does not restart the idle period. Without replicas, nothing
  // issues numbers.
  const observedSince = starts.length > 0 ? rfc3339(Math.min(...starts)) : (stored?.observedSince ?? rfc3339(nowMs));
  return observedIdleState({ ...last, observedSince }, nowMs);
}
