import { constants } from 'node:fs';
import { open, readdir, readFile, rename, unlink } from 'node:fs/promises';
import { syncDirectory } from '@sluice/kit/sync-directory';

/**
 * An open journal file. Each method is a single operation that can fail independently, so that tests can inject faults.
 */
export interface DiskFile {
  /** Writes all of `bytes` at `position`. */
  write(bytes: Uint8Array, position: number): Promise<void>;
  /** fdatasync(2): content and length are on stable storage when it resolves. */
  datasync(): Promise<void>;
  truncate(length: number): Promise<void>;
  close(): Promise<void>;
}

/** The operations that the journal and the snapshots need from a file system. */
export interface Disk {
  list(directory: string): Promise<string[]>;
  read(path: string): Promise<Uint8Array>;
  /** Opens the file without truncating it, creating it if it does not exist. */
  open(path: string): Promise<DiskFile>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Makes creations, renames and removals in `directory` durable. */
  syncDirectory(directory: string): Promise<void>;
}

/** No flag string creates a file without either truncating it or appending to it. */
export const OPEN_OR_CREATE = constants.O_RDWR | constants.O_CREAT;
export const FILE_MODE = 0o640;

export const disk: Disk = {
  list: (directory) => readdir(directory),
  read: (path) => readFile(path),
  open: async (path) => {
    const handle = await open(path, OPEN_OR_CREATE, FILE_MODE);
    return {
      write: async (bytes, position) => {
        // A write can be partial without an error, when a signal arrives or the disk is nearly full.
        for (let done = 0; done < bytes.length;) {
          const { bytesWritten } = await handle.write(bytes, done, bytes.length - done, position + done);
          done += bytesWritten;
        }
      },
      datasync: () => handle.datasync(),
      truncate: (length) => handle.truncate(length),
      close: () => handle.close(),
    };
  },
  rename,
  remove: unlink,
  syncDirectory,
};

/** Whether the error means that the disk is full or the quota is exceeded. Data that was already written is intact. */
export function isDiskFull(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'ENOSPC' || code === 'EDQUOT';
}

/** Whether the error means that write permission is denied or the file system is read-only. */
export function isForbidden(error: unknown): boolean {
  const { code = '' } = error as NodeJS.ErrnoException;
  return ['EACCES', 'EPERM', 'EROFS'].includes(code);
}
