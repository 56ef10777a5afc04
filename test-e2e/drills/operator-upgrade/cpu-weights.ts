// In production, Helm and the control plane do not share a processor with the workloads. Here, too little CPU time for
// the worker nodes stalls Raft heartbeats, and too little for the API server lets the leases of the counters expire.
import { CONTROL_PLANE_CPU_SHARES } from '../../../hack/local/cluster/cluster.ts';
import { run } from '../../../hack/local/cluster/command.ts';
import { CLUSTER_NAME } from '../../../hack/local/cluster/environment.ts';
import { nodeNames } from '../../../hack/local/cluster/kind-config.ts';
import { onEngine } from '../../../hack/local/deploy/containers.ts';

const DEFAULT_CPU_SHARES = 1_024;

/** Gives each worker node half the CPU weight of the control plane, which matches their demand, until `cleanUp` runs. */
export async function weighWorkers(cleanUp: AsyncDisposableStack): Promise<void> {
  const [, ...workers] = nodeNames(CLUSTER_NAME);
  const weigh = (shares: number): Promise<void> => onEngine('update', `--cpu-shares=${shares}`, ...workers);
  await weigh(CONTROL_PLANE_CPU_SHARES / 2);
  cleanUp.defer(() => weigh(DEFAULT_CPU_SHARES));
}

/** Runs a command at the lowest priority. Linux weighs a whole session against the cluster, so it gets one of its own. */
export const runWithSpareCpu: typeof run = (command, args, options) => {
  const script = 'echo 19 > /proc/self/autogroup; exec nice -n 19 "$@"';
  return run('setsid', ['--wait', 'sh', '-c', script, 'sh', command, ...args], options);
};
