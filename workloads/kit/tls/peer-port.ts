import { type IncomingMessage, request } from 'node:http';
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
}

/** Protocols that a connection can upgrade to: the value of `upgrade`, and the header that carries the argument. */
const TUNNEL = { protocol: 'sluice-tunnel', header: 'sluice-client-address' } as const;
const LOG = { protocol: 'sluice-log', header: 'sluice-after-entry' } as const;

/**
 * Serves the routes of `app` to peers on a dedicated port. Tokens are required as on the service port. Rejects if the
 * port is in use.
 */
export async function openPeerPort(
  app: FastifyInstance,
  { host, port, registry, keys, onTunnel, onReader }: PeerPortOptions,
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
  if (onTunnel !== undefined || onReader !== undefined) {
    server.on('upgrade', ({ headers }: IncomingMessage, socket: Socket, head: Buffer) => {
      const { protocol, header } = readers.has(socket) ? LOG : TUNNEL;
      const argument = String(headers[header] ?? '');
      const handle = protocol === LOG.protocol ? onReader && (() => onReader(socket, Number(argument))) : onTunnel;
      if (handle === undefined || headers.upgrade !== protocol) {
        socket.destroy();
        return;
      }
      socket.write(`HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: ${protocol}\r\n\r\n`);
      if (head.length > 0) socket.unshift(head);
      handle(socket, argument);
    });
  }
  const listensOn = await listen(server, port, host);
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve());
      server.closeAllConnections();
    });
  return { port: listensOn, stopStep: { name: 'peer port', run: close } };
}

/**
 * Opens a connection to a peer on behalf of the client at `address`. Rejects if the peer is unreachable or refuses
 * tunnels.
 */
export function openTunnel(keys: PeerKeys, to: Place, address: string): Promise<Socket> {
  return open(keys, to, TUNNEL, address);
}

/**
 * Streams a peer's replicated log after entry `after`, in the frames of workloads/order-book-log. Rejects like
 * `openTunnel`.
 */
export function openLog(keys: PeerKeys, to: Place, after: number): Promise<Socket> {
  return open(keys, to, LOG, String(after));
}

function open(keys: PeerKeys, to: Place, { protocol, header }: typeof TUNNEL | typeof LOG, argument: string) {
  return new Promise<Socket>((resolve, reject) => {
    const headers = { connection: 'upgrade', upgrade: protocol, [header]: argument };
    const agent = new PeerAgent(keys, { keepAlive: false });
    const outgoing = request({ ...to, agent, headers, timeout: CONNECT_MS });
    outgoing.once('timeout', () =>
      outgoing.destroy(new Error(`peer ${to.host} did not respond within ${CONNECT_MS} ms`)),
    );
    outgoing.once('error', reject);
    outgoing.once('response', (response) => {
      response.resume();
      reject(new Error(`peer ${to.host} rejected the connection upgrade to ${protocol}`));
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
