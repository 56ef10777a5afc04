import { join } from 'node:path';
import { CodedError } from '@sluice/kit/coded-error';
import { errors } from '../../errors.ts';
import type { Disk } from './disk.ts';
import { assertNoLaterFrame, damaged, type Frame, readFrame } from './frame.ts';
import { SEGMENT_HEADER_BYTES, type Segment, segmentName, segmentOf, segmentStarts } from './segment.ts';

/** The end of a journal, where appending resumes. */
export interface JournalTail {
  /** The sequence number of the last command, or 0 if there is none. */
  readonly lastSequence: number;
  /**
   * The first sequence number and valid length of the segment to append to. A length of 0 means that it must be
   * created.
   */
  readonly start: number;
  readonly length: number;
  /** The segment's file size in bytes, including preallocated zeros, or 0 if no frames can be appended to it. */
  readonly capacity: number;
}

export interface ReadOptions {
  readonly disk: Disk;
  readonly directory: string;
  /** Frames that start after this sequence number are passed to `replay`. Earlier segments need not exist. */
  readonly afterSequence: number;
  /** The last command to read, which must end a frame. Later data is ignored. Default: the end of the journal. */
  readonly throughSequence?: number;
  /** A hook that is called once, before the first journal frame is passed to `replay`. */
  readonly prepare?: () => void;
  /** Called for every frame after `afterSequence`, in order. */
  readonly replay: (frame: Frame) => void;
}

/** Statistics about reading the journal, for logging. */
export interface ReadReport {
  readonly commandsReplayed: number;
  /** The size in bytes of an incomplete last frame, which was never acknowledged and must be truncated. */
  readonly tornBytes: number;
}

export interface JournalFound {
  readonly tail: JournalTail;
  readonly report: ReadReport;
}

/**
 * Verifies and replays all segments, starting with the one that contains command `afterSequence + 1`. A last frame that
 * a crash left incomplete is ignored. Any other problem rejects with SLUICE_JOURNAL_CORRUPT, SLUICE_JOURNAL_GAP or
 * SLUICE_JOURNAL_REGRESSED. No files are modified.
 */
export async function readJournal(options: ReadOptions): Promise<JournalFound> {
  const { disk, directory, afterSequence } = options;
  const starts = segmentStarts(await disk.list(directory));
  if (starts.length === 0 && afterSequence > 0) throw regressed(directory, 0, afterSequence);
  const needed = starts.filter((_, index) => (starts[index + 1] ?? Number.POSITIVE_INFINITY) > afterSequence + 1);
  const first = needed[0] ?? 1;
  if (first > afterSequence + 1) throw gap(join(directory, segmentName(first)), afterSequence + 1);
  options.prepare?.();
  const reader = new SegmentReader(options, first);
  for (const [index, start] of needed.entries()) await reader.read(start, index === needed.length - 1);
  if (reader.lastSequence < afterSequence) throw regressed(directory, reader.lastSequence, afterSequence);
  const { tail, lastSequence, commandsReplayed, tornBytes } = reader;
  return { tail: { lastSequence, ...tail }, report: { commandsReplayed, tornBytes } };
}

/** Reads segments in order, and verifies that sequence numbers have no gaps and that epochs never decrease. */
class SegmentReader {
  lastSequence: number;
  commandsReplayed = 0;
  tornBytes = 0;
  tail: Omit<JournalTail, 'lastSequence'>;
  private lastEpoch = 0;
  private readonly options: ReadOptions;

  constructor(options: ReadOptions, firstSequence: number) {
    this.options = options;
    this.lastSequence = firstSequence - 1;
    this.tail = { start: firstSequence, length: 0, capacity: 0 };
  }

  async read(start: number, isLast: boolean): Promise<void> {
    const { disk, directory, throughSequence = Number.POSITIVE_INFINITY } = this.options;
    if (this.lastSequence >= throughSequence) return;
    const file = join(directory, segmentName(start));
    if (start !== this.lastSequence + 1) throw gap(file, this.lastSequence + 1);
    const bytes = await disk.read(file);
    this.tail = { start, length: 0, capacity: 0 };
    if (isLast && bytes.length < SEGMENT_HEADER_BYTES) {
      this.tornBytes = bytes.length;
      return;
    }
    const segment = segmentOf(bytes, start, file);
    const offset = this.readFrames(segment, isLast);
    const capacity = segment.isCurrent && this.tornBytes === 0 ? bytes.length : 0;
    this.tail = { start, length: segment.positionOf(offset), capacity };
  }

  /** Replays the segment's frames and returns the offset at which they end. */
  private readFrames(segment: Segment, isLast: boolean): number {
    const { afterSequence, throughSequence = Number.POSITIVE_INFINITY, replay } = this.options;
    let offset = segment.begin;
    while (offset < segment.end && this.lastSequence < throughSequence) {
      const found = readFrame(segment, offset);
      if (found === 'incomplete') {
        if (!isLast) throw damaged(segment, offset, 'a frame in the middle of the journal is incomplete');
        assertNoLaterFrame(segment, offset);
        this.tornBytes = segment.positionOf(segment.end) - segment.positionOf(offset);
        break;
      }
      const { frame, end } = found;
      if (frame.firstSequence !== this.lastSequence + 1 || frame.epoch < this.lastEpoch) {
        throw damaged(segment, offset, 'frames are out of order');
      }
      this.lastSequence += frame.count;
      this.lastEpoch = frame.epoch;
      if (this.lastSequence > afterSequence) {
        replay(frame);
        this.commandsReplayed += frame.count;
      }
      offset = end;
    }
    return offset;
  }
}

function gap(file: string, missing: number): CodedError {
  return new CodedError(
    errors.journalGap,
    `The journal has a gap before ${file}: command ${missing} is missing. Restore the missing journal file or an older snapshot.`,
  );
}

function regressed(directory: string, last: number, snapshot: number): CodedError {
  return new CodedError(
    errors.journalRegressed,
    `The journal in ${directory} ends at command ${last}, but a snapshot was taken at command ${snapshot}: acknowledged commands are missing. Restore the journal files.`,
  );
}
