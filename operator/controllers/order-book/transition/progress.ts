import type { PreflightCheck } from '@sluice/api';
import type { ConditionInput } from '@sluice/runtime';
import { readBackup } from '../../children/backup-report.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { DataLoss } from '../members/lost-volumes.ts';
import type { Observed } from '../observed.ts';
import { storedPhase, type Transition } from './transition.ts';

/** What one reconcile does to a transition. */
export interface TransitionProgress {
  /** The step to store. Undefined if no transition is running. */
  readonly next: Transition | undefined;
  /** The `Transitioning` condition. Undefined if there is nothing to report. */
  readonly condition?: ConditionInput;
  /** The annotation whose refusal the condition reports. */
  readonly refusedRequest?: 'restore' | 'demote';
  /** Whether a demotion starts as soon as its checks pass. */
  readonly isAboutToStart?: boolean;
  /** Whether the members have paused, so that the snapshot before a restore may be taken. */
  readonly needsSnapshot?: boolean;
  /** Whether a demotion is on its way to follow the promoted standby, so that the fence is no failure. */
  readonly isFollowing?: boolean;
}

/** What a transition depends on, besides the reports of the pods. */
export interface Circumstances {
  /** Returns the first check that fails, preferring one that needs a user. */
  readonly failedCheck: (operation: 'restore' | 'demote') => PreflightCheck | undefined;
  /** Whether the restored first member has yet to serve. */
  readonly isRecovering: boolean;
  readonly loss: DataLoss | undefined;
}

/** Ends the attempt, which resumes the members. A request that remains starts another attempt with a new ID. */
export const ENDED: TransitionProgress = { next: undefined };

/** The transition is at `next`, and continues by itself. */
export function proceed(next: Transition, message: string): TransitionProgress {
  const reason = storedPhase(next);
  return { next, condition: { type: 'Transitioning', status: 'True', reason, message: truncateMessage(message) } };
}

/** The transition does not start, or stays at `next`. */
export function halt(next: Transition | undefined, reason: string, message: string): TransitionProgress {
  return { next, condition: { type: 'Transitioning', status: 'False', reason, message: truncateMessage(message) } };
}

/** Whether the backups of the history that the transition replaces reach `sequence`. */
export function isArchived({ backup }: Observed, { replaces }: Transition, sequence: bigint): boolean {
  const report = readBackup(backup.lease);
  return sequence === 0n || (report?.uid === replaces && BigInt(report.range?.toSequence ?? -1) >= sequence);
}
