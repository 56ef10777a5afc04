/** Reads the objects to convert from a cluster. */
import {
  apiVersionOf,
  Deployment,
  HorizontalPodAutoscaler,
  KubeApiError,
  type KubeClient,
  PodDisruptionBudget,
  type Resource,
  Service,
} from '@sluice/runtime';
import type { Manifest } from '../manifests/manifest-files.ts';

/** Reads the relevant objects of a namespace. `warn` is called for an optional kind that the user may not list. */
export async function readNamespace(
  client: KubeClient,
  namespace: string,
  warn: (message: string) => void,
): Promise<Manifest[]> {
  const list = async (resource: Resource): Promise<Manifest[]> => {
    const { items } = await client.list(resource, { namespace });
    return items.map((item) => ({ ...item, apiVersion: apiVersionOf(resource), kind: resource.kind }));
  };
  const listIfAllowed = (resource: Resource): Promise<Manifest[]> =>
    list(resource).catch((error: unknown) => {
      if (!(error instanceof KubeApiError && error.status === 403)) throw error;
      warn(`you may not list ${resource.plural}, so the conversion does not account for them`);
      return [];
    });
  const lists = [
    ...[Deployment, Service].map(list),
    ...[HorizontalPodAutoscaler, PodDisruptionBudget].map(listIfAllowed),
  ];
  return (await Promise.all(lists)).flat();
}
