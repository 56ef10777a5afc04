import type { AppDeployment } from '@sluice/api';
import { ROLLOUT_ACTION_ANNOTATION, type RolloutAction, rolloutActions } from '@sluice/contract';

const known: ReadonlySet<string> = new Set(Object.values(rolloutActions));
/** The maximum length of `status.handledRequest`. */
const MAX_LENGTH = 253;

/** Returns the value of the rollout annotation in the form in which the status records it. */
export function requestOf({ metadata }: AppDeployment): string | undefined {
  return metadata.annotations?.[ROLLOUT_ACTION_ANNOTATION]?.slice(0, MAX_LENGTH).toWellFormed();
}

/** Returns the action that an annotation value names, or undefined if it is unknown. */
export function actionIn(request: string): RolloutAction | undefined {
  const [word = ''] = request.trim().split(/\s/, 1);
  return known.has(word) ? (word as RolloutAction) : undefined;
}

/**
 * Returns the pending action for the rollout of `revision`. Undefined if there is none, or if it is unknown, already
 * handled, or restricted to another revision or step. The restriction keeps a promotion that races with a new spec or
 * with the end of a timed step from opening a gate that the user has not seen.
 */
export function pendingAction(app: AppDeployment, revision: string): RolloutAction | undefined {
  const request = requestOf(app);
  if (request === undefined || request === app.status?.handledRequest) return undefined;
  const step = (app.status?.lastRollout?.stepsDone ?? 0) + 1;
  const restrictions = request.split(/\s/).filter((word) => /^(revision|step)=/.test(word));
  // After the loss of the status, a request that names no revision may have been handled for an earlier one.
  if (app.status?.lastRollout === undefined && !restrictions.includes(`revision=${revision}`)) return undefined;
  const applies = restrictions.every((word) => word === `revision=${revision}` || word === `step=${step}`);
  return applies ? actionIn(request) : undefined;
}
