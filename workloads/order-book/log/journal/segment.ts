import { laterVersion } from '../../later-version.ts';
import { crc32c } from './crc32c.ts';
import { corrupt, type FrameSource, plainSource } from './frame.ts';
import { numberedFiles } from './numbered-files.ts';
import { contentOf, contentOffset, filePosition } from './sectors.ts';

/**
 * A segment file consists of a 20-byte header (magic, format, first sequence number, CRC-32C) followed by frames, and
 * is named after its first sequence number. A format 1 segment ends at the end of its file. A format 2 file is
 * zero-filled in advance, and its sectors are stamped (sectors.ts).
 */
export const SEGMENT_HEADER_BYTES = 20;
const MAGIC = 0x47455353;
export const FORMAT = 2;

/**
 * `segmentName` returns the file name for a first sequence number. `segmentStarts` extracts the first sequence numbers
 * from a list of file names.
 */
export const { nameOf: segmentName, numbersIn: segmentStarts } = numberedFiles('journal', 'log');

export function encodeSegmentHeader(firstSequence: number, format = FORMAT): Uint8Array {
  const bytes = new Uint8Array(SEGMENT_HEADER_BYTES);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, MAGIC, true);
  view.setUint32(4, format, true);
  view.setBigUint64(8, BigInt(firstSequence), true);
  view.setUint32(16, crc32c(bytes, 0, 16), true);
  return bytes;
}

export interface Segment extends FrameSource {
  /** The offset of the first frame in `bytes`. */
  readonly begin: number;
  /** Whether the segment has the current format, so that frames can be appended to it. */
  readonly isCurrent: boolean;
}

/**
 * Parses a file as the segment that starts at `firstSequence`. Throws SLUICE_JOURNAL_CORRUPT if the header is not the
 * expected one, and SLUICE_LATER_VERSION if the header is intact but has a format that this version does not support.
 */
export function segmentOf(bytes: Uint8Array, firstSequence: number, file: string): Segment {
  const format = formatOf(bytes);
  const expected = encodeSegmentHeader(firstSequence, format);
  for (let index = 0; index < SEGMENT_HEADER_BYTES; index++) {
    if (bytes[index] !== expected[index]) throw corrupt(file, index, 'the segment header is invalid');
  }
  if (format > FORMAT) throw laterVersion(`${file} of format ${format}`);
  if (format === FORMAT) return stamped(bytes, file);
  return { ...plainSource(file, bytes), begin: SEGMENT_HEADER_BYTES, isCurrent: false };
}

/** Returns the format in the header, or FORMAT if the header is truncated or specifies 0, which no version writes. */
function formatOf({ buffer, byteOffset, length }: Uint8Array): number {
  return length < SEGMENT_HEADER_BYTES ? FORMAT : new DataView(buffer, byteOffset).getUint32(4, true) || FORMAT;
}

function stamped(file: Uint8Array, name: string): Segment {
  const { bytes, end, isWritten } = contentOf(file, (position) => {
    throw corrupt(name, position, 'a sector marker is invalid');
  });
  return {
    file: name,
    bytes,
    begin: contentOffset(SEGMENT_HEADER_BYTES),
    end,
    isCurrent: true,
    isMarked: true,
    // Also require the byte after the range, because in a complete frame, the header and the payload are each followed
    // by at least one byte, such as the end mark.
    isWritten: (from, to) => to < end && isWritten(from, to + 1),
    positionOf: filePosition,
  };
}
