import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { errorOf } from './codes.ts';
import { encodeFrame, type FrameCommand } from './command-frame.ts';
import { type Credentials, encodeHello, readWelcome, type Welcome } from './hello.ts';
import { ReceiveBuffer } from './receive-buffer.ts';
import { END, RESPONSE_BYTES, RESULT, type Result, readEnd, readResult } from './response-frame.ts';

/**
 * The reason why a connection ended. `code` is the `SLUICE_…` code from the end frame, or undefined if there was no end
 * frame.
 */
class ConnectionEnded extends Error {
  override readonly name = 'ConnectionEnded';
  readonly code: string | undefined;

  constructor(code: string | undefined, message: string) {
    super(message);
    this.code = code;
  }
}

export interface ClientOptions {
  readonly host?: string;
  readonly port: number;
  readonly credentials: Credentials;
  /** Enables TLS. `ca` replaces the system's trusted CA certificates. */
  readonly tls?: { readonly ca?: string } | undefined;
  /**
   * Called for each read that completes result frames, with `count` frames at the start of `view`. The buffer is reused
   * after the callback returns.
   */
  readonly onResults: (view: DataView, count: number) => void;
}

/** An authenticated connection. It handles framing only; the caller decides which commands to send and when. */
export interface BinaryClient {
  readonly welcome: Welcome;
  /** Resolves to the reason when the connection has ended. */
  readonly ended: Promise<ConnectionEnded>;
  /** Sends complete command frames. Returns false on backpressure, in which case the caller should wait for results. */
  write(frames: Uint8Array): boolean;
  /** Half-closes the connection. `ended` resolves after the results of earlier commands have arrived. */
  finish(): void;
  destroy(): void;
}

const READ_BYTES = 1 << 16;

/** Connects and sends the hello. Rejects with ConnectionEnded if the order book refuses the connection. */
export function connectBinary(options: ClientOptions): Promise<BinaryClient> {
  const { host = '127.0.0.1', port, credentials, onResults, tls } = options;
  const held = new ReceiveBuffer();
  return new Promise((resolve, reject) => {
    // Reuse one buffer for all reads, so that a client sending a million commands per second triggers no garbage
    // collection.
    const onread = {
      buffer: Buffer.allocUnsafeSlow(READ_BYTES),
      callback: (length: number, buffer: Uint8Array): boolean => {
        onData(Buffer.from(buffer.buffer, buffer.byteOffset, length));
        held.keep();
        return true;
      },
    };
    const socket =
      tls === undefined ? connect({ host, port, noDelay: true, onread }) : connectTls({ host, port, ...tls });
    if (tls !== undefined)
      socket.setNoDelay(true).on('data', (chunk: Buffer) => void onread.callback(chunk.length, chunk));
    socket.write(encodeHello(credentials));
    let isWelcomed = false;
    let end: ConnectionEnded | undefined;
    const { promise: ended, resolve: resolveEnded } = Promise.withResolvers<ConnectionEnded>();
    const onData = (chunk: Buffer): void => {
      held.add(chunk);
      if (!isWelcomed && held.bytes[0] !== END) {
        const read = readWelcome(held.bytes);
        if (read === undefined) return;
        isWelcomed = true;
        held.drop(read.length);
        resolve(clientOf(socket, read.welcome, ended));
      }
      held.drop(takeResults(held.bytes, onResults));
      const last = held.bytes[0] === END ? readEnd(held.bytes) : undefined;
      if (last !== undefined) end = new ConnectionEnded(errorOf(last.code)?.code, last.message);
    };
    socket.on('error', (error) => {
      end ??= new ConnectionEnded(undefined, `The connection to the order book failed: ${error.message}`);
    });
    socket.on('close', () => {
      end ??= new ConnectionEnded(undefined, 'The connection to the order book was closed.');
      resolveEnded(end);
      reject(end);
    });
  });
}

/** Passes the complete result frames at the start of `bytes` to `onResults`. Returns the number of bytes consumed. */
function takeResults(bytes: Buffer, onResults: ClientOptions['onResults']): number {
  let count = 0;
  const most = Math.floor(bytes.length / RESPONSE_BYTES);
  while (count < most && bytes[count * RESPONSE_BYTES] === RESULT) count++;
  const length = count * RESPONSE_BYTES;
  if (count > 0) onResults(new DataView(bytes.buffer, bytes.byteOffset, length), count);
  return length;
}

function clientOf(socket: Socket, welcome: Welcome, ended: Promise<ConnectionEnded>): BinaryClient {
  return {
    welcome,
    ended,
    write: (frames) => socket.write(frames),
    finish: () => socket.end(),
    destroy: () => socket.destroy(),
  };
}

/** A command as passed to `send`, without a request number. */
export type Order = FrameCommand extends infer C ? (C extends FrameCommand ? Omit<C, 'request'> : never) : never;

/** A client that returns a promise for each command. Several commands can be in flight. */
export interface OrderClient extends Omit<BinaryClient, 'write'> {
  /** Resolves to the result, even if it is a rejection. Rejects with ConnectionEnded if the connection ends first. */
  send(order: Order): Promise<Result>;
}

/** Like `connectBinary`, but with a promise per command. Suitable for a few thousand commands per second. */
export async function connectOrders(options: Omit<ClientOptions, 'onResults'>): Promise<OrderClient> {
  const waiting = new Map<number, { resolve: (result: Result) => void; reject: (error: Error) => void }>();
  const onResults = (view: DataView, count: number): void => {
    for (let index = 0; index < count; index++) {
      const result = readResult(view, index * RESPONSE_BYTES);
      waiting.get(result.request)?.resolve(result);
      waiting.delete(result.request);
    }
  };
  const client = await connectBinary({ ...options, onResults });
  let over: ConnectionEnded | undefined;
  client.ended.then((why) => {
    over = why;
    for (const { reject } of waiting.values()) reject(why);
    waiting.clear();
  });
  let request = 0;
  return {
    ...client,
    send: (order) => {
      if (over !== undefined) return Promise.reject(over);
      const number = request++ >>> 0;
      client.write(encodeFrame({ ...order, request: number } as FrameCommand));
      return new Promise((resolve, reject) => waiting.set(number, { resolve, reject }));
    },
  };
}
