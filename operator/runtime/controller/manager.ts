import type { Registry } from 'prom-client';
import { createInformers, type Informer, type Informers } from '../cache/index.ts';
import type { CacheReader } from '../cache/informer.ts';
import { type Clock, every, type Random, systemClock } from '../clock.ts';
import { fenced } from '../election/fence.ts';
import { LeaderElection, type LeaderElectionOptions, type OnElected } from '../election/leader.ts';
import { Deposed, type Leadership, unopposed } from '../election/leadership.ts';
import { trackPendingWrites } from '../election/pending-writes.ts';
import { EventRecorder } from '../events/recorder.ts';
import type { KubeClient } from '../kube/client.ts';
import type { Cluster } from '../kube/cluster.ts';
import { withTimeout } from '../kube/deadline.ts';
import { keyOf, keyText, type ObjectKey } from '../kube/object.ts';
import { createQueueExporter } from '../queue/metrics.ts';
import { createQueue } from '../queue/queue.ts';
import type { Logger } from '../telemetry/log.ts';
import { createMetrics } from '../telemetry/metrics.ts';
import type { Controller, Source } from './builder.ts';
import { serveHealth } from './health-server.ts';
import { controllerMetrics } from './metrics.ts';
import { caughtUpIn, createOwnWrites } from './own-writes.ts';
import { isQuarantined, rejectingQuarantined } from './quarantine.ts';
import { runWorkers } from './reconciler.ts';
import { FOREIGN_STATUS, type ReconcilerParts } from './reconciliation.ts';
import { guardStrayRejections } from './stray-rejections.ts';
import type { Tracing } from './tracing.ts';

/** How long a reconcile waits for the cache to reflect its own last write. */
const OWN_WRITE_MS = 5_000;
/** How long shutdown may wait for pending events to be written. */
const FLUSH_MS = 2_000;
/**
 * How long shutdown may wait for the responses to pending writes. It equals the default margin between the end of a
 * term and the expiry of its Lease.
 */
const SETTLE_MS = 5_000;
/**
 * Interval at which every primary resource is reconciled, even without a change. controller-runtime also uses 10 hours.
 */
const RESYNC_MS = 10 * 3_600_000;

/** The controllers that `runManager` runs, and their dependencies. */
export interface ManagerOptions {
  readonly cluster: Cluster;
  readonly controllers: readonly Controller[];
  readonly log: Logger;
  readonly registry: Registry;
  /** Name of this instance in events and in the Lease, typically the pod name. */
  readonly identity: string;
  /** Reported as the source of events, such as `sluice.dev/operator`. */
  readonly reportingController: string;
  /** Port of /healthz, /readyz and /metrics. 0 picks a free port. If unset, no server starts, as in simulations. */
  readonly metricsPort?: number;
  /** The OpenTelemetry instance that records a span for each reconcile. If unset, no spans are recorded. */
  readonly tracing?: Tracing;
  /** Uses streaming lists instead of paginated lists if the API server supports them. Default false. */
  readonly streamedLists?: boolean;
  /** Restricts watches to these namespaces. Cluster-scoped resources are still watched. Default: all namespaces. */
  readonly namespaces?: readonly string[];
  /**
   * The Lease and settings for leader election. If unset, leader election is disabled and this instance always acts as
   * the leader.
   */
  readonly leaderElection?: {
    readonly namespace: string;
    readonly name: string;
    readonly durations?: LeaderElectionOptions['durations'];
  };
  readonly clock?: Clock;
  readonly random?: Random;
  /**
   * Called when the caches have synced and the server is listening. `port` is 0 if there is no server. `cache` reads
   * the primary resources, for use in metrics. `caches` holds, by controller name, all that each controller watches.
   */
  readonly onReady?: (started: { port: number; cache: CacheReader; caches: ReadonlyMap<string, CacheReader> }) => void;
}

/** A controller with its work queue and the dependencies of its reconciles. */
interface Running {
  readonly controller: Controller;
  readonly parts: ReconcilerParts;
}

/**
 * Runs controllers until `signal` aborts. Caches, queues and the health server start immediately, and workers run only
 * while this instance is the leader. Standby instances keep their caches and queues current, so a failover takes only
 * as long as the election. Resolves after the last reconcile has finished and the Lease has been released. Rejects if
 * the port is in use.
 */
export async function runManager(options: ManagerOptions, signal: AbortSignal): Promise<void> {
  const { log, clock = systemClock } = options;
  const term: { now?: Leadership } = {};
  const writes = trackPendingWrites(options.cluster.client, signal);
  const { informers, events, running, primaries } = assemble(options, writes.client, clock, term);
  const checks = { alive: () => [], ready: () => informers.missing().map((what) => `cache not synced yet: ${what}`) };
  const { metricsPort } = options;
  const health =
    metricsPort === undefined ? undefined : await serveHealth(clock, metricsPort, options.registry, checks);
  const port = health?.port ?? 0;
  const unguard = guardStrayRejections();
  const stopResync = every(clock, RESYNC_MS, () => {
    for (const one of running) enqueueAllPrimaries(one, 'resync');
  });
  const ended = new AbortController();
  try {
    // Stop the watches when this function exits, including on an error.
    const watching = AbortSignal.any([signal, ended.signal]);
    informers.start(watching);
    await informers.whenSynced(watching);
    log.info({ port, controllers: running.map(({ controller }) => controller.name) }, 'caches are synced');
    const caches = new Map(running.map(({ controller, parts }) => [controller.name, parts.cache]));
    options.onReady?.({ port, cache: primaries, caches });
    await elect(options, clock, signal, async (leadership, leadSignal) => {
      term.now = leadership;
      await Promise.all(running.map(({ controller, parts }) => runWorkers(controller, parts, leadership, leadSignal)));
      if (!signal.aborted) return;
      // Write the pending Events before the Lease is released, because this process may no longer write afterward.
      await withTimeout(clock, { timeoutMs: FLUSH_MS, what: 'events' }, (late) => events.flush(late)).catch(() => {});
      const settling = { timeoutMs: SETTLE_MS, what: 'the responses to pending writes' };
      await withTimeout(clock, settling, writes.settled).catch((error: unknown) => {
        log.warn({ err: error }, 'stopping although the API server may still commit a write of this process');
      });
    });
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    ended.abort();
    stopResync();
    for (const { parts } of running) parts.queue.stop();
    events.close();
    unguard();
    await health?.close();
  }
}

/** Creates and wires up all components without starting them. */
function assemble(
  options: ManagerOptions,
  client: KubeClient,
  clock: Clock,
  term: { readonly now?: Leadership },
): { informers: Informers; events: EventRecorder; running: Running[]; primaries: CacheReader } {
  const { cluster, controllers, log, registry, random = Math.random, streamedLists = false, namespaces } = options;
  const informers = createInformers({ cluster, clock, random, log, registry, streamedLists });
  const reporter = { reportingController: options.reportingController, reportingInstance: options.identity };
  // A Kubernetes Event describes something that already happened, so it may be written in any later leadership term of
  // this process, as well as in the term that recorded it.
  const assertMayWrite = (): void => {
    if (term.now === undefined) throw new Deposed('write not sent: this process is not the leader');
    term.now.assertMayWrite();
  };
  const events = new EventRecorder({ ...reporter, client: fenced(client, { assertMayWrite }), clock, log, registry });
  const event = events.record.bind(events);
  const exporter = createQueueExporter(registry, clock);
  const metrics = createMetrics(controllerMetrics, registry);
  const where = namespaces === undefined ? {} : { namespaces };
  const informerOf = ({ resource, metadataOnly, labels, optional }: Source) =>
    informers.informer(resource, { metadataOnly, labels, optional, ...where });
  for (const source of controllers.flatMap(({ sources }) => sources)) {
    for (const [name, valuesOf] of Object.entries(source.indexes)) informerOf(source).index(name, valuesOf);
  }
  const watched = controllers.flatMap(({ sources }) => sources.map(informerOf));
  const caughtUp = caughtUpIn(clock, watched, OWN_WRITE_MS);
  const running = controllers.map((controller): Running => {
    const { name, sources } = controller;
    const queue = createQueue<ObjectKey>({ clock, random, text: keyText, observer: exporter.observer(name) });
    exporter.expose(name, queue);
    const ownWrites = createOwnWrites();
    const cache = informers.reader(sources.map(informerOf));
    const shared = { clock, client, cache, event, log, metrics, caughtUp, tracing: options.tracing };
    const guarded = { ...controller, reconcile: rejectingQuarantined(controller) };
    const assembled = { controller: guarded, parts: { ...shared, queue, ownWrites } };
    feedQueue(assembled, informerOf);
    // Reconciles can read whether the API server serves a resource. No watch event signals a change in that, so requeue
    // every primary resource when it changes.
    for (const source of sources)
      informerOf(source).onServed(() =>
        enqueueAllPrimaries(assembled, `${source.resource.kind} API availability changed`),
      );
    return assembled;
  });
  // A controller's first source watches its primary resource, which is the one that it reconciles.
  const primaries = informers.reader(controllers.flatMap(({ sources }) => sources.slice(0, 1).map(informerOf)));
  return { informers, events, running, primaries };
}

async function elect(
  { cluster, log, registry, identity, leaderElection, random = Math.random }: ManagerOptions,
  clock: Clock,
  signal: AbortSignal,
  lead: OnElected,
): Promise<void> {
  if (leaderElection === undefined) return lead(unopposed, signal);
  const { durations, ...lease } = leaderElection;
  const { client } = cluster;
  await new LeaderElection({ client, clock, random, log, lease, identity, registry, durations }).run(signal, lead);
}

/** Enqueues the keys for every change that passes the predicates of the controller's sources. */
function feedQueue({ controller, parts }: Running, informerOf: (source: Source) => Informer): void {
  const { queue, ownWrites } = parts;
  for (const source of controller.sources) {
    const { resource, predicate, mapTo, foreignPasses } = source;
    informerOf(source).subscribe((change) => {
      const { metadata } = change.object;
      const previous = change.type === 'deleted' ? undefined : change.previous;
      const isPassed = change.type === 'deleted' || isQuarantined(change.object) || isQuarantined(previous);
      if (!isPassed && !predicate(change.object, previous)) {
        const key = keyOf(change.object);
        if (foreignPasses && ownWrites.isForeignStatus(keyText(key), metadata.resourceVersion ?? ''))
          queue.add(key, 'owner', FOREIGN_STATUS);
        return;
      }
      const priority = change.type !== 'deleted' && change.initial ? 'resync' : source.priority;
      const reason = `${change.type} ${resource.kind} ${metadata.name}`;
      // Map both the new and the old object, so that the previous owner of a child is reconciled as well as the new
      // one.
      for (const object of previous === undefined ? [change.object] : [change.object, previous]) {
        for (const key of mapTo(object)) queue.add(key, priority, reason);
      }
    });
  }
}

function enqueueAllPrimaries({ controller, parts }: Running, reason: string): void {
  for (const object of parts.cache.list(controller.primary, '')) parts.queue.add(keyOf(object), 'resync', reason);
}
