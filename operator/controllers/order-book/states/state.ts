import type { BookStop, OrderBookStatus } from '@sluice/api';
import type { leaderDirectives, memberReport, StandbyReport, ValuesOf } from '@sluice/contract';
import type { Rejection } from '../../framework/acceptance.ts';
import type { Restored } from '../backup/restore-source.ts';
import type { DataLoss } from '../members/lost-volumes.ts';
import type { TransitionProgress } from '../transition/progress.ts';

/** `step` returns the first state of this list that applies. See docs/development/order-book-states.md. */
export type Phase =
  | { readonly phase: 'Deleting' }
  | { readonly phase: 'Rejected'; readonly rejection: Rejection; readonly isIdle: boolean }
  | { readonly phase: 'DeletingVolumes' }
  | { readonly phase: 'Closing' }
  | { readonly phase: 'Hibernated'; readonly idleSinceMs: number }
  | { readonly phase: 'Fenced'; readonly fence: Fence }
  | { readonly phase: 'DataLost'; readonly loss: DataLoss }
  | { readonly phase: 'Pausing' }
  | { readonly phase: 'Demoted' }
  | { readonly phase: 'Promoting'; readonly standby: Standby }
  | { readonly phase: 'Standby'; readonly standby: Standby }
  | { readonly phase: 'Restoring' }
  | { readonly phase: 'VolumeFull'; readonly leader: string }
  | { readonly phase: 'CheckingFence'; readonly member: ValuesOf<typeof memberReport> }
  | { readonly phase: 'Progressing'; readonly awaits: Awaits }
  | { readonly phase: 'Serving' };

export type Awaits = 'Members' | 'Leader' | 'Version' | 'Voters';

export type BookState = Phase & { readonly progress: Progress };

/** The states in which the operator writes a status. */
export type LiveState = Exclude<BookState, { readonly phase: 'Deleting' }>;

/**
 * What every state carries, because a state interrupts the later ones without canceling them. For example, a standby
 * whose spec is rejected keeps its position, and a restore in place continues while the data is lost.
 */
export interface Progress {
  readonly data: DataState;
  readonly recovery: Recovery;
  readonly transition: TransitionProgress;
  /** Undefined unless the order book is a standby that has not been promoted. */
  readonly standby: Standby | undefined;
  /** Milliseconds until an order book that is in use hibernates. Undefined if it is not going to. */
  readonly hibernatesInMs: number | undefined;
}

/** What the states are detected from. */
export interface Evidence extends Omit<Progress, 'hibernatesInMs'> {
  readonly rejection: Rejection | undefined;
  readonly fence: Fence | undefined;
  /** The time of the last command, start or wake-up, and the time until hibernation, which is 0 once that is due. */
  readonly idleness: { readonly sinceMs: number; readonly leftMs: number } | undefined;
}

/** Another order book has taken over the history. With `FenceMissing`, the backup target no longer shows that. */
export interface Fence extends BookStop {
  readonly kind: 'Fenced' | 'FenceMissing';
}

export interface DataState {
  readonly loss: DataLoss | undefined;
  readonly timeline: number;
  /** What the members must know about their data. */
  readonly directives: ValuesOf<typeof leaderDirectives>;
}

/** The progress of the first member's restore, or of a standby. */
export interface Recovery {
  /** Whether the first member must run the recover container. */
  readonly isRunning: boolean;
  readonly status: OrderBookStatus['recovery'];
  readonly rejection?: Rejection | undefined;
  /** The value of `claimRecords.restoredFrom`. It is set after the OrderBook has started serving. */
  readonly stamp?: string | undefined;
  /** Whether the recover container has succeeded, but must stay until the status records its result. */
  readonly awaitsStatus?: boolean;
}

export interface Standby {
  /** What the recover container has reported about the current source. */
  readonly report: Partial<StandbyReport>;
  readonly position: Restored | undefined;
  readonly promotion: Promotion;
  readonly directives: ValuesOf<typeof leaderDirectives>;
}

/** `Blocked` means that the promoted order book could not start, and `Refused` that the primary was still running. */
type Promotion =
  | { readonly kind: 'None' | 'Refused' | 'AwaitingLease' | 'PrimaryFenced' }
  | { readonly kind: 'Blocked'; readonly obstacle: string };
