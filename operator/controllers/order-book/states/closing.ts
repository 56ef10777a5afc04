import { backupReport, bookRequests } from '@sluice/contract';
import type { Model } from '../assess.ts';
import type { Observed } from '../observed.ts';
import { ENDED, proceed, type TransitionProgress } from '../transition/progress.ts';
import type { Closing } from '../transition/transition.ts';
import type { Phase } from './state.ts';

// Closing: a restore in place waits until the backup pod has closed the history. A promotion closes it with the same
// conditional write, so exactly one of the two goes ahead.

export function detectClosing({ book }: Model): Phase | undefined {
  return book.transition?.step === 'Closing' ? { phase: 'Closing' } : undefined;
}

export function advanceClosing({ book, backup }: Observed, current: Closing): TransitionProgress {
  const { fenceCheck, isFenced, conflict } = backupReport.read(backup.lease);
  const mayUndo = bookRequests.read(book).restore?.force === true;
  if (fenceCheck?.writer?.replacedLocation !== undefined && !mayUndo) return ENDED;
  if (fenceCheck?.writer?.isSuperseded === true)
    return proceed({ ...current, step: 'DeletingVolumes' }, 'The backup history is closed.');
  const mayBePromoted = isFenced === true || (conflict?.type === 'HistoryLost' && !mayUndo);
  const lease = mayUndo ? ', and for the lease of any promoted order book to expire' : '';
  return mayBePromoted ? ENDED : proceed(current, `Waiting for the backup pod to close the backup history${lease}.`);
}
