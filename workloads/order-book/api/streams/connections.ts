import { CodedError, serviceErrors, type TokenVerifier } from '@sluice/kit';
import { type Clock, every } from '@sluice/runtime/clock';
import { type ConnectionActivity, ConnectionLimiter, type LimitedConnection } from '@sluice/runtime/serve';
import type { Metrics } from '@sluice/runtime/telemetry';
import type { FastifyRequest } from 'fastify';
import type { RawData, WebSocket } from 'ws';
import { revalidateToken } from '../../admission/account.ts';
import { errors } from '../../errors.ts';
import { Connection, type ConnectionLimits, END_REASONS } from './connection.ts';
import type { streamMetrics } from './metrics.ts';

const SHAPES = ['native', 'binance', 'coinbase'] as const;
export type Shape = (typeof SHAPES)[number];

/** The protocol-specific handler of a connection. */
export interface Session {
  /** Whether the client has at least one subscription. */
  readonly hasSubscriptions: boolean;
  /** Whether the client has yet to authenticate within the connection. Until then, it can be evicted. */
  readonly awaitsCredentials?: boolean;
  /** Handles a text message from the client. */
  message(text: string): void;
  /** Removes all subscriptions after the connection has closed. */
  end(): void;
}

const PING_MS = 5_000;
/** Most connections are pinged only in one of this many rounds. Credentials are checked in every round. */
const PING_ROUNDS = 4;
const CHECK_INTERVAL_MS = 1_000;
/** Send buffers are also checked whenever this many bytes have been sent, regardless of the timer. */
const BYTES_PER_CHECK = 32 * 1024 * 1024;

/** A connection slot: a connection, and the address and credentials with which it was admitted. */
class ConnectionSlot implements LimitedConnection {
  readonly connection: Connection;
  readonly address: string;
  readonly client: Client;
  session: Session | undefined;
  since: number;

  constructor(connection: Connection, client: Client, now: number) {
    this.connection = connection;
    this.address = client.address;
    this.client = client;
    this.since = now;
  }

  get standing(): ConnectionActivity {
    if (this.session?.hasSubscriptions !== true) return 'silent';
    return this.session.awaitsCredentials === true ? 'idle' : 'busy';
  }
}

/** The client that opened a connection: its IP address and the `authorization` header of its upgrade request. */
export interface Client {
  readonly address: string;
  readonly authorization: string | undefined;
  /** Whether it reads the public market data of a secured book without credentials. */
  readonly isAnonymous?: boolean;
  /** If an API key admitted the client, returns whether it has not been revoked. */
  readonly hasValidKey?: () => boolean;
  /** Whether it matters how soon an unresponsive client is noticed. */
  readonly isPingedOften?: boolean;
  /** Changes each message for this client. */
  readonly rewrite?: (message: Buffer) => Buffer;
  /** Replaces the limit of the same name. */
  readonly messagesPerSecond?: number;
}

export interface ConnectionsOptions {
  readonly clock: Clock;
  readonly limits: ConnectionLimits;
  readonly metrics: Metrics<typeof streamMetrics>;
  /** The token verifier, or undefined if authentication is disabled. */
  readonly auth: TokenVerifier | undefined;
}

/**
 * Tracks, pings and closes the WebSocket connections of all protocols. The connection limits apply separately to the
 * anonymous clients of a secured book, so that they cannot lock out the others.
 */
export class Connections {
  private readonly clock: Clock;
  private readonly limits: ConnectionLimits;
  private readonly metrics: Metrics<typeof streamMetrics>;
  private readonly auth: TokenVerifier | undefined;
  private readonly regular: ConnectionLimiter<ConnectionSlot>;
  private readonly anonymous: ConnectionLimiter<ConnectionSlot>;
  private cancelPing: () => void;
  private readonly cancelCheck: () => void;
  private sentSinceCheck = 0;
  private isStopped = false;

  constructor({ clock, limits, metrics, auth }: ConnectionsOptions) {
    this.clock = clock;
    this.limits = limits;
    this.metrics = metrics;
    this.auth = auth;
    this.regular = new ConnectionLimiter(limits);
    this.anonymous = new ConnectionLimiter(limits);
    this.cancelPing = this.schedulePing();
    this.cancelCheck = every(clock, CHECK_INTERVAL_MS, () => {
      this.endUnsubscribed();
      this.disconnectSlowest();
    });
    for (const shape of SHAPES) {
      metrics.connections.set({ shape }, 0);
      metrics.messages.inc({ shape }, 0);
      for (const reason of END_REASONS) metrics.closed.inc({ shape, reason }, 0);
    }
  }

  get size(): number {
    return this.regular.size + this.anonymous.size;
  }

  private get slots(): ConnectionSlot[] {
    return [...this.regular, ...this.anonymous];
  }

  /** Whether the request reads the public market data of a secured book. An open route authenticates clients itself. */
  isAnonymous({ caller, routeOptions }: FastifyRequest): boolean {
    return this.auth !== undefined && caller === undefined && routeOptions.config.open !== true;
  }

  /**
   * Checks the connection limits before an upgrade. At the limit, a connection without subscriptions is evicted to make
   * room. Throws SLUICE_TOO_MANY_CONNECTIONS or SLUICE_STOPPING if the new connection cannot be accepted.
   */
  checkCapacity(address: string, isAnonymous = false): void {
    if (this.isStopped) {
      throw new CodedError(errors.stopping, 'The order book is shutting down. Reconnect after it has restarted.');
    }
    const placement = (isAnonymous ? this.anonymous : this.regular).place(address, this.clock.monotonic());
    if (placement.kind === 'admit') {
      placement.evicted?.connection.end('crowded');
      return;
    }
    const { connections, connectionsPerAddress } = this.limits;
    const message =
      placement.full === 'all'
        ? `The order book has reached its limit of ${connections} WebSocket connections. Try again later.`
        : `This IP address has reached its limit of ${connectionsPerAddress} WebSocket connections. Close one first.`;
    throw new CodedError(serviceErrors.tooManyConnections, message, { retryAfterSeconds: 10 });
  }

  /** Takes ownership of a newly opened socket. */
  open(shape: Shape, socket: WebSocket, client: Client, begin: (connection: Connection) => Session): void {
    const { metrics } = this;
    // Look up the metric labels once per connection. A lookup per message and client would cost as much as sending the
    // message.
    const messages = metrics.messages.labels({ shape });
    const limiter = client.isAnonymous === true ? this.anonymous : this.regular;
    const connection: Connection = new Connection({
      clock: this.clock,
      socket,
      limits: { ...this.limits, messagesPerSecond: client.messagesPerSecond ?? this.limits.messagesPerSecond },
      rewrite: client.rewrite,
      onSend: (bytes) => {
        messages.inc();
        this.sentSinceCheck += bytes;
        if (this.sentSinceCheck > BYTES_PER_CHECK) this.disconnectSlowest();
      },
      onEnd: (reason) => {
        limiter.delete(place);
        metrics.connections.dec({ shape });
        metrics.closed.inc({ shape, reason });
        place.session?.end();
      },
    });
    const place = new ConnectionSlot(connection, client, this.clock.monotonic());
    limiter.add(place);
    metrics.connections.inc({ shape });
    socket.on('pong', () => {
      connection.isAlive = true;
    });
    socket.on('close', () => connection.closed());
    const begun = begin(connection);
    place.session = begun;
    // The session's initial messages may already have exceeded the buffer limit and closed the connection.
    if (!connection.isOpen) begun.end();
    socket.on('message', (data: RawData, isBinary: boolean) => {
      if (!connection.admit()) return;
      if (isBinary) connection.end('rejected');
      else begun.message(String(data));
    });
  }

  /** Closes every connection, reporting that the book is stopping. */
  stop(): void {
    this.isStopped = true;
    this.cancelPing();
    this.cancelCheck();
    for (const { connection } of this.slots) connection.end('stopping');
  }

  private schedulePing(round = 1): () => void {
    const dueAt = this.clock.monotonic() + PING_MS;
    return this.clock.setTimer(PING_MS, () => {
      this.cancelPing = this.schedulePing(round + 1);
      // After the event loop has been blocked, this timer runs before the sockets are read, so pongs may be unread.
      const wasStalled = this.clock.monotonic() - dueAt > CHECK_INTERVAL_MS;
      for (const { connection, client } of this.slots) {
        const isDue = client.isPingedOften === true || round % PING_ROUNDS === 0;
        if (isDue && (connection.isAlive || !wasStalled)) connection.ping();
        void this.checkCredentials(connection, client);
      }
    });
  }

  private endUnsubscribed(): void {
    const now = this.clock.monotonic();
    for (const place of this.slots) {
      if (place.standing !== 'silent') place.since = now;
      else if (now - place.since >= this.limits.unsubscribedMs) place.connection.end('unsubscribed');
    }
  }

  /** Disconnects the slowest clients, anonymous ones first, until the total buffered bytes are within the limit. */
  private disconnectSlowest(): void {
    this.sentSinceCheck = 0;
    let total = 0;
    for (const { connection } of this.slots) total += connection.bufferedBytes;
    if (total <= this.limits.totalBufferedBytes) return;
    const fullestOf = (slots: Iterable<ConnectionSlot>): ConnectionSlot[] =>
      [...slots]
        .filter(({ connection }) => connection.bufferedBytes > 0)
        .sort((a, b) => b.connection.bufferedBytes - a.connection.bufferedBytes);
    for (const { connection } of [...fullestOf(this.anonymous), ...fullestOf(this.regular)]) {
      if (total <= this.limits.totalBufferedBytes) return;
      total -= connection.bufferedBytes;
      connection.end('slow');
    }
  }

  /** A token can expire and a key can be revoked while the connection is open. */
  private async checkCredentials(connection: Connection, { authorization, hasValidKey }: Client): Promise<void> {
    if (hasValidKey?.() === false) connection.end('unauthenticated');
    if (this.auth === undefined || authorization === undefined) return;
    if ((await revalidateToken(this.auth, authorization)) !== undefined) connection.end('unauthenticated');
  }
}
