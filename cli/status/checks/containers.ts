/** Explains containers that cannot start or that crash. */
import { failureLine } from '@sluice/contract';
import type { Pod } from '@sluice/runtime';
import type { ContainerStatus } from '../../inventory/pods.ts';
import { advice, type Finding, notice, problem } from '../finding.ts';

/** A container that has run for this long is no longer explained by its last exit. */
const RECENT_EXIT_MS = 10 * 60_000;
const MAX_OUTPUT_LENGTH = 400;
const pullReasons = ['ErrImagePull', 'ImagePullBackOff', 'InvalidImageName', 'ErrImageNeverPull'];
/** Reasons for waiting that are normal, or that the last exit explains. */
const ordinaryReasons = ['ContainerCreating', 'PodInitializing', 'CrashLoopBackOff'];

export interface PodEvidence {
  readonly pod: Pod;
  /** Returns the message of the pod's newest Warning event whose `reason: message` matches. */
  readonly warning: (pattern: RegExp) => string | undefined;
  readonly nowMs: number;
}

export function containerFinding(evidence: PodEvidence, container: ContainerStatus): Finding | undefined {
  return cannotStart(evidence, container) ?? crashed(evidence, container);
}

function cannotStart({ pod, warning }: PodEvidence, { name, image, state }: ContainerStatus): Finding | undefined {
  const { reason, message = reason } = state?.waiting ?? {};
  if (reason === undefined || ordinaryReasons.includes(reason)) return undefined;
  const subject = `Container ${name} of pod ${pod.metadata.name}`;
  if (pullReasons.includes(reason)) {
    return problem(
      'ImagePullBackOff',
      `${subject} cannot pull ${image}: ${warning(/^Failed: Failed to pull/) ?? message}`,
      advice('Correct the image name and tag, or check the registry and the image pull Secret.'),
    );
  }
  return startFailure(pod, reason, `${subject} cannot start: ${message}`);
}

/** Reports a kubelet error under `reason`, unless it is about a missing Secret or ConfigMap. */
export function startFailure({ metadata }: Pod, reason: string, message: string): Finding {
  for (const kind of ['Secret', 'ConfigMap']) {
    if (!new RegExp(`${kind}s? "[^"]+" not found|find key \\S+ in ${kind}|non-existent ${kind} key`, 'i').test(message))
      continue;
    return problem(
      `${kind}Missing`,
      message,
      advice(`Create the ${kind} or add the key. The kubelet then starts the pod.`),
    );
  }
  return problem(reason, message, advice('Check the events of the pod.', `kubectl describe pod ${metadata.name}`));
}

function crashed({ pod, warning, nowMs }: PodEvidence, container: ContainerStatus): Finding | undefined {
  const { name, ready, restartCount, state, lastState } = container;
  const exit = state?.terminated ?? lastState?.terminated;
  const isBackingOff = state?.waiting?.reason === 'CrashLoopBackOff';
  if (exit === undefined || (exit.exitCode === 0 && !isBackingOff)) return undefined;
  if (state?.running !== undefined && nowMs - Date.parse(exit.finishedAt ?? '') > RECENT_EXIT_MS) return undefined;
  const { namespace = '', name: podName } = pod.metadata;
  const subject = `Container ${name} of pod ${podName}`;
  const report = ready ? notice : problem;
  if (exit.reason === 'OOMKilled') {
    const specs = [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])];
    const limit = specs.find((one) => one.name === name)?.resources?.limits?.memory ?? 'none';
    const message = `${subject} ran out of memory (limit: ${limit}, restarts: ${restartCount}).`;
    return report('OOMKilled', message, advice('Raise the memory request and limit of the container in the spec.'));
  }
  // The last output of a process that a signal killed is unrelated to its exit.
  const isSignaled = exit.exitCode > 128 || exit.exitCode === 0;
  const output = failureLine(exit.message)?.slice(0, MAX_OUTPUT_LENGTH);
  const cause = isSignaled ? warning(/^Unhealthy: (Liveness|Startup)/) : output;
  const previous = state?.terminated === undefined;
  const finding = report(
    !ready && (isBackingOff || restartCount > 1) ? 'CrashLoopBackOff' : 'ContainerCrashed',
    `${subject} exited with code ${exit.exitCode} (restarts: ${restartCount})${cause ? `: ${cause}` : '.'}`,
    advice(
      'Find the error in the log of the crashed container.',
      `kubectl logs ${podName} -c ${name}${previous ? ' --previous' : ''}`,
    ),
  );
  return { ...finding, log: { namespace, pod: podName, container: name, previous } };
}
