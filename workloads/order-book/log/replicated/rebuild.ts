import { once } from 'node:events';
import { createConnection } from 'node:net';
import type { Duplex } from 'node:stream';
import { CodedError } from '@sluice/kit/coded-error';
import { errors } from '../../errors.ts';
import { spend } from '../../exchange/storage/spent-buffers.ts';
import type { Frame } from '../journal/frame.ts';
import { after, beginning, frameAt, type Position } from './position.ts';
import { type Connect, messages, rebuildHello, snapshotChunk } from './protocol.ts';
import { encodePosition, openSnapshot } from './snapshot-content.ts';

/** A separate copy of the state, rebuilt from the replicated log. */
export interface Copy {
  apply(frame: Frame): void;
  /** Replaces the entire state with a snapshot's content. Empty content means the initial state. */
  restore(content: AsyncIterable<Uint8Array>): Promise<void>;
  /** Returns the state, whose last command is `sequence`. */
  encode(sequence: number): Uint8Array;
}

/** Returns a Copy that discards the replicated log, because `content` is already the state after command `captured`. */
export function capturedCopy(captured: number, content: Uint8Array): Copy {
  return {
    apply: ({ payload }) => spend(payload.length),
    async restore(chunks) {
      for await (const chunk of chunks) spend(chunk.length);
    },
    encode(sequence) {
      if (sequence === captured) return content;
      throw new Error(`the Raft sidecar requested a snapshot at command ${sequence}, but the state was at ${captured}`);
    },
  };
}

/** A snapshot is written to the socket in chunks of this size. */
const CHUNK_BYTES = 256 << 10;

/**
 * Builds snapshot `id`, which the Raft sidecar at `path` has requested, from the previous snapshot and the subsequent
 * entries, so that the live replica does not have to pause. Resolves to its size in bytes after the sidecar has
 * received it.
 */
export async function rebuild(
  path: string,
  id: number,
  copy: Copy,
  connect: Connect = createConnection,
): Promise<number> {
  const socket = connect(path);
  socket.write(rebuildHello(id));
  let position = beginning;
  let bytes: number | undefined;
  const incoming = messages(socket);
  const unexpected = (kind: string): Error => new RangeError(`unexpected ${kind} frame from the Raft sidecar`);
  for await (const message of incoming) {
    switch (message.kind) {
      case 'restore': {
        const found = await openSnapshot(message.bytes, incoming, ({ kind }) => {
          throw unexpected(kind);
        });
        await copy.restore(found.content);
        position = found.position;
        break;
      }
      case 'entry': {
        const frame = frameAt(position, message.batch);
        if (frame === undefined) break;
        position = after(position, frame);
        copy.apply(frame);
        break;
      }
      case 'epoch':
        position = { ...position, epoch: message.index };
        break;
      case 'end':
        bytes = await send(socket, id, position, copy.encode(position.lastSequence));
        break;
      case 'error':
        throw new CodedError(errors.logUnavailable, `${message.message} (${message.code})`);
      default:
        throw unexpected(message.kind);
    }
  }
  if (bytes === undefined) throw new Error('the Raft sidecar closed the connection before the snapshot was complete');
  return bytes;
}

async function send(socket: Duplex, id: number, position: Position, content: Uint8Array): Promise<number> {
  socket.write(snapshotChunk(id, encodePosition(position)));
  for (let from = 0; from < content.length; from += CHUNK_BYTES) {
    const hasRoom = socket.write(snapshotChunk(id, content.subarray(from, from + CHUNK_BYTES)));
    if (!hasRoom) await once(socket, 'drain');
  }
  socket.write(snapshotChunk(id));
  return content.length;
}
