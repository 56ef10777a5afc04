import type { Informer } from '../cache/index.ts';
import { createWaiters } from '../cache/waiters.ts';
import type { Clock } from '../clock.ts';
import type { KubeClient } from '../kube/client.ts';
import { type KubeObject, keyOf, keyText, type ObjectKey, type Resource } from '../kube/object.ts';
import { resourceName } from '../watch/reflector.ts';

/**
 * The expected effect of a write on the cache: either the object reaches this version, or the object with this UID is
 * deleted.
 */
type Write = { readonly resource: Resource; readonly key: ObjectKey } & (
  | { readonly resourceVersion: string; readonly uid: string; readonly labels: KubeObject['metadata']['labels'] }
  | { readonly deletedUid: string }
);

/**
 * Resolves to true when the caches reflect the write, or immediately if the resource is not watched. Resolves to false
 * on timeout.
 */
export type CaughtUp = (write: Write) => Promise<boolean>;

/**
 * Tracks the writes of each reconcile, so that the next reconcile of the same key does not run on a stale cache.
 * Otherwise it could create a child twice or reverse a decision that it just made.
 */
export interface OwnWrites {
  /** Wraps `client` so that each successful write is recorded for the work queue key `id`. */
  track(client: KubeClient, id: string): KubeClient;
  /**
   * Waits until the caches reflect the writes recorded for the work queue key `id`. On timeout, it resolves to false
   * and keeps the outstanding writes.
   */
  seen(id: string, caughtUp: CaughtUp): Promise<boolean>;
  /** Records that a worker has started processing the work queue key `id`. */
  begin(id: string): void;
  /**
   * Handles a status-only change that brought the primary resource of `id` to this version, and returns true if another
   * writer made it. The controller's own status writes must not trigger a reconcile. Those of another leader or a user
   * must, because they may be wrong and nothing else would reveal that. While a worker holds the key, the watch event
   * can arrive before the write's response, so the method returns false and `end` decides.
   */
  isForeignStatus(id: string, resourceVersion: string): boolean;
  /**
   * Records that a worker has finished processing the work queue key `id`. Call it after the caches reflect the
   * worker's writes. Returns true if another writer changed the primary resource's status meanwhile.
   */
  end(id: string): boolean;
}

/** The resourceVersions that were written and observed while a worker held a key. */
interface VersionsInProgress {
  readonly written: Set<string>;
  readonly observed: string[];
}

export function createOwnWrites(): OwnWrites {
  const writes = new Map<string, Map<string, Write>>();
  const inProgress = new Map<string, VersionsInProgress>();

  function remember(id: string, write: Write): void {
    writes.getOrInsert(id, new Map()).set(`${resourceName(write.resource)}/${keyText(write.key)}`, write);
  }

  async function written<T extends KubeObject>(id: string, resource: Resource<T>, response: Promise<T>): Promise<T> {
    const object = await response;
    const { resourceVersion, uid = '', labels } = object.metadata;
    if (resourceVersion !== undefined) {
      remember(id, { resource, key: keyOf(object), resourceVersion, uid, labels });
      inProgress.get(id)?.written.add(resourceVersion);
    }
    return object;
  }

  return {
    track: (client, id) => ({
      ...client,
      create: (resource, object, options) => written(id, resource, client.create(resource, object, options)),
      replace: (resource, object, options) => written(id, resource, client.replace(resource, object, options)),
      apply: (resource, object, options) => written(id, resource, client.apply(resource, object, options)),
      mergePatch: (resource, key, patch, options) =>
        written(id, resource, client.mergePatch(resource, key, patch, options)),
      async delete(resource, key, options) {
        const was = await client.delete(resource, key, options);
        remember(id, { resource, key, deletedUid: options.preconditions.uid });
        return was;
      },
    }),
    async seen(id, caughtUp) {
      const ofId = writes.get(id);
      if (ofId === undefined) return true;
      const waits = [...ofId].map(async ([name, write]) => {
        const seen = await caughtUp(write);
        if (seen && ofId.get(name) === write) ofId.delete(name);
        return seen;
      });
      const all = (await Promise.all(waits)).every(Boolean);
      if (ofId.size === 0 && writes.get(id) === ofId) writes.delete(id);
      return all;
    },
    begin: (id) => void inProgress.set(id, { written: new Set(), observed: [] }),
    isForeignStatus(id, resourceVersion) {
      const versions = inProgress.get(id);
      versions?.observed.push(resourceVersion);
      return versions === undefined;
    },
    end(id) {
      const versions = inProgress.get(id);
      inProgress.delete(id);
      return versions?.observed.some((version) => !versions.written.has(version)) === true;
    },
  };
}

/**
 * Implements `CaughtUp` with informers. Every informer of the resource must reflect the write within `timeoutMs`
 * milliseconds. An informer never receives a write to an object that it does not select, so in that case the object
 * only has to be absent from its cache.
 */
export function caughtUpIn(clock: Clock, informers: readonly Informer[], timeoutMs: number): CaughtUp {
  const watched = Map.groupBy(new Set(informers), ({ resource }) => resourceName(resource));
  const departures = new Map([...new Set(informers)].map((informer) => [informer, watchDepartures(clock, informer)]));
  return async (write) => {
    const { resource, key } = write;
    const waits = (watched.get(resourceName(resource)) ?? []).map((informer) => {
      const departed = departures.get(informer);
      if ('deletedUid' in write) return departed?.(key, write.deletedUid, timeoutMs);
      if (informer.selects(key, write.labels)) return informer.caughtUp(key, write.resourceVersion, timeoutMs);
      return departed?.(key, write.uid, timeoutMs);
    });
    return (await Promise.all(waits)).every((seen) => seen !== false);
  };
}

/** Resolves to true when the object is absent from the informer or is being deleted, or to false after `timeoutMs`. */
type Departed = (key: ObjectKey, uid: string, timeoutMs: number) => Promise<boolean>;

function watchDepartures(clock: Clock, informer: Informer): Departed {
  const waiters = createWaiters(clock);
  informer.subscribe(waiters.check);
  const hasDeparted = (key: ObjectKey, uid: string): boolean => {
    const metadata = informer.get(key)?.metadata;
    return metadata?.uid !== uid || metadata.deletionTimestamp !== undefined;
  };
  return (key, uid, timeoutMs) => waiters.wait(() => hasDeparted(key, uid), timeoutMs);
}
