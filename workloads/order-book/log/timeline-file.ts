import { hash } from 'node:crypto';
import { join } from 'node:path';

/** Returns the path of the file with the number of the clients' timeline, as decimal text. It is absent for the first one. */
export function timelineFile(directory: string): string {
  return join(directory, 'timeline');
}

/** Returns what a book that starts from a backup adds to its timeline number, so that it differs from the original's. */
export function recoveryOffset(uid: string): number {
  return hash('sha256', uid, 'buffer').readUInt32BE(0);
}
