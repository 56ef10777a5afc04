import { selectsLabels } from '../kube/label-selector.ts';
import type { KubeObject, ObjectKey, Resource } from '../kube/object.ts';
import { resourceName } from '../watch/reflector.ts';
import type { CacheReader, Informer } from './informer.ts';
import type { Store } from './store.ts';

/** A store, with a description of the objects that it holds. */
export interface Cached extends Pick<Informer, 'selects'> {
  readonly resource: Resource;
  readonly metadataOnly: boolean;
  /** Identifies the labels and namespaces that the store selects, to tell stores of the same resource apart. */
  readonly selection: string;
  readonly store: Store<KubeObject>;
  isServed(): boolean;
}

/** Creates a reader over these stores. Throws if two of them hold different selections of the same resource. */
export function createReader(stores: readonly Cached[]): CacheReader {
  const chosen = new Map<string, Cached>();
  for (const one of stores) {
    const name = resourceName(one.resource);
    const other = chosen.get(name);
    if (other !== undefined && other.selection !== one.selection) {
      throw new Error(
        `${name} would be read from two caches, "${other.selection}" and "${one.selection}": use the same labels and namespaces for every watch of this resource in a controller`,
      );
    }
    // Prefer a store of full objects to a metadata-only store.
    if (other === undefined || other.metadataOnly) chosen.set(name, one);
  }
  const find = (resource: Resource): Cached => {
    const found = chosen.get(resourceName(resource));
    if (found !== undefined) return found;
    throw new Error(`${resource.kind} is not in the cache: declare it with owns() or watches() to read it`);
  };
  const open = <T extends KubeObject>(resource: Resource<T>): Store<T> => {
    return find(resource).store as unknown as Store<T>;
  };
  return {
    isServed: (resource) => find(resource).isServed(),
    // Only an empty selector matches an object without labels.
    isUnfiltered: (resource, key) => chosen.get(resourceName(resource))?.selects(key, {}) === true,
    get: <T extends KubeObject>(resource: Resource<T>, key: ObjectKey) => open(resource).get(key),
    list: (resource, namespace, labels) => withLabels(open(resource).inNamespace(namespace), labels),
    ownedBy: (resource, ownerUid) => open(resource).ownedBy(ownerUid),
    byIndex: (resource, index, value) => open(resource).byIndex(index, value),
  };
}

function withLabels<T extends KubeObject>(
  objects: readonly T[],
  labels: Readonly<Record<string, string>> = {},
): readonly T[] {
  if (Object.keys(labels).length === 0) return objects;
  return objects.filter(({ metadata }) => selectsLabels(labels, metadata.labels));
}
