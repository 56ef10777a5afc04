import type { Allocator } from '../core/allocator.ts';
import { podOf } from '../core/identity.ts';
import type { Instant } from '../core/lease-clock.ts';
import type { Timeline } from './timeline.ts';

/** A simulated process, as far as the connections between replicas need it. */
export interface Peer {
  readonly identity: string;
  /** Undefined while the process is not running. */
  readonly allocator: Allocator | undefined;
  /** Whether it runs release 1.0.0, which knows no heartbeats. */
  readonly isPreviousRelease: boolean;
  /** Whether it can read the pins of other replicas. */
  readonly reachesApi: boolean;
  /** The virtual time in ms until which its packets to and from other replicas are held back. */
  readonly isolatedUntil: number;
  now(): Instant;
  /** Runs `callback` in the event loop of the process, which may be paused. */
  deliver(callback: () => void): void;
  drive(): void;
}

interface Connection {
  readonly follower: Peer;
  readonly holder: Peer;
  /** The identities of the two processes. A restart ends the connection. */
  readonly from: string;
  readonly to: string;
  readonly startedAt: number;
  isAccepted: boolean;
  isOpenAtFollower: boolean;
  isOpenAtHolder: boolean;
}

const CONNECT_MS = 2_000;

/** The TCP connections from the replicas to the holder, which carry its heartbeats and their promises. */
export class SimulatedPeers {
  readonly processes: Peer[] = [];
  private readonly timeline: Timeline;
  private connections: Connection[] = [];
  /** Pairs of identities that a holder has authenticated, which it does again without the API server. */
  private readonly accepted = new Set<string>();

  constructor(timeline: Timeline) {
    this.timeline = timeline;
  }

  /** Runs the periodic work of a process that is not paused. */
  tick(peer: Peer): void {
    this.connections = this.connections.filter((one) => one.isOpenAtFollower || one.isOpenAtHolder);
    this.follow(peer);
    const own = this.connections.filter((one) => one.to === peer.identity && one.isAccepted && one.isOpenAtHolder);
    const sentAt = peer.now();
    const names = own.map(({ follower, from }) => (follower.isPreviousRelease ? podOf(from) : from));
    const heartbeat = peer.allocator?.heartbeat(names, sentAt);
    if (heartbeat === undefined) return;
    for (const connection of own.filter(({ follower }) => !follower.isPreviousRelease)) {
      const { follower, from } = connection;
      this.send(connection, 'follower', (allocator) => {
        if (allocator.promise(heartbeat, follower.now()))
          this.send(connection, 'holder', (holder) => holder.promised(from, sentAt));
      });
    }
  }

  /** Resets the connections of a process. Each end finds out on its own. */
  reset(peer: Peer): void {
    for (const connection of this.connections) {
      if (connection.holder === peer || connection.follower === peer) this.close(connection);
    }
  }

  private follow(follower: Peer): void {
    const to = follower.allocator?.view(follower.now()).record?.holder ?? '';
    const current = this.connections.find((one) => one.from === follower.identity && one.isOpenAtFollower);
    if (current?.to === to && (current.isAccepted || this.timeline.now() < current.startedAt + CONNECT_MS)) return;
    if (current !== undefined) {
      current.isOpenAtFollower = false;
      this.close(current);
    }
    const holder = this.processes.find((one) => one !== follower && one.identity === to && one.allocator);
    if (holder === undefined) return;
    const from = follower.identity;
    const ends = { isAccepted: false, isOpenAtFollower: true, isOpenAtHolder: true };
    const connection = { follower, holder, from, to, startedAt: this.timeline.now(), ...ends };
    this.connections.push(connection);
    this.send(connection, 'holder', () => {
      this.send(connection, 'follower', (allocator) => allocator.succession.reached(to, follower.now()));
      if (holder.reachesApi) this.accepted.add(`${from} ${to}`);
      connection.isAccepted = this.accepted.has(`${from} ${to}`);
    });
  }

  private close(connection: Connection): void {
    const { follower, holder } = connection;
    this.timeline.after(this.delay(connection) + 5, () => {
      connection.isOpenAtHolder = false;
      if (!connection.isOpenAtFollower || follower.identity !== connection.from || !follower.allocator) {
        connection.isOpenAtFollower = false;
        return;
      }
      follower.deliver(() => {
        connection.isOpenAtFollower = false;
        follower.allocator?.succession.disconnected();
        if (holder.allocator === undefined) follower.allocator?.nudge();
        follower.drive();
      });
    });
  }

  private send(connection: Connection, end: 'follower' | 'holder', receive: (allocator: Allocator) => void): void {
    const peer = connection[end];
    this.timeline.after(this.delay(connection), () =>
      peer.deliver(() => {
        const isOpen =
          end === 'follower'
            ? connection.isOpenAtFollower && peer.identity === connection.from
            : connection.isOpenAtHolder && peer.identity === connection.to;
        if (!isOpen || peer.allocator === undefined) return;
        receive(peer.allocator);
        peer.drive();
      }),
    );
  }

  private delay({ follower, holder }: Connection): number {
    const { now, random } = this.timeline;
    return Math.max(follower.isolatedUntil - now(), holder.isolatedUntil - now(), 0) + 0.2 + random() * 3;
  }
}
