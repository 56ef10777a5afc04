import type { AppDeployment } from '@sluice/api';
import { REVISION_LABEL } from '@sluice/contract';
import type { Pod } from '@sluice/runtime';
import { isReady, readyCondition } from '../children/pod-ready.ts';
import { APP_CONTAINER, DEADLINE_ANNOTATION, POD_FINALIZER, SERVING_CONDITION } from './names.ts';
import { isSplit, SPREAD_SECONDS } from './steps.ts';

type Spec = Pick<AppDeployment['spec'], 'minReadySeconds' | 'strategy' | 'expose'>;

/** A draining pod that should have ended this long ago has nobody who could end it. */
export const OVERDUE_MS = 15_000;

export type PodState =
  /** Wanted: it may still be starting. */
  | 'live'
  /** Being deleted; its container may still run. */
  | 'draining'
  /** Being deleted on a node that does not answer, or long after its time: nobody is there to say how it ends. */
  | 'lost'
  /** No container runs any more. What is left of it is its report. */
  | 'ended';

const noNodes: ReadonlySet<string> = new Set();

/** `lostNodes`: names of nodes that do not answer; they only tell 'lost' from 'draining'. */
export function podState(pod: Pod, nowMs: number, lostNodes: ReadonlySet<string> = noNodes): PodState {
  if (hasEnded(pod)) return 'ended';
  const { deletionTimestamp } = pod.metadata;
  if (deletionTimestamp === undefined) return 'live';
  const isLost = lostNodes.has(pod.spec?.nodeName ?? '') || nowMs > Date.parse(deletionTimestamp) + OVERDUE_MS;
  return isLost ? 'lost' : 'draining';
}

function hasEnded(pod: Pod): boolean {
  if (pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed') return true;
  if (pod.metadata.deletionTimestamp === undefined) return false;
  // Grace 0 is the last act of the kubelet, or of somebody who has given up on it.
  return pod.metadata.deletionGracePeriodSeconds === 0;
}

/** When the pod became ready, in milliseconds since the epoch; undefined while it is not. */
export function readySinceMs(pod: Pod): number | undefined {
  const since = readyCondition(pod)?.lastTransitionTime;
  return since === undefined ? undefined : Date.parse(since);
}

/**
 * A pod that has crashed counts as available again after so long without another crash. An app that comes up and dies a few
 * seconds later is ready between its restarts; without this it would be taken for good, and every good pod be replaced by it.
 */
const SETTLE_MS = 30_000;

/**
 * When a ready pod has been ready for long enough to count on, in milliseconds since the epoch; undefined while it is not ready.
 * `spec.minReadySeconds` as in a Deployment.
 */
export function availableAtMs(pod: Pod, spec: Spec): number | undefined {
  const sinceMs = readySinceMs(pod);
  if (sinceMs === undefined) return isReady(pod) ? Number.NEGATIVE_INFINITY : undefined;
  const hasCrashed = pod.status?.containerStatuses?.some(({ restartCount }) => restartCount > 0) === true;
  const watchedMs = Math.max(0, spec.minReadySeconds * 1000 - provenMs(pod, sinceMs));
  // A Gateway that is to send requests to a revision has to know its pods first.
  const spreadMs = isSplit(spec) ? SPREAD_SECONDS * 1000 : 0;
  return sinceMs + Math.max(watchedMs, spreadMs, hasCrashed ? SETTLE_MS : 0);
}

/**
 * How long an app has run when its pod got ready at the first look of a probe that began late: it was up before, and need not be
 * watched for so long again. One that got ready later has only just come up.
 */
function provenMs(pod: Pod, readySince: number): number {
  const probe = pod.spec?.containers.find(({ name }) => name === APP_CONTAINER)?.readinessProbe;
  const startedAt = appStatus(pod)?.state?.running?.startedAt;
  const delayMs = (probe?.initialDelaySeconds ?? 0) * 1000;
  if (startedAt === undefined || delayMs === 0) return 0;
  const firstLookMs = delayMs + (probe?.periodSeconds ?? 10) * 1000 + ROUNDING_MS;
  return readySince <= Date.parse(startedAt) + firstLookMs ? delayMs : 0;
}

/** Times of the API have whole seconds, and a condition is written a moment after the look. */
const ROUNDING_MS = 2000;

export function isAvailable(pod: Pod, spec: Spec, nowMs: number): boolean {
  const atMs = availableAtMs(pod, spec);
  return atMs !== undefined && atMs <= nowMs;
}

/** Its containers are ready, whether it has clients or not. */
export function isPrepared({ status }: Pod): boolean {
  return status?.conditions?.some((one) => one.type === 'ContainersReady' && one.status === 'True') === true;
}

/** Whether its clients wait for the operator to let them in. */
export function isHidden({ spec, status }: Pod): boolean {
  const isGated = spec?.readinessGates?.some(({ conditionType }) => conditionType === SERVING_CONDITION) === true;
  return isGated && !status?.conditions?.some(({ type, status: is }) => type === SERVING_CONDITION && is === 'True');
}

export function revisionOfPod(pod: Pod): string {
  return pod.metadata.labels?.[REVISION_LABEL] ?? '';
}

/** When the deletion was asked for, in milliseconds since the epoch; undefined for a live pod. */
export function drainStartMs(pod: Pod): number | undefined {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = pod.metadata;
  if (deletionTimestamp === undefined) return undefined;
  return Date.parse(deletionTimestamp) - deletionGracePeriodSeconds * 1000;
}

/**
 * When the agent of this pod ends its drain, in milliseconds since the epoch: what it was told when the pod was made.
 * Undefined for a live pod. Nothing can shorten a drain that has begun: the kubelet of Kubernetes 1.34 does not interrupt a
 * running preStop hook for a second DELETE (kubernetes/kubernetes#113606).
 */
export function drainDeadlineMs(pod: Pod): number | undefined {
  const startMs = drainStartMs(pod);
  const seconds = Number(pod.metadata.annotations?.[DEADLINE_ANNOTATION]);
  return startMs !== undefined && seconds > 0 ? startMs + seconds * 1000 : undefined;
}

export function holdsReport(pod: Pod): boolean {
  return pod.metadata.finalizers?.includes(POD_FINALIZER) ?? false;
}

export function appStatus(pod: Pod) {
  return pod.status?.containerStatuses?.find(({ name }) => name === APP_CONTAINER);
}
