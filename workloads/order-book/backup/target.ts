import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';

export interface StoredObject {
  /** The object's name, relative to the listed directory. */
  readonly name: string;
  readonly bytes: number;
}

/**
 * A backup target: a store of objects that are written atomically. A `directory` argument is empty or ends with "/".
 * Every method has a timeout, and reports failure with SLUICE_BACKUP_UNAVAILABLE or SLUICE_BACKUP_SECRET.
 */
export interface Target {
  /** The name of the target in messages, such as `s3://books/spot`. */
  readonly description: string;
  /**
   * Lists the objects directly in a directory, in pages, sorted by name. Objects that are written or removed during the
   * listing may be omitted.
   */
  list(directory: string): AsyncIterable<readonly StoredObject[]>;
  /** Returns the sorted names of the subdirectories, without the trailing "/". */
  directories(directory: string): Promise<string[]>;
  /** Reads an object's content. Resolves to undefined if the object does not exist. */
  read(name: string): Promise<Uint8Array | undefined>;
  /** Writes an object, and resolves when it is durable. */
  write(name: string, content: Uint8Array): Promise<void>;
  /**
   * Writes an object unless it exists, as one atomic step, and resolves to whether it did. Absent for a target that
   * two clusters cannot share. Rejects with `unconditional` if the store reports that it lacks the condition.
   */
  create?(name: string, content: Uint8Array): Promise<boolean>;
  /** Deletes the object. Succeeds even if it does not exist. */
  remove(name: string): Promise<void>;
}

/** The maximum number of objects in one page of a listing. */
export const PAGE_OBJECTS = 1_000;

export function unconditional({ description }: Target): CodedError {
  const message = `${description} does not support conditional writes (If-None-Match), which a promotion needs. Back up to a store that does.`;
  return new CodedError(errors.backupUnconditional, message);
}
