import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { CodedError } from '@sluice/kit/coded-error';
import { errors } from '../../errors.ts';
import { diskFullAtStartup } from './failure.ts';

const SQLITE_BUSY = 5;
const SQLITE_FULL = 13;
const SQLITE_CANTOPEN = 14;

export function lockPath(directory: string): string {
  return join(directory, 'lock');
}

/**
 * Locks the data directory exclusively and returns a function that releases the lock. Throws SLUICE_DIRECTORY_IN_USE if
 * another process holds the lock, and SLUICE_DISK_FULL or SLUICE_DIRECTORY_UNUSABLE if the lock cannot be created.
 *
 * Node.js has no flock, so this uses SQLite to take a kernel file lock (fcntl), which is released however the process
 * exits. There is therefore no stale lock file to clean up, and no PID that another process could have reused.
 */
export function lockDirectory(directory: string): () => void {
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(lockPath(directory), { timeout: 1_000 });
    database.exec('BEGIN EXCLUSIVE');
  } catch (error) {
    database?.close();
    const { errcode, message: reason } = error as { errcode?: number; message: string };
    if (errcode === SQLITE_BUSY) {
      const message = `${directory} is in use by another process. Stop that process, or choose another --data directory.`;
      throw new CodedError(errors.directoryInUse, message, { cause: error });
    }
    if (errcode === SQLITE_FULL) {
      throw diskFullAtStartup(directory, error);
    }
    const why = errcode === SQLITE_CANTOPEN ? 'the lock file cannot be opened' : reason;
    const message = `Cannot use ${directory} as the data directory (${why}). Choose a writable --data directory.`;
    throw new CodedError(errors.directoryUnusable, message, { cause: error });
  }
  const held = database;
  return () => held.close();
}
