import { Worker } from 'node:worker_threads';
import { errorOf, type Failure, failureOf } from './failure.ts';
import type { Frame } from './frame.ts';
import type { Journal } from './journal.ts';
import type { JournalTail } from './journal-reader.ts';

export interface ThreadOptions {
  readonly directory: string;
  readonly segmentBytes: number;
  readonly tail: JournalTail;
}

type Task =
  | { readonly kind: 'open' | 'verify' | 'close' }
  | { readonly kind: 'append'; readonly frame: Frame }
  | { readonly kind: 'discard'; readonly through: number };
export type Request = Task & { readonly id: number };

/** The worker's response to a request. The request succeeded unless `failure` is set. */
export interface Reply {
  readonly id: number;
  readonly failure?: Failure;
}

// In the container image, the worker is a separate JavaScript bundle next to the main one.
const source = import.meta.url.endsWith('.ts') ? './journal-thread.ts' : './journal-thread.js';

/**
 * Runs a FileJournal in a worker thread. A payload in shared memory is passed without copying, so the caller must not
 * modify it until the append has settled.
 */
export class ThreadedJournal implements Journal {
  lastSequence: number;
  private readonly worker: Worker;
  private readonly waiting = new Map<number, PromiseWithResolvers<void>>();
  private requests = 0;
  private ended: Failure | undefined;

  private constructor(options: ThreadOptions) {
    this.lastSequence = options.tail.lastSequence;
    this.worker = new Worker(new URL(source, import.meta.url), { workerData: options });
    this.worker.on('message', (reply: Reply) => this.settle(reply));
    this.worker.on('error', (error: Error) => this.end(error));
    this.worker.on('exit', () => this.end(new Error('the journal thread exited')));
  }

  /** Opens the journal for appending after `tail`, and truncates anything beyond it. */
  static async open(options: ThreadOptions): Promise<ThreadedJournal> {
    const journal = new ThreadedJournal(options);
    try {
      await journal.request({ kind: 'open' });
    } catch (error) {
      await journal.worker.terminate();
      throw error;
    }
    return journal;
  }

  async append(frame: Frame): Promise<void> {
    await this.request({ kind: 'append', frame });
    this.lastSequence = frame.firstSequence + frame.count - 1;
  }

  discardThrough(sequence: number): Promise<void> {
    return this.request({ kind: 'discard', through: sequence });
  }

  verifyFiles(): Promise<void> {
    return this.request({ kind: 'verify' });
  }

  async close(): Promise<void> {
    await this.request({ kind: 'close' });
    await this.worker.terminate();
  }

  private request(task: Task): Promise<void> {
    if (this.ended !== undefined) return Promise.reject(errorOf(this.ended));
    const id = ++this.requests;
    const pending = Promise.withResolvers<void>();
    this.waiting.set(id, pending);
    this.worker.postMessage({ ...task, id });
    return pending.promise;
  }

  private settle({ id, failure }: Reply): void {
    const pending = this.waiting.get(id);
    this.waiting.delete(id);
    if (failure === undefined) pending?.resolve();
    else pending?.reject(errorOf(failure));
  }

  /**
   * Rejects all pending requests after the worker has stopped. Whether their data reached the disk is unknown until the
   * next start.
   */
  private end(cause: Error): void {
    this.ended ??= failureOf(cause);
    for (const { reject } of this.waiting.values()) reject(errorOf(this.ended));
    this.waiting.clear();
  }
}
