import { backupErrors, failureLine } from '@sluice/contract';
import { controllerOf, type KubeObject, type PlannedDelete, Pod, type StatefulSet } from '@sluice/runtime';
import { isReady } from '../../children/pod-ready.ts';
import type { Explanation } from '../../framework/checks.ts';
import { reasonFrom, truncateMessage } from '../../sanitize-text.ts';
import type { Observed } from '../observed.ts';

// What Kubernetes reports about the members' pods.

/** The init container that restores the first member's data directory, or follows the backups as a standby. */
export const RECOVER_CONTAINER = 'recover';

export function named<T extends KubeObject>(objects: readonly T[], name: string): T | undefined {
  return objects.find(({ metadata }) => metadata.name === name);
}

export function createdMs({ metadata }: KubeObject): number {
  return Date.parse(metadata.creationTimestamp ?? '');
}

export function isTerminating({ metadata }: KubeObject): boolean {
  return metadata.deletionTimestamp !== undefined;
}

/** Whether a member accepts requests. A pod that is being deleted does not, even if it is ready. */
export function isServing(pod: Pod): boolean {
  return !isTerminating(pod) && isReady(pod);
}

export function recoverContainerOf(pod: Pod | undefined) {
  return pod?.status?.initContainerStatuses?.find(({ name }) => name === RECOVER_CONTAINER);
}

export function isRecovering(pod: Pod): boolean {
  return recoverContainerOf(pod)?.state?.running !== undefined;
}

/** Reports whether the pod template still has the init container, whose removal will replace the first member's pod. */
export function hasRecoverContainer(statefulSet: StatefulSet | undefined): boolean {
  return statefulSet?.spec?.template.spec?.initContainers?.some(({ name }) => name === RECOVER_CONTAINER) === true;
}

/** Returns the pods that the StatefulSet controls. A foreign pod can have a member's name that is not in use. */
export function controlledPods({ statefulSet, pods }: Observed): Pod[] {
  const uid = statefulSet?.metadata.uid;
  return pods.filter((pod) => uid !== undefined && controllerOf(pod)?.uid === uid);
}

export function podDeletion(pod: Pod, statefulSet: StatefulSet): PlannedDelete {
  return { resource: Pod, object: pod, belongs: { through: statefulSet } };
}

export interface PodFailure extends Explanation {
  /** The line of its output with which the program exited. */
  readonly exitLine?: string | undefined;
}

/** Returns why a pod is not running, as reported by Kubernetes or the container. Undefined if it is just starting. */
export function podFailureOf(pod: Pod): PodFailure | undefined {
  const { name } = pod.metadata;
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  // Check init containers first: the Raft sidecar starts first, and the order book cannot start without it.
  const container = [...initContainerStatuses, ...containerStatuses].find(({ ready }) => !ready);
  const waiting = container?.state?.waiting;
  const ended = container?.lastState?.terminated ?? container?.state?.terminated;
  if (ended !== undefined && ended.exitCode !== 0) {
    // If the process exited by itself, its output gives the reason. If a signal killed it, the output is unrelated.
    const exitLine = ended.exitCode < 128 ? failureLine(ended.message) : ended.reason;
    const message = `A container of pod ${name} exited with code ${ended.exitCode}: ${exitLine ?? 'no reason given'}`;
    return { reason: 'MemberFails', message: truncateMessage(message), exitLine };
  }
  if (waiting?.reason !== undefined && !['ContainerCreating', 'PodInitializing'].includes(waiting.reason)) {
    const message = truncateMessage(`${name}: ${waiting.message ?? waiting.reason}`);
    return { reason: reasonFrom(waiting.reason, 'MemberWaits'), message };
  }
  const unscheduled = schedulingFailureOf(pod);
  if (unscheduled === undefined) return undefined;
  const message = truncateMessage(`${name}: ${unscheduled.message ?? 'the pod cannot be scheduled on any node'}`);
  return { reason: reasonFrom(unscheduled.reason ?? '', 'Unschedulable'), message };
}

export function schedulingFailureOf({ status }: Pod) {
  return status?.conditions?.find((condition) => condition.type === 'PodScheduled' && condition.status === 'False');
}

/** Returns why a pod cannot run. A standby's pod is never ready, so an earlier exit of its running init container does not count. */
export function podProblem({ book, pods, podRejection }: Observed, isStandby = false): Explanation | undefined {
  if (podRejection !== undefined) return { reason: 'PodRejected', message: podRejection };
  const starting = isStandby ? pods.filter((pod) => !isRecovering(pod)) : pods;
  const failure = starting.map(podFailureOf).find((one) => one !== undefined);
  if (failure === undefined) return undefined;
  const remedy = missingSnapshotRemedy(failure.exitLine, book.status?.transition?.type === 'Restore');
  return { reason: failure.reason, message: truncateMessage(failure.message + remedy) };
}

/**
 * Returns the sentences to append if the recover container's `error` is that the history has no snapshot, which has no
 * code of its own. `isTargetFixed` is set during a restore in place, which rejects every change of the backup target.
 */
export function missingSnapshotRemedy(error: string | undefined, isTargetFixed = false): string {
  if (error?.includes(`${backupErrors.none}: There is no snapshot`) !== true) return '';
  const startEmpty =
    'only an empty order book can start: delete this one and its PersistentVolumeClaims, and create it without spec.bootstrap.';
  return isTargetFixed
    ? ` If the first PersistentVolumeClaim predates the restore, it still has the data: set spec.deletionPolicy to Retain, delete this order book and apply it again. Otherwise ${startEmpty}`
    : ` If the backup target was changed, set it back. If the backups are lost, ${startEmpty}`;
}
