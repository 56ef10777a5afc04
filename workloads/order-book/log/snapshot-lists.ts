import { type ByteReader, ByteWriter } from '../exchange/bytes.ts';
import { type Steps, visitInSteps } from './steps.ts';

/** Writes a list that starts with its length. */
export function writeList<Item>(writer: ByteWriter, items: Iterable<Item>, write: (item: Item) => void): void {
  const all = [...items];
  writer.u32(all.length);
  for (const item of all) write(item);
}

/** Like `writeList`, for a list whose length grows with the number of orders or accounts. */
export function* writeLongList<Item>(
  writer: ByteWriter,
  items: Iterable<Item>,
  write: (item: Item, index: number) => void,
): Steps {
  const countAt = writer.size;
  writer.u32(0);
  writer.overwriteU32(countAt, yield* visitInSteps(items, write));
}

/** Encodes a small part of the state now, for a snapshot that is completed later. */
export function encodeNow(write: (writer: ByteWriter) => void): Uint8Array {
  const writer = new ByteWriter(256);
  write(writer);
  return writer.written();
}

/** Calls `read` once for each item of a list that starts with its length. */
export function readList(reader: ByteReader, read: () => void): void {
  for (let left = reader.u32(); left > 0; left--) read();
}
