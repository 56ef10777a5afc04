import { Worker } from 'node:worker_threads';
import { errorOf, type Failure } from './failure.ts';
import type { Frame } from './frame.ts';
import type { JournalFound, ReadOptions } from './journal-reader.ts';

/** The maximum number of journal files that have been read but not replayed: the next one to replay, plus one more. */
export const MAX_FILES_AHEAD = 2;

export interface ReaderTask {
  readonly directory: string;
  readonly afterSequence: number;
  /** A shared counter of the files that have been replayed. */
  readonly taken: Int32Array;
}

/** A frame's header fields and the location of its payload in the file's content. */
export interface FrameAddress extends Omit<Frame, 'payload'> {
  readonly from: number;
  readonly bytes: number;
}

interface FileRead {
  readonly kind: 'frames';
  readonly content: ArrayBufferLike;
  readonly frames: readonly FrameAddress[];
}

export type Message =
  FileRead | ({ readonly kind: 'end' } & JournalFound) | { readonly kind: 'failed'; readonly failure: Failure };

// In the container image, the worker is a separate JavaScript bundle next to the main one.
const source = import.meta.url.endsWith('.ts') ? './reader-thread.ts' : './reader-thread.js';

/**
 * Like `readJournal` on the real disk, but a worker thread reads and verifies the next files while the calling thread
 * prepares and replays.
 */
export async function readAhead(options: Omit<ReadOptions, 'disk' | 'throughSequence'>): Promise<JournalFound> {
  const { directory, afterSequence } = options;
  const taken = new Int32Array(new SharedArrayBuffer(4));
  const workerData: ReaderTask = { directory, afterSequence, taken };
  await using worker = new Worker(new URL(source, import.meta.url), { workerData });
  options.prepare?.();
  return await new Promise((resolve, reject) => {
    worker.on('message', (message: Message) => {
      try {
        if (message.kind === 'failed') throw errorOf(message.failure);
        if (message.kind === 'end') resolve({ tail: message.tail, report: message.report });
        else replayFile(message, taken, options.replay);
      } catch (error) {
        reject(error);
      }
    });
    worker.once('error', reject);
    worker.once('exit', (code) => reject(new Error(`the journal reader thread exited with code ${code}`)));
  });
}

function replayFile({ content, frames }: FileRead, taken: Int32Array, replay: ReadOptions['replay']): void {
  for (const { from, bytes, ...frame } of frames) replay({ ...frame, payload: new Uint8Array(content, from, bytes) });
  Atomics.add(taken, 0, 1);
  Atomics.notify(taken, 0);
}
