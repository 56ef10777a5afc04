/** Keeps aborts and rollbacks in effect when the configuration changes, the spec is rejected or the status is lost. */
import type { AppDeployment } from '@sluice/api';
import { parseJson, rolloutActions } from '@sluice/contract';
import { noConnections } from '@sluice/drain';
import { isRecord, type ReplicaSet } from '@sluice/runtime';
import { ABORTED_ANNOTATION } from '../names.ts';
import type { Observed } from '../observe.ts';
import { isInRollbackWindow } from '../revisions/history.ts';
import { revisionFor } from '../revisions/revision-hash.ts';
import { type Revision, revisionsOf } from '../revisions/revisions.ts';
import { pendingAction, requestOf } from './actions.ts';
import type { Abort } from './state.ts';

/**
 * Whether the abort of the last rollout also applies to `hash`, the revision of the spec. That is the case for the same
 * revision, and for the same code with another configuration unless the stable revision runs that code too.
 */
export function staysAborted(app: AppDeployment, hash: string, revisions: readonly Revision[]): boolean {
  const { lastRollout, currentRevision = '', stableRevision } = app.status ?? {};
  if (lastRollout?.aborted === undefined) return false;
  // A retry names the revision that the user saw, which a configuration change may have replaced since.
  if ([hash, currentRevision].some((one) => pendingAction(app, one) === rolloutActions.retry)) return false;
  if (currentRevision === hash) return true;
  const sameCode = revisions.filter(({ hasSpecCode }) => hasSpecCode).map(({ revision }) => revision);
  const isUndo = pendingAction(app, hash) === rolloutActions.promoteAll;
  return !isUndo && sameCode.includes(currentRevision) && !sameCode.includes(stableRevision ?? '');
}

/**
 * Returns the earlier revision to return to although the spec is rejected. This only scales existing ReplicaSets, so it
 * uses nothing from that spec. A return that would have to pass through steps waits until the spec is accepted.
 */
export function rollbackDespite(
  { app, config }: Observed,
  hash: string,
  revisions: readonly Revision[],
): Revision | undefined {
  const { completedRevisions = [], currentRevision, stableRevision, lastRollout } = app.status ?? {};
  if (app.spec.paused) return undefined;
  const completed = completedRevisions.flatMap((one) =>
    revisions.filter(({ revision, replicaSet }) => revision === one && replicaSet !== undefined),
  );
  // Without its ConfigMap, the spec describes no revision, and only its code shows where the user wants to return.
  const isOtherCode = revisions.some(({ revision, hasSpecCode }) => revision === currentRevision && !hasSpecCode);
  const lacksConfigMap = config.sources.length < (app.spec.configMaps?.length ?? 0);
  const isByCode = lacksConfigMap && isOtherCode;
  const wanted = completed.find(({ revision, hasSpecCode }) => (isByCode ? hasSpecCode : revision === hash));
  if (wanted !== undefined && wanted.revision !== currentRevision && skipsSteps(app, wanted.revision)) return wanted;
  const isUnderWay = currentRevision === stableRevision && lastRollout?.completionTime === undefined;
  return isUnderWay ? completed.find(({ revision }) => revision === stableRevision) : undefined;
}

function skipsSteps(app: AppDeployment, revision: string): boolean {
  return (
    app.spec.strategy.type === 'Rolling' ||
    revision === app.status?.stableRevision ||
    isInRollbackWindow(app, revision) ||
    pendingAction(app, revision) === rolloutActions.promoteAll
  );
}

/** Returns the value of `ABORTED_ANNOTATION` for a revision whose abort returns to the revision `stable`. */
export function abortRecord({ time, reason, message }: Abort, stable: string): string {
  return JSON.stringify({ stable, time, reason, message });
}

/**
 * Restores an abort from its ReplicaSet's annotation if the status was lost, as it is when a backup tool restores the
 * app. The record counts only while the stable revision alone has replicas, because it outlasts later rollouts.
 */
export function withRecoveredAbort(observed: Observed, nowMs: number): Observed {
  const { app, digests, replicaSets } = observed;
  if (app.status?.lastRollout !== undefined) return observed;
  const { current, others } = revisionsOf(observed, revisionFor(digests, replicaSets), nowMs);
  const [stable, ...more] = [current, ...others].filter(({ requested }) => requested > 0);
  if (stable === undefined || more.length > 0) return observed;
  for (const { revision, version, replicaSet, hasSpecCode } of [current, ...others]) {
    const { stable: target, aborted } = recordedAbort(replicaSet) ?? {};
    if (aborted === undefined || target !== stable.revision || !hasSpecCode) continue;
    const handledRequest = requestOf(app);
    const status = {
      ...app.status,
      currentRevision: revision,
      stableRevision: stable.revision,
      // An earlier retry is still in the annotation, and must not be handled again.
      ...(handledRequest !== undefined && { handledRequest }),
      lastRollout: { to: version, startTime: aborted.time, aborted, connections: noConnections },
    };
    return { ...observed, app: { ...app, status } };
  }
  return observed;
}

/** How long after an abort the next rollout waits for the stable revision's pods, which may never become ready. */
const RESTORING_MS = 120_000;

/**
 * Returns the time until which the stable revision keeps all its pods because an aborted one still has some, in
 * milliseconds since the epoch. The next rollout would otherwise remove the pods that are about to replace those.
 */
export function restoringUntilMs(
  others: readonly Revision[],
  stable: Revision | undefined,
  nowMs: number,
): number | undefined {
  if (stable === undefined || stable.podProblem !== undefined) return undefined;
  const aborts = others.flatMap((one) =>
    one !== stable && one.requested > 0 ? (recordedAbort(one.replicaSet) ?? []) : [],
  );
  return aborts.map(({ aborted }) => Date.parse(aborted.time) + RESTORING_MS).find((untilMs) => untilMs > nowMs);
}

/** Parses `ABORTED_ANNOTATION`. Returns undefined if it is missing or malformed. */
export function recordedAbort(
  replicaSet: ReplicaSet | undefined,
): { readonly stable: unknown; readonly aborted: Abort } | undefined {
  const record = parseJson(replicaSet?.metadata.annotations?.[ABORTED_ANNOTATION]);
  if (!isRecord(record)) return undefined;
  const { stable, time, reason, message } = record;
  const isValid = typeof time === 'string' && typeof reason === 'string' && typeof message === 'string';
  return isValid ? { stable, aborted: { time, reason, message } } : undefined;
}
