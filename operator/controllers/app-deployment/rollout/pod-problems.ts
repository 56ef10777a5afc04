import { parseDrainReport } from '@sluice/drain';
import type { Pod } from '@sluice/runtime';

type ContainerStatus = NonNullable<NonNullable<Pod['status']>['containerStatuses']>[number];

/** Waiting reasons of a normal pod startup. The cause of a delay, if known, appears elsewhere in the pod's status. */
const starting: readonly (string | undefined)[] = ['PodInitializing', 'ContainerCreating'];

/**
 * Describes a persistent problem that keeps a pod from serving, prefixed with the pod's name: it is unschedulable, an
 * image cannot be pulled, or a container crashes. Undefined if the pod may just be starting.
 */
export function podProblemOf({ metadata: { name }, status }: Pod): string | undefined {
  const scheduled = status?.conditions?.find(({ type }) => type === 'PodScheduled');
  if (scheduled?.status === 'False') return `${name}: ${stateText(scheduled)}`;
  const all = statusesOf(status);
  const stuck = waitingOf(all).find(({ reason }) => !starting.includes(reason));
  if (stuck !== undefined) return `${name}: ${stateText(stuck)}`;
  const crashed = all.find(({ restartCount, ready }) => restartCount > 0 && !ready);
  return crashed && `${name}: ${crashText(crashed)}`;
}

function crashText({ name, restartCount }: ContainerStatus): string {
  return `container ${name} has restarted ${restartCount} times.`;
}

/** An init container often fails until a dependency is ready, and no client has reached its pod yet. */
const INIT_RESTARTS = 3;

/** Whether a container of the pod is in CrashLoopBackOff after at least `restartThreshold` restarts. */
export function isCrashLooping({ status }: Pod, restartThreshold: number | undefined): boolean {
  const anyLoops = (statuses: readonly ContainerStatus[] | undefined, restarts: number): boolean =>
    (statuses ?? []).some(
      ({ state, restartCount }) => state?.waiting?.reason === 'CrashLoopBackOff' && restartCount >= restarts,
    );
  return (
    anyLoops(status?.initContainerStatuses, restartThreshold ?? INIT_RESTARTS) ||
    anyLoops(status?.containerStatuses, restartThreshold ?? 0)
  );
}

const LOG_LINES = 5;
const MAX_LOG_LENGTH = 400;

/** Returns the end of a crashed container's log as further lines of a message, because a rollback deletes the pod. */
export function lastLogLines({ status }: Pod): string {
  const crashed = statusesOf(status).find(({ ready, lastState }) => !ready && lastState?.terminated?.message);
  const log = crashed?.lastState?.terminated?.message?.trimEnd();
  if (!log || parseDrainReport(log) !== undefined) return '';
  return `\nLast lines of its log:\n${log.split('\n').slice(-LOG_LINES).join('\n').slice(-MAX_LOG_LENGTH)}\n`;
}

/** Like `podProblemOf`, but also reports normally transient states. Use it for a pod that has had enough time to start. */
export function whyUnavailable(pod: Pod): string | undefined {
  const podProblem = podProblemOf(pod);
  if (podProblem !== undefined) return podProblem;
  const { metadata, status } = pod;
  const initializing = runningInitContainer(pod);
  if (initializing !== undefined) return `${metadata.name}: init container ${initializing} is still running.`;
  const all = statusesOf(status);
  const [waiting] = waitingOf(all);
  if (waiting !== undefined) return `${metadata.name}: ${stateText(waiting)}`;
  const unready = all.find(({ state, ready }) => state?.running !== undefined && !ready);
  if (unready !== undefined)
    return `${metadata.name}: container ${unready.name} is running but not ready. Check its probes.`;
  // The pod is ready again after a restart, but not yet for long enough to count as available.
  const crashed = all.find(({ restartCount }) => restartCount > 0);
  if (crashed !== undefined) return `${metadata.name}: ${crashText(crashed)}`;
  const isSeen = all.length > 0 || status?.conditions?.some(({ type }) => type === 'PodScheduled') === true;
  return isSeen ? undefined : `${metadata.name}: the pod has not been scheduled yet.`;
}

/** Returns the name of the init container that the pod waits for, if any. */
export function runningInitContainer({ spec, status }: Pod): string | undefined {
  const sidecars = spec?.initContainers?.filter((one) => one.restartPolicy === 'Always').map(({ name }) => name) ?? [];
  return status?.initContainerStatuses?.find(
    ({ state, name }) => state?.running !== undefined && !sidecars.includes(name),
  )?.name;
}

/** Returns all container statuses. Init containers come first, because the other containers wait for them. */
function statusesOf(status: Pod['status']): ContainerStatus[] {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
}

function waitingOf(statuses: readonly ContainerStatus[]) {
  return statuses.flatMap(({ state }) => state?.waiting ?? []).filter(({ reason }) => reason !== undefined);
}

function stateText({ reason, message }: { readonly reason?: string; readonly message?: string }): string {
  return [reason, message].filter((text) => text !== undefined).join(': ');
}
