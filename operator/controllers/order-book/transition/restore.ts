import { isPreviousRelease } from '@sluice/api';
import { backupReport, bookRequests, preRestoreBackupName } from '@sluice/contract';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Observed } from '../observed.ts';
import { finalSequence, isArchived, type Trial, trialOf } from './reports.ts';
import type { Restore } from './request.ts';
import type { Closing, PreparingRestore } from './state.ts';
import { at, type Circumstances, ENDED, type Step } from './step.ts';

/** Takes a restore in place from its checks to the point at which it can no longer be withdrawn. */
export function advanceRestore(
  observed: Observed,
  current: PreparingRestore,
  request: Restore,
  facts: Circumstances,
): Step {
  const failed = facts.failedCheck('restore');
  if (failed?.needsUser === true) return refuse(current, failed.problem);
  const trial = trialOf(observed, current);
  if ('waiting' in trial) return trial.isRefused === true ? refuse(current, trial.waiting) : at(current, trial.waiting);
  const { warnings = [], canceledOrders = 0 } = trial.done;
  const checked = warnings.length === 0 ? current : { ...current, warnings: warnings.map(truncateMessage) };
  const { lostAfter } = facts;
  if (lostAfter !== undefined && !isArchived(observed, current, lostAfter))
    return refuse(
      checked,
      `The volumes reach command ${lostAfter}, but the backups do not. Accept the data loss first.`,
    );
  const { balances, version } = observed.book.spec;
  const lacksConsent = balances?.allowCancelOpenOrders !== true && !isPreviousRelease(version);
  if (canceledOrders > 0 && (request.force !== true || lacksConsent)) {
    const consent = lacksConsent ? ' and spec.balances.allowCancelOpenOrders' : '';
    const message = `The recovery target is before balances were enabled, so all ${canceledOrders} restored orders would be canceled. Choose a later target, or confirm with --force ("force":true in the annotation)${consent}.`;
    return refuse(checked, message);
  }
  if (request.dryRun === true) {
    const message = `The backups can restore command ${trial.done.sequence}, and the spec fits that state. Nothing was changed.`;
    return current.step === 'Checking' ? { next: checked, explanation: { reason: 'DryRunPassed', message } } : ENDED;
  }
  if (current.step === 'Checking' && failed !== undefined) return at(checked, `Nothing was paused. ${failed.problem}`);
  const pausing: PreparingRestore = { ...checked, step: 'Pausing' };
  if (lostAfter !== undefined) return close(pausing, trial.done, 'The volumes hold nothing that the backups lack.');
  const last = finalSequence(observed, current);
  if ('waiting' in last) return at(pausing, last.waiting);
  const name = preRestoreBackupName(observed.book.metadata.name, current.id);
  const backup = observed.backup.resources.find(({ metadata }) => metadata.name === name)?.status;
  const isSaved =
    backup?.phase === 'Completed' && backup.uid === current.replaces && BigInt(backup.sequence ?? 0) >= last.done;
  if (!isSaved) return { ...at(pausing, `Waiting for Backup ${name} of the current state.`), needsSnapshot: true };
  return close(pausing, trial.done, `Backup ${name} holds the state before the restore.`);
}

/**
 * Waits until the backup pod has closed the history. A promotion closes it with the same conditional write, so exactly
 * one of the two goes ahead.
 */
export function advanceClosing({ book, backup }: Observed, current: Closing): Step {
  const { fenceCheck, isFenced, conflict } = backupReport.read(backup.lease);
  const mayUndo = bookRequests.read(book).restore?.force === true;
  if (conflict?.type === 'HistoryLost' && fenceCheck?.writer?.isSuperseded !== true && !mayUndo) return ENDED;
  if (isFenced === true && fenceCheck?.writer?.isSuperseded !== true) return ENDED;
  if (fenceCheck?.writer?.replacedLocation !== undefined && !mayUndo) return ENDED;
  if (fenceCheck?.writer?.isSuperseded !== true)
    return at(current, 'Waiting for the backup pod to close the backup history.');
  return at({ ...current, step: 'DeletingVolumes' }, 'The backup history is closed.');
}

function refuse(current: PreparingRestore, problem = ''): Step {
  if (current.step !== 'Checking') return ENDED;
  const message = `Nothing was changed. ${problem}\nTo cancel the restore, remove the annotation ${bookRequests.keyOf('restore')}.`;
  return { next: current, explanation: { reason: 'RestoreRefused', message } };
}

/** Pins the source to what the trial restored. */
function close(current: PreparingRestore, { folder = current.source.folder, sequence }: Trial, message: string): Step {
  return at({ ...current, step: 'Closing', source: { folder, toSequence: sequence } }, message);
}
