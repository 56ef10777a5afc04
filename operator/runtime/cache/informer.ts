import type { LabelSelector } from '../kube/label-selector.ts';
import type { KubeObject, ObjectKey, Resource } from '../kube/object.ts';
import type { IndexFunction } from './index-by.ts';

/**
 * One change to the cache. `initial` marks objects from the initial list. The objects belong to the cache and must not
 * be modified, although they are frozen only when first read from it.
 */
export type Change<T> =
  { type: 'added' | 'updated'; object: T; previous?: T; initial: boolean } | { type: 'deleted'; object: T };

/** Caches the selected objects of one resource and keeps them current with one watch per namespace. */
export interface Informer<T extends KubeObject = KubeObject> {
  readonly resource: Resource<T>;
  readonly metadataOnly: boolean;
  /** Reports whether the informer selects objects in this namespace that have these labels. */
  selects(key: Pick<ObjectKey, 'namespace'>, labels: KubeObject['metadata']['labels']): boolean;
  /** Registers a handler that is called for each change, in order, after the store has been updated. */
  subscribe(handler: (change: Change<T>) => void): void;
  /** Registers a handler that is called whenever the API server starts or stops serving an optional resource. */
  onServed(handler: () => void): void;
  get(key: ObjectKey): T | undefined;
  /**
   * Declares an index on the values that `valuesOf` returns. Objects for which it returns no values are not indexed.
   * `valuesOf` must depend only on the object. Indexes must be declared before the informer starts.
   */
  index(name: string, valuesOf: IndexFunction<T>): void;
  /** Returns the objects indexed under `value`, sorted by key. Throws if the index was not declared. */
  byIndex(name: string, value: string): readonly T[];
  /** Reports whether the initial list is in the store. */
  synced(): boolean;
  /**
   * Resolves to true when the store has this key at this resourceVersion or later, or has seen its deletion. Resolves
   * to false after `timeoutMs`. Use it only for objects that the informer selects, because the watch never reports
   * others.
   */
  caughtUp(key: ObjectKey, resourceVersion: string, timeoutMs: number): Promise<boolean>;
}

/** Reads from the shared caches. Objects are frozen, so copy them before modifying them. */
export interface CacheReader {
  get<T extends KubeObject>(resource: Resource<T>, key: ObjectKey): T | undefined;
  /** Returns the objects in one namespace that have all of `labels`, sorted by name. */
  list<T extends KubeObject>(
    resource: Resource<T>,
    namespace: string,
    labels?: Readonly<Record<string, string>>,
  ): readonly T[];
  /** Returns the objects whose controlling owner has this UID, sorted by name. */
  ownedBy<T extends KubeObject>(resource: Resource<T>, ownerUid: string): readonly T[];
  /** Reports whether the API server serves the resource. It can be false only for a resource declared as optional. */
  isServed(resource: Resource): boolean;
  /** Reports whether the cache would hold an object with this key regardless of its labels. If omitted, it is assumed not to. */
  isUnfiltered?(resource: Resource, key: ObjectKey): boolean;
  /** Returns the objects under `value` in an index declared with `informer.index`, sorted by name. */
  byIndex<T extends KubeObject>(resource: Resource<T>, index: string, value: string): readonly T[];
}

export interface InformerOptions {
  /** Watch and keep only apiVersion, kind and metadata. Default false. */
  readonly metadataOnly?: boolean;
  /**
   * Caches only objects with these labels. An object that stops matching is treated as deleted. Default: all objects.
   */
  readonly labels?: LabelSelector;
  /** One or more namespaces to watch. Default: all namespaces. Ignored for cluster-scoped resources. */
  readonly namespaces?: readonly string[];
  /** Tolerates a resource that the API server does not serve, such as one whose CRD is not installed. Default false. */
  readonly optional?: boolean;
}

export interface Informers {
  /**
   * Returns the shared informer for this resource, caching mode (full or metadata-only), labels and namespaces.
   * Informers must be declared before `start`.
   */
  informer<T extends KubeObject>(resource: Resource<T>, options?: InformerOptions): Informer<T>;
  /**
   * Returns a reader over these informers, by default all that have been declared so far. If a resource has both a full
   * and a metadata-only informer, reads use the full one. Throws if two informers have different selections of the same
   * resource, because reads would be ambiguous. Reading a resource that has no informer is a programming error and
   * throws.
   */
  reader(informers?: readonly Informer[]): CacheReader;
  /** Starts all watches. They stop when `signal` aborts. */
  start(signal: AbortSignal): void;
  /** Resolves when all initial lists are in the stores. Rejects if `signal` aborts first. */
  whenSynced(signal: AbortSignal): Promise<void>;
  /** Returns a short description of each informer that has not synced yet. */
  missing(): readonly string[];
}
