import { bookRequests } from '@sluice/contract';
import { firstResult } from '../../framework/checks.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Observed } from '../observed.ts';
import { runsPreviousRelease } from '../spec/previous-release.ts';
import { type Circumstances, ENDED, halt, proceed, type TransitionProgress } from '../transition/progress.ts';
import type { Restore } from '../transition/request-annotations.ts';
import type { PreparingRestore } from '../transition/transition.ts';
import { type Trial, trialOf } from '../transition/trial-restore.ts';
import { isArchived, pauseForRestore } from './pausing.ts';

// The step Checking of a restore in place. It is not a phase, because the members keep serving. Its checks are repeated
// until the history is closed.

interface TriedRestore {
  readonly observed: Observed;
  readonly current: PreparingRestore;
  readonly request: Restore;
  readonly trial: Trial;
  readonly lostAfter: bigint | undefined;
}

/** What keeps a restore whose trial has succeeded from pausing the members. The first that applies is reported. */
const checks = [unarchivedCommands, canceledOrders, dryRun];

export function advanceRestore(
  observed: Observed,
  stored: PreparingRestore,
  request: Restore,
  { failedCheck, loss }: Circumstances,
): TransitionProgress {
  const failed = failedCheck('restore');
  if (failed?.needsUser === true) return refuse(stored, failed.problem);
  const trial = trialOf(observed, stored);
  if ('waiting' in trial) return trial.isRefused ? refuse(stored, trial.waiting) : proceed(stored, trial.waiting);
  const { warnings = [] } = trial.done;
  const current = warnings.length === 0 ? stored : { ...stored, warnings: warnings.map(truncateMessage) };
  const stop = firstResult(checks, { observed, current, request, trial: trial.done, lostAfter: loss?.lostAfter });
  if (stop !== undefined) return stop;
  if (current.step === 'Checking' && failed) return proceed(current, `Nothing was paused. ${failed.problem}`);
  return pauseForRestore(observed, current, trial.done, loss);
}

function unarchivedCommands({ observed, current, lostAfter }: TriedRestore): TransitionProgress | undefined {
  if (lostAfter === undefined || isArchived(observed, current, lostAfter)) return undefined;
  return refuse(current, `The volumes reach command ${lostAfter}, but the backups do not. Accept the data loss first.`);
}

function canceledOrders({ observed, current, request, trial }: TriedRestore): TransitionProgress | undefined {
  const { book } = observed;
  const lacksConsent = book.spec.balances?.allowCancelOpenOrders !== true && !runsPreviousRelease(book);
  if (!trial.canceledOrders || (request.force === true && !lacksConsent)) return undefined;
  const consent = lacksConsent ? ' and spec.balances.allowCancelOpenOrders' : '';
  const message = `The recovery target is before balances were enabled, so all ${trial.canceledOrders} restored orders would be canceled. Choose a later target, or confirm with --force ("force":true in the annotation)${consent}.`;
  return refuse(current, message);
}

function dryRun({ current, request, trial }: TriedRestore): TransitionProgress | undefined {
  if (request.dryRun !== true) return undefined;
  const message = `The backups can restore command ${trial.sequence}, and the spec fits that state. Nothing was changed.`;
  return current.step === 'Checking' ? halt(current, 'DryRunPassed', message) : ENDED;
}

function refuse(current: PreparingRestore, problem = ''): TransitionProgress {
  if (current.step !== 'Checking') return ENDED;
  const message = `Nothing was changed. ${problem}\nTo cancel the restore, remove the annotation ${bookRequests.keyOf('restore')}.`;
  return halt(current, 'RestoreRefused', message);
}
