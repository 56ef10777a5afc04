import { Registry } from 'prom-client';
import type { Clock, Random } from '../clock.ts';
import type { Cluster } from '../kube/cluster.ts';
import { unlessAborted } from '../kube/deadline.ts';
import { type LabelSelector, labelSelectorText, selectsLabels } from '../kube/label-selector.ts';
import { type KubeObject, keyOf, keyText, type ObjectKey, type Resource } from '../kube/object.ts';
import type { Logger } from '../telemetry/log.ts';
import { createMetrics, type Metrics } from '../telemetry/metrics.ts';
import { reflectorMetrics } from '../watch/metrics.ts';
import { quarantineOf } from '../watch/quarantine.ts';
import { NOT_SERVED, reflectorLabels, resourceName, runReflector } from '../watch/reflector.ts';
import { compareVersions } from '../watch/resource-version.ts';
import type { StoreEffect } from '../watch/state.ts';
import type { IndexFunction } from './index-by.ts';
import type { Change, Informer, InformerOptions, Informers } from './informer.ts';
import { createMeanSize } from './mean-size.ts';
import { type Cached, createReader } from './reader.ts';
import { createStore } from './store.ts';
import { createWaiters } from './waiters.ts';

export interface CreateInformersOptions {
  /** The cluster connection. The informers use only its transport. */
  readonly cluster: Pick<Cluster, 'transport'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /**
   * Uses streaming lists (watches that start with all existing objects) if the API server supports them, and paginated
   * lists otherwise. Streaming saves the server the memory needed for large lists. Default false.
   */
  readonly streamedLists?: boolean;
  /** Registry for the `reflector_*` metrics. */
  readonly registry?: Registry;
}

interface RunnableInformer extends Informer, Pick<Cached, 'store' | 'selection' | 'isServed'> {
  run(signal: AbortSignal): Promise<void>;
  whenSynced: Promise<void>;
  /** Describes what has not synced yet, or returns undefined if the informer has synced. */
  missing(): string | undefined;
}

/** The objects that an informer requests from the API server. `namespaces` is `['']` for all namespaces. */
interface Selection<T extends KubeObject> {
  readonly resource: Resource<T>;
  readonly metadataOnly: boolean;
  readonly labels: LabelSelector;
  readonly namespaces: readonly string[];
  readonly optional: boolean;
}

/** Creates the shared caches, with one watch per resource, mode, label selector and namespace. */
export function createInformers(options: CreateInformersOptions): Informers {
  const metrics = createMetrics(reflectorMetrics, options.registry ?? new Registry());
  // The map erases the object type. Each entry holds objects of the resource named in its key.
  const informers = new Map<string, RunnableInformer>();
  let started = false;

  return {
    reader(of) {
      const wanted = of && new Set(of);
      return createReader([...informers.values()].filter((one) => wanted?.has(one) ?? true));
    },
    informer<T extends KubeObject>(resource: Resource<T>, wanted: InformerOptions = {}) {
      const { metadataOnly = false, labels = {}, optional = false } = wanted;
      const namespaces = resource.namespaced ? [...new Set(wanted.namespaces ?? [''])].sort() : [''];
      const selection = { resource, metadataOnly, labels, namespaces, optional };
      const id = `${resourceName(resource)} ${metadataOnly ? 'metadata' : 'full'} ${selectionText(selection)}`;
      const known = informers.get(id);
      if (known !== undefined) return known as unknown as Informer<T>;
      if (started) throw new Error(`${id}: informers must be declared before the caches are started`);
      const created = createInformer(options, metrics, selection);
      informers.set(id, created as unknown as RunnableInformer);
      return created as unknown as Informer<T>;
    },
    start(signal) {
      started = true;
      for (const informer of informers.values()) void informer.run(signal);
    },
    async whenSynced(signal) {
      const synced = Promise.all([...informers.values()].map((informer) => informer.whenSynced));
      await unlessAborted(synced, signal);
    },
    missing: () => [...informers.values()].map((informer) => informer.missing()).filter((text) => text !== undefined),
  };
}

function selectionText({ labels, namespaces }: Pick<Selection<KubeObject>, 'labels' | 'namespaces'>): string {
  return `${labelSelectorText(labels)} in ${namespaces.join(',') || 'all namespaces'}`.trim();
}

function createInformer<T extends KubeObject>(
  { cluster: { transport }, clock, random, log, streamedLists = false }: CreateInformersOptions,
  metrics: Metrics<typeof reflectorMetrics>,
  selection: Selection<T>,
) {
  const { resource, metadataOnly, labels, namespaces, optional } = selection;
  const labelSelector = labelSelectorText(labels);
  const store = createStore<T>();
  const waiters = createWaiters(clock);
  /** Returns the watched namespace that covers a key, which is '' if one watch covers all. */
  const watchOf = ({ namespace }: Pick<ObjectKey, 'namespace'>): string | undefined =>
    namespaces.find((watched) => watched === '' || watched === namespace);
  const handlers: ((change: Change<T>) => void)[] = [];
  const servedHandlers: (() => void)[] = [];
  const indexes = new Map<string, IndexFunction<T>>();
  const metricLabels = reflectorLabels({ resource, metadataOnly, labelSelector });
  const [objects, bytes] = [metrics.objects.labels(metricLabels), metrics.bytes.labels(metricLabels)];
  const size = createMeanSize();
  const quarantined = new Set<string>();
  const pending = new Set(namespaces);
  let isServed = true;
  const { promise: whenSynced, resolve: markSynced } = Promise.withResolvers<void>();

  const notifyHandlers = (change: Change<T>): void => {
    for (const handler of handlers) {
      try {
        handler(change);
      } catch (error) {
        // The cache is shared, so a bug in one handler must not stop it.
        log.error({ err: error, resource: resourceName(resource) }, 'informer event handler threw an error');
      }
    }
  };

  const trackQuarantine = ({ type, object }: Change<T>): void => {
    const key = keyText(keyOf(object));
    const quarantine = type === 'deleted' ? undefined : quarantineOf(object);
    if (quarantine === undefined) quarantined.delete(key);
    else if (!quarantined.has(key)) {
      quarantined.add(key);
      log.warn(
        { resource: resourceName(resource), key, reason: quarantine.reason },
        'object exceeds the size or nesting limit; caching only its metadata',
      );
    }
  };

  const applyEffect = (namespace: string, effect: StoreEffect<T>): void => {
    for (const change of store.apply(effect, namespace)) {
      if (change.type !== 'deleted') size.saw(change.object);
      trackQuarantine(change);
      notifyHandlers(change);
    }
    metrics.quarantined.set(metricLabels, quarantined.size);
    objects.set(store.size());
    bytes.set(Math.round(store.size() * size.bytes()));
    waiters.check();
    const wasServed = isServed;
    isServed = effect.resourceVersion !== NOT_SERVED;
    if (isServed !== wasServed) for (const handler of servedHandlers) handler();
    pending.delete(namespace);
    if (pending.size === 0) markSynced();
  };

  return {
    resource,
    metadataOnly,
    selection: selectionText(selection),
    store,
    isServed: () => isServed,
    whenSynced,
    selects: (key: Pick<ObjectKey, 'namespace'>, has: KubeObject['metadata']['labels']) =>
      watchOf(key) !== undefined && selectsLabels(labels, has),
    get: (key: ObjectKey) => store.get(key),
    index(name: string, valuesOf: IndexFunction<T>) {
      // Several controllers may declare the same index.
      if (indexes.get(name) === valuesOf) return;
      indexes.set(name, valuesOf);
      store.declareIndex(name, (object) => {
        try {
          return valuesOf(object);
        } catch (error) {
          log.error(
            { err: error, resource: resourceName(resource), index: name },
            'index function threw an error; the object is not indexed',
          );
          return [];
        }
      });
    },
    byIndex: (name: string, value: string) => store.byIndex(name, value),
    subscribe: (handler: (change: Change<T>) => void) => void handlers.push(handler),
    onServed: (handler: () => void) => void servedHandlers.push(handler),
    synced: () => pending.size === 0,
    // The resourceVersions of a resource form one sequence, which the watch follows without gaps. A store that has
    // reached the version of a write has therefore seen that write and any earlier deletion, whichever object they
    // affected.
    async caughtUp(key: ObjectKey, resourceVersion: string, timeoutMs: number) {
      const namespace = watchOf(key);
      const isReached = (): boolean => compareVersions(store.version(namespace) ?? '', resourceVersion) >= 0;
      return namespace === undefined || (await waiters.wait(isReached, timeoutMs));
    },
    missing() {
      if (pending.size === 0) return undefined;
      const where = [...pending].join(', ');
      return where === '' ? resourceName(resource) : `${resourceName(resource)} in ${where}`;
    },
    async run(signal: AbortSignal) {
      const dependencies = { clock, random, transport, streamedLists, log, metrics };
      const common = { ...dependencies, resource, metadataOnly, labelSelector, optional };
      await Promise.all(
        namespaces.map((namespace) =>
          runReflector({ ...common, namespace, store: (effect) => applyEffect(namespace, effect) }, signal),
        ),
      );
    },
  };
}
