import type { BookOperation } from '@sluice/api';
import type { Rejection } from '../../framework/acceptance.ts';
import { firstResult } from '../../framework/checks.ts';
import type { Model } from '../assess.ts';
import { failedPreflight } from '../requests/preflight.ts';
import { rejectionOf } from '../validation/spec-checks.ts';
import { advanceTransition } from './advance-transition.ts';
import { detectCheckingFence } from './checking-fence.ts';
import { detectClosing } from './closing.ts';
import { assessData, detectDataLost } from './data-lost.ts';
import { detectDeleting } from './deleting.ts';
import { detectDeletingVolumes } from './deleting-volumes.ts';
import { detectDemoted } from './demoted.ts';
import { detectFenced, findFence } from './fenced.ts';
import { detectHibernated, idlenessOf } from './hibernated.ts';
import { detectPausing } from './pausing.ts';
import { detectProgressing } from './progressing.ts';
import { detectPromoting } from './promoting.ts';
import { detectRejected } from './rejected.ts';
import { assessRecovery, detectRestoring } from './restoring.ts';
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
