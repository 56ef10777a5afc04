import type { KubeObject } from '../kube/object.ts';
import { createGroup, type Entry, type Group } from './group.ts';

/** Returns the values under which an object is indexed. An empty list leaves the object out of the index. */
export type IndexFunction<T extends KubeObject> = (object: T) => readonly string[];

/** Indexes the entries of a store by the values that one index function returns. */
export interface Index<T extends KubeObject> {
  add(entry: Entry<T>): void;
  remove(entry: Entry<T>): void;
  /** Reindexes an entry whose object has replaced `previous`. */
  update(entry: Entry<T>, previous: T): void;
  /** Returns the frozen objects indexed under `value`, sorted by key. */
  objects(value: string): readonly T[];
}

/**
 * Creates an index. `valuesOf` must depend only on the object, because it is called again to find the values to remove.
 */
export function createIndex<T extends KubeObject>(valuesOf: IndexFunction<T>): Index<T> {
  const groups = new Map<string, Group<T>>();

  const put = (value: string, entry: Entry<T>): void => {
    groups.getOrInsertComputed(value, createGroup).add(entry);
  };

  const take = (value: string, entry: Entry<T>): void => {
    // Delete empty groups, or they would accumulate as namespaces and owners are deleted.
    if (groups.get(value)?.remove(entry) === true) groups.delete(value);
  };

  return {
    add(entry) {
      for (const value of valuesOf(entry.object)) put(value, entry);
    },
    remove(entry) {
      for (const value of valuesOf(entry.object)) take(value, entry);
    },
    update(entry, previous) {
      const [before, after] = [valuesOf(previous), valuesOf(entry.object)];
      for (const value of before) if (!after.includes(value)) take(value, entry);
      for (const value of after) {
        if (before.includes(value)) groups.get(value)?.touched();
        else put(value, entry);
      }
    },
    objects: (value) => groups.get(value)?.objects() ?? [],
  };
}
