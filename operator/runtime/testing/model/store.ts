import type { Clock, Random } from '../../clock.ts';
import type { ObjectKey, Resource } from '../../kube/object.ts';
import type { FieldOwner } from './apply.ts';
import { equalJson, type Json } from './json.ts';
import type { Kind } from './kinds.ts';
import { type Change, Collection, type Counter, type Stored, type StoredObject, storageKey } from './storage.ts';

/** The API verb of a write. */
export type WriteVerb = 'create' | 'update' | 'patch' | 'apply' | 'delete';

/** The client, verb and subresource of a write. */
export interface Author {
  /** The client's user agent. */
  readonly user: string;
  readonly verb: WriteVerb;
  /** The subresource, or '' for the object itself. */
  readonly subresource: string;
}

/** A write that the server accepted. */
export interface Write extends Author {
  readonly resource: Resource;
  readonly key: ObjectKey;
  readonly before: StoredObject | undefined;
  /** The object after the write, or undefined if it was removed. Identical to `before` for a no-op write. */
  readonly after: StoredObject | undefined;
}

export interface StoreOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly historyLimit: number;
  readonly uidPrefix?: string | undefined;
}

/** Holds all objects of the model, their shared resourceVersion counter and the change listeners. */
export class Store {
  readonly clock: Clock;
  readonly random: Random;
  private readonly counter: Counter = { version: 100 };
  private readonly historyLimit: number;
  private readonly byName = new Map<string, Collection>();
  private readonly kinds = new Map<string, Kind>();
  private readonly changeListeners: ((collection: Collection, change: Change) => void)[] = [];
  private readonly writeListeners = new Set<(write: Write) => void>();
  private readonly uidPrefix: string;
  private uids = 0;

  constructor({ clock, random, historyLimit, uidPrefix = '00000000' }: StoreOptions) {
    this.uidPrefix = uidPrefix;
    this.clock = clock;
    this.random = random;
    this.historyLimit = historyLimit;
  }

  get version(): number {
    return this.counter.version;
  }

  /** Starts serving a kind, or replaces its definition if it is already served. */
  serve(kind: Kind): void {
    const { group, version, plural } = kind.resource;
    this.kinds.set(`${group}/${version}/${plural}`, kind);
    const name = `${group}/${plural}`;
    if (!this.byName.has(name)) {
      this.byName.set(name, new Collection(kind.resource, this.counter, this.historyLimit));
    }
  }

  kind(group: string, version: string, plural: string): Kind | undefined {
    return this.kinds.get(`${group}/${version}/${plural}`);
  }

  kindOf({ group, version, plural }: Pick<Resource, 'group' | 'version' | 'plural'>): Kind {
    const kind = this.kind(group, version, plural);
    if (kind === undefined) throw new Error(`the model does not serve ${plural}.${version}.${group}`);
    return kind;
  }

  /** Finds the kind that an owner reference refers to. */
  kindNamed(apiVersion: string, name: string): Kind | undefined {
    for (const kind of this.kinds.values()) {
      const { group, version, kind: called } = kind.resource;
      if (called === name && apiVersion === (group === '' ? version : `${group}/${version}`)) return kind;
    }
    return undefined;
  }

  collectionOf({ group, plural }: Pick<Resource, 'group' | 'plural'>): Collection {
    const collection = this.byName.get(`${group}/${plural}`);
    if (collection === undefined) throw new Error(`the model does not serve ${plural} of group '${group}'`);
    return collection;
  }

  collections(): IterableIterator<Collection> {
    return this.byName.values();
  }

  newUid(): string {
    this.uids++;
    return `${this.uidPrefix}-0000-4000-8000-${this.uids.toString(16).padStart(12, '0')}`;
  }

  /** Stores an object, unless it and its field owners are unchanged. Returns the stored entry. */
  put(kind: Kind, object: StoredObject, owners: readonly FieldOwner[], author: Author): Stored {
    const collection = this.collectionOf(kind.resource);
    const key = storageKey(object.metadata.namespace ?? '', object.metadata.name);
    const before = collection.get(key);
    if (before !== undefined && before.owners === owners && equalJson(before.object as Json, object as Json)) {
      this.notifyWrite(kind, author, before.object, before.object);
      return before;
    }
    const after = { object: this.atNextVersion(object), owners };
    this.changed(collection, collection.put(key, after));
    this.notifyWrite(kind, author, before?.object, after.object);
    return after;
  }

  /** Removes the object from storage. */
  remove(kind: Kind, live: StoredObject, author: Author): void {
    const collection = this.collectionOf(kind.resource);
    const key = storageKey(live.metadata.namespace ?? '', live.metadata.name);
    const before = collection.get(key);
    if (before === undefined) return;
    this.changed(collection, collection.remove(key, this.atNextVersion(before.object)));
    this.notifyWrite(kind, author, before.object, undefined);
  }

  /** Calls `fn` after each change to a stored object. */
  onChange(fn: (collection: Collection, change: Change) => void): void {
    this.changeListeners.push(fn);
  }

  /** Calls `fn` after each accepted write. Returns a function that unsubscribes. */
  onWrite(fn: (write: Write) => void): () => void {
    this.writeListeners.add(fn);
    return () => void this.writeListeners.delete(fn);
  }

  private atNextVersion(object: StoredObject): StoredObject {
    this.counter.version++;
    return { ...object, metadata: { ...object.metadata, resourceVersion: String(this.counter.version) } };
  }

  private changed(collection: Collection, change: Change): void {
    for (const listener of this.changeListeners) listener(collection, change);
  }

  private notifyWrite(
    kind: Kind,
    author: Author,
    before: StoredObject | undefined,
    after: StoredObject | undefined,
  ): void {
    const { metadata } = (after ?? before) as StoredObject;
    const key = { namespace: metadata.namespace ?? '', name: metadata.name };
    for (const listener of this.writeListeners) listener({ ...author, resource: kind.resource, key, before, after });
  }
}
