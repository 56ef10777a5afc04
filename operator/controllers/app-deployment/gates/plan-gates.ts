/** The part of the plan that concerns gates. */

import type { AppDeploymentStatus, GateStatus, Rollout } from '@sluice/api';
import { REVISION_LABEL } from '@sluice/contract';
import { type EventInput, Job, type PlannedApply, type PlannedDelete } from '@sluice/runtime';
import type { Model } from '../assess.ts';
import type { Observed } from '../observe.ts';
import { deletion } from '../resources/obsolete.ts';
import type { Revision } from '../revisions/revisions.ts';
import { isHeld } from '../rollout/state.ts';
import { awaitsGates } from './before-pods.ts';
import { gateJob } from './gate-job.ts';
import { blockingRun, hasBegun, isMigrationJob, phaseOf, refreshed, runsOf, wasDisrupted } from './gate-runs.ts';

/**
 * Returns the most pods that the gates allow a revision, or undefined for no limit. It gets no new pod while it awaits a
 * gate, and keeps none if it has failed one and serves no client.
 */
export function podLimit(
  { current, last, incumbent, rollout, beforePods, state, position, gateRuns }: Model,
  revision: Revision,
): number | undefined {
  if (revision === incumbent) return undefined;
  const hasFailedGate = [...(rollout?.gates ?? []), ...beforePods, ...gateRuns].some(({ phase }) => phase === 'Failed');
  if (position.aborted !== undefined && hasFailedGate && revision === last && revision.ready === 0) return 0;
  const awaits = revision === current && !isHeld(state) ? blockingRun(beforePods) !== undefined : awaitsGates(revision);
  return awaits ? revision.requested : undefined;
}

/** Returns the Job of the gate that is due. The status must have the rollout first, because the Job refers to its start time. */
export function dueJobs(observed: Observed, { hash, current, rollout, state, gateRuns }: Model): PlannedApply[] {
  const run = blockingRun(gateRuns);
  const { currentRevision, lastRollout } = observed.app.status ?? {};
  const isStored =
    currentRevision === hash && rollout?.startTime === lastRollout?.startTime && lastRollout?.aborted === undefined;
  if (run?.phase !== 'Pending' || run.blocker !== undefined || isHeld(state)) return [];
  if (!isStored || rollout === undefined || current.replicaSet === undefined) return [];
  return [gateJob(observed, { gate: run.gate, job: run.job, revision: hash, rolloutStart: rollout.startTime })];
}

/**
 * Returns the running Jobs that nobody waits for, the finished Jobs whose revision is gone, and the Job of an earlier
 * attempt that has the name of the due one.
 */
export function obsoleteJobs(observed: Observed, model: Model): PlannedDelete[] {
  const { all, state, gateRuns } = model;
  const run = blockingRun(gateRuns);
  const isExpired = ({ metadata }: Job): boolean =>
    !all.some(({ revision }) => revision === metadata.labels?.[REVISION_LABEL]);
  const isReplaced = ({ metadata }: Job): boolean => run?.phase === 'Pending' && run.job === metadata.name;
  const finished = isHeld(state) ? [] : observed.jobs.filter((job) => phaseOf(job) !== 'Running');
  const obsolete = finished.filter((job) => isExpired(job) || isReplaced(job));
  // A gate that the status shows as running would fail if its Job were missing, so the status must drop it first.
  const { gates = [], completionTime } = observed.app.status?.lastRollout ?? {};
  const recorded = completionTime === undefined ? gates.filter(({ phase }) => phase === 'Running') : [];
  return [...abandonedJobs(observed, model), ...obsolete]
    .filter(({ metadata }) => !recorded.some(({ job }) => job === metadata.name))
    .map((job) => deletion(Job, job));
}

/** A migration that has begun is never abandoned, because interrupting it could leave it half done. */
function abandonedJobs(observed: Observed, { hash, rollout, state, position, beforePods }: Model): Job[] {
  const isCanceled = position.aborted !== undefined || state.kind === 'rollingBack';
  // A suspended rollout still needs its gates when it continues.
  if (isHeld(state) && !isCanceled) return [];
  const ofStep = state.kind === 'stepping' ? runsOf(observed, hash, rollout, state.step.gates, state.step.hash) : [];
  const awaited = isCanceled ? [] : [...beforePods, ...ofStep].filter(({ phase }) => phase === 'Running');
  return observed.jobs.filter((job) => {
    if (phaseOf(job) !== 'Running' || awaited.some((run) => run.job === job.metadata.name)) return false;
    return !(isMigrationJob(job) && hasBegun(observed, job));
  });
}

/** Returns the next `lastRollout.gates`. It omits disrupted runs, and those that the rollout has stopped waiting for. */
export function gateStatusFields(observed: Observed, model: Model, isOver: boolean): Pick<Rollout, 'gates'> {
  const { rollout, beforePods, gateRuns, position } = model;
  const abandoned = abandonedJobs(observed, model).map(({ metadata }) => metadata.name);
  const disrupted = observed.jobs.filter(wasDisrupted).map(({ metadata }) => metadata.name);
  const recorded = (rollout?.gates ?? [])
    .filter(({ job, phase }) => phase !== 'Running' || !disrupted.includes(job))
    .map((one) => refreshed(observed, one));
  const runs = [...recorded, ...beforePods, ...gateRuns].filter((run): run is GateStatus => run.phase !== 'Pending');
  const gates = [...new Map(runs.map((run) => [run.name, run])).values()].filter(({ name, job, phase }) => {
    const isDropped = phase === 'Running' && (isOver || abandoned.includes(job));
    const causedAbort = phase === 'Failed' && position.aborted !== undefined;
    return causedAbort || (!isDropped && observed.app.spec.gates?.some((gate) => gate.name === name));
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
