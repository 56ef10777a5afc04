/** Determines the state of gates from their Jobs and from what the status has recorded. */

import type { AppDeployment, AppDeploymentStatus, Gate, GateStatus } from '@sluice/api';
import { controllerOf, type Job, type Pod } from '@sluice/runtime';
import { truncateMessage } from '../../sanitize-text.ts';
import { podProblemOf } from '../rollout/pod-problems.ts';
import { BEFORE_LABEL, gateJobName, ROLLOUT_ANNOTATION } from './names.ts';

/** A gate whose Job has yet to be created. */
interface PendingRun extends Pick<GateStatus, 'name' | 'job' | 'message'> {
  readonly phase: 'Pending';
  readonly gate: Gate;
  /** The Job that must be gone or finished first. */
  readonly blocker: Job | undefined;
}

export type GateRun = GateStatus | PendingRun;

export interface ObservedGates {
  readonly jobs: readonly Job[];
  /** The pods of the Jobs. They are not cached, and are read only during a rollout in which a Job has not passed. */
  readonly gatePods: readonly Pod[];
}

type Jobs = ObservedGates & { readonly app: AppDeployment };
type Rollout = NonNullable<AppDeploymentStatus['lastRollout']>;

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
  const recorded = rollout?.gates?.find(({ job }) => job === name);
  if (recorded !== undefined) return refreshed(observed, recorded);
  const job = observed.jobs.find(({ metadata }) => metadata.name === name);
  const isMigration = gate.before === 'Pods';
  if (job !== undefined) {
    // A retry repeats a smoke test, which has new pods to test. It repeats a migration only if that has failed.
    const counts =
      job.metadata.annotations?.[ROLLOUT_ANNOTATION] === rollout?.startTime ||
      (isMigration && phaseOf(job) !== 'Failed');
    if (counts) return statusOf(gate.name, job, observed.gatePods);
  }
  const pending = { name: gate.name, job: name, phase: 'Pending', gate } as const;
  // Two migrations must not run at once, and interrupting one could leave it half done.
  const other = isMigration
    ? observed.jobs.find((one) => one.metadata.labels?.[BEFORE_LABEL] === 'Pods' && phaseOf(one) === 'Running')
    : undefined;
  if (other === undefined) return { ...pending, blocker: job };
  return { ...pending, blocker: other, message: `Job ${other.metadata.name} must finish first.` };
}

/** Updates a recorded run. A result is final, so a finished Job may be deleted without repeating the gate. */
export function refreshed({ jobs, gatePods }: Jobs, recorded: GateStatus): GateStatus {
  if (recorded.phase !== 'Running') return recorded;
  const job = jobs.find(({ metadata }) => metadata.name === recorded.job);
  if (job !== undefined) return statusOf(recorded.name, job, gatePods);
  return { ...recorded, phase: 'Failed', message: 'Its Job was deleted before the result was known.' };
}

export function phaseOf(job: Job): GateStatus['phase'] {
  if (conditionOf(job, 'Complete') !== undefined) return 'Passed';
  return conditionOf(job, 'Failed') === undefined ? 'Running' : 'Failed';
}

function conditionOf({ status }: Job, type: string) {
  return status?.conditions?.find((one) => one.type === type && one.status === 'True');
}

function statusOf(name: string, job: Job, pods: readonly Pod[]): GateStatus {
  const run = { name, job: job.metadata.name, phase: phaseOf(job) };
  const pod = pods.find((one) => controllerOf(one)?.uid === job.metadata.uid);
  if (run.phase === 'Failed') return { ...run, ...failureOf(job, pod) };
  const problem = run.phase === 'Running' && pod !== undefined ? podProblemOf(pod) : undefined;
  return problem === undefined ? run : { ...run, message: truncateMessage(problem) };
}

function failureOf(job: Job, pod: Pod | undefined): Pick<GateStatus, 'message' | 'log'> {
  const { reason, message, initContainerStatuses = [], containerStatuses = [] } = pod?.status ?? {};
  const ended = [...containerStatuses, ...initContainerStatuses]
    .map(({ state }) => state?.terminated)
    .find((one) => one !== undefined && one.exitCode !== 0 && one.reason !== 'ContainerStatusUnknown');
  const log = ended?.message?.trimEnd().split('\n').slice(-LOG_LINES).join('\n').slice(-MAX_LOG_LENGTH).toWellFormed();
  const causes = [
    [reason, conditionOf(job, 'Failed')?.reason].includes('DeadlineExceeded') &&
      `It timed out after ${job.spec?.template.spec?.activeDeadlineSeconds} s.`,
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
