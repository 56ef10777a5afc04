import { closeSync, openSync, readdirSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import { ByteReader, type ByteWriter } from '../../exchange/bytes.ts';
import { laterVersion } from '../../later-version.ts';
import { numberedFiles } from '../../log/journal/numbered-files.ts';
import { isBefore, type Position } from './account-event.ts';
import type { Chunk } from './chunk.ts';

/** A chunk has format 1 unless it needs this one. */
export const FORMAT = 2;
/**
 * An event file is a series of chunks, each after this little-endian header:
 *
 *     0  u32  CRC-32 of the rest of the header and the records      4  u32  format
 *     8  u32  length of the records      12  u64, u32  position `after`      24  u64, u32  position `through`
 */
const HEADER_BYTES = 36;
const MAX_RECORDS_BYTES = 1 << 20;

/** A file is named after the last command before its first event. */
export const { nameOf: eventFileName, numbersIn: eventFileStarts } = numberedFiles('events', 'log');

/** Appends the chunk with its header to `writer`. */
export function writeChunk(writer: ByteWriter, { after, through, records, needsFormat2 }: Chunk): void {
  const start = writer.size;
  for (const word of [0, needsFormat2 ? FORMAT : 1, records.length]) writer.u32(word);
  for (const { sequence, index } of [after, through]) {
    writer.u53(sequence);
    writer.u32(index);
  }
  writer.bytes(records);
  writer.overwriteU32(start, crc32(writer.written().subarray(start + 4)));
}

/** Reads the chunks of the event files while another thread appends to them. It blocks, so use it in a worker thread. */
export class EventFileReader {
  private readonly directory: string;
  private file: { readonly start: number; readonly descriptor: number; offset: number } | undefined;

  constructor(directory: string) {
    this.directory = directory;
  }

  /** Returns the earliest position that the files cover. */
  first(): Position {
    const [sequence] = eventFileStarts(readdirSync(this.directory));
    if (sequence === undefined) throw new Error(`no event files (events-*.log) were found in ${this.directory}`);
    return { sequence, index: 0 };
  }

  /** Returns the command that the file with this position is named after, or undefined if all files start later. */
  startOf({ sequence }: Position): number | undefined {
    return eventFileStarts(readdirSync(this.directory)).findLast((first) => first <= sequence);
  }

  /**
   * Returns the first chunk that ends after `position`. The command after `position` must have been written, and
   * positions must not decrease until `close`. Throws SLUICE_PUBLISH_GAP if no intact file has that chunk.
   */
  read(position: Position): Chunk {
    for (;;) {
      const chunk = this.next();
      if (chunk === undefined) this.openFileOf(position);
      else if (isBefore(position, chunk.through)) return chunk;
    }
  }

  close(): void {
    if (this.file !== undefined) closeSync(this.file.descriptor);
    this.file = undefined;
  }

  private openFileOf(position: Position): void {
    const start = this.startOf(position);
    if (start === undefined || start === this.file?.start) {
      const message = `The account events of command ${position.sequence + 1} are missing from the broker, and the outbox in ${this.directory} has no intact copy. Publishing is stopped so that consumers do not silently miss them. Restore the broker's stream. To skip them instead, run "kubectl sluice book accept-gap", or stop a standalone order book, delete its events-*.log files and restart it with a new subject.`;
      throw new CodedError(errors.publishGap, message);
    }
    this.close();
    this.file = { start, descriptor: openSync(join(this.directory, eventFileName(start)), 'r'), offset: 0 };
  }

  /** Returns undefined at the end of the file, and at a chunk that is incomplete or damaged. */
  private next(): Chunk | undefined {
    const { file } = this;
    const header = Buffer.allocUnsafe(HEADER_BYTES);
    if (file === undefined || readSync(file.descriptor, header, 0, HEADER_BYTES, file.offset) < HEADER_BYTES)
      return undefined;
    const reader = new ByteReader(header);
    const [checksum, format, length] = [reader.u32(), reader.u32(), reader.u32()];
    const records = Buffer.allocUnsafe(Math.min(length, MAX_RECORDS_BYTES));
    const bytesRead = readSync(file.descriptor, records, 0, records.length, file.offset + HEADER_BYTES);
    // zlib returns 0 instead of the running checksum for some empty buffers.
    const actual = length === 0 ? crc32(header.subarray(4)) : crc32(records, crc32(header.subarray(4)));
    if (bytesRead < length || actual !== checksum) return undefined;
    if (format > FORMAT) throw laterVersion(`an event file of format ${format}`);
    file.offset += HEADER_BYTES + length;
    const position = (): Position => ({ sequence: reader.u53(), index: reader.u32() });
    return { after: position(), through: position(), records };
  }
}
