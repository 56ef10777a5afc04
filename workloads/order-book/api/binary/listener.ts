import { createServer, type Server, type Socket } from 'node:net';
import {
  type AccessLog,
  CodedError,
  listen,
  type ServerCertificate,
  serviceErrors,
  type TokenVerifier,
} from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import {
  type CloseReason,
  type ConnectionActivity,
  ConnectionLimiter,
  countRejected,
  type LimitedConnection,
} from '@sluice/runtime/serve';
import type { Registry } from 'prom-client';
import { accountOfName, accountOfSubject, revalidateToken } from '../../admission/account.ts';
import { errors } from '../../errors.ts';
import type { BookMetrics } from '../../metrics.ts';
import { codeNumber, errorOf } from './codes.ts';
import { Connection, type ConnectionLimits, type Logon } from './connection.ts';
import { ConnectionAccess } from './connection-access.ts';
import { type Credentials, encodeWelcome } from './hello.ts';
import { FrameIntake, type IntakeOptions } from './intake.ts';
import { ProxiedConnection } from './proxied-connection.ts';
import { encodeEnd } from './response-frame.ts';

export interface BinaryListenerOptions extends Omit<IntakeOptions, 'onBatch'> {
  /** The access log. If absent, requests are not logged. */
  readonly accessLog?: AccessLog | undefined;
  readonly host: string;
  readonly port: number;
  /** Verifies clients' tokens. If undefined, no token is required. */
  readonly auth: TokenVerifier | undefined;
  readonly registry: Registry;
  /** The server's TLS certificate. If absent, clients connect without TLS. */
  readonly certificate?: ServerCertificate | undefined;
  /** Maximum number of commands waiting for the disk, across all protocols. */
  readonly maxPending: number;
  readonly limits?: Partial<BinaryLimits>;
  /** Access to the leader of an order book with several members. If absent, this member is always the leader. */
  readonly leader?: LeaderAccess | undefined;
}

interface LeaderAccess {
  readonly isHere: () => boolean;
  /** Opens a connection to the leader on behalf of the client at `address`. */
  readonly connect: (address: string) => Promise<Socket>;
}

export interface BinaryLimits extends ConnectionLimits {
  /** Maximum number of authenticated connections. */
  readonly connections: number;
  readonly connectionsPerAddress: number;
  readonly connectionsPerAccount: number;
  /** Maximum number of unauthenticated connections. They do not count toward `connections`. */
  readonly unauthenticated: number;
  readonly unauthenticatedPerAddress: number;
}

const LIMITS: BinaryLimits = {
  connections: 256,
  connectionsPerAddress: 192,
  connectionsPerAccount: 32,
  unauthenticated: 256,
  unauthenticatedPerAddress: 192,
  window: 4_096,
  frameMs: 5_000,
  readerMs: 10_000,
};
const CHECK_INTERVAL_MS = 1_000;
/** Maximum number of excess connections that are held open at once to receive a rejection. */
const REJECTED_AT_ONCE = 64;
/**
 * Tokens can expire while a connection is open, so each connection's token is revalidated once per this many periodic
 * connection checks.
 */
const CHECKS_PER_TOKEN_REVALIDATION = 10;

interface Session extends LimitedConnection {
  readonly connection: Connection | ProxiedConnection;
  readonly socket: Socket;
  readonly closed: Promise<void>;
  readonly access: ConnectionAccess | undefined;
  standing: ConnectionActivity;
  account: string;
  token: string | undefined;
}

export class BinaryListener {
  port = 0;
  private readonly options: BinaryListenerOptions;
  private readonly clock: Clock;
  private readonly metrics: BookMetrics;
  private readonly limits: BinaryLimits;
  private readonly server: Server;
  /** All sessions, authenticated or not. */
  private readonly sessions = new Set<Session>();
  private readonly unauthenticated: ConnectionLimiter<Session>;
  private readonly clients: ConnectionLimiter<Session>;
  private readonly ended: (reason: CloseReason) => void;
  private cancelCheck: () => void = () => undefined;
  private checks = 0;
  private stopping = false;
  private readonly wake = (): void => {
    for (const { connection } of this.sessions) if (connection instanceof Connection) connection.wake();
  };

  private constructor(options: BinaryListenerOptions) {
    this.options = options;
    this.clock = options.admission.options.clock;
    this.metrics = options.admission.options.metrics;
    this.limits = { ...LIMITS, ...options.limits };
    const { unauthenticated, unauthenticatedPerAddress } = this.limits;
    this.unauthenticated = new ConnectionLimiter({
      connections: unauthenticated,
      connectionsPerAddress: unauthenticatedPerAddress,
    });
    this.clients = new ConnectionLimiter(this.limits);
    this.ended = countRejected(options.registry, 'binary');
    this.server = createServer({ allowHalfOpen: true }, (socket) => this.accept(socket));
    // Allow some extra connections so that they can receive a rejection. Any beyond that are closed silently.
    this.server.maxConnections = this.limits.connections + unauthenticated + REJECTED_AT_ONCE;
  }

  /** Opens the binary port. Rejects with errors such as EADDRINUSE. */
  static async start(options: BinaryListenerOptions): Promise<BinaryListener> {
    const listener = new BinaryListener(options);
    listener.port = await listen(listener.server, options.port, options.host);
    options.admission.options.sequencer.onApplied.add(listener.wake);
    listener.scheduleCheck();
    return listener;
  }

  /** Call it while the sequencer is still running, so that in-flight commands get their results. */
  async stop(): Promise<void> {
    this.stopping = true;
    this.server.close();
    const sessions = [...this.sessions];
    const message =
      'The order book is shutting down. Commands without a result were not executed. Reconnect and resend them.';
    for (const { connection } of sessions) connection.end('stopping', message);
    // The periodic checks keep running until all sessions have closed, to disconnect clients that do not read their end
    // frame.
    await Promise.all(sessions.map(({ closed }) => closed));
    this.cancelCheck();
    this.options.admission.options.sequencer.onApplied.delete(this.wake);
  }

  /** Accepts a client connection forwarded by another member. */
  readonly takeTunnel = (socket: Socket, address: string): void => {
    if (this.stopping) socket.destroy();
    else if (this.admitUnauthenticated(socket, address)) this.open(socket, address, true);
  };

  /**
   * Called when this member loses leadership. Closes its clients' connections with an error, so that they reconnect to
   * the new leader.
   */
  follow(): void {
    const message =
      'This member is no longer the order book leader. Reconnect and resend the commands that have no result.';
    for (const { connection } of this.sessions) {
      if (connection instanceof Connection) connection.end('notLeader', message);
    }
  }

  private accept(accepted: Socket): void {
    const address = accepted.remoteAddress ?? '';
    if (!this.admitUnauthenticated(accepted, address)) return;
    // The TLS handshake counts toward the hello timeout, and the connection counts as unauthenticated meanwhile.
    this.open(this.options.certificate?.accept(accepted) ?? accepted, address, false);
  }

  /**
   * Returns whether there is a slot for another unauthenticated connection, evicting one if needed. If not, rejects the
   * socket.
   */
  private admitUnauthenticated(socket: Socket, address: string): boolean {
    const placement = this.unauthenticated.place(address, this.clock.monotonic());
    if (placement.kind === 'reject') {
      this.reject(socket, placement.full === 'all' ? 'connections' : 'connections_of_address');
      return false;
    }
    if (placement.evicted !== undefined) this.evict(placement.evicted);
    return true;
  }

  /** Starts a session. If `isTunnel` is set, the connection comes from another member and is never forwarded again. */
  private open(socket: Socket, address: string, isTunnel: boolean): void {
    const { log, accessLog, maxPending, leader, admission } = this.options;
    const { sequencer, exchange } = admission.options;
    const { metrics, clock, limits } = this;
    const { promise: closed, resolve: onClosed } = Promise.withResolvers<void>();
    const onEnded = (code: number): void => {
      this.forget(session);
      metrics.binaryConnections.set(this.sessions.size);
      metrics.binaryEnded.inc({ code: nameOf(code) });
      log.info({ account: session.account, code: nameOf(code) }, 'binary connection ended');
      session.access?.ended(errorOf(code)?.code);
      onClosed();
    };
    const shared = { socket, clock, limits, onEnded };
    const connection: Session['connection'] =
      isTunnel || leader === undefined || leader.isHere()
        ? new Connection({
            ...shared,
            isTunnel,
            // Reserve a quarter of `maxPending` for the protocols that reject commands at that limit. The binary
            // protocol waits for capacity instead.
            room: () => Math.floor(maxPending * 0.75) - sequencer.pending,
            admit: (credentials) => protectFromEviction(session, this.admit(session, credentials)),
          })
        : new ProxiedConnection({
            ...shared,
            connect: () => protectFromEviction(session, leader.connect(address)),
            onAdmitted: () => this.admitAuthenticated(session),
            onRejected: () => {
              session.standing = 'silent';
            },
          });
    const session: Session = {
      connection,
      socket,
      address,
      access: accessLog && new ConnectionAccess(accessLog, exchange, address),
      standing: 'silent',
      since: clock.monotonic(),
      closed,
      account: '',
      token: undefined,
    };
    this.sessions.add(session);
    this.unauthenticated.add(session);
    metrics.binaryConnections.set(this.sessions.size);
  }

  private forget(session: Session): void {
    this.sessions.delete(session);
    this.unauthenticated.delete(session);
    this.clients.delete(session);
  }

  /** Closes a session without an end frame, which is not worth sending to a client that opens many idle sockets. */
  private evict(session: Session): void {
    this.ended('evicted');
    this.forget(session);
    session.socket.destroy();
  }

  private reject(socket: Socket, reason: CloseReason): void {
    const message = 'Too many connections are waiting to authenticate. Try again later.';
    this.ended(reason);
    const code = codeNumber('tooManyConnections');
    this.metrics.binaryEnded.inc({ code: nameOf(code) });
    socket.on('error', () => undefined);
    // An end frame cannot be sent before the TLS handshake.
    if (this.options.certificate !== undefined) {
      socket.destroy();
      return;
    }
    // Discard incoming data. Unread bytes would turn the close into a TCP reset, and the client could lose the end
    // frame.
    socket.resume();
    socket.end(encodeEnd({ code, message }));
    this.clock.setTimer(CHECK_INTERVAL_MS, () => socket.destroy());
  }

  private async admit(session: Session, credentials: Credentials): Promise<Logon> {
    const { admission } = this.options;
    const { exchange, sequencer, rateLimit } = admission.options;
    const { limits } = this;
    const account = await this.accountOf(credentials);
    if (credentials.kind === 'token') session.access?.authenticated(account);
    let others = 0;
    for (const other of this.sessions) if (other.account === account) others++;
    if (others >= limits.connectionsPerAccount) {
      const message = `The account has reached its limit of ${others} open binary connections. Close one first.`;
      throw new CodedError(serviceErrors.tooManyConnections, message);
    }
    this.admitAuthenticated(session);
    session.account = account;
    session.token = credentials.kind === 'token' ? credentials.text : undefined;
    const number = await sequencer.accountNumber(account);
    const symbols = [...exchange.markets.values()].map((market) => ({
      ...market.config,
      number: market.number,
      trading: admission.acceptsOrders(market.number),
    }));
    const welcome = encodeWelcome({
      window: limits.window,
      commandsPerSecond: rateLimit.perSecondOf(account),
      symbols,
    });
    const intake = new FrameIntake({ ...this.options, onBatch: session.access?.onBatch }, account, number);
    return { welcome, intake };
  }

  /** Moves a session to an authenticated connection slot. Throws SLUICE_TOO_MANY_CONNECTIONS if none is free. */
  private admitAuthenticated(session: Session): void {
    const placement = this.clients.place(session.address, this.clock.monotonic());
    if (placement.kind === 'admit') {
      // The connection may have closed in the meantime. It must not take a slot then, because the slot would never be
      // released.
      if (this.sessions.has(session)) {
        this.unauthenticated.delete(session);
        this.clients.add(session);
      }
      return;
    }
    const isAll = placement.full === 'all';
    this.ended(isAll ? 'connections' : 'connections_of_address');
    const { connections, connectionsPerAddress } = this.limits;
    const message = isAll
      ? `The order book has reached its limit of ${connections} open binary connections. Try again later.`
      : `This IP address has reached its limit of ${connectionsPerAddress} open binary connections. Close one first.`;
    throw new CodedError(serviceErrors.tooManyConnections, message);
  }

  /**
   * Determines the account as the REST API does: the token's subject, or the specified name if authentication is
   * disabled.
   */
  private async accountOf({ kind, text }: Credentials): Promise<string> {
    const { auth } = this.options;
    const caller = await auth?.verify(kind === 'token' ? `Bearer ${text}` : undefined);
    if (caller !== undefined) return accountOfSubject(caller.subject);
    if (kind === 'account') return accountOfName(text);
    throw new CodedError(
      errors.invalidAccount,
      'Token authentication is disabled on this order book. Send an account name in the hello message instead of a token.',
    );
  }

  /** Runs the periodic checks for all connections, so that none needs its own timer. */
  private scheduleCheck(): void {
    // After the event loop has been blocked, the check runs before the sockets are read. It uses the time at which it
    // was due, so that a client whose data arrived during the stall does not time out.
    const dueAt = this.clock.monotonic() + CHECK_INTERVAL_MS;
    this.cancelCheck = this.clock.setTimer(CHECK_INTERVAL_MS, () => {
      const now = Math.min(dueAt, this.clock.monotonic());
      for (const { connection } of this.sessions) connection.checkTime(now);
      // Resume paused connections periodically: a group commit that is rejected because of a full disk frees capacity
      // without resuming them.
      this.wake();
      if (++this.checks % CHECKS_PER_TOKEN_REVALIDATION === 0) this.checkTokens();
      this.scheduleCheck();
    });
  }

  private checkTokens(): void {
    const { auth } = this.options;
    if (auth === undefined || this.stopping) return;
    for (const { connection, token } of this.sessions) {
      if (token === undefined) continue;
      void revalidateToken(auth, `Bearer ${token}`).then((error) => {
        if (error !== undefined) connection.end('unauthenticated', error.message);
      });
    }
  }
}

/**
 * Protects a session from eviction while `work` is pending. A rejected session can be evicted again, because its client
 * may never read the error.
 */
async function protectFromEviction<T>(session: Session, work: Promise<T>): Promise<T> {
  session.standing = 'busy';
  try {
    return await work;
  } catch (error) {
    session.standing = 'silent';
    throw error;
  }
}

/** Converts the error number of an ended connection to a metric label. */
function nameOf(code: number): string {
  return errorOf(code)?.code ?? 'none';
}
