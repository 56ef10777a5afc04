// The leader Lease of an order book records the last acknowledged command. A member whose volume has less does not serve until a user accepts
// the loss, which starts a new timeline. See docs/development/decisions/0037-data-loss-detection.md.

/** Error code of a member whose volume lacks commands that the order book acknowledged. */
export const DATA_LOST = 'SLUICE_DATA_LOST';

/**
 * Annotation with which a user accepts one data loss of an OrderBook or a SequenceCounter. The value names the incident,
 * so the annotation cannot accept a later one.
 */
export const ACCEPT_DATA_LOSS_KEY = 'sluice.dev/accept-data-loss';

/** Annotations of the leader Lease. */
export const dataLossKeys = {
  /**
   * Written by the operator while the Lease has no leader report: the last sequence number in the OrderBook's status.
   */
  expectedSequence: 'sluice.dev/expected-sequence',
  /**
   * Written by a member that refuses to serve: `<pod>/<last sequence number on its volume>`. The next leader removes
   * the annotation.
   */
  found: 'sluice.dev/data-found',
  /** Written by the operator after a user has accepted a data loss: the timeline that the members may start. */
  acceptedTimeline: 'sluice.dev/accepted-timeline',
  /**
   * Written by the operator with `acceptedTimeline`: the ID of the surviving member from whose log the order book
   * continues.
   */
  survivor: 'sluice.dev/recover-from',
  /** Written by the leader: the timeline of the reported sequence number. Absent on the first timeline. */
  timeline: 'sluice.dev/timeline',
  /** Written by the leader: the UID of this Lease. A Lease that a backup tool has restored has another UID. */
  leaseUid: 'sluice.dev/lease-uid',
  /** Written by the operator until a leader reports: `true` if the OrderBook was restored without this Lease. */
  restored: 'sluice.dev/restored',
  /** Written by the operator after a user has confirmed that restored volumes are complete: the UID of this Lease. */
  confirmedRestore: 'sluice.dev/confirmed-restore',
  /** Written by the operator: the UID of the backup history that receives the reported commands. */
  history: 'sluice.dev/backup-history',
} as const;

export const MAX_TIMELINE = 999_999;
