import { Deployment, type KubeClient, Lease, Pod } from '@sluice/runtime';
import { ignoreForbidden, isForbidden } from './optional-reads.ts';
import { NAME_LABEL } from './pods.ts';

/** The argument that selects the operator instead of a resource. */
export const OPERATOR_ARGUMENT = 'operator';
const OPERATOR_NAME = 'sluice-operator';
const DEFAULT_NAMESPACE = 'sluice-system';
const labelSelector = `${NAME_LABEL}=${OPERATOR_NAME}`;

/** One installation of the operator. A cluster can have several that watch different namespaces. */
export interface Installation {
  readonly deployment: Deployment;
  readonly pods: readonly Pod[];
  /** The leader election Lease, if it exists and the user may read it. */
  readonly lease: Lease | undefined;
}

/**
 * Finds the installations of the operator, and rejects if there is none. Without cluster-wide permissions, it searches
 * only `namespace` and the default namespace of the operator.
 */
export async function findOperators(client: KubeClient, namespace: string): Promise<Installation[]> {
  const list = async (within: string): Promise<Deployment[]> => {
    return (await client.list(Deployment, { namespace: within, labelSelector })).items;
  };
  const deployments = await list('').catch(async (error: unknown) => {
    if (!isForbidden(error)) throw error;
    const own = (await list(namespace).catch(ignoreForbidden)) ?? [];
    return own.length > 0 ? own : list(DEFAULT_NAMESPACE);
  });
  if (deployments.length === 0) throw new Error(`found no Deployment with the label ${labelSelector}`);
  return Promise.all(deployments.map((deployment) => readInstallation(client, deployment)));
}

async function readInstallation(client: KubeClient, deployment: Deployment): Promise<Installation> {
  const { namespace = '' } = deployment.metadata;
  const [pods, lease] = await Promise.all([
    client.list(Pod, { namespace, labelSelector }).catch(ignoreForbidden),
    client.get(Lease, { namespace, name: OPERATOR_NAME }).catch(ignoreForbidden),
  ]);
  return { deployment, pods: pods?.items ?? [], lease };
}

export function operatorImage({ deployment }: Installation): string {
  return deployment.spec?.template.spec?.containers[0]?.image ?? '';
}
