import { fdatasyncSync, openSync, writeSync } from 'node:fs';

const zeros = Buffer.alloc(1 << 20);

/**
 * Creates a file of at least `bytes` zeros and syncs it, as the journal preallocates its files. Returns the file
 * descriptor.
 */
export function openFileOfZeros(path: string, bytes: number): number {
  const file = openSync(path, 'w');
  for (let at = 0; at < bytes; at += zeros.length) writeSync(file, zeros, 0, zeros.length, at);
  fdatasyncSync(file);
  return file;
}
