import type { Socket } from 'node:net';

/** A frame between the processes of a resource consists of a four-byte, big-endian length followed by JSON. */
const HEADER_BYTES = 4;
/** The default size limit. Even ten thousand requests for numbers take far less. */
const MAX_FRAME_BYTES = 1024 * 1024;

export function encodeFrame(message: unknown): Buffer {
  const text = JSON.stringify(message);
  const frame = Buffer.allocUnsafe(HEADER_BYTES + Buffer.byteLength(text));
  frame.writeUInt32BE(frame.write(text, HEADER_BYTES));
  return frame;
}

/**
 * Returns a function that buffers stream chunks and calls `onMessage` for each complete message. It throws a RangeError
 * if a frame is too long.
 */
export function createFrameDecoder(
  onMessage: (message: unknown) => void,
  maxBytes = MAX_FRAME_BYTES,
): (chunk: Buffer) => void {
  let chunks: Buffer[] = [];
  let missing = HEADER_BYTES;
  return (chunk) => {
    chunks.push(chunk);
    missing -= chunk.length;
    // Concatenate only when a frame is complete, because a large one arrives in many chunks.
    if (missing > 0) return;
    const bytes = chunks.length === 1 ? chunk : Buffer.concat(chunks);
    let start = 0;
    for (;;) {
      const length = bytes.length - start < HEADER_BYTES ? 0 : bytes.readUInt32BE(start);
      if (length > maxBytes)
        throw new RangeError(`A peer frame of ${length} bytes exceeds the limit of ${maxBytes} bytes.`);
      const end = start + HEADER_BYTES + length;
      missing = end - bytes.length;
      if (missing > 0) break;
      onMessage(JSON.parse(bytes.toString('utf8', start + HEADER_BYTES, end)));
      start = end;
    }
    chunks = start === bytes.length ? [] : [bytes.subarray(start)];
  };
}

/**
 * Passes the messages of a connection to `onMessage`, and returns a function that sends one. The messages of one event
 * loop iteration share a write. A malformed frame or an error closes the connection.
 */
export function exchangeFrames(
  socket: Socket,
  maxBytes: number,
  onMessage: (message: unknown) => void,
): (message: unknown) => void {
  const decode = createFrameDecoder(onMessage, maxBytes);
  const close = (): void => void socket.destroy();
  socket.setNoDelay().on('error', close).on('end', close);
  socket.on('data', (chunk: Buffer) => {
    try {
      decode(chunk);
    } catch {
      close();
    }
  });
  const unsent: Buffer[] = [];
  const flush = (): void => void socket.write(Buffer.concat(unsent.splice(0)));
  return (message) => {
    if (unsent.push(encodeFrame(message)) === 1) setImmediate(flush);
  };
}
