import type { Socket } from 'node:net';
import { exchangeFrames } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import { PeerClock } from './deadline.ts';
import type { ForwardedRequest, Outcome } from './delivery.ts';
import { type Call, type FromFollower, type FromLeader, MAX_FRAME_BYTES } from './link-protocol.ts';

/** The minimum interval between connection attempts. */
const RECONNECT_MS = 1_000;
const PING_TIMEOUT_MS = 2_000;

/** Keeps one connection to another member, which carries all commands for that member. */
export class CommandLink {
  readonly peerClock: PeerClock;
  private readonly clock: Clock;
  private readonly open: () => Promise<Socket>;
  private connection: Connection | undefined;
  private nextAttemptMs = Number.NEGATIVE_INFINITY;
  private isClosed = false;

  constructor(clock: Clock, open: () => Promise<Socket>) {
    this.clock = clock;
    this.open = open;
    this.peerClock = new PeerClock(clock);
  }

  get isOpen(): boolean {
    return this.connection?.isRetired === false;
  }

  /** Returns undefined if nothing was sent, because the link is down or cannot carry this call. */
  send(call: Call, untilMs: number): ForwardedRequest | undefined {
    const connection = this.connected();
    return connection?.routes.has(call.route) ? connection.send(call, this.peerClock.deadline(untilMs)) : undefined;
  }

  /** Connects, or checks the connection, so that no command is sent to a pod that has vanished. */
  keepAlive(): void {
    const ping = this.connected()?.send(undefined);
    void ping?.outcome.then(this.clock.setTimer(PING_TIMEOUT_MS, ping.abandon));
  }

  /** Closes the connection after the calls in flight. */
  close(): void {
    this.isClosed = true;
    this.connection?.retire();
  }

  /** Returns the connection if it is open, and otherwise starts to replace it. */
  private connected(): Connection | undefined {
    if (this.isOpen) return this.connection;
    if (!this.isClosed && this.clock.monotonic() >= this.nextAttemptMs) void this.connect();
    return undefined;
  }

  private async connect(): Promise<void> {
    this.nextAttemptMs = Number.POSITIVE_INFINITY;
    const socket = await this.open().catch(() => undefined);
    this.nextAttemptMs = this.clock.monotonic() + RECONNECT_MS;
    this.connection = socket && new Connection(socket, this.peerClock);
    if (this.isClosed) this.close();
  }
}

class Connection {
  /** The routes that the other member can execute. Empty until its first message. */
  routes: ReadonlySet<string> = new Set();
  /** Whether the connection takes no more calls. */
  isRetired = false;
  private readonly socket: Socket;
  private readonly peerClock: PeerClock;
  private readonly write: (message: FromFollower) => void;
  /** The calls in flight, by ID. A Map would promote them to the old generation (see `Proposals`). */
  private readonly pending: (((outcome: Outcome) => void) | undefined)[] = [];
  /** An ID is reused only after its response, which may still arrive for an abandoned call. */
  private readonly freeIds: number[] = [];
  private inFlight = 0;
  private responses = 0;

  constructor(socket: Socket, peerClock: PeerClock) {
    this.peerClock = peerClock;
    this.socket = socket;
    this.write = exchangeFrames(socket, MAX_FRAME_BYTES, (message) => this.receive(message as FromLeader));
    socket.once('close', () => {
      this.isRetired = true;
      for (const id of this.pending.keys()) this.settle(id, 'unknown');
    });
  }

  send(call: Call | undefined, deadline?: string): ForwardedRequest | undefined {
    if (this.socket.destroyed) return undefined;
    const id = this.freeIds.at(-1) ?? this.pending.length;
    try {
      this.write({ id, call, deadline });
    } catch {
      // JSON.parse accepts a body that is nested too deeply for JSON.stringify.
      return undefined;
    }
    this.freeIds.pop();
    const { promise: outcome, resolve } = Promise.withResolvers<Outcome>();
    this.pending[id] = resolve;
    this.inFlight++;
    const { responses } = this;
    const abandon = (): void => {
      if (this.pending[id] !== resolve) return;
      // A connection to a lost node does not close. Its other calls keep waiting, because the member may only be slow.
      if (this.responses === responses) this.retire();
      this.settle(id, 'unknown');
    };
    return { outcome, isSent: () => true, hasProgressed: () => false, abandon };
  }

  retire(): void {
    this.isRetired = true;
    if (this.inFlight === 0) this.socket.destroy();
  }

  private receive(message: FromLeader): void {
    if (message.time !== undefined) this.peerClock.observe(message.time);
    if ('routes' in message) {
      this.routes = new Set(message.routes);
      return;
    }
    this.responses++;
    this.freeIds.push(message.id);
    this.settle(message.id, message.outcome);
  }

  private settle(id: number, outcome: Outcome): void {
    const resolve = this.pending[id];
    if (resolve === undefined) return;
    resolve(outcome);
    this.pending[id] = undefined;
    this.inFlight--;
    if (this.isRetired) this.retire();
  }
}
