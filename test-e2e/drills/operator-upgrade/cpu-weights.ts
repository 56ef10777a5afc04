// On kind, Helm, the control plane and the workloads share the same CPUs. If the worker nodes get too little CPU time,
// Raft heartbeats are delayed. If the API server gets too little, the counters cannot renew their leases.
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

/**
 * Runs a command at the lowest CPU priority. Linux schedules the processes of a session as one group (an autogroup), so
 * the command runs in a new session whose priority is lowered too.
 */
export const runWithSpareCpu: typeof run = (command, args, options) => {
  const script = 'echo 19 > /proc/self/autogroup; exec nice -n 19 "$@"';
  return run('setsid', ['--wait', 'sh', '-c', script, 'sh', command, ...args], options);
};
