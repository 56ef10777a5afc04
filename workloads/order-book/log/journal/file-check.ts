import { closeSync, openSync, readSync } from 'node:fs';
import { CodedError } from '@sluice/kit/coded-error';
import { trackFile } from '@sluice/kit/track-file';
import { errors } from '../../errors.ts';
import { SEGMENT_HEADER_BYTES } from './segment.ts';

/** The segment file that a journal appends to, and the number of bytes written to it. */
export interface JournalEnd {
  readonly path: string;
  readonly length: number;
}

/**
 * Detects that the files of an open journal were deleted, moved or replaced. Writes to an open file still succeed after
 * that, but a restart would not find them.
 */
export class FileCheck {
  private readonly lockPath: string;
  private readonly isLockInPlace: () => boolean;
  private isSegmentInPlace: () => boolean;
  /** The end of the journal at the last check, or at the first append to its segment. */
  private checked: JournalEnd;

  constructor(lockPath: string, end: JournalEnd) {
    this.lockPath = lockPath;
    this.isLockInPlace = trackFile(lockPath);
    this.isSegmentInPlace = trackFile(end.path);
    this.checked = end;
  }

  /** Call it after each append. It makes a system call only if the journal has started a new segment. */
  follow(end: JournalEnd): void {
    if (end.path === this.checked.path) return;
    this.isSegmentInPlace = trackFile(end.path);
    this.checked = end;
  }

  /** Throws SLUICE_DIRECTORY_LOST unless the lock file and the current segment are in place. */
  verify(end: JournalEnd): void {
    this.follow(end);
    if (!this.isSegmentInPlace() || isOverwritten(this.checked)) throw lost(end.path);
    if (!this.isLockInPlace()) throw lost(this.lockPath);
    this.checked = end;
  }
}

/**
 * Whether an older copy was written over the segment, which keeps its inode. The last byte of a frame is never zero, and
 * an older copy has a zero or nothing in its place.
 */
function isOverwritten({ path, length }: JournalEnd): boolean {
  if (length <= SEGMENT_HEADER_BYTES) return false;
  const last = new Uint8Array(1);
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, 'r');
    readSync(descriptor, last, 0, 1, length - 1);
    return last[0] === 0;
  } catch {
    // A failure to read, such as a lack of file descriptors, is no evidence. The next check reads again.
    return false;
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

function lost(path: string): CodedError {
  const message = `${path} was deleted, moved or replaced while the order book was using it, so new orders would be lost. Put the data directory back or restore it from a backup, then restart the order book. With an empty directory, it starts empty and reissues order IDs.`;
  return new CodedError(errors.directoryLost, message);
}
