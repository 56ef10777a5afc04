import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Registry } from 'prom-client';
import type { Clock } from '../clock.ts';
import { ConnectionLimiter } from './connection-limiter.ts';
import { FairScheduler } from './fair-scheduler.ts';
import { Gate } from './gate.ts';
import { GuardedConnection } from './guarded-connection.ts';
import type { ServeLimits } from './limits.ts';
import { type CloseReason, countRejected, type Listener, serveMetricsOf } from './metrics.ts';
import { type Render, rawResponse, rejectionOf, rejections } from './rejections.ts';

/** Options for a `Guard`. */
export interface GuardOptions {
  readonly clock: Clock;
  readonly limits: ServeLimits;
  readonly registry: Registry;
  /** Value of the `listener` label in this port's metrics. */
  readonly listener: Listener;
  /** Renders a rejection as a response body. */
  readonly render: Render;
}

/** An HTTP request handler. */
export type Handler = (request: IncomingMessage, response: ServerResponse) => void;

const CHECK_INTERVAL_MS = 1_000;
/** A longer gap between two checks means that the server was stalled, and could not send its buffered responses. */
const MAX_CHECK_GAP_MS = 2 * CHECK_INTERVAL_MS;
/** A client that has read nothing for this long is stalled, rather than busy reading a large response. */
const STALLED_MS = 1_000;
/** How long a rejected connection stays open so that the client can read the error response. */
const LINGER_MS = 1_000;
/** Maximum number of rejected connections that linger at a time. Any more are closed without a response. */
const MAX_LINGERING = 64;
/**
 * Number of requests after which the limits on buffered bytes are checked, in addition to the periodic check. It bounds
 * how many responses can be buffered between two checks.
 */
const REQUESTS_PER_CHECK = 32;

/**
 * Enforces `limits` on the clients of one port, however they behave. Each connection has at most one response in
 * progress. Buffered bytes are counted, and an excess closes the connection that has been stalled longest. `ConnectionLimiter`
 * allocates connection slots fairly, and `FairScheduler` shares the event loop between requests.
 *
 * After the event loop has been blocked, Node runs expired timers before it reads the sockets. The guard therefore
 * reads pending input before it enforces a timeout, so that a stall of the server does not disconnect its clients.
 */
export class Guard {
  private readonly options: GuardOptions;
  private readonly limiter: ConnectionLimiter<GuardedConnection>;
  private readonly bySocket = new WeakMap<Socket, GuardedConnection>();
  /** TLS connections by client address and port. */
  private readonly byPeer = new Map<string, GuardedConnection>();
  /** Rejected sockets, each with the deadline by which the client must read the error response. */
  private readonly lingering = new Map<Socket, number>();
  private readonly count: (reason: CloseReason) => void;
  private readonly showConnections: () => void;
  private readonly showUnsent: (bytes: number) => void;
  private readonly scheduler: FairScheduler;
  private requests = 0;
  private isCheckScheduled = false;
  private checkedAt = 0;
  /** The time in milliseconds against which slow readers are measured. It excludes stalls of the server. */
  private runningMs = 0;

  constructor(options: GuardOptions) {
    this.options = options;
    this.limiter = new ConnectionLimiter(options.limits);
    this.scheduler = new FairScheduler(() => performance.now());
    const { listener } = options;
    const { connections, unsentBytes } = serveMetricsOf(options.registry);
    this.count = countRejected(options.registry, listener);
    this.showConnections = () => connections.set({ listener }, this.limiter.size);
    this.showUnsent = (bytes) => unsentBytes.set({ listener }, bytes);
    this.showConnections();
    this.showUnsent(0);
  }

  /** Starts guarding the connections of `server`. Call it before the server listens. */
  attach(server: Server, isEncrypted: boolean): void {
    server.on('connection', (socket: Socket) => {
      const guarded = this.accept(socket, isEncrypted);
      if (!isEncrypted && guarded !== undefined) guarded.gate = new Gate(socket);
    });
    if (isEncrypted) server.on('secureConnection', (socket: Socket) => this.onTlsEstablished(socket));
    // With a listener for the keep-alive timeout, Node leaves it to the listener to close the connection.
    server.on('timeout', (socket: Socket) => {
      const { bytesRead } = socket;
      setImmediate(() => {
        if (socket.bytesRead === bytesRead) socket.destroy();
      });
    });
  }

  /** Passes a request to `handler` now or when its turn comes. Responds with 431 if it has too many headers. */
  serve(request: IncomingMessage, response: ServerResponse, handler: Handler): void {
    const guarded = this.bySocket.get(request.socket);
    if (guarded === undefined) {
      handler(request, response);
      return;
    }
    guarded.request = request;
    guarded.response = response;
    if (++guarded.requests >= this.options.limits.requestsPerConnection) response.shouldKeepAlive = false;
    guarded.since = this.options.clock.monotonic();
    guarded.gate?.begin(request);
    response.on('close', guarded.responseEnded);
    if (++this.requests % REQUESTS_PER_CHECK === 0) this.checkBuffers();
    if (request.rawHeaders.length > 2 * this.options.limits.headers) {
      this.count('headers');
      const { type, body } = this.options.render(rejections.headers);
      response.writeHead(rejections.headers.status, { 'content-type': type, connection: 'close' }).end(body);
      return;
    }
    if (this.scheduler.isFree()) {
      handler(request, response);
      return;
    }
    this.scheduler.wait({
      address: guarded.address,
      run: () => {
        // The client may have disconnected while the request was queued.
        if (!request.socket.destroyed) handler(request, response);
      },
    });
  }

  /** Records that a request is about to upgrade its connection to another protocol. */
  upgrades({ socket }: IncomingMessage): void {
    const guarded = this.bySocket.get(socket);
    if (guarded === undefined) return;
    guarded.isUpgraded = true;
    guarded.gate?.open();
  }

  /** Handles `clientError`: responds to a malformed or timed-out request and closes the connection. */
  handleClientError(error: Error & { readonly code?: string }, socket: Socket): void {
    const guarded = this.bySocket.get(socket);
    if (guarded === undefined || rejectionOf(error.code) !== rejections.late) {
      this.closeWithError(error, socket);
      return;
    }
    const hasArrived = guarded.watchLateRequest();
    setImmediate(() => {
      if (!hasArrived()) this.closeWithError(error, socket);
    });
  }

  private closeWithError(error: Error & { readonly code?: string }, socket: Socket): void {
    const rejection = rejectionOf(error.code);
    const guarded = this.bySocket.get(socket);
    // Clients open connections in advance. A 408 on an unused one could be mistaken for the response to a request that
    // the client is just sending.
    const isUnused = rejection === rejections.late && guarded?.isUnused === true;
    const isGone = error.code === 'ECONNRESET' || !socket.writable;
    if (!isGone && !isUnused) {
      this.count(rejection === rejections.late ? 'late' : rejection === rejections.headers ? 'headers' : 'malformed');
      // An error response cannot be written in the middle of another response.
      if (guarded?.response?.headersSent !== true) {
        socket.write(rawResponse(rejection, this.options.render));
      }
    }
    socket.destroy(error);
  }

  private accept(socket: Socket, isEncrypted: boolean): GuardedConnection | undefined {
    const { clock } = this.options;
    const now = clock.monotonic();
    this.scheduler.accepted();
    // TCP keepalive detects a client that vanished without closing the connection, which frees its slot.
    socket.setKeepAlive(true, 30_000);
    const address = socket.remoteAddress ?? '';
    const placement = this.limiter.place(address, now);
    if (placement.kind === 'reject') {
      this.reject(socket, isEncrypted, placement.full === 'all' ? 'connections' : 'connections_of_address', now);
      return undefined;
    }
    if (placement.evicted !== undefined) this.close(placement.evicted, 'evicted');
    const guarded = new GuardedConnection(socket, address, now);
    this.limiter.add(guarded);
    this.bySocket.set(socket, guarded);
    const peer = peerOf(socket);
    if (isEncrypted) this.byPeer.set(peer, guarded);
    this.showConnections();
    socket.once('close', () => {
      this.forget(guarded);
      if (this.byPeer.get(peer) === guarded) this.byPeer.delete(peer);
    });
    this.scheduleCheck();
    return guarded;
  }

  /** Switches a connection to the separate socket that Node creates for decrypted data after the TLS handshake. */
  private onTlsEstablished(socket: Socket): void {
    const guarded = this.byPeer.get(peerOf(socket));
    if (guarded === undefined) {
      socket.destroy();
      return;
    }
    guarded.socket = socket;
    guarded.bytesBefore = socket.bytesRead;
    guarded.gate = new Gate(socket);
    this.bySocket.set(socket, guarded);
  }

  private reject(socket: Socket, isEncrypted: boolean, reason: CloseReason, now: number): void {
    this.count(reason);
    // Close a rejected TLS connection without a response, because none can be sent before the TLS handshake.
    if (isEncrypted || this.lingering.size >= MAX_LINGERING) {
      socket.destroy();
      return;
    }
    // Read and discard the input. Unread data would turn the close into a TCP reset, which could overtake the response.
    socket.removeAllListeners('data');
    socket.resume();
    socket.end(rawResponse(rejections.connections, this.options.render));
    this.lingering.set(socket, now + LINGER_MS);
    socket.once('close', () => this.lingering.delete(socket));
    this.scheduleCheck();
  }

  private close(guarded: GuardedConnection, reason: CloseReason): void {
    this.count(reason);
    this.forget(guarded);
    guarded.socket.destroy();
  }

  private forget(guarded: GuardedConnection): void {
    this.limiter.delete(guarded);
    this.showConnections();
  }

  /** Schedules the periodic check, which repeats while any connection is open. */
  private scheduleCheck(): void {
    if (this.isCheckScheduled) return;
    this.isCheckScheduled = true;
    this.options.clock.setTimer(CHECK_INTERVAL_MS, () => {
      this.isCheckScheduled = false;
      this.checkBuffers();
      this.endLingering();
      if (this.limiter.size + this.lingering.size > 0) this.scheduleCheck();
    });
  }

  private endLingering(): void {
    const now = this.options.clock.monotonic();
    for (const [socket, until] of this.lingering) if (now >= until) socket.destroy();
  }

  private advanceRunningTime(): number {
    const now = this.options.clock.monotonic();
    this.runningMs += Math.min(now - this.checkedAt, MAX_CHECK_GAP_MS);
    this.checkedAt = now;
    return this.runningMs;
  }

  private checkBuffers(): void {
    const { limits } = this.options;
    const now = this.advanceRunningTime();
    let totalBytes = 0;
    const waiting: GuardedConnection[] = [];
    for (const guarded of this.limiter) {
      const unsent = guarded.unsentBytes;
      if (unsent === 0) {
        guarded.waitingSince = undefined;
        continue;
      }
      const { socket } = guarded;
      const flushedBytes = socket.bytesWritten - socket.writableLength;
      if (guarded.waitingSince === undefined || flushedBytes !== guarded.flushedBytes) guarded.waitingSince = now;
      guarded.flushedBytes = flushedBytes;
      if (unsent > limits.unsentBytes) this.close(guarded, 'unsent_bytes');
      else if (socket.writableLength > 0 && now - guarded.waitingSince >= limits.readerMs) {
        this.close(guarded, 'slow_reader');
      } else {
        totalBytes += unsent;
        waiting.push(guarded);
      }
    }
    if (totalBytes > limits.unsentBytesInAll) totalBytes = this.closeOldest(waiting, totalBytes);
    this.showUnsent(totalBytes);
  }

  /**
   * Closes connections until the buffered total is within its limit, and returns the new total. The longest-stalled
   * connection is closed first, because a client that is reading will finish soon.
   */
  private closeOldest(waiting: GuardedConnection[], unsent: number): number {
    const { limits } = this.options;
    const stalledBefore = this.runningMs - STALLED_MS;
    const since = ({ waitingSince = 0 }: GuardedConnection): number => waitingSince;
    let totalBytes = unsent;
    for (const guarded of waiting.sort((a, b) => since(a) - since(b))) {
      const limit = since(guarded) <= stalledBefore ? limits.unsentBytesInAll : 2 * limits.unsentBytesInAll;
      if (totalBytes <= limit) break;
      totalBytes -= guarded.unsentBytes;
      this.close(guarded, 'unsent_bytes_in_all');
    }
    return totalBytes;
  }
}

function peerOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
