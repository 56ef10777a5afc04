import type { AppDeploymentStatus } from '@sluice/api';
import { APP_LABEL } from '@sluice/contract';
import { setConditions } from '@sluice/runtime';
import { accepted } from '../../framework/acceptance.ts';
import type { Observed } from '../observe.ts';
import { revisionFor, revisionOfSet } from './revision-hash.ts';

/**
 * Returns the status of an app that needs a ReplicaSet whose immutable selector lacks `APP_LABEL`, or undefined for any
 * other app. The operator may not see such pods, and a Service that it wrote would take their traffic away.
 */
export function unsupportedRevisionStatus(
  { app, digests, replicaSets }: Observed,
  nowMs: number,
): AppDeploymentStatus | undefined {
  const needed = [revisionFor(digests, replicaSets), app.status?.stableRevision];
  const unsupported = replicaSets
    .filter(({ spec }) => spec?.selector.matchLabels?.[APP_LABEL] === undefined)
    .find((one) => one.spec?.replicas !== 0 || needed.includes(revisionOfSet(one)));
  if (unsupported === undefined) return undefined;
  const message = `ReplicaSet ${unsupported.metadata.name} does not select its pods by the label ${APP_LABEL}, so the operator leaves the application unchanged. If it has no pods, delete it. Otherwise, run "kubectl sluice rollout restart" with release 1.0.0 of the operator, and then upgrade again.`;
  const { generation = 0 } = app.metadata;
  const condition = accepted({ reason: 'UnsupportedRevision', message });
  const conditions = setConditions(app.status?.conditions, [condition], generation, nowMs);
  return { ...app.status, observedGeneration: generation, conditions };
}
