import type { Annotations } from './codec.ts';
import { leaderDirectives, leaderReport } from './leader-lease.ts';

// What the leader Lease says about timelines and restores; see `dataLossKeys`.

interface LeaseMetadata {
  readonly uid?: string;
  readonly annotations?: Annotations;
}

/**
 * Returns the timeline number that an order book's leader last reported. Each accepted data loss starts a new timeline.
 */
export function reportedTimeline(annotations: Annotations | undefined): number {
  return leaderReport.decode(annotations).timeline ?? 1;
}

/**
 * Returns the timeline number for the order book's next leader: the last reported one, or a later one that a user
 * started by accepting a data loss.
 */
export function currentTimeline(annotations: Annotations | undefined): number {
  return Math.max(reportedTimeline(annotations), leaderDirectives.decode(annotations).acceptedTimeline ?? 1);
}

/** Whether a user has accepted a data loss, and no leader of the order book has reported in the leader Lease since. */
export function isLossAccepted(annotations: Annotations | undefined): boolean {
  return currentTimeline(annotations) > reportedTimeline(annotations);
}

/** Whether the order book was restored from a cluster backup, and no leader has reported in its leader Lease since. */
export function isRestored({ uid, annotations }: LeaseMetadata): boolean {
  const reportedIn = leaderReport.decode(annotations).leaseUid;
  return reportedIn === undefined ? leaderDirectives.decode(annotations).isRestored === true : reportedIn !== uid;
}

/**
 * Whether a restored order book must wait for a user. Its Lease is as old as the backup, so the sequence number in it
 * cannot show that a volume is complete.
 */
export function isRestoreUnverified(lease: LeaseMetadata): boolean {
  const { uid, annotations } = lease;
  return (
    isRestored(lease) && !isLossAccepted(annotations) && leaderDirectives.decode(annotations).confirmedRestore !== uid
  );
}
