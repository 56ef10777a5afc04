/** Reads the state of the gates' pods, and plans the changes to them. */
import { GATE_OF_LABEL } from '@sluice/contract';
import { controllerOf, type Job, type Pod } from '@sluice/runtime';
import { APP_CONTAINER } from '../names.ts';
import type { PatchPod, PodPatch } from '../pods.ts';
import { GATE_LABEL, TIMEOUT_ANNOTATION } from './names.ts';

export interface ObservedGates {
  readonly jobs: readonly Job[];
  /** The pods of the Jobs, read from the API server. */
  readonly gatePods: readonly Pod[];
  /** The API server's reason for rejecting a pod, by the name of each running Job that has none. */
  readonly gateRejections: ReadonlyMap<string, string>;
  /** When the pods were read, in milliseconds since the epoch. */
  readonly gatesReadMs: number;
}

export function podOfJob({ metadata }: Job, pods: readonly Pod[]): Pod | undefined {
  return pods.find((pod) => controllerOf(pod)?.uid === metadata.uid);
}

/** Returns when the gate's own container started, in milliseconds since the epoch. Undefined if it has not. */
export function gateStartMs(pod: Pod | undefined): number | undefined {
  const { running, terminated } =
    pod?.status?.containerStatuses?.find(({ name }) => name === APP_CONTAINER)?.state ?? {};
  return Date.parse((running ?? terminated)?.startedAt ?? '') || undefined;
}

export function timeoutSecondsOf({ metadata }: Job): number {
  return Number(metadata.annotations?.[TIMEOUT_ANNOTATION]);
}

export function gatePodUpdates({ jobs, gatePods }: ObservedGates): PatchPod[] {
  return jobs.flatMap((job) => {
    const pod = podOfJob(job, gatePods);
    if (pod === undefined) return [];
    const hasEnded = pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed';
    const patch = hasEnded ? withoutAppLabels(pod) : withTimeout(job, pod);
    return patch === undefined ? [] : [{ kind: 'PatchPod', pod, patch }];
  });
}

/** The labels by which the Job controller and the operator find a gate's pod. */
function isOwnLabel(key: string): boolean {
  const keys = [GATE_OF_LABEL, GATE_LABEL, 'controller-uid', 'job-name'];
  return keys.includes(key) || key.startsWith('batch.kubernetes.io/');
}

/**
 * A finished pod is kept for its log. It loses the application's labels, because a PodDisruptionBudget with
 * `maxUnavailable` or a percentage allows no eviction while it selects the pod of a Job.
 */
function withoutAppLabels({ metadata: { labels = {} } }: Pod): PodPatch | undefined {
  const inherited = Object.keys(labels).filter((key) => !isOwnLabel(key));
  if (inherited.length === 0) return undefined;
  return { metadata: { labels: Object.fromEntries(inherited.map((key) => [key, null])) } };
}

/** The kubelet counts a pod's deadline from before its images are pulled, so the deadline is set once the gate runs. */
function withTimeout(job: Job, pod: Pod): PodPatch | undefined {
  const startMs = gateStartMs(pod);
  if (startMs === undefined) return undefined;
  const startingSeconds = Math.max(0, Math.ceil((startMs - Date.parse(pod.status?.startTime ?? '')) / 1000));
  const activeDeadlineSeconds = startingSeconds + timeoutSecondsOf(job);
  return activeDeadlineSeconds < (pod.spec?.activeDeadlineSeconds ?? 0)
    ? { spec: { activeDeadlineSeconds } }
    : undefined;
}
