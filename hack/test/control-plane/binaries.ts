import { join } from 'node:path';
import { ensureBinaries } from '../../local/cluster/from-source/binaries.ts';

export type ControlPlaneBinaries = Readonly<Record<'etcd' | 'apiServer' | 'controllerManager' | 'kubectl', string>>;

/** Returns the paths of the control plane binaries. Missing ones are first downloaded or compiled, which takes minutes. */
export async function controlPlaneBinaries(): Promise<ControlPlaneBinaries> {
  const folder = await ensureBinaries(['etcd', 'kubernetes']);
  return {
    etcd: join(folder, 'etcd'),
    apiServer: join(folder, 'kube-apiserver'),
    controllerManager: join(folder, 'kube-controller-manager'),
    kubectl: join(folder, 'kubectl'),
  };
}
