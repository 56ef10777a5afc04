import { closeSync, openSync, readdirSync, rmSync, statSync, writeSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import { ByteWriter } from '../../exchange/bytes.ts';
import type { Exchange } from '../../exchange/exchange.ts';
import type { ExchangeListener } from '../../exchange/listener.ts';
import { disk, isDiskFull } from '../../log/journal/disk.ts';
import { outboxFailure } from '../outbox.ts';
import type { Chunk } from './chunk.ts';
import { eventFileName, eventFileStarts, writeChunk } from './event-file.ts';
import { EventRecorder } from './recorder.ts';

export interface EventOutboxOptions {
  readonly directory: string;
  /** The size at which a file ends with the next command. */
  readonly fileBytes: number;
  /** How many bytes of acknowledged events to retain, in case the broker loses them. */
  readonly keepBytes: number;
  /** Replaces `writeSync` in tests. */
  readonly write?: (descriptor: number, bytes: Uint8Array, offset: number, length: number, position: number) => number;
}

interface EventFile {
  readonly start: number;
  bytes: number;
}

/**
 * The on-disk queue of account events that await publication. The files are derived data: a start discards those after
 * the snapshot, and the replay of the journal writes them again. `sync` must therefore precede every snapshot.
 *
 * Chunks are written to the page cache synchronously, so a command with millions of events needs no memory for them.
 */
export class EventOutbox {
  /** The last command whose events are all in the files. */
  written = 0;
  /** The error that permanently stopped writes, if any. */
  failure: CodedError | undefined;
  private readonly options: EventOutboxOptions;
  private recorder: EventRecorder | undefined;
  private files: EventFile[] = [];
  private descriptor: number | undefined;
  private readonly unsynced = new Set<number>();
  /** The chunks that are not in the files yet, which accumulate only while the disk is full. */
  private readonly pending = new ByteWriter();
  private recorded: Chunk['through'] = { sequence: 0, index: 0 };
  /** Whether `pending` starts between two commands, and so can start a file. */
  private isAtCommand = true;

  constructor(options: EventOutboxOptions) {
    this.options = options;
  }

  /** Returns a listener that records the events of `exchange` from its current state on, instead of an earlier exchange's. */
  listen(exchange: Exchange): ExchangeListener {
    this.close();
    this.pending.rewind();
    this.written = exchange.sequence;
    this.recorded = { sequence: exchange.sequence, index: 0 };
    this.isAtCommand = true;
    this.recorder = new EventRecorder(exchange, (chunk) => this.append(chunk));
    return this.recorder;
  }

  get pendingBytes(): number {
    return this.pending.size;
  }

  /** The size of the files that hold only events after command `sequence`. */
  bytesAfter(sequence: number): number {
    return this.files.reduce((sum, { start, bytes }) => (start >= sequence ? sum + bytes : sum), 0);
  }

  /** Writes the events of all applied commands. Call it only between commands. */
  flush(): void {
    this.recorder?.flush();
    this.writePending();
  }

  /** Resolves when the events of all applied commands are on stable storage. */
  async sync(): Promise<void> {
    const { directory } = this.options;
    this.flush();
    if (this.failure !== undefined) throw this.failure;
    if (this.pending.size > 0) {
      const message = `The disk that holds ${directory} is full, so account events are buffered in memory. Free some space or expand the volume.`;
      throw new CodedError(errors.diskFull, message);
    }
    try {
      for (const start of [...this.unsynced]) {
        const isLast = start === this.files.at(-1)?.start;
        await syncUnlessTrimmed(this.pathOf(start));
        if (!isLast) this.unsynced.delete(start);
      }
      await disk.syncDirectory(directory);
    } catch (error) {
      // Never retry: the kernel may have dropped the unwritten data, and report success the next time.
      this.failure = outboxFailure(directory, error);
      throw this.failure;
    }
  }

  /** Deletes the files whose events the broker has all acknowledged, except for the last `keepBytes` of them. */
  async trim(acknowledged: number): Promise<void> {
    for (;;) {
      const [oldest, next] = this.files;
      if (oldest === undefined || next === undefined || next.start >= acknowledged) return;
      if (this.bytesAfter(next.start) - this.bytesAfter(acknowledged) < this.options.keepBytes) return;
      this.files.shift();
      this.unsynced.delete(oldest.start);
      await rm(this.pathOf(oldest.start), { force: true });
    }
  }

  close(): void {
    if (this.descriptor !== undefined) closeSync(this.descriptor);
    this.descriptor = undefined;
  }

  private append(chunk: Chunk): void {
    // A restart regenerates the events from the journal, which retains them because snapshots have stopped.
    if (this.failure !== undefined) return;
    writeChunk(this.pending, chunk);
    this.recorded = chunk.through;
    this.writePending();
  }

  private writePending(): void {
    if (this.failure !== undefined || (this.pending.size === 0 && this.descriptor !== undefined)) return;
    const { directory, write = writeSync } = this.options;
    try {
      const [descriptor, file] = this.currentFile();
      const bytes = this.pending.written();
      for (let done = 0; done < bytes.length; )
        done += write(descriptor, bytes, done, bytes.length - done, file.bytes + done);
      file.bytes += bytes.length;
      this.pending.rewind();
      this.written = this.recorded.sequence;
      this.isAtCommand = this.recorded.index === 0;
    } catch (error) {
      if (!isDiskFull(error)) this.failure = outboxFailure(directory, error);
    }
  }

  private currentFile(): [descriptor: number, file: EventFile] {
    const last = this.files.at(-1);
    if (this.descriptor === undefined || last === undefined) this.findFiles();
    else if (last.bytes < this.options.fileBytes || !this.isAtCommand) return [this.descriptor, last];
    const file = { start: this.written, bytes: 0 };
    const descriptor = openSync(this.pathOf(file.start), 'w', 0o640);
    this.close();
    this.descriptor = descriptor;
    this.files.push(file);
    this.unsynced.add(file.start);
    return [descriptor, file];
  }

  /** Keeps the files that start before the replay, and deletes the others. */
  private findFiles(): void {
    this.files = [];
    for (const start of eventFileStarts(readdirSync(this.options.directory)).reverse()) {
      if (start >= this.written) rmSync(this.pathOf(start));
      else this.files.unshift({ start, bytes: statSync(this.pathOf(start)).size });
    }
  }

  private pathOf(start: number): string {
    return join(this.options.directory, eventFileName(start));
  }
}

async function syncUnlessTrimmed(path: string): Promise<void> {
  await using file = await open(path).catch((error) => (error.code === 'ENOENT' ? undefined : Promise.reject(error)));
  await file?.datasync();
}
