import type { AppDeployment } from '@sluice/api';
import { rolloutActions } from '@sluice/contract';
import { addOutcomes, noConnections } from '@sluice/drain';
import { rfc3339 } from '@sluice/runtime';
import type { Retirement } from '../drain/terminating-pods.ts';
import { stableHash } from '../revisions/revision-hash.ts';
import { type Revision, servedVersion } from '../revisions/revisions.ts';
import { pendingAction } from './actions.ts';
import type { Rollout, StepState } from './current-step.ts';

/**
 * Returns the latest rollout, or a new one if the spec describes another revision, an aborted rollout is retried, or a
 * revision that was rolled out at zero replicas gets its first pods.
 */
export function currentRollout(
  app: AppDeployment,
  hash: string,
  revisions: readonly Revision[],
  desired: number,
  nowMs: number,
): Rollout | undefined {
  const { lastRollout, currentRevision } = app.status ?? {};
  const startsAgain =
    lastRollout?.aborted === undefined
      ? lastRollout?.withoutPods === true && desired > 0
      : pendingAction(app, hash) === rolloutActions.retry;
  const from = servedVersion(revisions);
  const started = { ...(from !== undefined && { from }), to: app.spec.version, startTime: rfc3339(nowMs) };
  const rollout = currentRevision === hash && !startsAgain ? lastRollout : { ...started, connections: noConnections };
  if (rollout === undefined || rollout.completionTime !== undefined || rollout.aborted !== undefined) return rollout;
  const isUnproven = desired === 0 && hash !== stableHash(app.status, hash);
  return isUnproven ? { ...rollout, withoutPods: true } : rollout;
}

/** Updates a rollout's status with its progress and the connections counted since the observed status. */
export function updatedRollout(
  rollout: Rollout | undefined,
  statusFields: StepState['statusFields'] & Pick<Rollout, 'deadlineStartTime' | 'gates'>,
  isOver: boolean,
  retirement: Retirement,
  nowMs: number,
): Rollout | undefined {
  if (rollout === undefined || rollout.completionTime !== undefined) return rollout;
  const { steps, stepsDone, stepHashes, stepTime, deadlineStartTime, gates, aborted, ...rest } = rollout;
  const connections = [...retirement.counted.values()].reduce(addOutcomes, rollout.connections);
  if (!isOver) return { ...rest, ...statusFields, connections };
  return {
    ...rest,
    ...statusFields,
    connections: addOutcomes(connections, retirement.lost),
    completionTime: rfc3339(nowMs),
    durationSeconds: Math.max(0, Math.round((nowMs - Date.parse(rollout.startTime)) / 1000)),
  };
}
