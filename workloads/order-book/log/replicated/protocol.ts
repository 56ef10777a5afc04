import type { Duplex } from 'node:stream';
import { spend } from '../../exchange/storage/spent-buffers.ts';

/**
 * The version of the protocol between the order book and its Raft sidecar (see workloads/order-book-log). A frame
 * consists of the length of the remainder (u32), the kind (u8) and the body. Integers are little-endian.
 */
const PROTOCOL_VERSION = 1;

/** Connects to the Raft sidecar that listens on the socket at `path`. */
export type Connect = (path: string) => Duplex;

/** A message from the Raft sidecar. */
export type SidecarMessage =
  | { readonly kind: 'welcome'; readonly book: string; readonly member: string }
  /** A committed batch that was proposed by another member or on an earlier connection. */
  | { readonly kind: 'entry'; readonly index: number; readonly batch: Buffer }
  /** A committed batch that was proposed on this connection. */
  | { readonly kind: 'own'; readonly index: number; readonly number: number }
  /**
   * The start of an epoch. A batch is valid only in the epoch in which it was proposed. `isOurs` is true if this
   * connection may propose.
   */
  | { readonly kind: 'epoch'; readonly index: number; readonly isOurs: boolean; readonly leader: string }
  /** A snapshot of `bytes` bytes follows in chunks. */
  | { readonly kind: 'restore'; readonly index: number; readonly bytes: number }
  | { readonly kind: 'chunk'; readonly content: Buffer }
  /** A request for a snapshot of the state at this position in the log. */
  | (SnapshotRequest & { readonly kind: 'snapshot' })
  | ({ readonly kind: 'role' } & Role)
  | ({ readonly kind: 'answer' } & AdminResponse)
  | { readonly kind: 'error'; readonly code: string; readonly message: string }
  /** Marks the end of the log entries that belong in a requested snapshot, or the completion of an import. */
  | { readonly kind: 'end' };

export interface Role {
  readonly role: 'Leader' | 'Follower' | 'Candidate' | 'Shutdown';
  readonly term: number;
  /** The ID of the leader as known to this member, or empty if it knows of none. */
  readonly leader: string;
  /** True if this member has been removed from the Raft group and receives no more updates. Defaults to false. */
  readonly removed?: boolean;
}

export interface LogStatus extends Role {
  readonly member: string;
  /** The ID of the member's log. An empty log has none, and neither has one that only release 1.0.0 has used. */
  readonly log?: string;
  /**
   * `committed`, `told`, `last` and `snapshot` are log indexes:
   *
   * - `committed`: the last entry that this member knows to be committed, even if it does not have that entry yet.
   * - `told`: the entry up to which everything has been delivered on this connection.
   * - `last`: the last entry on this member's disk.
   * - `snapshot`: the last entry in the newest snapshot.
   */
  readonly committed: number;
  readonly told: number;
  readonly last: number;
  /**
   * Term of entry `last`, which is in the snapshot if the log is empty. The member with the highest `lastTerm`, and then the highest `last`,
   * has the most complete log.
   */
  readonly lastTerm: number;
  readonly snapshot: number;
  /** The log writes since the sidecar started, and their total duration including a write in progress. */
  readonly writes?: number;
  readonly writeMicros?: number;
  /** The round-trip time to the farthest member, by which the sidecar extends its timeouts. 0 until it is measured. */
  readonly roundTripMicros?: number;
  readonly members: readonly LogMember[] | null;
}

interface LogMember {
  readonly member: string;
  readonly address: string;
  readonly votes: boolean;
  /** The number of committed entries that the member lacks. Only the leader reports it. */
  readonly lag?: number;
}

/**
 * An administrative request to the Raft sidecar. `member` is the ID that the member's own sidecar reports. For
 * `transfer`, an empty `member` selects the member with the most complete log. `address` is the host and port at which
 * the other members reach the new one.
 */
export type AdminRequest =
  | { readonly do: 'status' | 'snapshot' | 'bootstrap' }
  /** Stores the ID of the member's log. Members whose logs have different IDs do not connect to each other. */
  | { readonly do: 'identify'; readonly log: string }
  | { readonly do: 'promote' | 'demote' | 'remove' | 'transfer'; readonly member: string }
  /**
   * Recovers from a lost quorum: the receiving member, whose own ID is `member`, becomes the only member of its Raft group and keeps its log.
   * The sidecar responds and then restarts, which closes the connection.
   */
  | { readonly do: 'recover'; readonly member: string }
  | { readonly do: 'add'; readonly member: string; readonly address: string };

/** The sidecar's request for a snapshot of the state after the previous message. */
export interface SnapshotRequest {
  readonly id: number;
}

export interface AdminResponse {
  readonly id: number;
  readonly error?: { readonly code: string; readonly message: string };
  readonly status?: LogStatus;
}

const HEAD_BYTES = 5;
const LENGTH_BYTES = 4;
/** The maximum size of a frame from the Raft sidecar. The largest holds a proposed batch with a 16-byte prefix. */
const MAX_FRAME_BYTES = (4 << 20) + 64;

/** Starts a connection that imports a state into the replicated log. The `bytes` bytes of the state follow unframed. */
export const importHello = (bytes: number): Buffer => frame(8, Buffer.from([PROTOCOL_VERSION]), u64(bytes));
/** Starts an order book's main connection, which resumes after entry `after`. */
export const hello = (after: number): Buffer => frame(1, Buffer.from([PROTOCOL_VERSION]), u64(after));
/** Starts a connection that sends snapshot `id`. */
export const saveHello = (id: number): Buffer => frame(10, Buffer.from([PROTOCOL_VERSION]), u64(id));
/**
 * Starts a read-only connection, which receives all entries after `after` and then each new entry when it is committed.
 */
export const followHello = (after: number): Buffer => frame(9, Buffer.from([PROTOCOL_VERSION]), u64(after));
/** Encodes a proposal. `parts` are copied, so the caller may overwrite them immediately. */
export const proposal = (number: number, ...parts: Uint8Array[]): Buffer => frame(2, u64(number), ...parts);
export const ping = frame(3);
/** A ping from within a long command. */
export const busy = frame(3, Uint8Array.of(1));
/** Encodes a chunk of snapshot `id`. A chunk without content marks the end of the snapshot. */
export const snapshotChunk = (id: number, content?: Uint8Array): Buffer =>
  frame(4, u64(id), content ?? Buffer.alloc(0));
export const noSnapshot = (id: number): Buffer => frame(5, u64(id));
export const encodeAdminRequest = (id: number, ask: AdminRequest): Buffer =>
  frame(6, Buffer.from(JSON.stringify({ id, ...ask })));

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

/**
 * Decodes the sidecar's messages from a stream of chunks. Throws a RangeError if a frame's length or kind is invalid.
 */
export async function* messages(chunks: AsyncIterable<Buffer>): AsyncGenerator<SidecarMessage, void, undefined> {
  let pending: Buffer[] = [];
  let length = 0;
  let needed = HEAD_BYTES;
  for await (const chunk of chunks) {
    spend(chunk.length);
    pending.push(chunk);
    length += chunk.length;
    if (length < needed) continue;
    // Concatenate only when a frame is complete, because a large frame arrives in many chunks.
    let bytes = pending.length === 1 ? chunk : Buffer.concat(pending);
    for (;;) {
      needed = bytes.length < LENGTH_BYTES ? HEAD_BYTES : LENGTH_BYTES + bytes.readUInt32LE();
      if (needed < HEAD_BYTES || needed > MAX_FRAME_BYTES)
        throw new RangeError(`the Raft sidecar sent a frame with the invalid length ${needed}`);
      if (bytes.length < needed) break;
      yield decode(bytes[LENGTH_BYTES] ?? 0, bytes.subarray(HEAD_BYTES, needed));
      bytes = bytes.subarray(needed);
    }
    pending = bytes.length === 0 ? [] : [bytes];
    length = bytes.length;
  }
}

function decode(kind: number, body: Buffer): SidecarMessage {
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
      return { ...json<AdminResponse>(body), kind: 'answer' };
    case 10:
      return { ...json<{ code: string; message: string }>(body), kind: 'error' };
    case 11:
      return { kind: 'end' };
    default:
      throw new RangeError(`the Raft sidecar sent a frame of unknown kind ${kind}`);
  }
}

function json<T>(body: Buffer): T {
  return JSON.parse(body.toString('utf8')) as T;
}
