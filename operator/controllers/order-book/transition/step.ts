import type { PreflightCheck } from '@sluice/api';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Explanation } from '../lifecycle/explanation.ts';
import { type BookState, STEADY, storedPhase, type Transition } from './state.ts';

export interface Step {
  /** The state to store. */
  readonly next: BookState;
  /** The reason and message of the `Transitioning` condition. Undefined if there is nothing to report. */
  readonly explanation: Explanation | undefined;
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
  /** The last command on the volumes, if the members have stopped because they lack later ones. */
  readonly lostAfter: bigint | undefined;
  /** Whether a member still has the data, but too few do to elect a leader. */
  readonly isQuorumLost?: boolean;
}

/** Ends the attempt, which resumes the members. A request that remains starts another attempt with a new ID. */
export const ENDED: Step = { next: STEADY, explanation: undefined };

export function at(next: Transition, message: string): Step {
  return { next, explanation: { reason: storedPhase(next), message: truncateMessage(message) } };
}
