import type { AppDeployment } from '@sluice/api';
import { SimulatedCluster } from './simulated-cluster.ts';

/** Pods of versions whose name starts with `bad` never become ready. */
export const behavior = (version: string) => ({ broken: version.startsWith('bad'), connections: 1 });
/** Runs all simulated components until the state is unchanged for three rounds. Calls `check` between their steps. */
export function settle(cluster: SimulatedCluster, check: () => void = () => {}): void {
  const stateText = () =>
    JSON.stringify([
      cluster.app.status,
      [...cluster.replicaSets.values()],
      [...cluster.pods.values()],
      [...cluster.gates.jobs.values()],
    ]);
  for (let round = 0, quiet = 0, before = stateText(); quiet < 3; round += 1) {
    if (round === 200) throw new Error(`nothing settles: ${before}`);
    cluster.snapshot();
    cluster.reconcile();
    check();
    cluster.replicaSetController();
    check();
    for (const name of [...cluster.pods.keys()]) cluster.kubelet(name);
    check();
    cluster.gateway();
    cluster.gates.run();
    cluster.tick(1);
    const after = stateText();
    quiet = after === before ? quiet + 1 : 0;
    before = after;
  }
}

/** Returns a simulated cluster in which all pods of the app are ready. */
export function running(spec: Partial<AppDeployment['spec']> = {}): SimulatedCluster {
  const cluster = new SimulatedCluster(behavior, spec);
  settle(cluster);
  cluster.tick(cluster.app.spec.minReadySeconds);
  settle(cluster);
  if (cluster.ready() !== cluster.app.spec.replicas) throw new Error(`${cluster.ready()} pods are ready`);
  return cluster;
}

export const condition = (cluster: SimulatedCluster, type: string) =>
  cluster.app.status?.conditions?.find((one) => one.type === type);
