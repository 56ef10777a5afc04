import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { ConnectionActivity, LimitedConnection } from './connection-limiter.ts';
import type { Gate } from './gate.ts';

/** The state of one connection over its lifetime. */
export class GuardedConnection implements LimitedConnection {
  readonly address: string;
  since: number;
  socket: Socket;
  /** Feeds the connection's input to the HTTP parser one request at a time. Undefined during the TLS handshake. */
  gate: Gate | undefined;
  request: IncomingMessage | undefined;
  response: ServerResponse | undefined;
  requests = 0;
  /** Bytes read from the socket before HTTP started, that is, during the TLS handshake. */
  bytesBefore = 0;
  /** Whether the connection was upgraded to another protocol, which enforces its own limits. */
  isUpgraded = false;
  /**
   * `flushedBytes` is the number of bytes flushed to the client at the last check. `waitingSince` is when that number last
   * changed, in the guard's running time, or undefined while nothing is buffered.
   */
  flushedBytes = 0;
  waitingSince: number | undefined;

  /** Called when the current response is sent or aborted. All responses on the connection share this one function. */
  readonly responseEnded = (): void => {
    this.request = undefined;
    this.response = undefined;
    this.gate?.responseEnded();
  };

  constructor(socket: Socket, address: string, now: number) {
    this.socket = socket;
    this.address = address;
    this.since = now;
  }

  get standing(): ConnectionActivity {
    if (this.isUpgraded) return 'busy';
    if (this.request === undefined) return this.requests > 0 ? 'idle' : 'silent';
    return this.request.complete && this.socket.writableLength === 0 ? 'busy' : 'idle';
  }

  /** Whether the client has not yet sent any byte of a request. */
  get isUnused(): boolean {
    return this.requests === 0 && this.socket.bytesRead === this.bytesBefore;
  }

  /** Bytes buffered for this connection: unsent response data, pipelined input and an incomplete request body. */
  get unsentBytes(): number {
    if (this.isUpgraded) return 0;
    const { gate, socket } = this;
    return socket.writableLength + (gate === undefined ? 0 : gate.heldBytes + gate.bodyBytes);
  }

  /**
   * Call this when Node reports a request timeout. The returned function reports whether input that was read since then
   * lets the connection continue. Node no longer checks a request that has timed out, so that request must be complete.
   * On an unused connection, the first request has a new timeout, and only its headers must be complete.
   */
  watchLateRequest(): () => boolean {
    const { request, requests, isUnused } = this;
    if (request?.complete === false) return () => request.complete;
    return () => this.isUpgraded || (this.requests > requests && (isUnused || this.request?.complete !== false));
  }
}
