import type { Clock, Random } from '../../clock.ts';
import type { TransportRequest } from '../../kube/exchange.ts';
import type { KubeObject, ObjectKey, Resource } from '../../kube/object.ts';
import type { CustomResourceDefinition } from '../../kube/resources.ts';
import { managedFields } from './apply.ts';
import { methodNotAllowed, noSuchPath } from './errors.ts';
import { evict } from './eviction.ts';
import { GarbageCollector } from './garbage-collector.ts';
import { cloneJson } from './json.ts';
import { builtInKinds, kindsOfDefinition, unknownKind } from './kinds.ts';
import { endNamespaces } from './namespaces.ts';
import { create, liveOf, patch, remove, replace, scaleOf, type WriteCall } from './operations.ts';
import { getAt, list, show, viewOf } from './reads.ts';
import { parseRoute, type Route } from './routes.ts';
import { type Stored, storageKey } from './storage.ts';
import { Store, type Write } from './store.ts';
import { watch } from './watch.ts';

/** Options for `ApiServerModel`. */
export interface ModelOptions {
  readonly clock: Clock;
  /** Source of the random suffix for `generateName`. */
  readonly random: Random;
  /** Additional resources to serve. They have a status subresource, a generation and no schema. */
  readonly resources?: readonly Resource[];
  /** CRDs to serve from the start, with their schemas. More can be created through the API. */
  readonly crds?: readonly CustomResourceDefinition[];
  /** Namespaces to create in addition to `default` and `kube-system`. */
  readonly namespaces?: readonly string[];
  /** Delay of garbage collection and namespace deletion, in milliseconds. Defaults to a zero-delay timer. */
  readonly collectAfterMs?: () => number;
  /** Number of changes kept per resource for watches. Up to twice as many may be kept. Defaults to 10,000. */
  readonly historyLimit?: number;
  /** Whether single-object responses include `managedFields`. Defaults to false, as the runtime never reads them. */
  readonly showManagedFields?: boolean;
  /** The first eight digits of every UID, which distinguish the objects of several models. Defaults to zeros. */
  readonly uidPrefix?: string;
  /** Mutating admission for creates and updates of whole objects. It must not modify its argument. */
  readonly admit?: ((object: KubeObject) => KubeObject) | undefined;
}

/** A request to the model. */
export type ModelRequest = Pick<TransportRequest, 'method' | 'path' | 'body' | 'contentType' | 'accept'> & {
  /** The client's user agent. */
  readonly user: string;
  /** Serves reads from the state at this resourceVersion, to simulate an API server with a stale cache. */
  readonly staleVersion?: number | undefined;
};

/**
 * An in-memory Kubernetes API server. The conformance suite verifies that it responds as a real one does. Each request
 * is handled atomically, at one instant of the clock. Its only controllers are the garbage collector and namespace
 * deletion.
 */
export class ApiServerModel {
  readonly clock: Clock;
  readonly random: Random;
  private readonly store: Store;
  private readonly collector: GarbageCollector;
  private readonly routes = new Map<string, Route>();
  private readonly showsManagedFields: boolean;
  private readonly admit: ModelOptions['admit'];

  constructor(options: ModelOptions) {
    const { clock, random, historyLimit = 10_000, collectAfterMs = () => 0 } = options;
    this.showsManagedFields = options.showManagedFields === true;
    this.admit = options.admit;
    this.clock = clock;
    this.random = random;
    this.store = new Store({ clock, random, historyLimit, uidPrefix: options.uidPrefix });
    for (const kind of builtInKinds()) this.store.serve(kind);
    for (const resource of options.resources ?? []) {
      if (this.store.kind(resource.group, resource.version, resource.plural) === undefined) {
        this.store.serve(unknownKind(resource));
      }
    }
    for (const crd of options.crds ?? []) this.serveDefinition(crd);
    this.store.onChange((_, { after }) => {
      if (after?.object.kind === 'CustomResourceDefinition')
        this.serveDefinition(after.object as unknown as CustomResourceDefinition);
    });
    endNamespaces(this.store, collectAfterMs);
    this.collector = new GarbageCollector(this.store, collectAfterMs);
    for (const name of ['default', 'kube-system', ...(options.namespaces ?? [])]) {
      const body = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } };
      this.handle({ method: 'POST', path: '/api/v1/namespaces', body, user: 'kube-apiserver' });
    }
  }

  /** The latest resourceVersion. */
  get version(): number {
    return this.store.version;
  }

  /** Whether the garbage collector has pending work. */
  get isCollecting(): boolean {
    return this.collector.isBusy;
  }

  /**
   * Handles a request synchronously and returns a copy of the result. Throws `KubeApiError` if the request is rejected.
   */
  handle(request: ModelRequest): unknown {
    const route = this.route(request.path);
    const call: WriteCall = { store: this.store, route, body: request.body, user: request.user, admit: this.admit };
    switch (request.method) {
      case 'GET':
        return this.read(request, route);
      case 'POST':
        if (route.subresource === 'eviction') {
          evict(call);
          return SUCCESS;
        }
        if (route.name !== '') throw methodNotAllowed();
        return this.answer(create(call));
      case 'PUT':
        return this.answer(replace(call));
      case 'PATCH': {
        const written = patch(call, request.contentType);
        return route.subresource === 'scale' ? scaleOf(written) : this.answer(written);
      }
      case 'DELETE': {
        if (route.name === '') throw methodNotAllowed();
        const left = remove(call);
        return left === undefined ? SUCCESS : this.answer(left);
      }
    }
  }

  /** Streams a watch as chunks of JSON lines. The first iteration throws `KubeApiError` if the request is rejected. */
  watch(request: Pick<ModelRequest, 'path' | 'accept'>, signal?: AbortSignal): AsyncGenerator<Buffer> {
    const route = this.route(request.path);
    const collection = this.store.collectionOf(route.kind.resource);
    const newest = () => this.store.version;
    return watch({ clock: this.clock, collection, route, view: viewOf(request.accept), newest, signal });
  }

  /** Returns the stored object without copying it. The caller must not modify it. */
  peek<T extends KubeObject>(resource: Resource<T>, { namespace, name }: ObjectKey): Readonly<T> | undefined {
    return this.store.collectionOf(resource).get(storageKey(namespace, name))?.object as T | undefined;
  }

  /**
   * Returns the stored objects of a resource in unspecified order, without copying. The caller must not modify them.
   */
  objects<T extends KubeObject>(resource: Resource<T>): readonly Readonly<T>[] {
    return Array.from(this.store.collectionOf(resource).values(), ({ object }) => object as unknown as T);
  }

  /** Calls `fn` after each accepted write, including no-op writes. Returns a function that unsubscribes. */
  onWrite(fn: (write: Write) => void): () => void {
    return this.store.onWrite(fn);
  }

  /** Compacts the history of all resources, as happens in etcd every five minutes. Older versions then get 410. */
  compact(): void {
    for (const collection of this.store.collections()) collection.compact();
  }

  private answer({ object, owners }: Stored): unknown {
    const shown = cloneJson(object);
    if (!this.showsManagedFields || owners.length === 0) return shown;
    return { ...shown, metadata: { ...shown.metadata, managedFields: managedFields(owners) } };
  }

  private serveDefinition(definition: CustomResourceDefinition): void {
    this.routes.clear();
    for (const kind of kindsOfDefinition(definition)) this.store.serve(kind);
  }

  /** Parses a path, with a cache: paths repeat often, and parsing often costs more than the request itself. */
  private route(path: string): Route {
    let route = this.routes.get(path);
    if (route !== undefined) return route;
    route = parseRoute(path, (group, version, plural) => this.store.kind(group, version, plural));
    if (route === undefined) throw noSuchPath();
    if (this.routes.size >= MAX_ROUTES) this.routes.clear();
    this.routes.set(path, route);
    return route;
  }

  private read({ accept, staleVersion }: ModelRequest, route: Route): unknown {
    const { kind, namespace, name, subresource } = route;
    const collection = this.store.collectionOf(kind.resource);
    const view = viewOf(accept);
    if (name === '') return cloneJson(list(collection, route, view, this.store.version, staleVersion));
    if (subresource === 'scale' && kind.hasScale) return scaleOf(liveOf({ store: this.store, route }));
    if (subresource !== '' && !(subresource === 'status' && kind.hasStatus)) throw noSuchPath();
    if (staleVersion === undefined) {
      const live = liveOf({ store: this.store, route });
      return view === 'full' ? this.answer(live) : cloneJson(show(live.object, view));
    }
    const found = getAt(collection, storageKey(namespace, name), staleVersion) ?? liveOf({ store: this.store, route });
    return cloneJson(show(found.object, view));
  }
}

const MAX_ROUTES = 10_000;
const SUCCESS = { kind: 'Status', apiVersion: 'v1', status: 'Success' };
