import { type AppDeployment, isWaiting, type Rollout, selectedVersionOf } from '@sluice/api';
import { notDrainedText, severedCount, severedText } from '@sluice/drain';
import { splitAtHeldDrain } from '../inventory/drain-clients.ts';

/** The state of a rollout according to the AppDeployment's status. */
export interface RolloutState {
  readonly kind: 'running' | 'succeeded' | 'failed';
  readonly line: string;
}

/**
 * Returns the state of the rollout of `app`'s current spec. `before` is the `lastRollout` from before the spec was
 * applied. If it was complete then and is still the last one, the spec did not require a rollout.
 */
export function rolloutState(app: AppDeployment, before: Rollout | undefined, nowMs: number): RolloutState {
  const { status, metadata } = app;
  if (status === undefined || (status.observedGeneration ?? 0) < (metadata.generation ?? 0)) {
    return { kind: 'running', line: 'waiting for the operator' };
  }
  const condition = (type: string) => status.conditions?.find((one) => one.type === type);
  const [accepted, progressing] = [condition('Accepted'), condition('Progressing')];
  if (accepted?.status === 'False') return { kind: 'failed', line: `spec not accepted: ${accepted.message}` };
  if (progressing?.reason === 'ProgressDeadlineExceeded') return { kind: 'failed', line: progressing.message };
  if (progressing?.reason === 'RolloutAborted') return { kind: 'failed', line: progressing.message };
  if (progressing?.reason === 'StepInProgress' || progressing?.reason === 'GateRunning')
    return { kind: 'running', line: progressing.message };
  if (progressing?.reason === 'Paused') return { kind: 'failed', line: 'the rollout is paused (spec.paused is true)' };
  if (progressing?.reason === 'RolloutComplete') return completedState(app, before);
  return { kind: 'running', line: runningLine(app, nowMs) };
}

/**
 * Returns why pods do not start, as the operator reports it: they cannot be created or scheduled, an image cannot be
 * pulled, or a container crashes. Undefined if no such problem is known.
 */
export function podProblem({ metadata, status }: AppDeployment): string | undefined {
  if ((status?.observedGeneration ?? 0) < (metadata.generation ?? 0)) return undefined;
  const { reason } = status?.conditions?.find(({ type }) => type === 'Progressing') ?? {};
  const message = splitAtHeldDrain(status).before;
  if (reason === 'ReplicaFailure') return message;
  // The first sentence counts the ready pods, and the problem follows it.
  return reason === 'RollingOut' || reason === 'WaitingForPods' ? /\. (.+)/s.exec(message)?.[1] : undefined;
}

const DEADLINE_ADVICE =
  '. Raise spec.drain.deadlineSeconds, or close long-lived connections in the application with drain mode Request or Hook';

function completedState({ spec, status }: AppDeployment, before: Rollout | undefined): RolloutState {
  const rollout = status?.lastRollout;
  const pods = `${status?.readyReplicas ?? 0} of ${spec.replicas} pods at ${selectedVersionOf({ spec, status })}`;
  if (isWaiting({ spec, status })) {
    return { kind: 'succeeded', line: `${pods}; version ${spec.version} is held (spec.upgrade: ${spec.upgrade})` };
  }
  const isEarlier = before?.completionTime !== undefined && before.startTime === rollout?.startTime;
  if (rollout === undefined || isEarlier) return { kind: 'succeeded', line: `${pods}, unchanged` };
  const { drained, closedByApp, severedByDeadline, unknown, podsWithoutReport, notDrained } = rollout.connections;
  const severed = severedCount(rollout.connections);
  const counts = `${pods} after ${rollout.durationSeconds} s; connections: ${drained} drained, ${closedByApp} closed by the app, ${severed} severed`;
  if (severed > 0)
    return {
      kind: 'failed',
      line: `${counts} (${severedText(rollout.connections)})${severedByDeadline > 0 ? DEADLINE_ADVICE : ''}`,
    };
  if (unknown > 0 || podsWithoutReport > 0) {
    return {
      kind: 'failed',
      line: `${counts}, ${unknown} unknown; ${podsWithoutReport} pods terminated without a drain report`,
    };
  }
  return { kind: 'succeeded', line: counts + notDrainedText(notDrained) };
}

function runningLine({ spec, status }: AppDeployment, nowMs: number): string {
  const revisions = status?.revisions ?? [];
  const old = revisions.filter(({ hash }) => hash !== status?.currentRevision);
  const current = revisions.find(({ hash }) => hash === status?.currentRevision);
  const draining = revisions
    .flatMap((revision) => revision.draining ?? [])
    .filter((pod) => pod.deadlineTime !== undefined);
  const parts = [
    `new ${current?.readyReplicas ?? 0}/${spec.replicas} at ${selectedVersionOf({ spec, status })}`,
    `old ${old.reduce((sum, { replicas }) => sum + replicas, 0)}`,
  ];
  if (draining.length > 0) {
    const idle = draining.reduce((sum, { idleConnections = 0 }) => sum + idleConnections, 0);
    const first = Math.min(...draining.map(({ deadlineTime = '' }) => Date.parse(deadlineTime)));
    parts.push(`draining ${draining.length}`);
    parts.push(`${status?.openConnections ?? 0} open${idle === 0 ? '' : ` (${idle} idle)`}`);
    parts.push(`deadline in ${Math.max(0, Math.round((first - nowMs) / 1000))} s`);
  }
  const stopping = revisions.flatMap((one) => one.draining ?? []).filter((pod) => pod.shutdownTime !== undefined);
  if (stopping.length > 0) parts.push(`${stopping.length} drained, not yet exited on SIGTERM`);
  return parts.join(' · ');
}
