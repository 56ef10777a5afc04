import {
  closeSync,
  fdatasyncSync,
  ftruncateSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { syncDirectoryBlocking } from '@sluice/kit/sync-directory';
import { type Disk, type DiskFile, FILE_MODE, OPEN_OR_CREATE } from './disk.ts';

/** A Disk that uses synchronous file system calls, for dedicated worker threads. */
export const blockingDisk: Disk = {
  list: async (directory) => readdirSync(directory),
  read: async (path) => readFileSync(path),
  open: async (path) => file(openSync(path, OPEN_OR_CREATE, FILE_MODE)),
  rename: async (from, to) => renameSync(from, to),
  remove: async (path) => unlinkSync(path),
  syncDirectory: async (directory) => syncDirectoryBlocking(directory),
};

function file(descriptor: number): DiskFile {
  return {
    write: async (bytes, position) => {
      // A write can be partial without an error, when a signal arrives or the disk is nearly full.
      for (let done = 0; done < bytes.length;) {
        done += writeSync(descriptor, bytes, done, bytes.length - done, position + done);
      }
    },
    datasync: async () => fdatasyncSync(descriptor),
    truncate: async (length) => ftruncateSync(descriptor, length),
    close: async () => closeSync(descriptor),
  };
}
