/** Reads the objects to convert from a cluster. */
import { Deployment, HorizontalPodAutoscaler, PodDisruptionBudget, type Resource, Service } from '@sluice/runtime';
import { isForbidden } from '../inventory/optional-reads.ts';
import type { Manifest } from '../manifests/manifest-files.ts';
import type { Session } from '../plugin/session.ts';

type Source = Pick<Session, 'client' | 'namespace' | 'warn'>;

/** Reads the relevant objects of the session's namespace. It warns about an optional kind that the user may not list. */
export async function readNamespace(session: Source): Promise<Manifest[]> {
  const lists = [
    ...[Deployment, Service].map((resource) => list(session, resource)),
    ...[HorizontalPodAutoscaler, PodDisruptionBudget].map((resource) => listIfAllowed(session, resource)),
  ];
  return (await Promise.all(lists)).flat();
}

async function list({ client, namespace }: Source, resource: Resource): Promise<Manifest[]> {
  const { items } = await client.list(resource, { namespace });
  return items.map((item) => ({ ...item }));
}

export function listIfAllowed(session: Source, resource: Resource): Promise<Manifest[]> {
  return list(session, resource).catch((error: unknown) => {
    if (!isForbidden(error)) throw error;
    session.warn(`you may not list ${resource.plural}, so the conversion does not account for them`);
    return [];
  });
}
