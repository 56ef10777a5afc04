import type { RecoveryResult } from './backup.ts';

// A standby order book follows the backups of a primary in another cluster until it is promoted.
// See docs/development/decisions/0040-standby-and-fence.md.

export const standbyKeys = {
  /**
   * On the OrderBook: requests its promotion. The value must be the OrderBook's own UID, so that a copied manifest
   * promotes nothing. The operator relays the annotation to the leader Lease.
   */
  promote: 'sluice.dev/promote',
  /** On the leader Lease, by the standby: its `StandbyReport` as JSON. */
  report: 'sluice.dev/standby',
} as const;

export interface StandbyReport {
  /** The request that the report belongs to; see `backupVariables.recoveryId`. */
  readonly recoveryId: string;
  /** The state that the standby has reached. Absent until it has read the backups once. */
  readonly position?: RecoveryResult | undefined;
  /** Why the standby cannot follow the backups or cannot be promoted. */
  readonly problem?: { readonly code: string; readonly message: string } | undefined;
}

/** Annotations with which the fence in the backup target reaches the former primary and its status. */
export const fenceKeys = {
  /** On the backup Lease: `true` or `false`, as of the backup pod's last successful check. */
  isPresent: 'sluice.dev/fence-present',
  /** On the backup Lease: the location of the backup history that the pod checked. */
  location: 'sluice.dev/fence-location',
  /** On the leader Lease, while the leader rejects commands: the location of the fenced backup history. */
  enforced: 'sluice.dev/fenced',
} as const;
