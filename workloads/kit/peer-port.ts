import { Agent, type AgentOptions, type ClientRequestArgs, type IncomingMessage, request } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { systemClock } from '@sluice/runtime/clock';
import { createHttpServer, SERVE_LIMITS } from '@sluice/runtime/serve';
import type { FastifyInstance } from 'fastify';
import type { Registry } from 'prom-client';
import { listen } from './listen-address.ts';
import { renderProblem } from './problem.ts';
import { type ProcessKey, pinOfPeer } from './process-key.ts';
import type { ShutdownStep } from './shutdown.ts';

// How processes of one resource pass requests on to each other. There is no authority: each proves that it has a key, and the others know
// its pin.

/** The key of this process, and whom it speaks to. */
export interface PeerKeys extends ProcessKey {
  isPeer(pin: string): boolean;
  /** Whether the process with this key may follow the log of this one, and nothing else. */
  isReader?(pin: string): boolean;
}

const MIN_VERSION = 'TLSv1.3';
const CONNECT_MS = 2_000;
/** Who only reads would never learn that the node of the peer is gone. Node ends the connection after ten probes, one each second. */
const PROBE_MS = 1_000;

const fromPeers = new WeakSet<IncomingMessage>();

/** Whether another process of the same resource passed this request on. */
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
  /** Takes a connection of a client that a peer passes on with `openTunnel`, and the address of that client. Absent: there are none. */
  readonly onTunnel?: (socket: Socket, address: string) => void;
  /** Takes a connection of somebody who follows the log with `openLog`, and the entry that he has. Absent: there is no log. */
  readonly onReader?: (socket: Socket, after: number) => void;
}

/** Connections whose bytes mean nothing to HTTP: the `upgrade` that is asked for, and the header that says more. */
const TUNNEL = { protocol: 'sluice-tunnel', header: 'sluice-client-address' } as const;
const LOG = { protocol: 'sluice-log', header: 'sluice-after-entry' } as const;

/** Only shows that somebody answers. RFC 9110, section 9.3.7. */
const NOTHING = { method: 'OPTIONS', path: '*' } as const;

/** Serves the routes of `app` to peers, on a port of their own. Tokens are asked for as everywhere. Rejects when the port is taken. */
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
    // Whoever has sent all that it wants to may still read.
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
    if (request.method === NOTHING.method && request.url === NOTHING.path) {
      response.writeHead(204).end();
      return;
    }
    fromPeers.add(request);
    app.routing(request, response);
  });
  server.on('secureConnection', (socket: TLSSocket) => {
    const pin = pinOfPeer(socket) ?? '';
    if (keys.isPeer(pin)) return;
    if (keys.isReader?.(pin) === true) readers.add(socket);
    else socket.destroy();
  });
  if (onTunnel !== undefined || onReader !== undefined) {
    server.on('upgrade', ({ headers }: IncomingMessage, socket: Socket, head: Buffer) => {
      const { protocol, header } = readers.has(socket) ? LOG : TUNNEL;
      const said = String(headers[header] ?? '');
      const take = protocol === LOG.protocol ? onReader && (() => onReader(socket, Number(said))) : onTunnel;
      if (take === undefined || headers.upgrade !== protocol) {
        socket.destroy();
        return;
      }
      socket.write(`HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: ${protocol}\r\n\r\n`);
      if (head.length > 0) socket.unshift(head);
      take(socket, said);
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

/** Where a peer takes connections. */
export interface Place {
  readonly host: string;
  readonly port: number;
}

/** Opens a connection to a peer on behalf of the client at `address`. Rejects when that peer cannot be reached, or takes none. */
export function openTunnel(keys: PeerKeys, to: Place, address: string): Promise<Socket> {
  return open(keys, to, TUNNEL, address);
}

/** Follows the log of a peer behind entry `after`: see the frames of workloads/order-book-log. Rejects as `openTunnel` does. */
export function openLog(keys: PeerKeys, to: Place, after: number): Promise<Socket> {
  return open(keys, to, LOG, String(after));
}

function open(keys: PeerKeys, to: Place, { protocol, header }: typeof TUNNEL | typeof LOG, said: string) {
  return new Promise<Socket>((resolve, reject) => {
    const headers = { connection: 'upgrade', upgrade: protocol, [header]: said };
    const agent = new PeerAgent(keys, { keepAlive: false });
    const asked = request({ ...to, agent, headers, timeout: CONNECT_MS });
    asked.once('timeout', () => asked.destroy(new Error(`${to.host} does not answer`)));
    asked.once('error', reject);
    asked.once('response', (response) => {
      response.resume();
      reject(new Error(`${to.host} takes no connections of others`));
    });
    asked.once('upgrade', (_response, socket: Socket, head: Buffer) => {
      if (head.length > 0) socket.unshift(head);
      socket.setTimeout(0);
      socket.setKeepAlive(true, PROBE_MS);
      resolve(socket);
    });
    asked.end();
  });
}

/** Connects requests of `node:http` to the peer ports of others. An error comes before anything of the request was sent. */
export class PeerAgent extends Agent {
  private readonly keys: PeerKeys;
  /** A connection that is used once may be half closed, as that of the client behind it. */
  private readonly allowHalfOpen: boolean;

  constructor(keys: PeerKeys, options: AgentOptions = {}) {
    super({ keepAlive: true, ...options });
    this.keys = keys;
    this.allowHalfOpen = options.keepAlive === false;
  }

  /** Has so many connections to a peer ready for requests, as far as it can be reached. */
  async connect(to: Place, connections: number): Promise<void> {
    const ask = (): Promise<void> =>
      new Promise((resolve) => {
        const asked = request({ ...to, ...NOTHING, agent: this, timeout: CONNECT_MS });
        asked.once('timeout', () => asked.destroy());
        asked.once('error', () => resolve());
        asked.once('response', (response) => response.resume().once('close', resolve));
        asked.end();
      });
    await Promise.all(Array.from({ length: connections }, ask));
  }

  override createConnection(
    { host, port }: ClientRequestArgs,
    callback: (error: Error | null, socket: Duplex) => void = () => undefined,
  ): undefined {
    const { key, certificate: cert } = this.keys;
    const to = { host: host ?? '', port: Number(port) };
    const trust = { rejectUnauthorized: false, minVersion: MIN_VERSION } as const;
    const options = { ...to, key, cert, ...trust, allowHalfOpen: this.allowHalfOpen };
    const socket = connectTls(options);
    const timer = setTimeout(() => socket.destroy(new Error(`${to.host} does not answer`)), CONNECT_MS);
    const fail = (error: Error): void => {
      clearTimeout(timer);
      callback(error, socket);
    };
    socket.once('error', fail);
    socket.once('secureConnect', () => {
      if (!isPeerAt(socket, this.keys)) {
        socket.destroy(new Error(`the key of ${to.host} is that of no member`));
        return;
      }
      clearTimeout(timer);
      socket.off('error', fail);
      callback(null, socket);
    });
    return undefined;
  }
}

function isPeerAt(socket: TLSSocket, keys: PeerKeys): boolean {
  const pin = pinOfPeer(socket);
  return pin !== undefined && keys.isPeer(pin);
}
