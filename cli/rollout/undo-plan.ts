import { type AppDeployment, isWaiting } from '@sluice/api';
import { ROLLOUT_ACTION_ANNOTATION, rolloutActions } from '@sluice/contract';
import { canonicalJson, type ReplicaSet } from '@sluice/runtime';
import { DeployError } from '../errors.ts';
import { type CommandPlan, rejectionMessage, rejectionOf, requestText } from './command-plan.ts';
import { changedFields, conflictWarnings, hashOf, recordedSpec, snapshotsOf } from './revisions.ts';

/**
 * Plans a rollback to `revision`, or by default to the latest other revision whose rollout completed. The rollback
 * skips the rollout steps only if its target has completed a rollout before. A paused app is resumed in the same write:
 * resuming it first would continue the rollout that the user wants to undo. `replicaSets` are the app's ReplicaSets.
 */
export function planUndo(
  app: AppDeployment,
  replicaSets: readonly ReplicaSet[],
  revision: string | undefined,
  nowMs: number,
): CommandPlan {
  const { completedRevisions: completed = [], lastRollout } = app.status ?? {};
  const target = selectTarget(app, replicaSets, revision === undefined ? completed : [revision], revision);
  const hash = hashOf(target);
  const recorded = recordedSpec(target);
  if (recorded === undefined) {
    throw new DeployError(`revision ${hash} has no recorded spec. Apply the manifest of that version instead`);
  }
  const { version, image, ports, template } = recorded;
  const { template: _, configMaps: _tracked, ...rest } = app.spec;
  const snapshots = snapshotsOf(target);
  const configMaps = Object.keys(snapshots).map((name) => ({ name }));
  // The app is paused until its ConfigMaps are restored. Otherwise the operator could release a mixture of two revisions.
  const paused = configMaps.length > 0;
  const spec = {
    ...rest,
    version,
    image,
    ports,
    ...(template !== undefined && { template }),
    ...(paused && { configMaps }),
    paused,
  };
  const hasSteps = spec.strategy.type !== 'Rolling' || spec.gates?.some(({ before }) => before === 'Traffic') === true;
  const skipsSteps = hasSteps && completed.includes(hash);
  // Without a request, a target that has the code of an aborted rollout would stay aborted.
  const isRetry = lastRollout?.aborted !== undefined && lastRollout.to === version;
  const isHeld = isWaiting({ ...app, spec });
  const withoutSkip = isRetry ? rolloutActions.retry : rolloutActions.admit;
  const action = skipsSteps ? rolloutActions.promoteAll : withoutSkip;
  const words = `revision=${hash}${isHeld ? ` version=${version}` : ''}`;
  const request = skipsSteps || isRetry || isHeld ? requestText(action, nowMs, words) : undefined;
  const requested = request === undefined ? {} : { [ROLLOUT_ACTION_ANNOTATION]: request };
  const annotations = { ...app.metadata.annotations, ...(!paused && requested) };
  const gated = `revision ${hash} has no completed rollout on record, so it passes through the rollout steps`;
  return {
    write: { replace: { ...app, metadata: { ...app.metadata, annotations }, spec } },
    ...(paused && { restore: { snapshots, patch: { metadata: { annotations: requested }, spec: { paused: false } } } }),
    ...(request !== undefined && { request }),
    message: `${app.spec.paused ? 'resumed and ' : ''}rolling back to version ${version}${paused ? ` and its content of ConfigMap ${Object.keys(snapshots).join(', ')}` : ''}`,
    warnings: [...(hasSteps && !skipsSteps ? [gated] : []), ...conflictWarnings(app, spec, 'rollback')],
    // The operator returns to a completed revision even if it rejects another part of the spec.
    failureIn: (after) => (after.status?.currentRevision === hash ? undefined : rejectionMessage(after)),
  };
}

function selectTarget(
  app: AppDeployment,
  replicaSets: readonly ReplicaSet[],
  candidates: readonly string[],
  requested: string | undefined,
): ReplicaSet {
  const existing = candidates.flatMap((hash) => replicaSets.filter((one) => hashOf(one) === hash));
  const target = existing.find((one) => !isDescribedBySpec(app, one, replicaSets));
  if (target !== undefined) return target;
  const known = replicaSets.map((one) => `${hashOf(one)} (version ${recordedSpec(one)?.version ?? 'unknown'})`);
  const choices = `Revisions for --to-revision: ${known.join(', ') || 'none'}`;
  const { name } = app.metadata;
  if (requested === undefined) {
    throw new DeployError(`${name} has no earlier revision with a completed rollout on record. ${choices}`);
  }
  if (existing.length === 0) throw new DeployError(`revision ${requested} not found. ${choices}`);
  throw new DeployError(`the spec of ${name} already describes revision ${requested}`);
}

function isDescribedBySpec(app: AppDeployment, replicaSet: ReplicaSet, all: readonly ReplicaSet[]): boolean {
  const recorded = recordedSpec(replicaSet);
  // While the spec is paused or rejected, `currentRevision` belongs to an earlier spec.
  const isInEffect = !app.spec.paused && rejectionOf(app) === undefined;
  if (isInEffect || recorded === undefined) return hashOf(replicaSet) === app.status?.currentRevision;
  const current = all.find((one) => hashOf(one) === app.status?.currentRevision);
  const hasSameConfig = canonicalJson(snapshotsOf(replicaSet)) === canonicalJson(snapshotsOf(current));
  return hasSameConfig && changedFields(app.spec, recorded).length === 0;
}
