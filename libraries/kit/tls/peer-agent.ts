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

/** The connections to one peer that are being opened, and the requests that wait behind them, oldest first. */
interface Backlog {
  handshakes: number;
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
    const openConnection = (): Promise<boolean> =>
      new Promise((resolve) => {
        const outgoing = request({ ...to, ...NOOP_REQUEST, agent: this, timeout: CONNECT_MS });
        outgoing.once('timeout', () => outgoing.destroy());
        outgoing.once('error', () => resolve(false));
        outgoing.once('response', (response) => response.resume().once('close', () => resolve(true)));
        outgoing.end();
      });
    const hasResponded = await openConnection();
    if (hasResponded && connections > 1) await Promise.all(Array.from({ length: connections }, openConnection));
  }

  /** Queues a request until a connection is free or another may be opened. `maxSockets` counts only open connections. */
  addRequest(outgoing: ClientRequest, peer: ClientRequestArgs): void {
    this.backlogOf(peer).requests.set(outgoing, peer);
    this.dispatch(peer);
  }

  private dispatch(peer: ClientRequestArgs): void {
    const backlog = this.backlogOf(peer);
    for (const [outgoing, options] of backlog.requests) {
      if (backlog.handshakes >= MAX_HANDSHAKES && this.freeSockets[this.getName(peer)] === undefined) return;
      backlog.requests.delete(outgoing);
      // A canceled request needs no connection, but emits its error only after this call.
      if (outgoing.destroyed) outgoing.onSocket(undefined as never);
      else addRequest.call(this, outgoing, options);
    }
  }

  private backlogOf(peer: ClientRequestArgs): Backlog {
    const name = this.getName(peer);
    const backlog = this.backlogs.get(name) ?? { handshakes: 0, requests: new Map() };
    this.backlogs.set(name, backlog);
    return backlog;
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
    });
    return undefined;
  }
}

function isPeerAt(socket: TLSSocket, keys: PeerKeys): boolean {
  const pin = pinOfPeer(socket);
  return pin !== undefined && keys.isPeer(pin);
}
