import { startHeartbeats } from '../../../../../workloads/sequence-counter/stream/heartbeats.ts';
import { DRAIN_MS } from '../../../../../workloads/sequence-counter/stream/holder-link.ts';
import type { PeerLink, Peers } from '../../../../../workloads/sequence-counter/stream/peers.ts';
import type { Process } from './process.ts';

type PeerParts = Parameters<Peers['join']>[0];

interface Peer {
  readonly address: string;
  readonly process: Process;
  readonly parts: PeerParts;
  /** The address of the holder that this replica forwards to. */
  target: string | undefined;
  /** Resolves the forwarded requests that have no response yet to undefined. */
  readonly pending: Set<() => void>;
}

/** Forwards requests between replicas in memory, in place of their TLS connections. */
export class PeerNetwork {
  private readonly peers = new Map<string, Peer>();

  start(address: string, process: Process): Peers {
    return {
      endpoint: { address, pin: 'pin' },
      published: true,
      join: (parts) => this.join({ address, process, parts, target: undefined, pending: new Set() }),
    };
  }

  /** Closes the connections of a process, as its exit does. */
  disconnect(address: string): void {
    if (!this.peers.delete(address)) return;
    for (const follower of this.followersOf(address)) {
      void follower.process.travel().then(() => {
        if (follower.target === address) {
          dropRequests(follower);
          follower.parts.allocator.succession.disconnected();
        }
        readLedgerNow(follower);
        follower.parts.changed();
      });
    }
  }

  private followersOf(address: string): Peer[] {
    return [...this.peers.values()].filter(({ target }) => target === address);
  }

  private join(peer: Peer): PeerLink {
    const { address, parts } = peer;
    this.peers.set(address, peer);
    const holder = (): Peer | undefined => this.peers.get(peer.target ?? '');
    const followers = (): Peer[] => this.followersOf(address);
    startHeartbeats(peer.process, parts, {
      get peers() {
        return followers().map((follower) => follower.parts.allocator.self);
      },
      sendHeartbeat: (heartbeat) => {
        for (const {
          process,
          parts: { allocator, driver },
        } of followers()) {
          void process.travel().then(async () => {
            if (!allocator.promise(heartbeat, driver.now())) return driver.advance();
            await peer.process.travel();
            parts.allocator.promised(allocator.self, heartbeat.sentAt);
          });
        }
      },
    });
    return {
      get connected() {
        return holder() !== undefined;
      },
      get isConnecting() {
        return peer.target !== undefined && holder() === undefined;
      },
      get hasNoPeers() {
        return holder() === undefined && followers().length === 0;
      },
      request: (counter, count) =>
        new Promise((resolve, reject) => {
          const drop = (): void => resolve(undefined);
          const server = holder();
          peer.pending.add(drop);
          server?.process
            .roundTrip(() => server.parts.serve(counter, count))
            .then(resolve, reject)
            .finally(() => peer.pending.delete(drop));
        }),
      announceRelease: () => {
        for (const [index, follower] of followers().reverse().entries()) {
          void follower.process.travel().then(() => {
            if (index === 0) follower.parts.allocator.invite();
            readLedgerNow(follower);
          });
        }
        readLedgerNow(peer);
      },
      follow: () => {
        const named = parts.allocator.view(parts.driver.now()).record?.endpoint?.address;
        const target = named === address ? undefined : named;
        if (target === peer.target) return;
        peer.target = target;
        const unanswered = [...peer.pending];
        peer.process.setTimer(DRAIN_MS, () => {
          for (const drop of unanswered) drop();
        });
      },
      close: async () => this.disconnect(address),
    };
  }
}

function dropRequests({ pending }: Peer): void {
  for (const drop of pending) drop();
  pending.clear();
}

function readLedgerNow({ parts }: Peer): void {
  parts.allocator.nudge();
  parts.driver.advance();
}
