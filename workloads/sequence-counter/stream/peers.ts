import { createProcessKey, hostAndPort, type ProcessKey } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { KubeClient } from '@sluice/runtime/kube';
import type { CloseReason } from '@sluice/runtime/serve';
import type { Logger } from '@sluice/runtime/telemetry';
import type { Allocator } from '../core/allocator.ts';
import { type Identity, identityText } from '../core/identity.ts';
import type { CounterConfig, HolderEndpoint } from '../core/record.ts';
import type { Grant } from '../core/value.ts';
import type { RemoteSource } from '../gateway/dispenser.ts';
import type { Driver } from '../ledger/driver.ts';
import { HolderLink } from './holder-link.ts';
import { createMembers } from './members.ts';
import { createPeerServer } from './peer-server.ts';

export interface PeersOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly log: Logger;
  readonly namespace: string;
  /** Name of the SequenceCounter. */
  readonly name: string;
  readonly identity: Identity;
  readonly counters: readonly CounterConfig[];
  readonly leaseMs: number;
  readonly host: string;
  readonly port: number;
  /** The IP address at which the other replicas reach this one. */
  readonly podIp: string;
}

/**
 * Forwarding between replicas under `Strict` and `Confirmed` ordering. A replica requests numbers from the holder, or
 * serves the others if it is the holder.
 */
export interface Peers {
  /** The endpoint that this replica writes to the ledger when it is the holder. */
  readonly endpoint: HolderEndpoint;
  /** Whether this replica has published its key pin, so that the others can authenticate it. */
  readonly published: boolean;
  join(parts: PeerParts): PeerLink;
}

interface PeerParts {
  readonly allocator: Allocator;
  readonly driver: Driver;
  /** Called when waiting requests can be retried. */
  readonly changed: () => void;
  /** Issues numbers from this process. Resolves to undefined if this process is not the holder. */
  readonly serve: (counter: string, count: number) => Promise<Grant | undefined>;
  /** Called for each connection to the peer port that is closed because of a limit. */
  readonly onRejected: (reason: CloseReason) => void;
}

export interface PeerLink extends RemoteSource {
  /** Whether no other replica is connected, so that requests cannot be forwarded. */
  readonly hasNoPeers: boolean;
  /** Whether the ledger names another holder, which has not accepted a connection yet. */
  readonly isConnecting: boolean;
  /** Notifies the other replicas that the ledger was released. */
  announceRelease(): void;
  /** Connects to the holder that the ledger names. */
  follow(): void;
  close(): Promise<void>;
}

/** Listens for the other replicas and publishes this replica's key pin. Rejects if the port is in use. */
export async function startPeers(options: PeersOptions): Promise<Peers> {
  const { client, clock, log, namespace, name, identity } = options;
  const { pod } = identity;
  const key = createProcessKey(pod);
  const members = createMembers({ client, clock, log, namespace, name, pod });
  let serve: PeerParts['serve'] | undefined;
  let onRejected: PeerParts['onRejected'] = () => undefined;
  const server = createPeerServer({
    clock,
    onRejected: (reason) => onRejected(reason),
    log,
    key,
    expectedPin: members.pinOf,
    serve: async (counter, count) => serve?.(counter, count),
  });
  const port = await server.listen(options.port, options.host);
  const closed = new AbortController();
  let published = false;
  void members.publish(key.pin, identityText(identity), closed.signal).then(() => {
    published = true;
  });

  return {
    endpoint: { address: hostAndPort(options.podIp, port), pin: key.pin },
    get published() {
      return published;
    },
    join: (parts) => {
      serve = parts.serve;
      onRejected = parts.onRejected;
      const link = linkToHolder(options, key, parts);
      return {
        get connected() {
          return link.connected;
        },
        get isConnecting() {
          return link.isConnecting;
        },
        get hasNoPeers() {
          return !link.connected && server.peers === 0;
        },
        request: (counter, count) => link.request(counter, count),
        announceRelease: () => {
          server.announceRelease();
          readLedgerNow(parts);
        },
        follow: () => link.follow(otherHolder(parts, identity)),
        close: async () => {
          closed.abort();
          link.close();
          await server.close();
        },
      };
    },
  };
}

function linkToHolder(options: PeersOptions, key: ProcessKey, parts: PeerParts): HolderLink {
  const { clock, log, identity, counters, leaseMs } = options;
  const steps = new Map(counters.map(({ name, step }) => [name, step]));
  return new HolderLink({
    clock,
    log,
    key,
    pod: identity.pod,
    stepOf: (counter) => steps.get(counter) ?? 1n,
    silenceMs: leaseMs,
    onChange: parts.changed,
    onLost: () => {
      readLedgerNow(parts);
      parts.changed();
    },
    onReleased: (invited) => {
      if (invited) parts.allocator.invite();
      readLedgerNow(parts);
    },
  });
}

/** Reads the ledger immediately, because the holder may have changed. */
function readLedgerNow({ allocator, driver }: PeerParts): void {
  allocator.nudge();
  driver.advance();
}

function otherHolder({ allocator, driver }: PeerParts, identity: Identity): HolderEndpoint | undefined {
  const { record } = allocator.view(driver.now());
  return record === undefined || record.holder === identityText(identity) ? undefined : record.endpoint;
}
