import type { Pod } from '@sluice/runtime';

/** Returns the pod's Ready condition if it is True, and undefined otherwise. */
function readyCondition({ status }: Pod) {
  return status?.conditions?.find((condition) => condition.type === 'Ready' && condition.status === 'True');
}

export function isReady(pod: Pod): boolean {
  return readyCondition(pod) !== undefined;
}

/** When the pod became ready, in milliseconds since the epoch; undefined while it is not. */
export function readySinceMs(pod: Pod): number | undefined {
  const since = readyCondition(pod)?.lastTransitionTime;
  return since === undefined ? undefined : Date.parse(since);
}
