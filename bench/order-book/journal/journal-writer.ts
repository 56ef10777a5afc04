import { fdatasyncSync, writeSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { openFileOfZeros } from './file-of-zeros.ts';

export interface WriterTask {
  readonly path: string;
  /** Total bytes to be written for all messages. */
  readonly bytes: number;
  /** Bytes to be written for the largest message. */
  readonly most: number;
}

/**
 * A worker thread that writes the number of bytes given in each message, syncs them and replies. This is the minimum
 * work of any journal.
 */
const { path, bytes, most } = workerData as WriterTask;
const file = openFileOfZeros(path, bytes);
const content = Buffer.alloc(most, 1);
let end = 0;
parentPort?.on('message', (length: number) => {
  end += writeSync(file, content, 0, length, end);
  fdatasyncSync(file);
  parentPort?.postMessage('written');
});
parentPort?.postMessage('ready');
