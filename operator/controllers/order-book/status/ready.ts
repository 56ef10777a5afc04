import type { ConditionInput } from '@sluice/runtime';
import { blocksReady, type Exposure } from '../../children/exposure.ts';
import { explainPause } from '../../children/stateful-set-update.ts';
import type { Explanation } from '../../framework/checks.ts';
import type { Model } from '../assess.ts';
import { isServing } from '../members/pods.ts';
import { explainCheckingFence } from '../states/checking-fence.ts';
import { explainDataLost } from '../states/data-lost.ts';
import { explainHibernated } from '../states/hibernated.ts';
import { explainProgressing } from '../states/progressing.ts';
import { explainServing } from '../states/serving.ts';
import { explainStandby } from '../states/standby.ts';
import type { LiveState } from '../states/state.ts';
import { explainVolumeFull } from '../states/volume-full.ts';

/** Returns the reason and the message of the `Ready` condition. */
export function explainState(model: Model, state: LiveState): Explanation {
  const transitionMessage = state.progress.transition.condition?.message ?? 'The request was withdrawn.';
  switch (state.phase) {
    case 'Rejected':
      return state.rejection;
    case 'Closing':
      return { reason: 'Pausing', message: transitionMessage };
    case 'DeletingVolumes':
    case 'Pausing':
    case 'Demoted':
      return { reason: state.phase, message: transitionMessage };
    case 'Hibernated':
      return {
        reason: model.book.spec.suspend ? 'Suspended' : 'Hibernated',
        message: explainHibernated(model, state.idleSinceMs).message,
      };
    case 'Fenced':
      return { reason: state.fence.kind, message: state.fence.message };
    case 'DataLost':
      return explainDataLost(model, state.loss);
    case 'Promoting':
    case 'Standby':
      return explainStandby(model, state.standby);
    case 'Restoring':
      return explainProgressing(model, 'Members');
    case 'VolumeFull':
      return explainVolumeFull(state.leader);
    case 'CheckingFence':
      return explainCheckingFence(model, state.member);
    case 'Progressing':
      return pausedRollout(model) ?? explainProgressing(model, state.awaits);
    case 'Serving':
      return explainServing(model);
  }
}

function pausedRollout({ book: { metadata, spec }, pods, isRollingOut }: Model): Explanation | undefined {
  const isHeld = spec.paused && isRollingOut && pods.filter(isServing).length === spec.replicas;
  return isHeld ? explainPause(`ob/${metadata.name}`, metadata.namespace) : undefined;
}

export function ready(
  { book }: Model,
  { phase }: LiveState,
  { reason, message }: Explanation,
  { condition }: Exposure,
): ConditionInput {
  if (phase === 'Serving' && condition !== undefined && blocksReady(condition, book.spec.expose))
    return { type: 'Ready', status: 'False', reason: 'NotExposed', message: condition.message };
  const isAsSpecified = phase === 'Serving' || (phase === 'Hibernated' && book.spec.suspend === true);
  return { type: 'Ready', status: isAsSpecified ? 'True' : 'False', reason, message };
}

/** A pod that fails or cannot be scheduled is not stalled, because Kubernetes retries it. */
export const notReadyReasons = {
  stalled: [
    'DataLost',
    'QuorumLost',
    'ForeignVolume',
    'RestoreUnverified',
    'PodRejected',
    'Fenced',
    'FenceMissing',
    'AlreadyPromoted',
    'EarlierHistory',
    'HistoryLost',
  ],
  atRest: ['Hibernated', 'Standby', 'Demoted'],
};
