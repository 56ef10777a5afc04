import { setTimeout as sleep } from 'node:timers/promises';
import { type KubeClient, Pod } from '@sluice/runtime';
import { DEMO_NAMESPACE } from './endpoints.ts';

const POLL_MS = 5_000;
/** A pod may have to wait for a terminating one. */
const PATIENCE_MS = 30_000;

/** Returns why the demo cannot continue, if one of `pods` has long found no node with enough resources. */
export function capacityProblem(pods: readonly Pod[], nowMs: number): string | undefined {
  const scheduling = pods.flatMap(
    ({ status }) => status?.conditions?.find(({ type }) => type === 'PodScheduled') ?? [],
  );
  const stuck = scheduling.find(
    ({ message = '', lastTransitionTime }) =>
      message.includes('Insufficient') && nowMs - Date.parse(String(lastTransitionTime)) > PATIENCE_MS,
  );
  if (stuck === undefined) return undefined;
  return `The cluster has no room for the demo: ${stuck.message}\nDelete your other workloads from the cluster, or give Docker more CPUs and memory.`;
}

/** Rejects when the demo's pods do not fit the cluster, and never resolves. */
export async function watchCapacity(client: KubeClient): Promise<never> {
  for (;;) {
    await sleep(POLL_MS, undefined, { ref: false });
    const pending = { namespace: DEMO_NAMESPACE, fieldSelector: 'status.phase=Pending' };
    const { items } = await client.list(Pod, pending).catch(() => ({ items: [] }));
    const problem = capacityProblem(items, Date.now());
    if (problem !== undefined) throw new Error(problem);
  }
}
