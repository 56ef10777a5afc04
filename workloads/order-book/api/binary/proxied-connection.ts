import type { Socket } from 'node:net';
import type { Clock } from '@sluice/runtime/clock';
import { codeNumber, type ErrorName, endOf } from './codes.ts';
import type { ConnectionLimits } from './connection.ts';
import { END, type End, encodeEnd } from './response-frame.ts';

export interface ProxiedConnectionOptions {
  readonly socket: Socket;
  readonly clock: Clock;
  readonly limits: ConnectionLimits;
  /** Connects to the leader. Rejects with the coded error to send to the client. */
  readonly connect: () => Promise<Socket>;
  /**
   * Called when the leader has authenticated the client. Throws the coded error to send to the client if this member
   * has no free connection slot.
   */
  readonly onAdmitted: () => void;
  readonly onRejected: () => void;
  /** Called once with the error number that ended the connection, or 0 if the leader or the client closed it. */
  readonly onEnded: (code: number) => void;
}

/**
 * A client connection to a follower, which proxies bytes unchanged to and from the leader. The leader authenticates the
 * client and enforces all limits except this member's timeouts and connection slots.
 */
export class ProxiedConnection {
  private readonly options: ProxiedConnectionOptions;
  private leader: Socket | undefined;
  private endCode = 0;
  /** Monotonic time in ms at which the client connected. Undefined after its first data has arrived. */
  private silentSince: number | undefined;
  /** Monotonic time in ms at which the connection stopped accepting input. */
  private endingSince: number | undefined;

  constructor(options: ProxiedConnectionOptions) {
    this.options = options;
    const { socket, clock, onEnded } = options;
    this.silentSince = clock.monotonic();
    socket.setNoDelay(true);
    socket.setKeepAlive(true, 30_000);
    socket.on('error', () => undefined);
    socket.on('close', () => {
      this.leader?.destroy();
      onEnded(this.endCode);
    });
    socket.once('readable', () => {
      this.silentSince = undefined;
      this.proxyToLeader().catch((error: unknown) => this.reject(error));
    });
  }

  /** Enforces the timeouts that had expired at the monotonic time `now`. Called about once per second. */
  checkTime(now: number): void {
    const { limits, socket } = this.options;
    if (this.endingSince !== undefined && now - this.endingSince >= limits.readerMs) socket.destroy();
    if (this.silentSince !== undefined && now - this.silentSince >= limits.frameMs) {
      this.end('frameTimeout', `The hello message did not arrive within ${limits.frameMs} ms.`);
    }
  }

  /**
   * Stops forwarding to the leader, which responds to the commands that it has accepted and then closes the connection.
   */
  end(name: ErrorName, message: string): void {
    if (this.endingSince !== undefined) return;
    if (this.leader === undefined) {
      this.hangUp({ code: codeNumber(name), message });
      return;
    }
    this.endingSince = this.options.clock.monotonic();
    this.options.socket.unpipe(this.leader).resume();
    this.leader.end();
  }

  private async proxyToLeader(): Promise<void> {
    const { socket, connect, onAdmitted, onRejected, clock } = this.options;
    const leader = await connect();
    if (socket.destroyed || this.endingSince !== undefined) {
      leader.destroy();
      return;
    }
    this.leader = leader;
    leader.setNoDelay(true);
    leader.on('error', () => undefined);
    leader.on('close', () => {
      this.endingSince ??= clock.monotonic();
      socket.end();
    });
    leader.once('data', (first: Buffer) => {
      if (first[0] === END) {
        onRejected();
        return;
      }
      try {
        onAdmitted();
      } catch (error) {
        leader.unpipe(socket);
        this.reject(error);
      }
    });
    leader.pipe(socket);
    socket.pipe(leader);
  }

  private reject(error: unknown): void {
    this.hangUp(endOf(error, 'This order book member could not reach the leader. Reconnect and retry.'));
  }

  private hangUp(end: End): void {
    const { socket, clock } = this.options;
    this.endCode = end.code;
    this.endingSince = clock.monotonic();
    // Discard incoming data. Unread bytes would turn the close into a TCP reset, and the client could lose the end
    // frame.
    socket.resume();
    socket.end(encodeEnd(end));
  }
}
