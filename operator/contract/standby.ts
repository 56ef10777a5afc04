import type { RecoveryResult } from './backup.ts';
import { isHistoryFolder } from './transition.ts';

// A standby order book follows the backups of a primary in another cluster until it is promoted.
// See docs/development/decisions/0040-standby-and-fence.md.

export const standbyKeys = {
  /**
   * On the OrderBook: requests its promotion. The value must be the OrderBook's own UID, with its timeline as in `historyOf`, so that a copied manifest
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
  /** Set once the standby has written the fence, after which its promotion cannot be withdrawn. */
  readonly hasFence?: true;
  /** Set while nothing shows that a promotion would stop the primary. */
  readonly isUnconfirmed?: true;
  /** Set if the primary has renewed its lease since the promotion was requested, until that request is withdrawn. */
  readonly isRefused?: true;
}

/** Annotations with which the fence in the backup target reaches the former primary and its status. */
export const fenceKeys = {
  /** On the backup Lease: `true` or `false`, as of the backup pod's last successful check. */
  isPresent: 'sluice.dev/fence-present',
  /** On the backup Lease: the location of the backup history that the pod checked. */
  location: 'sluice.dev/fence-location',
  /** On the leader Lease and a member's Lease, once the member has seen a fence: the location of the fenced backup history. */
  enforced: 'sluice.dev/fenced',
  /** On a member's Lease: the directories of the backup histories that its data belongs to, comma-separated. */
  lineage: 'sluice.dev/lineage',
  /** On a member's Lease: a random value while the member waits for a check of their fences, and empty otherwise. */
  checkRequest: 'sluice.dev/fence-check-request',
  /** On the backup Lease: the last `FenceCheck` as JSON. */
  check: 'sluice.dev/fence-check',
} as const;

/** How long an order book with a standby accepts commands after the last renewal of its lease, by default. */
export const DEFAULT_FENCE_TIMEOUT_SECONDS = 60;

/** The number of histories whose fences an order book checks: its own, and the latest that its data belonged to before. */
export const MAX_LINEAGE = 8;

/** The order book that was promoted from a history. */
export interface Successor {
  /** The backup directory of the promoted order book: `<namespace>/<name>/<uid>`. */
  readonly folder: string;
  /** The last command that it took over. */
  readonly sequence: number;
}

export interface FenceCheck {
  /** The directories of the histories that were checked. The current one is last. */
  readonly folders: readonly string[];
  /** The locations of those without a fence; see `fenceKeys.location`. */
  readonly unfenced: readonly string[];
  /** Whether a standby has followed any of them. */
  readonly hasStandby: boolean;
  /** The members' requests that were read before the check. */
  readonly requests: readonly string[];
  readonly successor?: Successor;
  /** A stored check may lack it until the backup pod has checked again. */
  readonly writer?: WriterCheck;
}

/** What a check recorded in the backup target about the primary, and found there. */
export interface WriterCheck {
  /** The history from which a standby was promoted. */
  readonly fencedFolder?: string;
  /** Names the fence in a request to remove it. A backup pod of release 1.0 does not report it. */
  readonly fenceId?: string;
  /** The last command, if the target records that all members are paused. */
  readonly stoppedAt?: number;
  /** The fence timeout that the target records. */
  readonly timeoutSeconds?: number;
  /** Whether a standby has followed the current history. */
  readonly isFollowed: boolean;
  /** Whether the current history is closed for a later timeline. */
  readonly isSuperseded: boolean;
  /** The location of a history that was replaced according to the ownership record, although its fence is missing. */
  readonly replacedLocation?: string;
  /** Whether the ownership record lists the current history. */
  readonly isClaimed?: boolean;
  /** How often the order book has continued after the user's decision about its history. */
  readonly decisions?: number;
}

/** Names the loss of the history in `folder`. The name changes once the answer has taken effect. */
export function lossIdOf(folder: string, check: FenceCheck | undefined): string {
  return [folder.split('/').at(-1), check?.writer?.decisions].filter(Boolean).join('-');
}

/** Why the backup pod does not clear the members to accept commands. */
export interface OwnershipConflict extends NamedHistory {
  /**
   * `EarlierHistory`: the order book does not continue the history of its name.
   * `HistoryLost`: a standby has followed the order book, and the target has lost every trace of that history.
   */
  readonly type: 'EarlierHistory' | 'HistoryLost';
  /** Set if the order book has data, which ends before that history does or does not belong to it. */
  readonly data?: 'Behind' | 'Unrelated';
  /** The current histories of unrelated order books that have used the name before. */
  readonly others?: readonly NamedHistory[];
}

export interface NamedHistory {
  readonly folder: string;
  /** The time of the last backup in `folder`, if it has any that can be continued. */
  readonly lastTime?: string | undefined;
  /** Set if its order book has written to the backup target within the last minute. */
  readonly isLive?: true;
}

/** A user's response to an `OwnershipConflict`. It names the history, so that it cannot apply to a later conflict. */
export interface HistoryChoice {
  readonly action: 'restore' | 'standby' | 'new';
  readonly uid: string;
}

/** The UID in a choice of `new` that holds for every earlier history, as disposable order books need. */
export const ANY_HISTORY = 'always';

/** Returns undefined for an absent or malformed annotation. */
export function parseFenceCheck(text: string | undefined): FenceCheck | undefined {
  try {
    const { successor, ...check } = JSON.parse(text ?? '') as FenceCheck;
    const hasLists = [check.folders, check.unfenced, check.requests].every(Array.isArray);
    return hasLists && check.folders.every(isHistoryFolder)
      ? { ...check, ...(isSuccessor(successor) && { successor }) }
      : undefined;
  } catch {
    return undefined;
  }
}

export function isSuccessor(value: unknown): value is Successor {
  const { folder, sequence } = (value ?? {}) as Partial<Successor>;
  return isHistoryFolder(folder) && Number.isSafeInteger(sequence);
}
