import { CodedError } from '@sluice/kit/coded-error';
import { errors } from '../../errors.ts';
import { crc32c } from './crc32c.ts';

/**
 * The size of a frame header. Each group commit is written as one frame, with this little-endian layout:
 *
 *     0  u32  magic            4  u32  payload length in bytes
 *     8  u64  sequence number of the first command
 *    16  u64  epoch           24  u32  number of commands
 *    28  u32  CRC-32C of the payload
 *    32  u32  CRC-32C of bytes 0 … 31
 *    36  payload: the concatenated commands
 *     …  u8   END_MARK, a nonzero byte that shows that the frame is complete. Absent in format 1 segments
 *
 * The header has its own checksum, so that a flipped bit in the length is not mistaken for a frame truncated by a
 * crash.
 */
export const FRAME_HEADER_BYTES = 36;
/** The maximum payload length. A larger length in a header indicates corruption. */
export const MAX_PAYLOAD_BYTES = 16 * 1024 * 1024;
const MAGIC = 0x314a4c53;
const FIRST_BYTE = MAGIC & 255;
/** The last byte of a frame. A single bit flip cannot turn it into 0. */
export const END_MARK = 0xe5;

export interface Frame {
  readonly firstSequence: number;
  readonly epoch: number;
  readonly count: number;
  readonly payload: Uint8Array;
}

/** Encodes the header of a frame whose payload has 1 … MAX_PAYLOAD_BYTES bytes. */
export function encodeHeader({ firstSequence, epoch, count, payload }: Frame): Uint8Array {
  const bytes = new Uint8Array(FRAME_HEADER_BYTES);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, MAGIC, true);
  view.setUint32(4, payload.length, true);
  view.setBigUint64(8, BigInt(firstSequence), true);
  view.setBigUint64(16, BigInt(epoch), true);
  view.setUint32(24, count, true);
  view.setUint32(28, crc32c(payload), true);
  view.setUint32(32, crc32c(bytes, 0, 32), true);
  return bytes;
}

/** The content of a segment, from which frames are read. */
export interface FrameSource {
  readonly file: string;
  readonly bytes: Uint8Array;
  /** An upper bound on the offset at which the content ends. */
  readonly end: number;
  /** Whether each payload is followed by END_MARK. */
  readonly isMarked: boolean;
  /** Whether bytes [from, to) were written, along with the following byte if the format requires an end mark. */
  readonly isWritten: (from: number, to: number) => boolean;
  /** Converts an offset in `bytes` to a file position, for error messages. */
  readonly positionOf: (offset: number) => number;
}

/**
 * Returns a source for concatenated frames without sector stamps or end marks, from a file or the network. `file` is
 * used in error messages.
 */
export function plainSource(file: string, bytes: Uint8Array): FrameSource {
  const isWritten = (_from: number, to: number): boolean => to <= bytes.length;
  return { file, bytes, end: bytes.length, isMarked: false, isWritten, positionOf: (offset) => offset };
}

/**
 * The result of reading at an offset: a frame and its end offset, or 'incomplete' if the written data ends within the
 * frame.
 */
export type FrameAt = { readonly frame: Frame; readonly end: number } | 'incomplete';

/**
 * Reads the frame at `offset`. Returns 'incomplete' only if some of its bytes were never written. Throws
 * SLUICE_JOURNAL_CORRUPT if written bytes are invalid.
 */
export function readFrame(source: FrameSource, offset: number): FrameAt {
  const { bytes, isMarked } = source;
  if (isMarked && bytes[offset] === 0) return 'incomplete';
  if (!source.isWritten(offset, offset + FRAME_HEADER_BYTES)) return 'incomplete';
  const view = new DataView(bytes.buffer, bytes.byteOffset + offset, FRAME_HEADER_BYTES);
  const length = view.getUint32(4, true);
  if (!isHeader(bytes, offset) || length > MAX_PAYLOAD_BYTES)
    throw damaged(source, offset, 'a frame header is invalid');
  const start = offset + FRAME_HEADER_BYTES;
  const end = start + length;
  if (!source.isWritten(start, end) || (isMarked && bytes[end] === 0)) return 'incomplete';
  if (view.getUint32(28, true) !== crc32c(bytes, start, end))
    throw damaged(source, offset, 'a frame payload fails its checksum');
  if (isMarked && bytes[end] !== END_MARK) throw damaged(source, end, 'the end marker of a frame is invalid');
  return {
    frame: {
      firstSequence: Number(view.getBigUint64(8, true)),
      epoch: Number(view.getBigUint64(16, true)),
      count: view.getUint32(24, true),
      payload: bytes.subarray(start, end),
    },
    end: isMarked ? end + 1 : end,
  };
}

/**
 * Throws SLUICE_JOURNAL_CORRUPT if another frame follows the incomplete frame at `offset`, because a crash cannot cause
 * that.
 */
export function assertNoLaterFrame(source: FrameSource, offset: number): void {
  const { bytes } = source;
  for (let at = offset + 1; at + FRAME_HEADER_BYTES <= source.end; at++) {
    if (bytes[at] === FIRST_BYTE && isHeader(bytes, at))
      throw damaged(source, offset, 'an incomplete frame is followed by other frames');
  }
}

function isHeader(bytes: Uint8Array, offset: number): boolean {
  const view = new DataView(bytes.buffer, bytes.byteOffset + offset, FRAME_HEADER_BYTES);
  return view.getUint32(0, true) === MAGIC && view.getUint32(32, true) === crc32c(bytes, offset, offset + 32);
}

/** Returns the error for corrupt data at `offset` of a source. */
export function damaged(source: Pick<FrameSource, 'file' | 'positionOf'>, offset: number, what: string): CodedError {
  return corrupt(source.file, source.positionOf(offset), what);
}

export function corrupt(file: string, offset: number, what: string): CodedError {
  const message = `${file} is damaged at byte ${offset}: ${what}. Nothing was changed. Restore the file or the whole data directory from a backup.`;
  return new CodedError(errors.journalCorrupt, message);
}
