import { type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { systemClock } from '@sluice/runtime/clock';
import { createHttpServer, SERVE_LIMITS } from '@sluice/runtime/serve';
import type { FastifyInstance } from 'fastify';
import type { Registry } from 'prom-client';
import { listen } from '../http/listen-address.ts';
import { renderProblem } from '../http/problem.ts';
import type { ShutdownStep } from '../shutdown.ts';
import { CONNECT_MS, MIN_VERSION, NOOP_REQUEST, PeerAgent, type PeerKeys, type Place } from './peer-agent.ts';
import { pinOfPeer } from './process-key.ts';

// Request forwarding between the processes of one resource, over mutual TLS. There is no CA: each process proves that
// it holds a private key, and its peers know the pin (hash) of the public key.

/**
 * TCP keepalive delay. Without keepalive, a connection that only reads would never detect that the peer's node is gone.
 * Node.js closes the connection after ten unanswered probes, one per second.
 */
const PROBE_MS = 1_000;

const fromPeers = new WeakSet<IncomingMessage>();

/** Whether another process of the same resource forwarded this request. */
export function isFromPeer(request: IncomingMessage): boolean {
  return fromPeers.has(request);
}

export interface PeerPort {
  readonly port: number;
  readonly stopStep: ShutdownStep;
}

export interface PeerPortOptions {
  readonly host: string;
  readonly port: number;
  readonly registry: Registry;
  readonly keys: PeerKeys;
  /**
   * Handles a client connection that a peer forwards with `openTunnel`. `address` is that client's address. Without
   * this handler, forwarded connections are refused.
   */
  readonly onTunnel?: (socket: Socket, address: string) => void;
  /**
   * Handles a connection opened with `openLog` to stream the replicated log. `after` is the last log entry that the
   * reader has. Without this handler, such connections are refused.
   */
  readonly onReader?: (socket: Socket, after: number) => void;
  /** Handles a connection opened with `openRenewal`, which closes with the port. Without this handler, it is refused. */
  readonly onRenewal?: (socket: Socket) => void;
  /** Handles a connection opened with `openLink`, which closes with the port. Without this handler, it is refused. */
  readonly onLink?: (socket: Socket) => void;
}

/** Protocols that a connection can upgrade to: the value of `upgrade`, and the header that carries the argument. */
const TUNNEL = { protocol: 'sluice-tunnel', header: 'sluice-client-address' } as const;
const LOG = { protocol: 'sluice-log', header: 'sluice-after-entry' } as const;
const RENEWAL = { protocol: 'sluice-renewal' } as const;
const LINK = { protocol: 'sluice-link' } as const;

/**
 * Serves the routes of `app` to peers on a dedicated port. Tokens are required as on the service port. Rejects if the
 * port is in use.
 */
export async function openPeerPort(
  app: FastifyInstance,
  { host, port, registry, keys, onTunnel, onReader, onRenewal, onLink }: PeerPortOptions,
): Promise<PeerPort> {
  await app.ready();
  const tls = {
    key: keys.key,
    cert: keys.certificate,
    requestCert: true,
    rejectUnauthorized: false,
    minVersion: MIN_VERSION,
    // Allow half-closed connections, so that a client that has finished sending can still read.
    allowHalfOpen: true,
  } as const;
  const guarded = {
    clock: systemClock,
    limits: SERVE_LIMITS,
    registry,
    listener: 'peers',
    render: renderProblem,
  } as const;
  const readers = new WeakSet<Socket>();
  const server = createHttpServer({ ...guarded, tls }, (request, response) => {
    if (readers.has(request.socket)) {
      request.socket.destroy();
      return;
    }
    if (request.method === NOOP_REQUEST.method && request.url === NOOP_REQUEST.path) {
      response.writeHead(204).end();
      return;
    }
    fromPeers.add(request);
    app.routing(request, response);
  });
  server.on('secureConnection', (socket: TLSSocket) => {
    // `closeAllConnections` misses connections that are still in their handshake, and a peer would keep them open.
    if (!server.listening) return void socket.destroy();
    const pin = pinOfPeer(socket) ?? '';
    if (keys.isPeer(pin)) return;
    if (keys.isReader?.(pin) === true) readers.add(socket);
    else socket.destroy();
  });
  const links = new Set<Socket>();
  const takeLink = (socket: Socket, handle: (socket: Socket) => void): void => {
    links.add(socket.once('close', () => links.delete(socket)));
    handle(socket);
  };
  const handlerOf = (headers: IncomingHttpHeaders, socket: Socket): (() => void) | undefined => {
    // A reader may open only the log and renewals, and only a reader may.
    if (readers.has(socket) !== (headers.upgrade === LOG.protocol || headers.upgrade === RENEWAL.protocol))
      return undefined;
    switch (headers.upgrade) {
      case LOG.protocol:
        return onReader && (() => onReader(socket, Number(headers[LOG.header] ?? '')));
      case TUNNEL.protocol:
        return onTunnel && (() => onTunnel(socket, String(headers[TUNNEL.header] ?? '')));
      case LINK.protocol:
        return onLink && (() => takeLink(socket, onLink));
      case RENEWAL.protocol:
        return onRenewal && (() => takeLink(socket, onRenewal));
      default:
        return undefined;
    }
  };
  server.on('upgrade', ({ headers }: IncomingMessage, socket: Socket, head: Buffer) => {
    const handle = handlerOf(headers, socket);
    if (handle === undefined) return void socket.destroy();
    socket.write(`HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: ${headers.upgrade}\r\n\r\n`);
    if (head.length > 0) socket.unshift(head);
    handle();
  });
  const listensOn = await listen(server, port, host);
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve());
      server.closeAllConnections();
      for (const link of links) link.destroy();
    });
  return { port: listensOn, stopStep: { name: 'peer port', run: close } };
}

/**
 * Opens a connection to a peer on behalf of the client at `address`. Rejects if the peer is unreachable or refuses
 * tunnels.
 */
export function openTunnel(keys: PeerKeys, to: Place, address: string): Promise<Socket> {
  return open(keys, to, { upgrade: TUNNEL.protocol, [TUNNEL.header]: address });
}

/**
 * Streams a peer's replicated log after entry `after`, in the frames of workloads/order-book-log. Rejects like
 * `openTunnel`.
 */
export function openLog(keys: PeerKeys, to: Place, after: number): Promise<Socket> {
  return open(keys, to, { upgrade: LOG.protocol, [LOG.header]: String(after) });
}

/** Opens a connection on which a reader renews a peer's lease. Rejects like `openTunnel`. */
export function openRenewal(keys: PeerKeys, to: Place): Promise<Socket> {
  return open(keys, to, { upgrade: RENEWAL.protocol });
}

/** Opens a connection for many concurrent requests. Rejects like `openTunnel`. */
export function openLink(keys: PeerKeys, to: Place): Promise<Socket> {
  return open(keys, to, { upgrade: LINK.protocol });
}

function open(keys: PeerKeys, to: Place, upgrade: IncomingHttpHeaders) {
  return new Promise<Socket>((resolve, reject) => {
    const headers = { connection: 'upgrade', ...upgrade };
    const agent = new PeerAgent(keys, { keepAlive: false });
    const outgoing = request({ ...to, agent, headers, timeout: CONNECT_MS });
    outgoing.once('timeout', () =>
      outgoing.destroy(new Error(`peer ${to.host} did not respond within ${CONNECT_MS} ms`)),
    );
    outgoing.once('error', reject);
    outgoing.once('response', (response) => {
      response.resume();
      reject(new Error(`peer ${to.host} rejected the connection upgrade to ${upgrade.upgrade}`));
    });
    outgoing.once('upgrade', (_response, socket: Socket, head: Buffer) => {
      if (head.length > 0) socket.unshift(head);
      socket.setTimeout(0);
      socket.setKeepAlive(true, PROBE_MS);
      resolve(socket);
    });
    outgoing.end();
  });
}
