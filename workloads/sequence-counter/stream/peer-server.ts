import type { Socket } from 'node:net';
import { createServer, type TLSSocket } from 'node:tls';
import { encodeFrame, listen, type ProcessKey, pinOfPeer } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { CloseReason } from '@sluice/runtime/serve';
import type { Logger } from '@sluice/runtime/telemetry';
import { podOf } from '../core/identity.ts';
import type { Instant } from '../core/lease-clock.ts';
import type { Grant } from '../core/value.ts';
import {
  encodeGrant,
  encodeRejection,
  type HeartbeatMessage,
  isHello,
  isNumberRequests,
  isPromise,
  type NumberRequests,
  type NumberResponses,
  onMessages,
  PROTOCOL,
  type Released,
} from './messages.ts';
import { MAX_UNAUTHENTICATED, UnauthenticatedConnections } from './unauthenticated-connections.ts';

export interface PeerServerOptions {
  readonly clock: Clock;
  /** Called for each connection that is closed because of a limit. */
  readonly onRejected: (reason: CloseReason) => void;
  readonly log: Logger;
  readonly key: ProcessKey;
  /** Resolves to the pin that a pod published in the Kubernetes API, or to undefined if it has none. */
  readonly expectedPin: (pod: string) => Promise<string | undefined>;
  /** Issues numbers from this process. Resolves to undefined if this process is not the holder. */
  readonly serve: (counter: string, count: number) => Promise<Grant | undefined>;
  /** Called when a replica answers the heartbeat that was sent at `sentAt`. */
  readonly onPromise: (identity: string, sentAt: Instant) => void;
}

export interface PeerServer {
  /** Starts listening and resolves to the bound port. */
  listen(port: number, host: string): Promise<number>;
  /**
   * Notifies the connected peers that the ledger was released, and invites the most recently connected one to acquire
   * it.
   */
  announceRelease(): void;
  sendHeartbeat(heartbeat: HeartbeatMessage): void;
  /** The identities of the connected, authenticated replicas, or the pod names of those that have sent none. */
  readonly peers: readonly string[];
  close(): Promise<void>;
}

const HELLO_MS = 5_000;
/**
 * The connection slots for other replicas. There are at most nine, with one connection each, and the remaining slots
 * are headroom for reconnects.
 */
const MAX_PEERS = 64;
/** The limit on buffered responses for one replica, in bytes. It exceeds what all its clients can be waiting for. */
const UNSENT_BYTES = 8 * 1024 * 1024;

/**
 * Serves the other replicas over mutual TLS with self-signed certificates. A peer is authenticated if its key matches
 * the pin in the Lease of the pod that it claims to be. Only this counter's replicas may write those Leases.
 */
export function createPeerServer(options: PeerServerOptions): PeerServer {
  const { clock, onRejected, log, key, expectedPin, serve, onPromise } = options;
  const replicas = new Map<TLSSocket, string>();
  /** The last accepted pin of each pod, with which a replica can reconnect while the API server is unavailable. */
  const acceptedPins = new Map<string, string>();
  const open = new Set<Socket>();
  const unauthenticated = new UnauthenticatedConnections(clock, onRejected);
  const server = createServer({
    key: key.key,
    cert: key.certificate,
    requestCert: true,
    rejectUnauthorized: false,
    minVersion: 'TLSv1.3',
    handshakeTimeout: HELLO_MS,
  });
  server.maxConnections = MAX_PEERS + MAX_UNAUTHENTICATED;
  server.on('connection', (socket) => {
    unauthenticated.add(socket);
    keepIn(open, socket);
  });
  server.on('secureConnection', (socket) => {
    keepIn(open, socket);
    socket.setNoDelay(true);
    socket.setKeepAlive(true, 30_000);
    socket.on('error', () => socket.destroy());
    const timer = setTimeout(() => socket.destroy(), HELLO_MS);
    socket.on('close', () => {
      clearTimeout(timer);
      replicas.delete(socket);
    });
    const handleHello = async (message: unknown): Promise<void> => {
      try {
        const identity = await authenticate(socket, message, expectedPin, acceptedPins);
        if (socket.destroyed) return;
        clearTimeout(timer);
        unauthenticated.release(socket);
        replicas.set(socket, identity);
        socket.write(encodeFrame({ welcome: true }));
        log.debug({ identity }, 'Accepted a connection from another replica.');
      } catch (error) {
        log.warn(
          { err: error, from: socket.remoteAddress },
          'Rejected a connection to the peer port, because the client could not be authenticated as a replica.',
        );
        socket.destroy();
      }
    };
    onMessages(socket, (message) => {
      const identity = replicas.get(socket);
      if (identity === undefined) {
        if (unauthenticated.acceptHello(socket)) void handleHello(message);
      } else if (isNumberRequests(message)) void respond(socket, message, serve);
      else if (isPromise(message)) onPromise(identity, message.promised);
      else socket.destroy();
    });
  });
  // Close connections whose TLS handshake fails, such as port scans and plain TCP probes.
  server.on('tlsClientError', (_error, socket) => socket.destroy());

  return {
    listen: (port, host) => listen(server, port, host),
    announceRelease: () => {
      let invited = true;
      // Invite the peer that connected last. In a rolling upgrade, it has already been replaced and need not hand over
      // again.
      for (const socket of [...replicas.keys()].reverse()) {
        const message: Released = { released: true, invited };
        socket.write(encodeFrame(message));
        invited = false;
      }
    },
    sendHeartbeat: (heartbeat) => {
      for (const socket of replicas.keys()) if (!socket.writableNeedDrain) socket.write(encodeFrame(heartbeat));
    },
    get peers() {
      return [...replicas.values()];
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const socket of open) socket.destroy();
      }),
  };
}

/** Adds the socket to `sockets` until it closes. */
function keepIn<S extends Socket>(sockets: Set<S>, socket: S): void {
  sockets.add(socket);
  socket.on('close', () => sockets.delete(socket));
}

/** Authenticates a peer by its hello message and certificate, and resolves to its identity or pod name. */
async function authenticate(
  socket: TLSSocket,
  message: unknown,
  expectedPin: PeerServerOptions['expectedPin'],
  acceptedPins: Map<string, string>,
): Promise<string> {
  if (!isHello(message)) throw new Error('The first message from the peer is not a hello message.');
  const { pod, protocol: version, identity = pod } = message.hello;
  if (podOf(identity) !== pod) throw new Error(`Pod ${pod} sent the identity of another pod.`);
  if (version !== PROTOCOL)
    throw new Error(`Pod ${pod} uses peer protocol version ${version}, but this replica uses version ${PROTOCOL}.`);
  const pin = pinOfPeer(socket);
  if (pin === undefined) throw new Error(`Pod ${pod} did not present a TLS client certificate.`);
  if (acceptedPins.get(pod) !== pin && (await expectedPin(pod)) !== pin) {
    throw new Error(`The TLS key of the client does not match the fingerprint in the Lease of pod ${pod}.`);
  }
  acceptedPins.set(pod, pin);
  return identity;
}

async function respond(
  socket: TLSSocket,
  { id, asks }: NumberRequests,
  serve: PeerServerOptions['serve'],
): Promise<void> {
  const answers = await Promise.all(
    asks.map(([counter, count]) => serve(counter, count).then(encodeGrant, (error: unknown) => encodeRejection(error))),
  );
  const message: NumberResponses = { id, answers };
  if (socket.destroyed) return;
  // Disconnect a peer that sends requests without reading the responses.
  if (socket.writableLength > UNSENT_BYTES) socket.destroy();
  else socket.write(encodeFrame(message));
}
