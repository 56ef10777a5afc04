import type { Socket } from 'node:net';
import { createServer, type TLSSocket } from 'node:tls';
import { createFrameDecoder, encodeFrame, listen, type ProcessKey, pinOfPeer } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { CloseReason } from '@sluice/runtime/serve';
import type { Logger } from '@sluice/runtime/telemetry';
import type { Grant } from '../core/value.ts';
import {
  encodeGrant,
  encodeRejection,
  isHello,
  isNumberRequests,
  type NumberRequests,
  type NumberResponses,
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
}

export interface PeerServer {
  /** Starts listening and resolves to the bound port. */
  listen(port: number, host: string): Promise<number>;
  /**
   * Notifies the connected peers that the ledger was released, and invites the most recently connected one to acquire
   * it.
   */
  announceRelease(): void;
  /** The number of connected, authenticated replicas. */
  readonly peers: number;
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
export function createPeerServer({ clock, onRejected, log, key, expectedPin, serve }: PeerServerOptions): PeerServer {
  const replicas = new Set<TLSSocket>();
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
    socket.on('close', () => clearTimeout(timer));
    const handleHello = async (message: unknown): Promise<void> => {
      try {
        const pod = await authenticate(socket, message, expectedPin);
        if (socket.destroyed) return;
        clearTimeout(timer);
        unauthenticated.release(socket);
        keepIn(replicas, socket);
        socket.write(encodeFrame({ welcome: true }));
        log.debug({ pod }, 'Accepted a connection from another replica.');
      } catch (error) {
        log.warn(
          { err: error, from: socket.remoteAddress },
          'Rejected a connection to the peer port, because the client could not be authenticated as a replica.',
        );
        socket.destroy();
      }
    };
    onMessages(socket, (message) => {
      if (!replicas.has(socket)) {
        if (unauthenticated.acceptHello(socket)) void handleHello(message);
      } else if (isNumberRequests(message)) void respond(socket, message, serve);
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
      for (const socket of [...replicas].reverse()) {
        const message: Released = { released: true, invited };
        socket.write(encodeFrame(message));
        invited = false;
      }
    },
    get peers() {
      return replicas.size;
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

/** Calls `take` for each message on the socket, and closes the connection on an invalid frame. */
function onMessages(socket: Socket, take: (message: unknown) => void): void {
  const decode = createFrameDecoder(take);
  socket.on('data', (chunk) => {
    try {
      decode(chunk);
    } catch {
      socket.destroy();
    }
  });
}

/** Authenticates a peer by its hello message and certificate, and resolves to its pod name. */
async function authenticate(
  socket: TLSSocket,
  message: unknown,
  expectedPin: PeerServerOptions['expectedPin'],
): Promise<string> {
  if (!isHello(message)) throw new Error('The first message from the peer is not a hello message.');
  const { pod, protocol: version } = message.hello;
  if (version !== PROTOCOL)
    throw new Error(`Pod ${pod} uses peer protocol version ${version}, but this replica uses version ${PROTOCOL}.`);
  const pin = pinOfPeer(socket);
  if (pin === undefined) throw new Error(`Pod ${pod} did not present a TLS client certificate.`);
  const expected = await expectedPin(pod);
  if (expected === undefined || expected !== pin) {
    throw new Error(`The TLS key of the client does not match the fingerprint in the Lease of pod ${pod}.`);
  }
  return pod;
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
