import type { Position } from './position.ts';
import { type SidecarMessage, u64 } from './protocol.ts';

const HEAD_BYTES = 16;

/** Encodes the header of a replicated log snapshot. The replica's state follows it. */
export function encodePosition({ epoch, lastSequence }: Position): Buffer {
  return Buffer.concat([u64(epoch), u64(lastSequence)]);
}

/**
 * Receives a snapshot of `bytes` bytes, which arrives in chunks, and splits it into its position and its content. Other
 * messages between the chunks are passed to `other`.
 */
export async function receiveSnapshot(
  bytes: number,
  incoming: AsyncGenerator<SidecarMessage>,
  other: (message: SidecarMessage) => void,
): Promise<{ position: Position; content: Buffer }> {
  const chunks: Buffer[] = [];
  for (let missing = bytes; missing > 0;) {
    const { value, done } = await incoming.next();
    if (done === true) throw new Error('the connection closed in the middle of a snapshot transfer');
    if (value.kind === 'chunk') {
      missing -= value.content.length;
      chunks.push(value.content);
    } else other(value);
  }
  const snapshot = Buffer.concat(chunks);
  if (snapshot.length < HEAD_BYTES) throw new RangeError(`a snapshot of ${bytes} bytes is too short`);
  const position = { epoch: Number(snapshot.readBigUInt64LE(0)), lastSequence: Number(snapshot.readBigUInt64LE(8)) };
  return { position, content: snapshot.subarray(HEAD_BYTES) };
}
