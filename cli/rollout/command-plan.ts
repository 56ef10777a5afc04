import { type AppDeployment, isWaiting, type Rollout } from '@sluice/api';
import {
  RESTART_AT_ANNOTATION,
  RESTARTED_ANNOTATION,
  ROLLOUT_ACTION_ANNOTATION,
  type RolloutAction,
  rolloutActions,
} from '@sluice/contract';
import { DeployError } from '../errors.ts';

// Decides what each rollout command writes, without side effects. A command that would have no effect, or an effect
// other than the one that its name promises, throws a DeployError. The status of `app` must be up to date.

export interface CommandPlan {
  readonly write: { readonly patch: object } | { readonly replace: AppDeployment };
  /** The ConfigMaps to restore after the write, as a map from their names to those of their snapshots, and the patch that follows. */
  readonly restore?: { readonly snapshots: Readonly<Record<string, string>>; readonly patch: object };
  /** The value of the rollout annotation that the write sets, if any. */
  readonly request?: string;
  /** The message to print once the command has taken effect. */
  readonly message: string;
  readonly warnings: readonly string[];
  /** Returns why the command had no effect, given the app after the operator has handled the write. */
  readonly failureIn: (after: AppDeployment) => string | undefined;
}

export function planAction(app: AppDeployment, action: RolloutAction, nowMs: number): CommandPlan {
  if (action === rolloutActions.abort) return planAbort(app, nowMs);
  requireActive(app);
  const { name } = app.metadata;
  const { lastRollout, currentRevision } = app.status ?? {};
  const target = `revision=${currentRevision}`;
  if (action === rolloutActions.retry) {
    if (app.status?.admission?.undone === true && isWaiting(app)) return planAdmit(app, nowMs);
    if (lastRollout?.aborted === undefined) throw new DeployError(`${name} has no aborted rollout to retry`);
    const message = `retrying the rollout of version ${lastRollout.to}`;
    return annotate(requestText(action, nowMs, target), message, (after) => after?.aborted === undefined);
  }
  const { to, startTime, steps = 0, stepsDone = 0 } = rolloutInProgress(app);
  if (stepsDone >= steps) throw new DeployError(`the rollout of ${name} has no step left to promote`);
  const isAll = action === rolloutActions.promoteAll;
  const request = requestText(action, nowMs, isAll ? target : `${target} step=${stepsDone + 1}`);
  const message = `promoted version ${to} past ${isAll ? 'all steps' : `step ${stepsDone + 1} of ${steps}`}`;
  return annotate(request, message, (after) => {
    const isSameRollout = after?.startTime === startTime && after.aborted === undefined;
    return isSameRollout && (after.stepsDone ?? 0) >= (isAll ? steps : stepsDone + 1);
  });
}

/** Plans the rollout of a version that `spec.upgrade` holds. */
export function planAdmit(app: AppDeployment, nowMs: number): CommandPlan {
  requireActive(app);
  const { version } = app.spec;
  const request = requestText(rolloutActions.admit, nowMs, `version=${version}`);
  return annotate(request, `rolling out version ${version}`, (after) => after?.to === version);
}

function planAbort(app: AppDeployment, nowMs: number): CommandPlan {
  const { to } = rolloutInProgress(app);
  const { stableRevision, currentRevision } = app.status ?? {};
  if (stableRevision === undefined || stableRevision === currentRevision) {
    throw new DeployError(`${app.metadata.name} has no other stable revision to return to`);
  }
  return annotate(requestText(rolloutActions.abort, nowMs), `aborted the rollout of version ${to}`, (after) => {
    return after?.aborted !== undefined;
  });
}

export function planPause(app: AppDeployment, paused: boolean): CommandPlan {
  const message = `${app.spec.paused === paused ? 'already ' : ''}${paused ? 'paused' : 'resumed'}`;
  return patching({ spec: { paused } }, message, paused ? () => undefined : rejectionMessage);
}

/**
 * Plans `rollout restart`, which normally creates a revision from the current spec. While the spec describes a version
 * that is held, aborted or not yet promoted, that would not restart the stable pods, so the pods are replaced in place.
 */
export function planRestart(app: AppDeployment, nowMs: number): CommandPlan {
  requireActive(app);
  const { resourceVersion } = app.metadata;
  const { aborted, steps = 0, stepsDone = 0 } = app.status?.lastRollout ?? {};
  const isGated = app.status?.conditions?.some(({ reason }) => reason === 'GateRunning') === true;
  const time = new Date(nowMs).toISOString();
  if (aborted !== undefined || stepsDone < steps || isGated || isWaiting(app)) {
    const message = 'restarting the pods of every running version, one at a time. The rollout keeps its state';
    return patching({ metadata: { annotations: { [RESTART_AT_ANNOTATION]: time } } }, message);
  }
  const template = { metadata: { annotations: { [RESTARTED_ANNOTATION]: time } } };
  return patching({ metadata: { resourceVersion }, spec: { template } }, 'restarting pods');
}

/** Returns a value for the rollout annotation. The time distinguishes it from the previous request. */
export function requestText(action: RolloutAction, nowMs: number, restrictions = ''): string {
  return `${action} ${new Date(nowMs).toISOString()} ${restrictions}`.trimEnd();
}

function patching(patch: object, message: string, failureIn = rejectionMessage): CommandPlan {
  return { write: { patch }, message, warnings: [], failureIn };
}

function annotate(request: string, message: string, hadEffect: (after: Rollout | undefined) => boolean): CommandPlan {
  const failureIn = ({ status }: AppDeployment): string | undefined => {
    if (hadEffect(status?.lastRollout)) return undefined;
    const progressing = status?.conditions?.find(({ type }) => type === 'Progressing');
    return `the command had no effect on the rollout. Its current state: ${progressing?.message}`;
  };
  const patch = { metadata: { annotations: { [ROLLOUT_ACTION_ANNOTATION]: request } } };
  return { ...patching(patch, message, failureIn), request };
}

function rolloutInProgress({ metadata: { name }, status }: AppDeployment): Rollout {
  const rollout = status?.lastRollout;
  if (rollout?.aborted !== undefined) {
    throw new DeployError(`the rollout of version ${rollout.to} of ${name} is already aborted`);
  }
  if (rollout === undefined || rollout.completionTime !== undefined) {
    throw new DeployError(`${name} has no rollout in progress`);
  }
  return rollout;
}

export function rejectionOf({ status }: AppDeployment) {
  return status?.conditions?.find((one) => one.type === 'Accepted' && one.status !== 'True');
}

export function rejectionMessage(app: AppDeployment): string | undefined {
  const rejection = rejectionOf(app);
  return rejection && `the spec of ${app.metadata.name} is not accepted: ${rejection.message}`;
}

function requireActive(app: AppDeployment): void {
  const { name } = app.metadata;
  if (app.spec.paused) throw new DeployError(`${name} is paused. Run "kubectl sluice rollout resume ${name}" first`);
  const rejection = rejectionMessage(app);
  if (rejection !== undefined) throw new DeployError(rejection);
}
