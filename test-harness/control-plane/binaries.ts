import { join } from 'node:path';
import { ensureBinaries } from '../../hack/local/cluster/from-source/binaries.ts';
import { kubernetesBin, kubernetesRelease } from '../../hack/local/cluster/kubernetes-release.ts';
import { layout } from '../../hack/local/cluster/layout.ts';

/** The minor version of Kubernetes that `startControlPlane` runs. */
export const kubernetesMinor: number = kubernetesRelease(process.env).minor;

export type ControlPlaneBinaries = Readonly<Record<'etcd' | 'apiServer' | 'controllerManager' | 'kubectl', string>>;

/** Returns the paths of the control plane binaries. Missing ones are first downloaded or compiled, which takes minutes. */
export async function controlPlaneBinaries(): Promise<ControlPlaneBinaries> {
  const folder = await ensureBinaries(['etcd', 'kubernetes']);
  const kubernetes = kubernetesBin(layout(), kubernetesRelease(process.env));
  return {
    etcd: join(folder, 'etcd'),
    apiServer: join(kubernetes, 'kube-apiserver'),
    controllerManager: join(kubernetes, 'kube-controller-manager'),
    kubectl: join(kubernetes, 'kubectl'),
  };
}
