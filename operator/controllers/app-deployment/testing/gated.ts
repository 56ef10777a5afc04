import type { AppDeployment, Gate } from '@sluice/api';
import type { Pod } from '@sluice/runtime';
import { behavior, settle } from './settled.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

type Spec = AppDeployment['spec'];

export const gate = (name: string, before: Gate['before']): Gate => ({
  name,
  before,
  timeoutSeconds: 60,
  job: { args: [name] },
});
export const migrateAndSmoke: Gate[] = [gate('migrate', 'Pods'), gate('smoke', 'Traffic')];

/** The spec fields of an app that tracks the ConfigMap `settings`. */
export const configured: Partial<Spec> = {
  configMaps: [{ name: 'settings' }],
  template: { spec: { containers: [{ name: 'app', envFrom: [{ configMapRef: { name: 'settings' } }] }] } },
};

/** Returns a settled cluster in which the gate `x` fails for version `no-x`, and hangs for version `slow-x`. */
export function gatedCluster(spec: Partial<Spec>): SimulatedCluster {
  const cluster = new SimulatedCluster(behavior, { image: 'shop:v1', ...spec });
  cluster.gates.resultOf = (name, version) =>
    version === `no-${name}` ? 'fail' : version === `slow-${name}` ? 'hang' : 'pass';
  cluster.configure('settings', { COLOR: 'red' });
  settle(cluster);
  return cluster;
}

/** Returns the value of COLOR that a pod of a `configured` app starts with. */
export function colorOf({ snapshots }: SimulatedCluster, { spec }: Pod): string | undefined {
  return snapshots.get(spec?.containers[0]?.envFrom?.[0]?.configMapRef?.name ?? '')?.data?.COLOR;
}
