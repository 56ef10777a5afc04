import type { AppDeployment } from '@sluice/api';
import { controllerOf, Job, Pod, type ReconcileContext } from '@sluice/runtime';
import { listLive } from '../../framework/live-list.ts';
import { appLabels, GATE_OF_LABEL } from '../names.ts';
import { type ObservedGates, phaseOf } from './gate-runs.ts';

export async function observeGates(ctx: ReconcileContext, { metadata, status }: AppDeployment): Promise<ObservedGates> {
  const { namespace = '', name, uid = '' } = metadata;
  const cached = ctx.cache.ownedBy(Job, uid);
  const { gates = [], completionTime, aborted } = status?.lastRollout ?? {};
  // A running gate fails if its Job is missing, so a stale cache must not be the cause.
  const isMissing = gates.some(
    ({ job, phase }) => phase === 'Running' && !cached.some((one) => one.metadata.name === job),
  );
  const jobs = isMissing
    ? (await listLive(ctx, Job, namespace, appLabels(name))).filter((job) => controllerOf(job)?.uid === uid)
    : cached;
  const needsPods =
    completionTime === undefined && aborted === undefined && jobs.some((job) => phaseOf(job) !== 'Passed');
  return { jobs, gatePods: needsPods ? await listLive(ctx, Pod, namespace, { [GATE_OF_LABEL]: name }) : [] };
}
