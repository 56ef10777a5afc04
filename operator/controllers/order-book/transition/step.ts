import type { PreflightCheck } from '@sluice/api';
import type { Rejection } from '../../framework/acceptance.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Transition } from './request.ts';

export interface Step {
  /** The next value of `status.transition`. */
  readonly next: Transition | undefined;
  /** The reason and message of the `Transitioning` condition. Undefined if there is nothing to report. */
  readonly state: Rejection | undefined;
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

export function at(next: Transition, message: string): Step {
  return { next, state: { reason: next.phase, message: truncateMessage(message) } };
}
