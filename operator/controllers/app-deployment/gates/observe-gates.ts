import type { AppDeployment } from '@sluice/api';
import { GATE_OF_LABEL } from '@sluice/contract';
import { controllerOf, Job, Pod, type ReconcileContext } from '@sluice/runtime';
import { lastRejection } from '../../children/rejected-pods.ts';
import { listLive } from '../../framework/live-list.ts';
import { appLabels } from '../names.ts';
import { type ObservedGates, podOfJob } from './gate-pods.ts';
import { phaseOf } from './gate-runs.ts';

export async function observeGates(ctx: ReconcileContext, { metadata, status }: AppDeployment): Promise<ObservedGates> {
  const { namespace = '', name, uid = '' } = metadata;
  const cached = ctx.cache.ownedBy(Job, uid);
  const { gates = [] } = status?.lastRollout ?? {};
  // A running gate fails if its Job is missing, so a stale cache must not be the cause.
  const isMissing = gates.some(
    ({ job, phase }) => phase === 'Running' && !cached.some((one) => one.metadata.name === job),
  );
  const jobs = isMissing
    ? (await listLive(ctx, Job, namespace, appLabels(name))).filter((job) => controllerOf(job)?.uid === uid)
    : cached;
  const gatePods = jobs.length === 0 ? [] : await listLive(ctx, Pod, namespace, { [GATE_OF_LABEL]: name });
  const gateRejections = new Map<string, string>();
  for (const job of jobs.filter((one) => phaseOf(one) === 'Running' && podOfJob(one, gatePods) === undefined)) {
    const rejection = await lastRejection(ctx, job);
    if (rejection !== undefined) gateRejections.set(job.metadata.name, rejection);
  }
  return { jobs, gatePods, gateRejections, gatesReadMs: ctx.nowMs };
}
