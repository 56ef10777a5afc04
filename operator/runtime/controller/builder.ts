import type { IndexFunction } from '../cache/index.ts';
import type { LabelSelector } from '../kube/label-selector.ts';
import { apiVersionOf, controllerOf, type KubeObject, keyOf, type ObjectKey, type Resource } from '../kube/object.ts';
import type { Priority } from '../queue/queue.ts';
import type { ReconcileContext } from './context.ts';
import type { Result } from './result.ts';

/**
 * Reports whether a change should trigger a reconcile. `previous` is undefined for an object that is new to the cache.
 */
export type Predicate<T> = (object: T, previous: T | undefined) => boolean;

/** Index functions by name, for `cache.byIndex`. Controllers that share a cache must use distinct names. */
type Indexes<T extends KubeObject> = Readonly<Record<string, IndexFunction<T>>>;

/** Options for watching a resource other than the primary. */
export interface WatchOptions<T> {
  /** Whether to cache only metadata. Use it when only the existence and labels of the objects matter. */
  readonly metadataOnly?: boolean;
  /**
   * Caches only objects with these labels, because users control the size of an unfiltered cache, such as that of all
   * ConfigMaps. Set the labels on all children when they are created. A child that loses them is reported as deleted,
   * and objects without them are never seen.
   */
  readonly labels?: LabelSelector;
  /**
   * Whether the API server may not serve the resource, for example because its CRD is not installed. The cache then has
   * no objects of it, and `cache.isServed` tells this case apart. Default: false, so the controller waits for the
   * resource.
   */
  readonly optional?: boolean;
  /** Filters the changes that trigger a reconcile. Deletions always trigger one. */
  readonly predicate?: Predicate<T>;
  readonly indexes?: Indexes<T & KubeObject>;
  /**
   * For `owns`: the kind and name of the primary that a child without a controller belongs to, for example by its labels. Changes
   * of such a child then reconcile that primary. Default: they reconcile nothing.
   */
  readonly orphanOf?: (object: KubeObject) => { readonly kind: string; readonly name: string } | undefined;
}

/** A watched resource, and the mapping from its changes to the keys to reconcile. */
export interface Source {
  readonly resource: Resource;
  readonly metadataOnly: boolean;
  readonly labels: LabelSelector;
  readonly optional: boolean;
  readonly priority: Priority;
  readonly predicate: Predicate<KubeObject>;
  readonly mapTo: (object: KubeObject) => readonly ObjectKey[];
  /** Whether an update that the watch's predicate filters out still triggers a reconcile if another client made it. */
  readonly foreignPasses: boolean;
  readonly indexes: Indexes<KubeObject>;
}

/** Brings one object to its desired state. It receives a key and never an event, and reads the state from the cache. */
export type Reconcile = (key: ObjectKey, context: ReconcileContext) => Promise<Result>;

/** Describes what a controller watches and how it reconciles. `runManager` runs it. */
export interface Controller {
  readonly name: string;
  readonly primary: Resource;
  readonly sources: readonly Source[];
  readonly concurrency: number;
  /** Timeout of one reconcile. The context's signal aborts when it expires. */
  readonly timeoutMs: number;
  readonly reconcile: Reconcile;
  readonly release?: Reconcile;
}

/** Options for `controller`. All of them are optional. */
export interface ControllerOptions<T extends KubeObject = KubeObject> {
  /** Name in logs and metrics. Default: the kind in lower case. */
  readonly name?: string;
  /** Timeout of one reconcile. Default: 60 s. */
  readonly timeoutMs?: number;
  /**
   * Called instead of `reconcile` for a primary that is being deleted and exceeds the object limits, so that only its
   * metadata is known. It must do the cleanup that needs no spec and remove the finalizer, or the primary cannot be
   * deleted. Required for controllers that set a finalizer.
   */
  readonly release?: Reconcile;
  /** Caches and reconciles only the primaries with these labels. Default: all of them. */
  readonly labels?: LabelSelector;
  /** Indexes on the primary resource. */
  readonly indexes?: Indexes<T>;
}

/** Builds a controller step by step. Each step returns a new builder, and `reconcile` returns the controller. */
export interface ControllerBuilder {
  /** Watches children. A change to a child reconciles the primary that controls it. */
  owns<T extends KubeObject>(resource: Resource<T>, options?: WatchOptions<T>): ControllerBuilder;
  /** Watches other objects. A change to one reconciles the keys that `mapTo` returns. */
  watches<T extends KubeObject>(
    resource: Resource<T>,
    mapTo: (object: T) => readonly ObjectKey[],
    options?: WatchOptions<T>,
  ): ControllerBuilder;
  /** Sets the number of keys that are reconciled concurrently, at least 1. Default: 4. */
  concurrency(count: number): ControllerBuilder;
  reconcile(reconcile: Reconcile): Controller;
}

/**
 * Returns a builder for a controller of `primary`:
 *
 *     controller(Kind).owns(Child).watches(Other, toKeys).concurrency(8).reconcile(async (key, ctx) => done())
 */
export function controller<T extends KubeObject>(
  primary: Resource<T>,
  options: ControllerOptions<T> = {},
): ControllerBuilder {
  const { name = primary.kind.toLowerCase(), timeoutMs = 60_000, release, labels = {}, indexes = {} } = options;
  const released = release === undefined ? {} : { release };
  const own = source(primary, 'user', (object) => [keyOf(object)], {
    predicate: changedBesidesStatus,
    labels,
    indexes,
  });
  return build([{ ...own, foreignPasses: true }], 4);

  function build(sources: readonly Source[], count: number): ControllerBuilder {
    return {
      owns: (resource, watch) =>
        build([...sources, source(resource, 'owner', ownerKeys(watch?.orphanOf), watch)], count),
      watches: (resource, mapTo, watch) => build([...sources, source(resource, 'owner', mapTo, watch)], count),
      concurrency: (next) => build(sources, next),
      reconcile: (reconcile) => ({ name, primary, sources, concurrency: count, timeoutMs, reconcile, ...released }),
    };
  }

  function ownerKeys(orphanOf: WatchOptions<KubeObject>['orphanOf']): (child: KubeObject) => readonly ObjectKey[] {
    return (child) => {
      const reference = controllerOf(child);
      if (reference !== undefined && reference.apiVersion !== apiVersionOf(primary)) return [];
      const owner = reference ?? orphanOf?.(child);
      return owner?.kind === primary.kind ? [{ namespace: child.metadata.namespace ?? '', name: owner.name }] : [];
    };
  }
}

function source<T extends KubeObject>(
  resource: Resource<T>,
  priority: Priority,
  mapTo: (object: T) => readonly ObjectKey[],
  { metadataOnly = false, labels = {}, optional = false, predicate = () => true, indexes = {} }: WatchOptions<T> = {},
): Source {
  // One list holds sources of many types. The cast is safe, because the informer of `resource` delivers only that type.
  const selection = { resource, metadataOnly, labels, optional };
  return { ...selection, priority, predicate, mapTo, foreignPasses: false, indexes } as unknown as Source;
}

/**
 * Ignores status updates, so that the controller's own do not trigger a reconcile. Changes to the spec, labels,
 * annotations, finalizers and deletion state pass.
 */
function changedBesidesStatus(object: KubeObject, previous: KubeObject | undefined): boolean {
  if (previous === undefined) return true;
  const now = object.metadata;
  const before = previous.metadata;
  return (
    now.uid !== before.uid ||
    // Resources such as ConfigMaps have no generation, so any change may come from a user.
    now.generation === undefined ||
    now.generation !== before.generation ||
    now.deletionTimestamp !== before.deletionTimestamp ||
    JSON.stringify([now.labels, now.annotations, now.finalizers]) !==
      JSON.stringify([before.labels, before.annotations, before.finalizers])
  );
}
