import type { AppDeployment } from '@sluice/api';
import { RESTART_AT_ANNOTATION } from '@sluice/contract';
import { type PlannedDelete, Pod } from '@sluice/runtime';
import type { Model } from '../assess.ts';
import type { Observed } from '../observe.ts';
import { isPrepared, podState, revisionOfPod } from '../pods.ts';
import type { Revision } from '../revisions/revisions.ts';

/** Returns the time of the last restart that a user or Reloader requested, in milliseconds since the epoch. 0 if there is none. */
export function restartAtMs({ metadata, status }: AppDeployment): number {
  const times = [metadata.annotations?.[RESTART_AT_ANNOTATION], status?.lastReload?.time];
  // Creation times are truncated to seconds, so a replacement from the same second would look older than the request.
  return Math.ceil(Math.max(...times.map((time) => Date.parse(time ?? '') || 0)) / 1000) * 1000;
}

/**
 * Returns the pods to delete now for a requested restart. Their ReplicaSets replace them, so the rollout keeps its
 * position. Pods whose containers are not ready go first, all at once. The others go one at a time, and only while no pod is
 * missing. `sizes` has each revision's planned pod count.
 */
export function podsToRestart(
  { app, pods, lostNodes }: Observed,
  { isHeld, all, limits, stepState, current }: Model,
  sizes: ReadonlyMap<string, number>,
  nowMs: number,
): PlannedDelete[] {
  const atMs = restartAtMs(app);
  if (isHeld || atMs === 0 || atMs > nowMs) return [];
  const outdated = pods.filter((pod) => {
    const isKept = podState(pod, nowMs, lostNodes) === 'live' && (sizes.get(revisionOfPod(pod)) ?? 0) > 0;
    return isKept && Date.parse(pod.metadata.creationTimestamp ?? '') < atMs;
  });
  const failing = outdated.filter((pod) => !isPrepared(pod));
  if (failing.length > 0) return failing.map((object) => ({ resource: Pod, object }));
  const isComplete = (one: Revision): boolean => {
    const up = one === current && stepState.step?.isHidden === true ? one.prepared : one.available;
    return [one.live, one.requested, sizes.get(one.revision)].every((count) => count === up);
  };
  // A revision that has no ready pod does not block the restart of the others, because it serves no traffic.
  const serving = all.filter(({ ready }) => ready > 0);
  const available = serving.reduce((sum, one) => sum + one.available, 0);
  if (available < limits.desired || limits.mayDrain < 1 || !serving.every(isComplete)) return [];
  const object = outdated.find((pod) => all.some((one) => one.revision === revisionOfPod(pod) && isComplete(one)));
  return object === undefined ? [] : [{ resource: Pod, object }];
}
