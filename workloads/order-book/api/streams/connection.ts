import { createRateLimit, type RateLimit } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';

export interface ConnectionLimits {
  /**
   * The maximum bytes buffered for one client, above which it is disconnected. All clients share the buffer of a given
   * message.
   */
  readonly bufferedBytes: number;
  /** The maximum messages per second from one client. This is also the burst size. */
  readonly messagesPerSecond: number;
  /** The maximum size of a client message, in bytes. */
  readonly messageBytes: number;
  /** The maximum number of streams that one connection can subscribe to. */
  readonly subscriptions: number;
  /** The maximum number of connections across all clients. */
  readonly connections: number;
  /** The maximum number of connections from one IP address. */
  readonly connectionsPerAddress: number;
  /**
   * The maximum bytes buffered across all clients. Above it, the clients with the largest backlogs are disconnected.
   */
  readonly totalBufferedBytes: number;
  /** How long a connection can stay open without a subscription, in milliseconds. */
  readonly unsubscribedMs: number;
}

export const CONNECTION_LIMITS: ConnectionLimits = {
  bufferedBytes: 4 * 1024 * 1024,
  messagesPerSecond: 20,
  messageBytes: 16 * 1024,
  subscriptions: 1_024,
  connections: 1_000,
  connectionsPerAddress: 750,
  totalBufferedBytes: 128 * 1024 * 1024,
  unsubscribedMs: 60_000,
};

/** The subset of the `ws` WebSocket interface that a connection uses, so that tests can fake it. */
export interface Socket {
  readonly bufferedAmount: number;
  send(data: Buffer, options: { readonly binary: boolean }): void;
  close(code: number, reason: string): void;
  terminate(): void;
  ping(): void;
}

export const END_REASONS = [
  'client',
  'slow',
  'silent',
  'flood',
  'unsubscribed',
  'crowded',
  'rejected',
  'unauthenticated',
  'stopping',
  'failed',
  'unexpected',
  'leaderless',
  'deleted',
] as const;
export type EndReason = (typeof END_REASONS)[number];

/** The RFC 6455 close code and the reason text sent to the client, for each reason to close a connection. */
const CLOSE_FRAMES: Readonly<Record<Exclude<EndReason, 'client'>, readonly [code: number, reason: string]>> = {
  slow: [1008, 'SLUICE_SLOW_READER: the client fell too far behind the stream; reconnect and fetch a new snapshot'],
  silent: [1008, 'SLUICE_SILENT: the client did not respond to a ping'],
  flood: [1008, 'SLUICE_RATE_LIMITED: the client sent too many messages per second'],
  unsubscribed: [1008, 'SLUICE_SILENT: the connection had no subscriptions for too long'],
  crowded: [
    1013,
    'SLUICE_TOO_MANY_CONNECTIONS: an unused or unauthenticated connection was closed to admit another client',
  ],
  rejected: [1008, 'SLUICE_INVALID_REQUEST: binary messages are not supported; send JSON text'],
  unauthenticated: [1008, 'SLUICE_UNAUTHENTICATED: the token or API key is no longer valid; reconnect with a new one'],
  stopping: [1001, 'SLUICE_STOPPING: the order book is shutting down'],
  failed: [1011, 'SLUICE_INTERNAL: the stream failed; reconnect'],
  unexpected: [1008, 'SLUICE_INVALID_REQUEST: this stream accepts no messages'],
  leaderless: [1013, 'SLUICE_MEMBER_BEHIND: this member has no contact with a leader; reconnect to another'],
  deleted: [1000, 'The client closed the listen key'],
};
/** The timeout of the closing handshake. After it, the socket is terminated and its buffered data is discarded. */
const CLOSE_MS = 2_000;

export interface ConnectionOptions {
  readonly clock: Clock;
  readonly socket: Socket;
  readonly limits: ConnectionLimits;
  /** Changes each message for this client. */
  readonly rewrite?: ((message: Buffer) => Buffer) | undefined;
  readonly onSend: (bytes: number) => void;
  /** Called once, when either side closes the connection. */
  readonly onEnd: (reason: EndReason) => void;
}

/** One WebSocket client connection. Sending never blocks: a client that reads too slowly is disconnected. */
export class Connection {
  /** Whether the client responded to the last ping. */
  isAlive = true;
  private readonly options: ConnectionOptions;
  private readonly rateLimit: RateLimit;
  private ended = false;

  constructor(options: ConnectionOptions) {
    this.options = options;
    this.rateLimit = createRateLimit(options.clock, options.limits.messagesPerSecond);
  }

  /** The number of bytes buffered for sending to the client. */
  get bufferedBytes(): number {
    return this.options.socket.bufferedAmount;
  }

  get isOpen(): boolean {
    return !this.ended;
  }

  send(message: Buffer): void {
    if (this.ended) return;
    const { socket, limits, rewrite, onSend } = this.options;
    if (socket.bufferedAmount > limits.bufferedBytes) {
      this.end('slow');
      return;
    }
    const sent = rewrite === undefined ? message : rewrite(message);
    socket.send(sent, TEXT);
    onSend(sent.length);
  }

  sendJson(message: object): void {
    this.send(Buffer.from(JSON.stringify(message)));
  }

  /**
   * Applies the rate limit to an incoming message. If the limit is exceeded, closes the connection and returns false.
   */
  admit(): boolean {
    if (this.rateLimit.take('client', 1) === 0) this.end('flood');
    return this.isOpen;
  }

  /** Pings the client, or closes the connection if the client did not respond to the previous ping. */
  ping(): void {
    if (this.ended) return;
    if (!this.isAlive) {
      this.end('silent');
      return;
    }
    this.isAlive = false;
    this.options.socket.ping();
  }

  end(reason: Exclude<EndReason, 'client'>): void {
    if (this.ended) return;
    const { clock, socket } = this.options;
    const [code, text] = CLOSE_FRAMES[reason];
    socket.close(code, text);
    clock.setTimer(CLOSE_MS, () => socket.terminate());
    this.markEnded(reason);
  }

  /** Records that the underlying socket has closed. */
  closed(): void {
    if (!this.ended) this.markEnded('client');
  }

  private markEnded(reason: EndReason): void {
    this.ended = true;
    this.options.onEnd(reason);
  }
}

const TEXT = { binary: false };
