import { isDeepStrictEqual } from 'node:util';
import type { BookOperation } from '@sluice/api';
import { currentHistory } from '@sluice/contract';
import type { Rejection } from '../../framework/acceptance.ts';
import { firstResult } from '../../framework/checks.ts';
import type { Model } from '../assess.ts';
import { currentChoice } from '../backup/history-conflict.ts';
import type { Effective } from '../observed.ts';
import { adoptHistory, beginTransition } from '../transition/begin.ts';
import { type Circumstances, ENDED, type TransitionProgress } from '../transition/progress.ts';
import { readRequest } from '../transition/request-annotations.ts';
import { failedPreflight } from '../validation/preflight.ts';
import { rejectionOf } from '../validation/spec-checks.ts';
import { detectCheckingFence } from './checking-fence.ts';
import { advanceRestore } from './checking-restore.ts';
import { advanceClosing, detectClosing } from './closing.ts';
import { assessData, detectDataLost } from './data-lost.ts';
import { detectDeleting } from './deleting.ts';
import { advanceDeletion, detectDeletingVolumes } from './deleting-volumes.ts';
import { advanceDemotion, detectDemoted } from './demoted.ts';
import { detectFenced, findFence } from './fenced.ts';
import { detectHibernated, idlenessOf } from './hibernated.ts';
import { detectPausing } from './pausing.ts';
import { detectProgressing } from './progressing.ts';
import { detectPromoting } from './promoting.ts';
import { detectRejected } from './rejected.ts';
import { advanceRecovering, assessRecovery, detectRestoring } from './restoring.ts';
import { assessStandby, detectStandby } from './standby.ts';
import type { BookState, Evidence } from './state.ts';
import { detectVolumeFull } from './volume-full.ts';

/** The states in order of precedence. An order book is `Serving` if none of them applies. */
const states = [
  detectDeleting,
  detectRejected,
  detectDeletingVolumes,
  detectClosing,
  detectHibernated,
  detectFenced,
  detectDataLost,
  detectPausing,
  detectDemoted,
  detectPromoting,
  detectStandby,
  detectRestoring,
  detectVolumeFull,
  detectCheckingFence,
  detectProgressing,
];

/** Computes the state of an order book, without side effects. `earlierRejection` is why the last plan was not executed. */
export function step(model: Model, earlierRejection?: Rejection): BookState {
  const evidence = evidenceOf(model, earlierRejection);
  const { data, recovery, transition, standby, idleness } = evidence;
  const progress = { data, recovery, transition, standby, hibernatesInMs: idleness?.leftMs || undefined };
  return { ...(firstResult(states, model, evidence) ?? { phase: 'Serving' }), progress };
}

function evidenceOf(model: Model, earlierRejection: Rejection | undefined): Evidence {
  const recovery = assessRecovery(model);
  const rejection = earlierRejection ?? rejectionOf(model, recovery);
  const data = assessData(model);
  const { loss } = data;
  const fence = findFence(model, loss !== undefined);
  const failedCheck = (operation: BookOperation) => failedPreflight(operation, model, { rejection, fence, loss });
  const transition = advanceTransition(model, { failedCheck, isRecovering: recovery.isRunning, loss }, model.nowMs);
  const standby = assessStandby(model, recovery, () => failedCheck('promote')?.problem);
  // Members that wait for a decision about lost data, or take part in a transition, must keep running.
  const isTransitioning = (model.book.transition ?? transition.next) !== undefined || transition.isAboutToStart;
  const idleness = loss !== undefined || isTransitioning ? undefined : idlenessOf(model);
  return { data, recovery, transition, standby, rejection, fence, idleness };
}

/** Computes the next step of a restore in place or a demotion from the stored one. */
export function advanceTransition(
  observed: Effective,
  circumstances: Circumstances,
  nowMs: number,
): TransitionProgress {
  const { book } = observed;
  const { transition: current } = book;
  const request = readRequest(book);
  switch (current?.step) {
    case undefined: {
      const choice = currentChoice(observed);
      if (choice !== undefined && choice.action !== 'new') return adoptHistory(book, choice.folder, nowMs);
      break;
    }
    case 'Checking':
    case 'Pausing':
    case 'Demoted':
      // These steps continue only while the annotation requests the same thing.
      if (current.replaces !== currentHistory(book)) break;
      if (current.type === 'Demotion' && request?.type === 'Demotion')
        return advanceDemotion(observed, current, circumstances);
      if (current.type !== 'Restore' || request?.type !== 'Restore') break;
      if (isDeepStrictEqual(current.source, request.source))
        return advanceRestore(observed, current, request, circumstances);
      break;
    case 'Closing':
      return advanceClosing(observed, current);
    case 'DeletingVolumes':
      return advanceDeletion(observed, current);
    case 'Recovering':
      return circumstances.isRecovering ? advanceRecovering(book, current, request) : ENDED;
  }
  return beginTransition(observed, circumstances, nowMs);
}
