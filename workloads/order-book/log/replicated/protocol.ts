import type { Duplex } from 'node:stream';
import { spend } from '../../exchange/spent-buffers.ts';

/**
 * The frames between a book and its log, see workloads/order-book-log: length of what follows (u32), kind (u8), body. Little-endian.
 */
export const PROTOCOL_VERSION = 1;

/** Connects with the log whose socket is at this path. */
export type Connect = (path: string) => Duplex;

/** What the log says. */
export type FromLog =
  | { readonly kind: 'welcome'; readonly book: string; readonly member: string }
  /** A batch of another member, or of an earlier connection. */
  | { readonly kind: 'entry'; readonly index: number; readonly batch: Buffer }
  /** A batch of this connection. */
  | { readonly kind: 'own'; readonly index: number; readonly number: number }
  /** A batch counts only in the epoch that it was proposed in. `isOurs`: this connection may propose. */
  | { readonly kind: 'epoch'; readonly index: number; readonly isOurs: boolean; readonly leader: string }
  /** A snapshot of `bytes` bytes follows in chunks. */
  | { readonly kind: 'restore'; readonly index: number; readonly bytes: number }
  | { readonly kind: 'chunk'; readonly content: Buffer }
  /** A snapshot of the state at this place is wanted. */
  | { readonly kind: 'snapshot'; readonly id: number }
  | ({ readonly kind: 'role' } & Role)
  | ({ readonly kind: 'answer' } & Answer)
  | { readonly kind: 'error'; readonly code: string; readonly message: string }
  /** Everything that belongs into the snapshot was said. */
  | { readonly kind: 'end' };

export interface Role {
  readonly role: 'Leader' | 'Follower' | 'Candidate' | 'Shutdown';
  readonly term: number;
  /** Id of the member that leads, as far as this one knows; empty when it knows none. */
  readonly leader: string;
  /** The others have let it go, and tell it nothing any more. Absent: no. */
  readonly removed?: boolean;
}

export interface LogStatus extends Role {
  readonly member: string;
  /**
   * Entries of the log: the last one that is committed, as far as this member heard, which may lack it; the last one up to which this
   * connection was told everything; the last one on this disk; and the last one in the newest snapshot.
   */
  readonly committed: number;
  readonly told: number;
  readonly last: number;
  readonly snapshot: number;
  readonly members: readonly { readonly member: string; readonly address: string; readonly votes: boolean }[] | null;
}

/**
 * An order about the members. `member` is the id that its own log gives, for `transfer` also empty: whoever has most of the log; `address` is
 * host and port for the others.
 */
export type Ask =
  | { readonly do: 'status' | 'snapshot' | 'bootstrap' }
  | { readonly do: 'promote' | 'demote' | 'remove' | 'transfer'; readonly member: string }
  | { readonly do: 'add'; readonly member: string; readonly address: string };

export interface Answer {
  readonly id: number;
  readonly error?: { readonly code: string; readonly message: string };
  readonly status?: LogStatus;
}

const HEAD_BYTES = 5;
const LENGTH_BYTES = 4;
/** The longest frame of the log is a batch that the book once sent, with 16 bytes before it. */
const MAX_FRAME_BYTES = (4 << 20) + 64;

/** Begins one that puts a state of `bytes` bytes into the log; they follow as they are. */
export const importHello = (bytes: number): Buffer => frame(8, Buffer.from([PROTOCOL_VERSION]), u64(bytes));
/** Begins the connection of a book that goes on behind entry `after`. */
export const hello = (after: number): Buffer => frame(1, Buffer.from([PROTOCOL_VERSION]), u64(after));
/** Begins one that makes snapshot `id`. */
export const rebuildHello = (id: number): Buffer => frame(7, Buffer.from([PROTOCOL_VERSION]), u64(id));
/** Begins one that only reads: everything behind entry `after`, and from then on each entry when it is committed. */
export const followHello = (after: number): Buffer => frame(9, Buffer.from([PROTOCOL_VERSION]), u64(after));
/** `parts` are copied: their owner may write over them at once. */
export const proposal = (number: number, ...parts: Uint8Array[]): Buffer => frame(2, u64(number), ...parts);
export const ping = frame(3);
/** Without content, the snapshot is whole. */
export const snapshotPiece = (id: number, content?: Uint8Array): Buffer =>
  frame(4, u64(id), content ?? Buffer.alloc(0));
export const noSnapshot = (id: number): Buffer => frame(5, u64(id));
export const question = (id: number, ask: Ask): Buffer => frame(6, Buffer.from(JSON.stringify({ id, ...ask })));

export function frame(kind: number, ...parts: Uint8Array[]): Buffer {
  const head = Buffer.alloc(HEAD_BYTES, kind);
  const bytes = Buffer.concat([head, ...parts]);
  spend(bytes.length);
  bytes.writeUInt32LE(bytes.length - LENGTH_BYTES);
  return bytes;
}

export function u64(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt(value));
  return bytes;
}

/** The messages in a stream of chunks. Throws a RangeError on what no log says. */
export async function* messages(chunks: AsyncIterable<Buffer>): AsyncGenerator<FromLog, void, undefined> {
  let pending: Buffer[] = [];
  let length = 0;
  let needed = HEAD_BYTES;
  for await (const chunk of chunks) {
    spend(chunk.length);
    pending.push(chunk);
    length += chunk.length;
    if (length < needed) continue;
    // Joined only when a frame is whole: a long one comes in many chunks.
    let bytes = pending.length === 1 ? chunk : Buffer.concat(pending);
    for (;;) {
      needed = bytes.length < LENGTH_BYTES ? HEAD_BYTES : LENGTH_BYTES + bytes.readUInt32LE();
      if (needed < HEAD_BYTES || needed > MAX_FRAME_BYTES) throw new RangeError(`no frame has ${needed} bytes`);
      if (bytes.length < needed) break;
      yield decode(bytes[LENGTH_BYTES] ?? 0, bytes.subarray(HEAD_BYTES, needed));
      bytes = bytes.subarray(needed);
    }
    pending = bytes.length === 0 ? [] : [bytes];
    length = bytes.length;
  }
}

function decode(kind: number, body: Buffer): FromLog {
  const number = (position: number): number => Number(body.readBigUInt64LE(position * 8));
  switch (kind) {
    case 1:
      return { ...json<{ book: string; member: string }>(body), kind: 'welcome' };
    case 2:
      return { kind: 'entry', index: number(0), batch: body.subarray(16) };
    case 3:
      return { kind: 'own', index: number(0), number: number(2) };
    case 4:
      return { kind: 'epoch', index: number(0), isOurs: number(2) === 1, leader: body.toString('utf8', 24) };
    case 5:
      return { kind: 'restore', index: number(0), bytes: number(1) };
    case 6:
      return { kind: 'chunk', content: body };
    case 7:
      return { kind: 'snapshot', id: number(0) };
    case 8:
      return { ...json<Role>(body), kind: 'role' };
    case 9:
      return { ...json<Answer>(body), kind: 'answer' };
    case 10:
      return { ...json<{ code: string; message: string }>(body), kind: 'error' };
    case 11:
      return { kind: 'end' };
    default:
      throw new RangeError(`there is no frame of kind ${kind}`);
  }
}

function json<T>(body: Buffer): T {
  return JSON.parse(body.toString('utf8')) as T;
}
