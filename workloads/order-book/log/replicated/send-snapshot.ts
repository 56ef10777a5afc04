import { once } from 'node:events';
import type { Duplex } from 'node:stream';
import { CodedError } from '@sluice/kit/coded-error';
import { errors } from '../../errors.ts';
import type { Position } from './position.ts';
import { messages, type SnapshotRequest, saveHello, snapshotChunk } from './protocol.ts';
import { encodePosition } from './snapshot-content.ts';

/** A snapshot is written to the socket in chunks of this size. */
const CHUNK_BYTES = 256 << 10;

/**
 * Sends the requested snapshot over `socket`, a new connection to the Raft sidecar. `content` is the replica's state at
 * `position`. Resolves when the sidecar has received it.
 */
export async function sendSnapshot(
  socket: Duplex,
  { id }: SnapshotRequest,
  position: Position,
  content: Uint8Array,
): Promise<void> {
  socket.write(saveHello(id));
  let isSent = false;
  for await (const message of messages(socket)) {
    if (message.kind === 'error') throw new CodedError(errors.logUnavailable, `${message.message} (${message.code})`);
    if (message.kind !== 'end') continue;
    socket.write(snapshotChunk(id, encodePosition(position)));
    for (let from = 0; from < content.length; from += CHUNK_BYTES) {
      const hasRoom = socket.write(snapshotChunk(id, content.subarray(from, from + CHUNK_BYTES)));
      if (!hasRoom) await once(socket, 'drain');
    }
    socket.write(snapshotChunk(id));
    isSent = true;
  }
  if (!isSent) throw new Error('the Raft sidecar closed the connection before the snapshot was complete');
}
