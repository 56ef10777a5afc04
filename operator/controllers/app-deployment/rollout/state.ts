import type { Rollout } from '@sluice/api';
import type { GateRun } from '../gates/gate-runs.ts';
import type { Revision } from '../revisions/revisions.ts';
import type { Step } from './steps.ts';

/** The state of an AppDeployment's rollout. `stateOf` computes it, and `allocate` derives pods and traffic from it. */
export type RolloutState =
  /** No step remains. The spec's revision has all pods, or replaces the others within the rolling update limits. */
  | { readonly kind: 'steady' }
  /** The spec's revision gets no pods until the gates that precede them have passed. It then enters `step`. */
  | { readonly kind: 'gating'; readonly step: Step | undefined }
  | {
      readonly kind: 'stepping';
      readonly step: Step;
      /** The new revision's percentage of Gateway requests. It is the previous step's until this step's pods are up. */
      readonly weight: number;
      readonly wait: StepWait;
      /** When the step may end automatically, in milliseconds since the epoch. */
      readonly wakeAtMs?: number | undefined;
    }
  /** The spec is paused or rejected, or an abort has no revision to return to. The revisions keep their shares. */
  | { readonly kind: 'suspended'; readonly step: Step | undefined }
  /** All pods and traffic return to `target`, after an abort or because a rejected spec describes that revision. */
  | { readonly kind: 'rollingBack'; readonly target: Revision; readonly isSpecRejected: boolean }
  | { readonly kind: 'deleting' };

/** What keeps a step from ending. */
export type StepWait =
  | { readonly for: 'pods' | 'route' | 'promotion' | 'nothing' }
  | { readonly for: 'pause'; readonly untilMs: number }
  | { readonly for: 'analysis'; readonly why: string };

export type Abort = NonNullable<Rollout['aborted']>;
export type Failure = Omit<Abort, 'time'>;

/** The fields of `status.lastRollout` from which the next reconcile continues. */
export type Position = Pick<Rollout, 'steps' | 'stepsDone' | 'stepHashes' | 'stepTime' | 'analysis' | 'aborted'>;

/** A state, and the facts that the status records with it. */
export interface Standing {
  readonly state: RolloutState;
  readonly position: Position;
  /** The runs of the gates that are due now. */
  readonly gateRuns: readonly GateRun[];
}

/** Whether the operator holds back the spec: it starts no gate, restarts no pod, and does not rebuild the route. */
export function isHeld(state: RolloutState): boolean {
  if (state.kind === 'rollingBack') return state.isSpecRejected;
  return state.kind === 'suspended' || state.kind === 'deleting';
}

export function stepOf(state: RolloutState): Step | undefined {
  return 'step' in state ? state.step : undefined;
}

/** Whether the pods of the new revision start without receiving traffic. */
export function hidesNewPods(state: RolloutState): boolean {
  return stepOf(state)?.isHidden === true;
}

export function rollbackTargetOf(state: RolloutState): Revision | undefined {
  return state.kind === 'rollingBack' ? state.target : undefined;
}

/** Returns the revision that should end up with all pods: the spec's, or the one that a rollback returns to. */
export function targetOf({ state, current }: { readonly state: RolloutState; readonly current: Revision }): Revision {
  return rollbackTargetOf(state) ?? current;
}

/** Returns the earlier revision that becomes current and stable because a rejected spec describes it, without an abort. */
export function undoTargetOf({ state, position }: Standing): Revision | undefined {
  return position.aborted === undefined ? rollbackTargetOf(state) : undefined;
}

export function hasStepsLeft({ steps = 0, stepsDone = 0 }: Position): boolean {
  return stepsDone < steps;
}
