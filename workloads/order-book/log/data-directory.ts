import { mkdir, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { CodedError, createdDirectories } from '@sluice/kit';
import { errors } from '../errors.ts';
import { lockDirectory } from './journal/directory-lock.ts';
import type { Disk } from './journal/disk.ts';

/** A directory that this process has locked for exclusive use. */
export interface DataDirectory {
  readonly path: string;
  release(): void;
  /** Releases the lock, and deletes the directory if `takeDirectory` created it. */
  abandon(): Promise<void>;
}

/**
 * Locks a directory, creating it and its parents if they are missing. Rejects with SLUICE_DIRECTORY_UNUSABLE or
 * SLUICE_DIRECTORY_IN_USE.
 */
export async function takeDirectory(path: string, disk: Disk): Promise<DataDirectory> {
  const created = await makeDirectories(path);
  const isNew = created.length > 0;
  let release = (): void => undefined;
  const abandon = async (): Promise<void> => {
    release();
    if (isNew) await rm(path, { recursive: true });
  };
  try {
    release = lockDirectory(path);
    // Sync the parents so that the directory itself survives a power failure, not only its contents.
    for (const directory of created) await disk.syncDirectory(dirname(directory));
  } catch (error) {
    await abandon();
    throw error;
  }
  return { path, release, abandon };
}

/** Resolves to the directories that were created. */
async function makeDirectories(directory: string): Promise<string[]> {
  try {
    return createdDirectories(directory, await mkdir(directory, { recursive: true }));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EEXIST') return [];
    const message = `Cannot create the data directory ${directory} (${code}). Choose a writable location for --data.`;
    throw new CodedError(errors.directoryUnusable, message, { cause: error });
  }
}
