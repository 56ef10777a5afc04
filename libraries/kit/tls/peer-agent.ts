import { Agent, type AgentOptions, type ClientRequest, type ClientRequestArgs, request } from 'node:http';
import type { Duplex } from 'node:stream';
import { connect as connectTls, createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import { systemClock } from '@sluice/runtime/clock';
import { type ProcessKey, pinOfPeer } from './process-key.ts';
import { sharedLookup } from './shared-lookup.ts';

/** The address of a peer port. */
export interface Place {
  readonly host: string;
  readonly port: number;
}

/** The key of this process, and the peer keys that it trusts. */
export interface PeerKeys extends ProcessKey {
  isPeer(pin: string): boolean;
  /**
   * Whether the process with this key has read-only access, which only lets it stream this process's replicated log.
   */
  isReader?(pin: string): boolean;
}

export const MIN_VERSION = 'TLSv1.3';
export const CONNECT_MS = 2_000;
/**
 * The maximum number of connections to one peer that are being opened. A TLS handshake costs far more than a request.
 * Without a limit, the handshakes of a burst would time out on a busy peer, and their retries would keep it busy.
 */
export const MAX_HANDSHAKES = 4;
/** A no-op request that only checks that the peer responds. See RFC 9110, section 9.3.7. */
export const NOOP_REQUEST = { method: 'OPTIONS', path: '*' } as const;

const lookup = sharedLookup(systemClock);
/** Node.js calls this method to assign a connection to a request, but its type declarations omit it. */
const { addRequest } = Agent.prototype as PeerAgent;

interface PeerArgs extends ClientRequestArgs {
  /** Whether the request only opens a connection for the pool, and therefore skips the backlog. */
  readonly growsPool?: boolean;
}

/** The connections to one peer that are being opened, and the requests that wait behind them, oldest first. */
interface Backlog {
  handshakes: number;
  /** The pending no-op requests that open a connection for the pool. */
  noops: number;
  readonly requests: Map<ClientRequest, ClientRequestArgs>;
}

/**
 * A `node:http` agent that connects to peer ports. Connection errors are reported before any of the request is sent.
 */
export class PeerAgent extends Agent {
  private readonly keys: PeerKeys;
  /**
   * Whether connections may be half-closed. This is true if keep-alive is off, because a single-use connection carries
   * a client connection, which may itself be half-closed.
   */
  private readonly allowHalfOpen: boolean;
  private readonly secureContext: SecureContext;
  /** The keys are the peers' names in the connection pool. */
  private readonly backlogs = new Map<string, Backlog>();

  constructor(keys: PeerKeys, options: AgentOptions = {}) {
    super({ keepAlive: true, ...options });
    this.keys = keys;
    this.allowHalfOpen = options.keepAlive === false;
    this.secureContext = createSecureContext({ key: keys.key, cert: keys.certificate, minVersion: MIN_VERSION });
    this.on('free', (_socket, peer: ClientRequestArgs) => this.dispatch(peer));
  }

  /**
   * Warms the pool with `connections` connections to a peer. Failures are ignored. A peer that does not respond gets
   * only one attempt, because more handshakes would keep an overloaded one from recovering.
   */
  async connect(to: Place, connections: number): Promise<void> {
    const hasResponded = (await this.sendNoop(to)) === undefined;
    if (hasResponded && connections > 1)
      await Promise.all(Array.from({ length: connections }, () => this.sendNoop(to)));
  }

  /** Queues a request until a connection is free, or until one may be opened to a peer that has none. */
  addRequest(outgoing: ClientRequest, peer: PeerArgs): void {
    if (peer.growsPool === true) {
      addRequest.call(this, outgoing, peer);
      return;
    }
    this.backlogOf(peer).requests.set(outgoing, peer);
    this.dispatch(peer);
  }

  private dispatch(peer: ClientRequestArgs): void {
    const backlog = this.backlogOf(peer);
    const name = this.getName(peer);
    for (const [outgoing, options] of backlog.requests) {
      if (!outgoing.destroyed && this.freeSockets[name] === undefined) {
        // The requests of `connect` are meant to open connections, so they do not wait for the busy ones.
        const busy = outgoing.path === NOOP_REQUEST.path ? 0 : (this.sockets[name]?.length ?? 0);
        if (busy > 0) this.growPool(options, this.maxSockets - busy);
        if (busy > 0 || backlog.handshakes >= MAX_HANDSHAKES) return;
      }
      backlog.requests.delete(outgoing);
      // A canceled request needs no connection, but emits its error only after this call.
      if (outgoing.destroyed) outgoing.onSocket(undefined as never);
      else addRequest.call(this, outgoing, options);
    }
  }

  /**
   * Opens up to `room` connections with no-op requests. Node.js ties a request to the connection that it opens, and a
   * lost packet or a slow DNS lookup would then delay it by seconds while the other connections are idle.
   */
  private growPool({ host, port }: ClientRequestArgs, room: number): void {
    const to = { host, port };
    const backlog = this.backlogOf(to);
    while (backlog.handshakes < MAX_HANDSHAKES && backlog.noops < Math.min(backlog.requests.size, room)) {
      backlog.noops++;
      void this.sendNoop({ ...to, growsPool: true }).then((error) => {
        backlog.noops--;
        // Each failed connection fails one request, so that a peer that refuses connections causes no busy loop.
        if (error !== undefined) backlog.requests.keys().next().value?.destroy(error);
        this.dispatch(to);
      });
    }
  }

  /** Resolves to the error, if the request fails. */
  private sendNoop(to: PeerArgs): Promise<Error | undefined> {
    return new Promise((resolve) => {
      const outgoing = request({ ...to, ...NOOP_REQUEST, agent: this, timeout: CONNECT_MS });
      outgoing.once('timeout', () => outgoing.destroy());
      outgoing.once('error', resolve);
      outgoing.once('response', (response) => response.resume().once('close', () => resolve(undefined)));
      outgoing.end();
    });
  }

  private backlogOf(peer: ClientRequestArgs): Backlog {
    const name = this.getName(peer);
    return this.backlogs.getOrInsertComputed(name, () => ({ handshakes: 0, noops: 0, requests: new Map() }));
  }

  override createConnection(
    peer: ClientRequestArgs,
    callback: (error: Error | null, socket: Duplex) => void = () => undefined,
  ): undefined {
    const { secureContext, allowHalfOpen } = this;
    const to = { host: peer.host ?? '', port: Number(peer.port) };
    const options = { ...to, lookup, secureContext, rejectUnauthorized: false, allowHalfOpen };
    const socket = connectTls(options);
    const backlog = this.backlogOf(peer);
    backlog.handshakes++;
    const timer = setTimeout(
      () => socket.destroy(new Error(`connection to peer ${to.host} timed out after ${CONNECT_MS} ms`)),
      CONNECT_MS,
    );
    const finish = (error: Error | null): void => {
      clearTimeout(timer);
      backlog.handshakes--;
      callback(error, socket);
      this.dispatch(peer);
    };
    socket.once('error', finish);
    socket.once('secureConnect', () => {
      if (!isPeerAt(socket, this.keys)) {
        socket.destroy(new Error(`the TLS key of ${to.host} does not belong to any known peer`));
        return;
      }
      socket.off('error', finish);
      finish(null);
      // Node.js has added its listener by now, so the connection has left the pool when this one runs.
      socket.once('close', () => this.dispatch(peer));
    });
    return undefined;
  }
}

function isPeerAt(socket: TLSSocket, keys: PeerKeys): boolean {
  const pin = pinOfPeer(socket);
  return pin !== undefined && keys.isPeer(pin);
}
