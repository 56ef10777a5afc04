// Updating the CRDs keeps Helm and the API server busy. In production, neither shares a processor with the workloads.
// On two cores, their weights would leave each worker node a fourteenth of the machine, and Raft heartbeats would stall.
import { CONTROL_PLANE_CPU_SHARES } from '../../../hack/local/cluster/cluster.ts';
import { run } from '../../../hack/local/cluster/command.ts';
import { CLUSTER_NAME } from '../../../hack/local/cluster/environment.ts';
import { nodeNames } from '../../../hack/local/cluster/kind-config.ts';
import { onEngine } from '../../../hack/local/deploy/containers.ts';

const DEFAULT_CPU_SHARES = 1_024;

/** Gives the worker nodes the CPU weight of the control plane, until `cleanUp` runs. */
export async function weighNodesEqually(cleanUp: AsyncDisposableStack): Promise<void> {
  const [, ...workers] = nodeNames(CLUSTER_NAME);
  const weigh = (shares: number): Promise<void> => onEngine('update', `--cpu-shares=${shares}`, ...workers);
  await weigh(CONTROL_PLANE_CPU_SHARES);
  cleanUp.defer(() => weigh(DEFAULT_CPU_SHARES));
}

/** Runs a command at the lowest priority. Linux weighs a whole session against the cluster, so it gets one of its own. */
export const runWithSpareCpu: typeof run = (command, args, options) => {
  const script = 'echo 19 > /proc/self/autogroup; exec nice -n 19 "$@"';
  return run('setsid', ['--wait', 'sh', '-c', script, 'sh', command, ...args], options);
};
