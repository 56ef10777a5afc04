import type { AppDeployment, Rollout } from '@sluice/api';
import { addOutcomes, noConnections } from '@sluice/drain';
import { rfc3339 } from '@sluice/runtime';
import type { Retirement } from '../drain/terminating-pods.ts';
import { type Revision, servedVersion } from '../revisions/revisions.ts';
import { staysAborted } from './rollback.ts';
import type { Position } from './state.ts';

/**
 * Returns the latest rollout, or a new one if the spec describes another revision, an aborted rollout is retried, or a
 * revision that was rolled out at zero replicas gets its first pods.
 */
export function currentRollout(
  app: AppDeployment,
  hash: string,
  revisions: readonly Revision[],
  { desired, hasTakenOver }: { readonly desired: number; readonly hasTakenOver: boolean },
  nowMs: number,
): Rollout | undefined {
  const { lastRollout, currentRevision } = app.status ?? {};
  if (staysAborted(app, hash, revisions)) return lastRollout;
  const startsAgain = lastRollout?.aborted !== undefined || (lastRollout?.withoutPods === true && desired > 0);
  const rollout =
    currentRevision === hash && !startsAgain ? lastRollout : newRollout(app.spec.version, revisions, nowMs);
  if (rollout === undefined || rollout.completionTime !== undefined) return rollout;
  const isUnproven = desired === 0 && !hasTakenOver;
  return isUnproven ? { ...rollout, withoutPods: true } : rollout;
}

/** Returns the latest rollout of an app whose spec is paused or rejected, or a new one if a return to `target` starts. */
export function suspendedRollout(
  { status }: AppDeployment,
  target: Revision | undefined,
  revisions: readonly Revision[],
  nowMs: number,
): Rollout | undefined {
  const isStarting = target !== undefined && target.revision !== status?.currentRevision;
  return isStarting ? newRollout(target.version, revisions, nowMs) : status?.lastRollout;
}

function newRollout(to: string, revisions: readonly Revision[], nowMs: number): Rollout {
  const from = servedVersion(revisions);
  return { ...(from !== undefined && { from }), to, startTime: rfc3339(nowMs), connections: noConnections };
}

/** Updates a rollout's status with its progress and the connections counted since the observed status. */
export function updatedRollout(
  rollout: Rollout | undefined,
  statusFields: Position & Pick<Rollout, 'deadlineStartTime' | 'gates'>,
  isOver: boolean,
  retirement: Retirement,
  nowMs: number,
): Rollout | undefined {
  if (rollout === undefined || rollout.completionTime !== undefined) return rollout;
  const { steps, stepsDone, stepHashes, stepTime, deadlineStartTime, gates, analysis, aborted, ...rest } = rollout;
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
