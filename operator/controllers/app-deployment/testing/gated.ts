import type { AppDeployment, Gate } from '@sluice/api';
import type { Pod } from '@sluice/runtime';
import { behavior, settle } from './settled.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import type { GateResult } from './simulated-jobs.ts';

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

const resultsByPrefix: Readonly<Record<string, GateResult>> = { no: 'fail', slow: 'hang', typo: 'noImage' };

/** Returns a settled cluster in which the gate `x` fails for version `no-x`, hangs for `slow-x`, and never starts for `typo-x`. */
export function gatedCluster(spec: Partial<Spec>): SimulatedCluster {
  const cluster = new SimulatedCluster(behavior, { image: 'shop:v1', ...spec });
  cluster.gates.resultOf = (name, version) => {
    const [prefix = '', gateName] = version.split('-');
    return (gateName === name && resultsByPrefix[prefix]) || 'pass';
  };
  cluster.configure('settings', { COLOR: 'red' });
  settle(cluster);
  return cluster;
}

/** Returns the value of COLOR that a pod of a `configured` app starts with. */
export function colorOf({ snapshots }: SimulatedCluster, { spec }: Pod): string | undefined {
  return snapshots.get(spec?.containers[0]?.envFrom?.[0]?.configMapRef?.name ?? '')?.data?.COLOR;
}
