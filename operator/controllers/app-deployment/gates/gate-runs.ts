/** Determines the state of gates from their Jobs and from what the status has recorded. */

import type { AppDeployment, Gate, GateStatus, Rollout } from '@sluice/api';
import type { Job, Pod } from '@sluice/runtime';
import { truncateMessage } from '../../sanitize-text.ts';
import { codeHash } from '../revisions/code-hash.ts';
import { podProblemOf, runningInitContainer } from '../rollout/pod-problems.ts';
import { gateStartMs, type ObservedGates, podOfJob, timeoutSecondsOf } from './gate-pods.ts';
import {
  BEFORE_LABEL,
  CODE_LABEL,
  DIGEST_ANNOTATION,
  GATE_LABEL,
  gateDigest,
  gateJobName,
  ROLLOUT_ANNOTATION,
} from './names.ts';

/** A gate whose Job has yet to be created. */
interface PendingRun extends Pick<GateStatus, 'name' | 'job' | 'message'> {
  readonly phase: 'Pending';
  readonly gate: Gate;
  /** The Job or pod that must be gone or finished first. */
  readonly blocker: Job | Pod | undefined;
}

export type GateRun = GateStatus | PendingRun;

type Jobs = ObservedGates & { readonly app: AppDeployment; readonly pods: readonly Pod[] };

const LOG_LINES = 20;
const MAX_LOG_LENGTH = 2048;

/**
 * Returns the runs of `gates` up to the first one that has not passed. `step` is the hash of the step that they belong
 * to, or '' for the gates that precede the pods.
 */
export function runsOf(
  observed: Jobs,
  revision: string,
  rollout: Rollout | undefined,
  gates: readonly Gate[],
  step: string,
): GateRun[] {
  const runs = gates.map((gate) =>
    runOf(observed, rollout, gate, gateJobName(observed.app.metadata.name, revision, gate, step)),
  );
  const open = runs.findIndex(({ phase }) => phase !== 'Passed');
  return open < 0 ? runs : runs.slice(0, open + 1);
}

/** Returns the run that keeps the rollout from continuing, if any. */
export function blockingRun(runs: readonly GateRun[]): GateRun | undefined {
  return runs.find(({ phase }) => phase !== 'Passed');
}

function runOf(observed: Jobs, rollout: Rollout | undefined, gate: Gate, name: string): GateRun {
  const isMigration = gate.before === 'Pods';
  const recorded = rollout?.gates?.find((one) => one.job === name || (isMigration && one.name === gate.name));
  const job = observed.jobs.find(({ metadata }) => metadata.name === name);
  const pending = { name: gate.name, job: name, phase: 'Pending', gate } as const;
  if (job !== undefined && recorded?.phase !== 'Failed' && wasCorrected(observed, job, gate))
    return { ...pending, blocker: job };
  if (job !== undefined && recorded?.phase !== 'Failed' && wasDisrupted(job))
    return { ...pending, blocker: job, message: 'Its pod was evicted, so it runs again.' };
  if (recorded !== undefined) return refreshed(observed, recorded);
  if (job !== undefined) {
    // A retry repeats a smoke test, which has new pods to test. It repeats a migration only if that has failed.
    const counts =
      job.metadata.annotations?.[ROLLOUT_ANNOTATION] === rollout?.startTime || (isMigration && hasBegun(observed, job));
    if (counts) return statusOf(observed, gate.name, job);
  }
  if (!isMigration) return { ...pending, blocker: job };
  const migrations = observed.jobs.filter(isMigrationJob);
  const code = codeHash(observed.app.spec);
  const ofSameCode = migrations.find((one) => {
    const { labels = {} } = one.metadata;
    return labels[CODE_LABEL] === code && labels[GATE_LABEL] === gate.name && hasBegun(observed, one);
  });
  if (ofSameCode !== undefined) return statusOf(observed, gate.name, ofSameCode);
  // Two migrations must not run at once, and interrupting one could leave it half done.
  const other = migrations.find((one) => phaseOf(one) === 'Running');
  if (other === undefined) return { ...pending, blocker: job };
  return { ...pending, blocker: other, message: `Job ${other.metadata.name} must finish first.` };
}

/** Whether a user has edited a gate whose Job has not started, for example to correct its image. */
function wasCorrected(observed: Jobs, job: Job, gate: Gate): boolean {
  const digest = job.metadata.annotations?.[DIGEST_ANNOTATION];
  return digest !== undefined && digest !== gateDigest(gate) && phaseOf(job) === 'Running' && !hasBegun(observed, job);
}

/** Whether the Job ended without a result because its pod was evicted or preempted. A new Job replaces it. */
export function wasDisrupted(job: Job): boolean {
  return conditionOf(job, 'Failed')?.reason === 'PodFailurePolicy';
}

export function isMigrationJob({ metadata }: Job): boolean {
  return metadata.labels?.[BEFORE_LABEL] === 'Pods';
}

/** How long a pod without a known problem may be about to start. Its status lags behind the kubelet. */
const STARTING_MS = 30_000;

/** Whether the Job has passed, or its command runs or may be starting right now. */
export function hasBegun({ gatePods, gatesReadMs }: ObservedGates, job: Job): boolean {
  const phase = phaseOf(job);
  if (phase !== 'Running') return phase === 'Passed';
  const pod = podOfJob(job, gatePods);
  if (pod === undefined) return false;
  if (gateStartMs(pod) !== undefined) return true;
  const isNew = gatesReadMs - Date.parse(pod.status?.startTime ?? '') < STARTING_MS;
  return isNew && podProblemOf(pod) === undefined;
}

/** Updates a recorded run. A result is final, so a finished Job may be deleted without repeating the gate. */
export function refreshed(observed: Jobs, recorded: GateStatus): GateStatus {
  if (recorded.phase !== 'Running') return recorded;
  const job = observed.jobs.find(({ metadata }) => metadata.name === recorded.job);
  if (job !== undefined) return statusOf(observed, recorded.name, job);
  return { ...recorded, phase: 'Failed', message: 'Its Job was deleted before the result was known.' };
}

export function phaseOf(job: Job): GateStatus['phase'] {
  if (conditionOf(job, 'Complete') !== undefined) return 'Passed';
  return conditionOf(job, 'Failed') === undefined ? 'Running' : 'Failed';
}

function conditionOf({ status }: Job, type: string) {
  return status?.conditions?.find((one) => one.type === type && one.status === 'True');
}

function statusOf(observed: Jobs, name: string, job: Job): GateStatus {
  const run = { name, job: job.metadata.name, phase: phaseOf(job) };
  const pod = podOfJob(job, observed.gatePods);
  if (run.phase === 'Failed') return { ...run, ...failureOf(job, pod) };
  // The Job's status follows that of its pod, which may have been deleted in between.
  const hasFinished = (job.status?.succeeded ?? 0) + (job.status?.failed ?? 0) > 0;
  if (run.phase === 'Passed' || hasFinished || gateStartMs(pod) !== undefined) return run;
  const why = pod === undefined ? observed.gateRejections.get(run.job) : whyNotStarted(pod, observed.pods);
  const { progressDeadlineSeconds } = observed.app.spec;
  const isLate =
    observed.gatesReadMs - Date.parse(job.metadata.creationTimestamp ?? '') >= progressDeadlineSeconds * 1000;
  if (!isLate) return why === undefined ? run : { ...run, message: truncateMessage(why) };
  const message = `It did not start within ${progressDeadlineSeconds} s. ${why ?? ''}`.trimEnd();
  return { ...run, phase: 'Failed', message: truncateMessage(message) };
}

function whyNotStarted(pod: Pod, appPods: readonly Pod[]): string | undefined {
  const problem = podProblemOf(pod);
  // This is the scheduler's wording for a pod that the anti-affinity of other pods repels.
  const repelled = problem?.includes('existing pods anti-affinity') ? antiAffinityLabels(pod, appPods) : [];
  if (repelled.length > 0)
    return `The application's required anti-affinity repels the gate's pod. Add ${repelled.join(', ')} to the gate's omit.labels. ${problem}`;
  const initializing = runningInitContainer(pod);
  if (problem !== undefined || initializing === undefined) return problem;
  return `Init container ${initializing} is still running. If it waits for this gate, add it to the gate's omit.initContainers.`;
}

/** Returns the keys of the pod's labels that the required anti-affinity of `appPods` selects by. */
function antiAffinityLabels({ metadata: { labels = {} } }: Pod, appPods: readonly Pod[]): string[] {
  const terms = appPods.flatMap(
    ({ spec }) => spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [],
  );
  const keys = terms.flatMap(({ labelSelector }) => [
    ...Object.keys(labelSelector?.matchLabels ?? {}),
    ...(labelSelector?.matchExpressions ?? []).map(({ key }) => key),
  ]);
  return [...new Set(keys)].filter((key) => key in labels);
}

function failureOf(job: Job, pod: Pod | undefined): Pick<GateStatus, 'message' | 'log'> {
  const { reason, message, initContainerStatuses = [], containerStatuses = [] } = pod?.status ?? {};
  const ended = [...containerStatuses, ...initContainerStatuses]
    .map(({ state }) => state?.terminated)
    .find((one) => one !== undefined && one.exitCode !== 0 && one.reason !== 'ContainerStatusUnknown');
  const log = ended?.message?.trimEnd().split('\n').slice(-LOG_LINES).join('\n').slice(-MAX_LOG_LENGTH).toWellFormed();
  const causes = [
    [reason, conditionOf(job, 'Failed')?.reason].includes('DeadlineExceeded') &&
      `It timed out after ${timeoutSecondsOf(job)} s.`,
    reason && `${reason}: ${message}`,
    ended && `It exited with code ${ended.exitCode}${ended.reason === 'Error' ? '' : ` (${ended.reason})`}.`,
  ];
  return { message: truncateMessage(causes.find(Boolean) || 'Its pod was deleted.'), ...(log && { log }) };
}

/** Formats the message of a rollout that a gate has aborted. */
export function failureText({ name, message, log }: GateStatus): string {
  const last = log?.split('\n').at(-1)?.slice(0, 300);
  return truncateMessage(`Gate ${name} failed. ${message}${last === undefined ? '' : ` Last log line: "${last}".`}`);
}
