import type { AppDeployment, AppDeploymentStatus, Rollout } from '@sluice/api';
import { ROLLOUT_ACTION_ANNOTATION, rolloutActions } from '@sluice/contract';
import { outcomesText, severedCount, sigtermIgnoredText } from '@sluice/drain';
import type { EventInput } from '@sluice/runtime';
import { withConditionWarnings } from '../framework/condition-warnings.ts';
import { truncateMessage } from '../sanitize-text.ts';
import type { Retirement } from './drain/terminating-pods.ts';
import { actionIn, requestOf } from './rollout/actions.ts';

/** Returns the rollout and condition events for `kubectl describe`. Each is emitted once, when the status changes. */
export function rolloutEvents(before: AppDeploymentStatus | undefined, after: AppDeploymentStatus): EventInput[] {
  const [was, is] = [before?.lastRollout, after.lastRollout];
  const events: EventInput[] = [];
  if (is !== undefined && is.startTime !== was?.startTime) {
    events.push({ type: 'Normal', reason: 'RolloutStarted', action: 'RollOut', note: startText(is, before, after) });
  }
  if (is?.aborted !== undefined && was?.aborted?.time !== is.aborted.time) {
    const note = `The rollout of version ${is.to} was aborted (${is.aborted.reason}): ${is.aborted.message}`;
    events.push({ type: 'Warning', reason: 'RolloutAborted', action: 'RollOut', note: truncateMessage(note) });
  } else if (is?.stepsDone !== undefined && is.steps !== undefined && is.stepsDone !== was?.stepsDone) {
    const note =
      is.stepsDone < is.steps
        ? `Rollout step ${is.stepsDone + 1} of ${is.steps} started.`
        : 'All rollout steps are complete.';
    events.push({ type: 'Normal', reason: 'RolloutStep', action: 'RollOut', note });
  }
  if (is?.completionTime !== undefined && is.completionTime !== was?.completionTime) {
    const severed = severedCount(is.connections);
    events.push({
      type: severed > 0 ? 'Warning' : 'Normal',
      reason: 'RolloutComplete',
      action: 'RollOut',
      note: `${completionText(is)} Connections of terminated pods: ${outcomesText(is.connections)}.`,
    });
  }
  return withConditionWarnings(events, {
    kind: 'AppDeployment',
    before: before?.conditions,
    after: after.conditions,
    isRollingOut: is !== undefined && is.completionTime === undefined,
  });
}

function completionText({ to, aborted, durationSeconds }: Rollout): string {
  return aborted === undefined
    ? `Rollout of version ${to} completed after ${durationSeconds} s.`
    : `Rollback to the stable revision completed ${durationSeconds} s after the rollout of version ${to} started.`;
}

/**
 * Builds the RolloutStarted message. With an unchanged version, the rollout is a rollback if the target revision
 * already has ready pods, and otherwise a template change such as a restart.
 */
function startText(
  { from, to }: Rollout,
  before: AppDeploymentStatus | undefined,
  { currentRevision }: AppDeploymentStatus,
): string {
  if (from !== to) return `Rolling out version ${to}${from === undefined ? '' : ` to replace version ${from}`}.`;
  const serves = before?.revisions?.some(({ hash, readyReplicas }) => hash === currentRevision && readyReplicas > 0);
  return serves === true
    ? `Rolling back to version ${to}, which is still serving.`
    : `Rolling out a changed pod template for version ${to}.`;
}

/** Returns a warning, once per request, if the action in the rollout annotation is unknown or has no effect. */
export function ignoredActionEvents(app: AppDeployment, after: AppDeploymentStatus): EventInput[] {
  const { handledRequest, lastRollout } = app.status ?? {};
  const request = requestOf(app);
  if (request === undefined || request === handledRequest) return [];
  const of = ({ startTime, stepsDone, aborted }: Partial<Rollout> = {}): string => {
    return JSON.stringify([startTime, stepsDone, aborted?.time]);
  };
  if (of(lastRollout) !== of(after.lastRollout)) return [];
  const why =
    actionIn(request) === undefined
      ? `the action must be one of ${Object.values(rolloutActions).join(', ')}`
      : 'the action does not apply to the current state of the rollout';
  const note = truncateMessage(`Ignored the annotation ${ROLLOUT_ACTION_ANNOTATION}: "${request}" because ${why}.`);
  return [{ type: 'Warning', reason: 'OrderIgnored', action: 'RollOut', note }];
}

/** Returns one warning for the pods newly found to have ignored SIGTERM. It names the first of them. */
export function ignoredSigtermEvents({
  ignoredSigterm: [first, ...others],
}: Pick<Retirement, 'ignoredSigterm'>): EventInput[] {
  if (first === undefined) return [];
  const more = others.length === 0 ? '' : ` Other pods with the same problem: ${others.length}.`;
  const note = sigtermIgnoredText(first.pod, first.seconds) + more;
  return [{ type: 'Warning', reason: 'SigtermIgnored', action: 'Drain', note }];
}
