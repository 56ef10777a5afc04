import type { RecoveryResult } from './backup.ts';
import type { DataShape } from './data-shape.ts';

// A restore in place and a demotion replace the data of an order book from backups. Both first pause the members, so that
// the backups hold every command. See docs/development/decisions/0042-replace-data-in-place.md.

export const transitionKeys = {
  /** On the OrderBook: a `RestoreRequest` as JSON. */
  restore: 'sluice.dev/restore',
  /** On the OrderBook: the UID of its current backup history. The order book stops, and follows its promoted standby. */
  demote: 'sluice.dev/demote',
  /** On the leader Lease, by the operator: the ID of the transition for which the members must reject commands. */
  pause: 'sluice.dev/pause',
  /** On a member's Lease: `<transition ID>/<sequence>` once it rejects commands and has none in flight. Empty otherwise. */
  paused: 'sluice.dev/paused',
  /** On the backup Lease, by the operator: a `RestoreCheck` as JSON. */
  check: 'sluice.dev/restore-check',
  /** On the backup Lease: the `RestoreCheckResult` as JSON. */
  checked: 'sluice.dev/restore-checked',
} as const;

export interface RestoreRequest {
  /**
   * The UID of the order book's current backup history. A restore starts a new history, so the request has no effect
   * when it is applied again.
   */
  readonly replaces: string;
  /** The history to restore from. Default: `replaces`. */
  readonly uid?: string;
  /** The recovery target. Exactly one of the two is set. */
  readonly toSequence?: string;
  readonly toTime?: string;
  /** Whether the operator only runs the checks. */
  readonly dryRun?: true;
  /** Whether the user accepts that a promotion is undone, or that orders from before the balances are canceled. */
  readonly force?: true;
}

/** A request to try a restore in memory, before any volume depends on it. */
export interface RestoreCheck {
  readonly id: string;
  /** The directory of the history: `<namespace>/<name>/<uid>`. */
  readonly folder: string;
  readonly toSequence?: string | undefined;
  readonly toTime?: string | undefined;
  /** The spec that the restored data must fit. */
  readonly shape?: DataShape | undefined;
}

export interface RestoreCheckResult {
  readonly id: string;
  readonly restored?: RecoveryResult;
  readonly problem?: { readonly code: string; readonly message: string };
  /** The directory of the history that holds the recovery target, which can be an earlier timeline. */
  readonly folder?: string;
  /** Consequences of the restore that the user should know first. */
  readonly warnings?: readonly string[];
  /** The number of restored orders that enabling balances would cancel. */
  readonly canceledOrders?: number;
  /** Whether the backup pod has stopped trying. */
  readonly isFinal: boolean;
}

/** Returns the UID under which one timeline of an OrderBook stores its backups. */
export function historyOf(uid: string, timeline = 1): string {
  return timeline > 1 ? `${uid}-${timeline}` : uid;
}

/** Returns the UID of the backup history that an OrderBook writes now. */
export function currentHistory(book: {
  readonly metadata: { readonly uid?: string };
  readonly status?: { readonly timeline?: number };
}): string {
  return historyOf(book.metadata.uid ?? '', book.status?.timeline);
}

/** Returns the name of the Backup that holds the state before the restore in place with this transition ID. */
export function preRestoreBackupName(book: string, id: string): string {
  return `${book}-before-restore-${id}`;
}

/** Whether `text` is the directory of a backup history: `<namespace>/<name>/<uid>`. */
export function isHistoryFolder(text: unknown): text is string {
  return typeof text === 'string' && /^[a-z0-9-]{1,63}\/[a-z0-9-]{1,63}\/[\w-]{1,64}$/.test(text);
}
