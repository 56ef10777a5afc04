/** The part of the plan that concerns gates. */

import type { AppDeploymentStatus, GateStatus } from '@sluice/api';
import { REVISION_LABEL } from '@sluice/contract';
import { type EventInput, Job, type PlannedApply, type PlannedDelete } from '@sluice/runtime';
import type { Model } from '../assess.ts';
import type { Observed } from '../observe.ts';
import { deletion } from '../resources/obsolete.ts';
import type { Revision } from '../revisions/revisions.ts';
import type { Rollout } from '../rollout/current-step.ts';
import { awaitsGates } from './before-pods.ts';
import { gateJob } from './gate-job.ts';
import { blockingRun, phaseOf, refreshed } from './gate-runs.ts';

/** Whether a revision must have no pods, because it awaits a gate, or has failed one and serves no client. */
export function isBarred(
  { app }: Observed,
  { current, last, beforePods, stepState, isHeld }: Model,
  revision: Revision,
): boolean {
  const awaits = revision === current && !isHeld ? blockingRun(beforePods) !== undefined : awaitsGates(revision);
  const isAborted = stepState.statusFields.aborted?.reason === 'GateFailed' && revision === last;
  return awaits || (isAborted && revision.ready === 0 && revision.revision !== app.status?.stableRevision);
}

/** Returns the Job of the gate that is due. The status must have the rollout first, because the Job refers to its start time. */
export function dueJobs(observed: Observed, { hash, current, rollout, stepState, isHeld }: Model): PlannedApply[] {
  const run = blockingRun(stepState.gateRuns);
  const { currentRevision, lastRollout } = observed.app.status ?? {};
  const isStored =
    currentRevision === hash && rollout?.startTime === lastRollout?.startTime && lastRollout?.aborted === undefined;
  if (run?.phase !== 'Pending' || run.blocker !== undefined || isHeld) return [];
  if (!isStored || rollout === undefined || current.replicaSet === undefined) return [];
  return [gateJob(observed, { gate: run.gate, job: run.job, revision: hash, rolloutStart: rollout.startTime })];
}

/** Returns the finished Jobs whose revision is gone, and the Job of an earlier attempt that has the name of the due one. */
export function obsoleteJobs({ jobs }: Observed, { all, stepState }: Model): PlannedDelete[] {
  const run = blockingRun(stepState.gateRuns);
  const isExpired = (job: Job): boolean =>
    phaseOf(job) !== 'Running' && !all.some(({ revision }) => revision === job.metadata.labels?.[REVISION_LABEL]);
  const isReplaced = ({ metadata }: Job): boolean => run?.phase === 'Pending' && run.job === metadata.name;
  return jobs.filter((job) => isExpired(job) || isReplaced(job)).map((job) => deletion(Job, job));
}

/** Returns the next `lastRollout.gates`. A rollout that is over does not report the gates that it did not wait for. */
export function gateStatusFields(
  observed: Observed,
  { rollout, beforePods, stepState }: Model,
  isOver: boolean,
): Pick<Rollout, 'gates'> {
  const recorded = rollout?.gates?.map((one) => refreshed(observed, one)) ?? [];
  const runs = [...recorded, ...beforePods, ...stepState.gateRuns].filter(
    (run): run is GateStatus => run.phase !== 'Pending',
  );
  const gates = [...new Map(runs.map((run) => [run.name, run])).values()].filter(({ name, phase }) => {
    return !(isOver && phase === 'Running') && observed.app.spec.gates?.some((gate) => gate.name === name);
  });
  return gates.length === 0 ? {} : { gates };
}

/** Returns an event for each gate that has started or passed. A failed gate is reported by the abort of the rollout. */
export function gateEvents(
  before: AppDeploymentStatus | undefined,
  { lastRollout }: AppDeploymentStatus,
): EventInput[] {
  const known = before?.lastRollout?.gates ?? [];
  return (lastRollout?.gates ?? [])
    .filter(({ job, phase }) => phase !== 'Failed' && !known.some((one) => one.job === job && one.phase === phase))
    .map(({ name, job, phase }) => {
      const [reason, verb] = phase === 'Passed' ? ['GatePassed', 'passed'] : ['GateStarted', 'started'];
      return {
        type: 'Normal',
        reason,
        action: 'RollOut',
        note: `Gate ${name} of version ${lastRollout?.to} ${verb} (Job ${job}).`,
      };
    });
}
