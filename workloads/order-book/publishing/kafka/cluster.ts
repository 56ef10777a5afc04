import type { Broker as Address, Connection } from '@platformatic/kafka';
import { type Clock, pause } from '@sluice/runtime/clock';
import { BROKER_TIMEOUT_MS, type BrokerAccess, loginOf } from '../broker.ts';
import { hasErrorCode } from './client-errors.ts';
import type { library } from './kafka-library.ts';

type Mechanism = 'SCRAM-SHA-512' | 'SCRAM-SHA-256';

/** The mechanism that last succeeded. It is tried first, so that reconnects log no failed logins on the broker. */
let preferred: Mechanism = 'SCRAM-SHA-512';

const MAX_PAUSE_MS = 200;
/** Leaves time to report the cause before the publisher's own timeout. */
const RETRY_MS = BROKER_TIMEOUT_MS - 1_000;

/** The connections of one session to the brokers of a Kafka cluster. It never reconnects. */
export class KafkaCluster {
  readonly api: typeof library;
  private readonly access: BrokerAccess;
  private readonly clock: Clock;
  private readonly opened: Connection[] = [];
  private readonly byAddress = new Map<string, Promise<Connection>>();
  private readonly closing = new AbortController();
  /** Aborted by `close`, and when a connection that `connect` returned is lost. */
  readonly signal = this.closing.signal;

  private constructor(api: typeof library, access: BrokerAccess, clock: Clock) {
    this.api = api;
    this.access = access;
    this.clock = clock;
  }

  static async create(access: BrokerAccess, clock: Clock): Promise<KafkaCluster> {
    const { library } = await import('./kafka-library.ts');
    return new KafkaCluster(library, access, clock);
  }

  /** Returns a connection to the bootstrap server that responds first. */
  bootstrap(): Promise<Connection> {
    return Promise.any(this.access.hosts.map((host) => this.connectOnce(this.api.parseBroker(host))));
  }

  async connect(address: Address): Promise<Connection> {
    const connection = await this.connectOnce(address);
    connection.once('close', () => this.close());
    return connection;
  }

  /** Repeats a request for a few seconds while it fails with one of these errors of the protocol. */
  retry<T>(codes: readonly string[], request: () => Promise<T>): Promise<T> {
    return this.retryIf((error) => hasErrorCode(error, ...codes), request);
  }

  async retryIf<T>(isTransient: (error: unknown) => boolean, request: () => Promise<T>): Promise<T> {
    const deadlineMs = this.clock.monotonic() + RETRY_MS;
    for (let pauseMs = 1; ; pauseMs = Math.min(2 * pauseMs, MAX_PAUSE_MS)) {
      try {
        return await request();
      } catch (error) {
        if (!isTransient(error) || this.signal.aborted || this.clock.monotonic() > deadlineMs) throw error;
      }
      await pause(this.clock, pauseMs);
    }
  }

  close(): void {
    this.closing.abort();
    for (const connection of this.opened.splice(0)) {
      void connection.close();
      // `close` alone would wait for a hanging broker to receive what was written.
      connection.socket?.destroy();
    }
  }

  /** Like `connect`, for a connection whose loss does not end the session. */
  connectOnce(address: Address): Promise<Connection> {
    const key = `${address.host}:${address.port}`;
    const connection = this.byAddress.get(key) ?? this.authenticate(address);
    this.byAddress.set(key, connection);
    return connection;
  }

  private async authenticate(address: Address): Promise<Connection> {
    const other = preferred === 'SCRAM-SHA-512' ? 'SCRAM-SHA-256' : 'SCRAM-SHA-512';
    try {
      return await this.open(address, preferred);
    } catch (error) {
      if (!hasErrorCode(error, 'UNSUPPORTED_SASL_MECHANISM', 'SASL_AUTHENTICATION_FAILED')) throw error;
      const connection = await this.open(address, other).catch((next) =>
        Promise.reject(new AggregateError([error, next])),
      );
      preferred = other;
      return connection;
    }
  }

  private async open({ host, port }: Address, mechanism: Mechanism): Promise<Connection> {
    this.signal.throwIfAborted();
    const { url, ca, clientCertificate } = this.access;
    const login = loginOf(this.access);
    const connection = new this.api.Connection('sluice', {
      connectTimeout: RETRY_MS,
      requestTimeout: BROKER_TIMEOUT_MS,
      ...((url.protocol === 'kafkas:' || ca !== undefined) && { tls: { ca, ...clientCertificate } }),
      ...(login !== undefined && { sasl: { mechanism, username: login.user, password: login.password } }),
    });
    // The pending requests fail too, and report the error.
    connection.on('error', () => undefined);
    this.opened.push(connection);
    await connection.connect(host, port);
    return connection;
  }
}
