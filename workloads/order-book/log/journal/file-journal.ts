import { join } from 'node:path';
import { CodedError } from '@sluice/kit/coded-error';
import { errors } from '../../errors.ts';
import { type Disk, type DiskFile, isDiskFull, isForbidden } from './disk.ts';
import { diskFullAtStartup, reasonOf } from './failure.ts';
import type { JournalEnd } from './file-check.ts';
import { END_MARK, encodeHeader, FRAME_HEADER_BYTES, type Frame } from './frame.ts';
import type { Journal } from './journal.ts';
import { type JournalTail, type ReadOptions, type ReadReport, readJournal } from './journal-reader.ts';
import { putStamped, stampedLength } from './sectors.ts';
import { encodeSegmentHeader, SEGMENT_HEADER_BYTES, segmentName, segmentStarts } from './segment.ts';
import { fillChunk, SpareSegment, sparePath } from './spare-segment.ts';

export interface FileJournalOptions {
  readonly disk: Disk;
  /**
   * The disk for work that appends do not wait for: preallocating the next segment and deleting old ones. Default:
   * `disk`.
   */
  readonly background?: Disk;
  readonly directory: string;
  /** The maximum segment size in bytes. It is exceeded only if a single frame is larger. */
  readonly segmentBytes: number;
}

/** Each segment is up to this many times as large as the previous one, so that a small book has small files. */
const GROWTH = 4;
const MARK = Uint8Array.of(END_MARK);

/**
 * Reads the journal in `directory` (see `readJournal`) and opens it for appending, truncating any incomplete last frame
 * left by a crash.
 */
export async function openFileJournal(
  options: FileJournalOptions & ReadOptions,
): Promise<{ journal: FileJournal; report: ReadReport }> {
  const { tail, report } = await readJournal(options);
  return { journal: await FileJournal.open(options, tail), report };
}

/** The segment that is appended to. */
interface OpenSegment {
  readonly file: DiskFile;
  readonly path: string;
  length: number;
  /** The size in bytes up to which frames are appended to this segment, or 0 if none can be appended. */
  capacity: number;
}

/**
 * The journal of an unreplicated book. It stores frames in segment files, and syncs each frame before its append
 * resolves.
 */
export class FileJournal implements Journal {
  lastSequence: number;
  private readonly options: FileJournalOptions;
  private readonly spare: SpareSegment;
  private segment: OpenSegment;
  private failure: CodedError | undefined;
  /** A reusable buffer for the on-disk encoding of a frame. */
  private buffer = new Uint8Array(1 << 16);

  private constructor(options: FileJournalOptions, segment: OpenSegment, lastSequence: number) {
    const { disk, background = disk, directory } = options;
    this.options = options;
    this.spare = new SpareSegment(background, directory);
    this.segment = segment;
    this.lastSequence = lastSequence;
  }

  /** Opens the journal for appending after `tail`, and truncates anything that a crash left beyond it. */
  static async open(options: FileJournalOptions, tail: JournalTail): Promise<FileJournal> {
    try {
      return new FileJournal(options, await openSegment(options, tail), tail.lastSequence);
    } catch (error) {
      throw openError(options.directory, error);
    }
  }

  get end(): JournalEnd {
    return { path: this.segment.path, length: this.segment.length };
  }

  async append(frame: Frame): Promise<void> {
    if (this.failure !== undefined) throw this.failure;
    if (frame.firstSequence !== this.lastSequence + 1) {
      throw new Error(`cannot append command ${frame.firstSequence}: the journal ends at command ${this.lastSequence}`);
    }
    try {
      await this.write(frame);
    } catch (error) {
      // Free the space preallocated for the next segment, and retry the write.
      if (this.failure !== undefined || !(await this.spare.drop())) throw error;
      await this.write(frame);
    }
    this.lastSequence += frame.count;
    const { length, capacity } = this.segment;
    const next = Math.min(this.options.segmentBytes, capacity * GROWTH);
    // Pace the preallocation so that the next segment is ready when this one is half full.
    this.spare.growTo(Math.ceil(next * Math.min(1, (2 * length) / capacity)), next);
  }

  async discardThrough(sequence: number): Promise<void> {
    const { disk, background = disk, directory } = this.options;
    const starts = segmentStarts(await background.list(directory));
    for (const [index, start] of starts.entries()) {
      const next = starts[index + 1];
      if (next === undefined || next > sequence + 1) break;
      await background.remove(join(directory, segmentName(start)));
    }
    await background.syncDirectory(directory);
  }

  async close(): Promise<void> {
    await this.spare.drop();
    await this.segment.file.close();
  }

  private async write(frame: Frame): Promise<void> {
    const { length, capacity } = this.segment;
    const isFull = capacity === 0 || (length > SEGMENT_HEADER_BYTES && length + lengthOf(frame) > capacity);
    if (isFull) await this.startSegment(frame.firstSequence);
    const { segment } = this;
    const encoded = this.encode(frame, segment.length);
    try {
      await segment.file.write(encoded, segment.length);
    } catch (error) {
      throw await this.rollBack(error);
    }
    try {
      await segment.file.datasync();
    } catch (error) {
      // The kernel may have dropped the dirty pages and would report success on a retry (fsyncgate, 2018), so never
      // retry.
      throw this.fail('could not be synced to disk', error);
    }
    segment.length += encoded.length;
  }

  /** Encodes the frame for writing at file offset `position`. */
  private encode(frame: Frame, position: number): Uint8Array {
    const needed = lengthOf(frame);
    if (this.buffer.length < needed) this.buffer = new Uint8Array(2 * needed);
    let end = 0;
    for (const part of [encodeHeader(frame), frame.payload, MARK]) end = putStamped(this.buffer, end, position, part);
    return this.buffer.subarray(0, end);
  }

  /**
   * Rotates to a new segment. This happens before an append, so a full disk is detected while the old segment is
   * intact.
   */
  private async startSegment(firstSequence: number): Promise<void> {
    const old = this.segment.file;
    const zeros = await this.spare.take();
    try {
      this.segment = await createSegment(this.options, firstSequence, zeros);
    } catch (error) {
      if (isDiskFull(error)) throw diskFull(this.options.directory, error);
      throw this.fail('could not start a new segment file', error);
    }
    await old.close();
  }

  /** Rolls back a failed write by truncating the partial frame, so that no later frame follows an incomplete one. */
  private async rollBack(error: unknown): Promise<CodedError> {
    try {
      await this.segment.file.truncate(this.segment.length);
    } catch (truncation) {
      return this.fail('could not be truncated after a failed write', truncation);
    }
    this.segment.capacity = this.options.segmentBytes;
    if (isDiskFull(error)) return diskFull(this.options.directory, error);
    return this.fail('could not be written', error);
  }

  private fail(what: string, cause: unknown): CodedError {
    const message = `The journal in ${this.options.directory} ${what} (${reasonOf(cause)}). It rejects further commands. Acknowledged commands are safe. Check the disk, then restart the order book.`;
    this.failure = new CodedError(errors.journalFailed, message, { cause });
    return this.failure;
  }
}

/** Returns the maximum number of bytes that a frame occupies on disk. */
function lengthOf(frame: Frame): number {
  return stampedLength(FRAME_HEADER_BYTES + frame.payload.length + MARK.length);
}

/** Opens the segment to append to: either the segment of `tail`, truncated if necessary, or a new one. */
async function openSegment(options: FileJournalOptions, tail: JournalTail): Promise<OpenSegment> {
  const { start, length, capacity } = tail;
  if (length === 0) return createSegment(options, start, 0);
  const path = join(options.directory, segmentName(start));
  const file = await options.disk.open(path);
  if (capacity === 0) {
    await file.truncate(length);
    await file.datasync();
  }
  return { file, path, length, capacity };
}

/**
 * Creates a segment from the spare file, whose first `zeros` bytes are already zeroed on disk. The file gets its final
 * name only after it is fully initialized.
 */
async function createSegment(options: FileJournalOptions, start: number, zeros: number): Promise<OpenSegment> {
  const { disk, directory, segmentBytes } = options;
  const path = sparePath(directory);
  const file = await disk.open(path);
  try {
    const capacity = zeros === 0 ? await fill(file, segmentBytes) : zeros;
    await file.write(encodeSegmentHeader(start), 0);
    await file.datasync();
    const finalPath = join(directory, segmentName(start));
    await disk.rename(path, finalPath);
    await disk.syncDirectory(directory);
    return { file, path: finalPath, length: SEGMENT_HEADER_BYTES, capacity };
  } catch (error) {
    await file.close();
    await disk.remove(path).catch(() => undefined);
    throw error;
  }
}

/**
 * Zero-fills the first chunk of a file and resolves to the segment's capacity. If the disk is too full for that, the
 * file grows on demand instead and the capacity is `segmentBytes`.
 */
async function fill(file: DiskFile, segmentBytes: number): Promise<number> {
  await file.truncate(0);
  try {
    return await fillChunk(file, 0, segmentBytes);
  } catch (error) {
    if (!isDiskFull(error)) throw error;
    await file.truncate(0);
    return segmentBytes;
  }
}

function diskFull(directory: string, cause: unknown): CodedError {
  const message = `The order was rejected because the disk that holds ${directory} is full. Orders are accepted again as soon as space is freed or the volume is expanded.`;
  return new CodedError(errors.diskFull, message, { cause });
}

function openError(directory: string, cause: unknown): unknown {
  if (isDiskFull(cause)) return diskFullAtStartup(directory, cause);
  if (!isForbidden(cause)) return cause;
  const message = `Cannot write to ${directory} (${reasonOf(cause)}). Run the order book as the user who owns its files, or choose another --data directory.`;
  return new CodedError(errors.directoryUnusable, message, { cause });
}
