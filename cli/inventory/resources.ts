/** Finds the Sluice resources that a command line selects. */
import { kindNames, namespacedKinds, type ObjectOf } from '@sluice/api';
import { ConfigMap, type KubeClient, type KubeObject, Pod, type Resource } from '@sluice/runtime';
import { UsageError } from '../plugin/errors.ts';
import { formatReference, getNamed, parseReference, requireKind } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { hasStatus } from './optional-reads.ts';
import { ownerOf } from './pods.ts';

type Kinds = typeof namespacedKinds;
export type SluiceResource = { [K in keyof Kinds]: ObjectOf<Kinds[K]> & { readonly kind: K } }[keyof Kinds];

export type Secret = KubeObject & { readonly type?: string; readonly data?: Readonly<Record<string, string>> };
export const Secret: Resource<Secret> = { ...ConfigMap, kind: 'Secret', plural: 'secrets' };

export function referenceTo({ kind, metadata }: KubeObject): string {
  return formatReference(kind, metadata.name);
}

/** Lists resources, sorted by namespace and reference. The namespace '' selects all namespaces. */
export async function listResources(
  client: KubeClient,
  namespace: string,
  wanted: readonly string[] = kindNames,
): Promise<SluiceResource[]> {
  const lists = wanted.map(async (kind) => {
    try {
      return (await client.list(requireKind(kind).resource, { namespace })).items as SluiceResource[];
    } catch (error) {
      if (!hasStatus(error, 404)) throw error;
      throw new Error(`the ${kind} CRD is not installed in this cluster. Check --context, or install Sluice`);
    }
  });
  const sortKey = (one: KubeObject): string => `${one.metadata.namespace} ${referenceTo(one)}`;
  return (await Promise.all(lists)).flat().sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1));
}

/** Returns the name in an argument such as `pod/spot-0`, or undefined for any other argument. */
export function podNameIn(argument: string): string | undefined {
  return /^(?:po|pods?)\/(.*)$/i.exec(argument)?.[1];
}

/** Reads the resource that `kind/name`, `pod/name` or an unambiguous `name` refers to. */
export async function findResource(
  session: Pick<Session, 'client' | 'namespace'>,
  argument: string,
): Promise<SluiceResource> {
  const { client, namespace } = session;
  const pod = podNameIn(argument);
  const reference = pod === undefined ? parseReference(argument) : ownerOf(await getNamed(session, Pod, pod));
  if (reference === undefined) throw new Error(`pod ${pod} does not belong to a Sluice resource`);
  const { kind, name } = reference;
  if (kind !== undefined) return (await getNamed(session, requireKind(kind).resource, name)) as SluiceResource;
  // The user may be allowed to read only some kinds, so a failure matters only if nothing is found.
  const reads = Object.values(namespacedKinds).map(({ resource }) =>
    client.get<KubeObject>(resource, { namespace, name }),
  );
  const found = (await Promise.allSettled(reads)).flatMap((one) => (one.status === 'fulfilled' && one.value) || []);
  if (found.length > 1) throw new UsageError(`${name} is ambiguous. Specify ${found.map(referenceTo).join(' or ')}`);
  if (found[0] !== undefined) return found[0] as SluiceResource;
  await Promise.all(reads);
  throw new Error(
    `no Sluice resource named ${name} in namespace ${namespace}. To list them, run "kubectl sluice fleet -A"`,
  );
}
