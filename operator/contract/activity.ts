/** How often a counter replica reports its activity, whether or not it is in use. */
export const ACTIVITY_INTERVAL_MS = 3_600_000;

/** The age at which an activity report no longer shows that its workload is being observed. */
export const ACTIVITY_EXPIRY_MS = 2 * ACTIVITY_INTERVAL_MS;

/** Annotations on a counter replica's Lease, written by that replica. All are times in RFC 3339 format. */
export const activityKeys = {
  /** When the replica last issued a number, up to `ACTIVITY_INTERVAL_MS` too early. Absent if it has issued none. */
  last: 'sluice.dev/last-activity',
  /** Since when the processes of this pod have reported without letting a report expire. */
  since: 'sluice.dev/activity-observed-since',
  /** The time of this report. These annotations outlive the process, so they can be outdated. */
  reported: 'sluice.dev/activity-reported',
} as const;
