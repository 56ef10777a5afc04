import type { PreflightCheck } from '@sluice/api';
import { bookRequests } from '@sluice/contract';
import { firstResult } from '../../framework/checks.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Observed } from '../observed.ts';
import { runsPreviousRelease } from '../spec/previous-release.ts';
import {
  type Circumstances,
  ENDED,
  halt,
  isArchived,
  proceed,
  type TransitionProgress,
} from '../transition/progress.ts';
import type { PreparingRestore } from '../transition/transition.ts';
import { type Trial, trialOf } from '../transition/trial-restore.ts';

// Why a restore in place is refused. The members keep serving during the step Checking, and the checks are repeated until
// the history is closed.

interface TriedRestore {
  readonly observed: Observed;
  readonly current: PreparingRestore;
  readonly trial: Trial;
  readonly failed: PreflightCheck | undefined;
  readonly lostAfter: bigint | undefined;
}

/** What keeps a restore whose trial has succeeded from pausing the members. The first that applies is reported. */
const checks = [unarchivedCommands, canceledOrders, dryRun, unhealthyBook];

/** Returns where the restore stops, or its trial if it may pause the members. */
export function checkRestore(observed: Observed, stored: PreparingRestore, { failedCheck, loss }: Circumstances) {
  const failed = failedCheck('restore');
  if (failed?.needsUser === true) return refuse(stored, failed.problem);
  const trial = trialOf(observed, stored);
  if ('waiting' in trial) return trial.isRefused ? refuse(stored, trial.waiting) : proceed(stored, trial.waiting);
  const { warnings = [] } = trial.done;
  const current = warnings.length === 0 ? stored : { ...stored, warnings: warnings.map(truncateMessage) };
  const tried: TriedRestore = { observed, current, trial: trial.done, failed, lostAfter: loss?.lostAfter };
  return firstResult(checks, tried) ?? tried;
}

function unarchivedCommands({ observed, current, lostAfter }: TriedRestore): TransitionProgress | undefined {
  if (lostAfter === undefined || isArchived(observed, current, lostAfter)) return undefined;
  return refuse(current, `The volumes reach command ${lostAfter}, but the backups do not. Accept the data loss first.`);
}

function canceledOrders({ observed, current, trial }: TriedRestore): TransitionProgress | undefined {
  const { book } = observed;
  const lacksConsent = book.spec.balances?.allowCancelOpenOrders !== true && !runsPreviousRelease(book);
  if (!trial.canceledOrders || (bookRequests.read(book).restore?.force === true && !lacksConsent)) return undefined;
  const consent = lacksConsent ? ' and spec.balances.allowCancelOpenOrders' : '';
  const message = `The recovery target is before balances were enabled, so all ${trial.canceledOrders} restored orders would be canceled. Choose a later target, or confirm with --force ("force":true in the annotation)${consent}.`;
  return refuse(current, message);
}

function dryRun({ observed, current, trial }: TriedRestore): TransitionProgress | undefined {
  if (bookRequests.read(observed.book).restore?.dryRun !== true) return undefined;
  const message = `The backups can restore command ${trial.sequence}, and the spec fits that state. Nothing was changed.`;
  return current.step === 'Checking' ? halt(current, 'DryRunPassed', message) : ENDED;
}

function unhealthyBook({ current, failed }: TriedRestore): TransitionProgress | undefined {
  return failed && current.step === 'Checking' ? proceed(current, `Nothing was paused. ${failed.problem}`) : undefined;
}

function refuse(current: PreparingRestore, problem = ''): TransitionProgress {
  if (current.step !== 'Checking') return ENDED;
  const message = `Nothing was changed. ${problem}\nTo cancel the restore, remove the annotation ${bookRequests.keyOf('restore')}.`;
  return halt(current, 'RestoreRefused', message);
}
