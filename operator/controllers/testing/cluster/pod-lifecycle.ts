import type { DrainReport } from '@sluice/drain';
import { type Pod, rfc3339 } from '@sluice/runtime';
import { isReady } from './pod-state.ts';

// What the ReplicaSet controller and a kubelet do to pods, as pure functions. Three kinds of tests apply them: campaigns
// on the model API server, plan tests that choose the order of steps themselves, and tests on a real API server.

type PodStatus = NonNullable<Pod['status']>;

/** Compares the active pods of a ReplicaSet with its size. Unready pods go first, then cheap ones, then new ones. */
export function scalePods(pods: readonly Pod[], wanted: number): { missing: number; surplus: Pod[] } {
  const costOf = ({ metadata }: Pod): number =>
    Number(metadata.annotations?.['controller.kubernetes.io/pod-deletion-cost'] ?? 0);
  const leastReady = pods.toReversed().sort((a, b) => Number(isReady(a)) - Number(isReady(b)) || costOf(a) - costOf(b));
  return {
    missing: Math.max(0, wanted - pods.length),
    surplus: leastReady.slice(0, Math.max(0, pods.length - wanted)),
  };
}

/** Returns the status of a pod whose containers are ready. `isGated` means that a readiness gate keeps the pod unready. */
export function runningStatus(pod: Pod, nowMs: number, isGated = false): PodStatus {
  const time = rfc3339(nowMs);
  const types = isGated ? ['ContainersReady'] : ['ContainersReady', 'Ready'];
  return {
    phase: 'Running',
    conditions: types.map((type) => ({ type, status: 'True', lastTransitionTime: time })),
    containerStatuses: containersOf(pod, true, { running: {} }),
  };
}

/** Returns the status of a deleted pod whose containers have exited, with the termination `message`. */
export function endedStatus(pod: Pod, nowMs: number, message: string | undefined): PodStatus {
  const finishedAt = rfc3339(nowMs);
  const hasStarted = pod.status?.phase === 'Running' || message !== undefined;
  // The kubelet reports a container that never started as terminated when its pod is deleted.
  const terminated = hasStarted
    ? { exitCode: 0, finishedAt, ...(message !== undefined && { message }) }
    : { exitCode: 137, reason: 'ContainerStatusUnknown' };
  return {
    phase: hasStarted ? 'Succeeded' : 'Failed',
    conditions: [{ type: 'Ready', status: 'False', lastTransitionTime: finishedAt }],
    containerStatuses: containersOf(pod, false, { terminated }),
  };
}

/** Returns the report of a drain agent that has drained all of its connections. */
export function finishedReport(drained: number): DrainReport & { readonly sluiceDrain: 1 } {
  return { sluiceDrain: 1, phase: 'finished', drained, closedByApp: 0, open: 0, idle: 0, oldestSeconds: 0 };
}

function containersOf(
  { spec, status }: Pod,
  ready: boolean,
  state: object,
): NonNullable<PodStatus['containerStatuses']> {
  return (spec?.containers ?? []).map(({ name }) => {
    const restartCount = status?.containerStatuses?.find((one) => one.name === name)?.restartCount ?? 0;
    return { name, ready, restartCount, image: '', imageID: '', state };
  });
}
