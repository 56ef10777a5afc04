import type { NatsConnection } from '@nats-io/transport-node';
import type { ClientCertificate } from '@sluice/kit';
import type { BrokerKind } from './broker-url.ts';
import type { PublishedTrade } from './trade-message.ts';

/**
 * A broker stream that holds the trades or the account events of one order book. The broker is the source of truth: each session reads the
 * position to resume from, and each append requires that nothing else was written in between.
 */
export interface Broker<Session = BrokerSession> {
  readonly kind: BrokerKind;
  /** A description for use in messages. It contains no secrets. */
  readonly description: string;
  /**
   * Connects, creates the stream if it does not exist, and reads its last message. Rejects if any step fails. `signal`
   * aborts the attempt.
   */
  connect(signal: AbortSignal): Promise<Session>;
}

export interface Connection {
  /** Resolves when the connection is lost. */
  readonly lost: Promise<void>;
  close(): Promise<void>;
}

/** Sends a command to Redis. */
export type Send = (...words: string[]) => Promise<unknown>;

/** Opens one kind of stream on a new connection, for each kind of broker. */
export interface OpenSession<Stream> {
  readonly nats: (connection: NatsConnection, options: BrokerOptions) => Promise<Stream>;
  readonly redis: (send: Send, options: BrokerOptions) => Promise<Stream>;
}

export type BrokerSession = TradeStream & Connection;

export interface TradeStream {
  /** The number of the last trade in the stream, or 0 if there is none. */
  readonly lastNumber: number;
  /** The last trade in the stream, if the broker still retains it. */
  readonly lastTrade: PublishedTrade | undefined;
  /** The maximum number of trades in one append. */
  readonly batch: number;
  /** Throws a CodedError if the broker's size limit is too small for a message with only this trade. Absent if there is no limit. */
  checkSize?(trade: PublishedTrade): void;
  /**
   * Appends trades that follow the last trade of the stream or of the previous append, which may still be in flight.
   * Resolves when the broker acknowledges them. Rejects if it does not, or if the stream does not end where expected.
   * The session is then unusable, and a new one must read the stream's position again.
   */
  append(trades: readonly PublishedTrade[]): Promise<void>;
  /** Like `append`, but moves the end of a stream that is not empty to trade `number` without adding trades. */
  skipThrough(number: number): Promise<void>;
}

export interface BrokerOptions {
  readonly url: URL;
  /** The host of `url`, and the hosts of other servers in the same cluster. */
  readonly hosts: readonly string[];
  /** The subject (JetStream) or stream key (Redis). */
  readonly subject: string;
  /** The content of a credentials file: NATS credentials, or `user:password`. */
  readonly credentials?: string | undefined;
  /** PEM-encoded CA certificates to trust instead of the system's. */
  readonly ca?: string | undefined;
  /** The client certificate to present to a broker that requires mutual TLS. */
  readonly clientCertificate?: ClientCertificate | undefined;
  /** The number of stream replicas in a NATS cluster. */
  readonly replicas: number;
  /** The stream's retention limit. JetStream uses `maxBytes`, and Redis uses `maxTrades`. */
  readonly maxBytes: number;
  readonly maxTrades: number;
}

/** The address of a broker and the means to authenticate. */
export type BrokerAccess = Pick<BrokerOptions, 'url' | 'hosts' | 'credentials' | 'ca' | 'clientCertificate'>;

/** The maximum number of trades in one append, unless the broker has a lower limit. */
export const LARGEST_BATCH = 1_000;
/** The timeout for requests to a broker. */
export const BROKER_TIMEOUT_MS = 5_000;

/** Returns the user and password from the credentials file or else from the URL, or undefined if neither has them. */
export function loginOf({ url, credentials }: BrokerAccess): { user: string; password: string } | undefined {
  if (credentials === undefined) {
    if (url.password === '') return undefined;
    return { user: decodeURIComponent(url.username), password: decodeURIComponent(url.password) };
  }
  const text = credentials.trim();
  const colon = text.indexOf(':');
  return { user: text.slice(0, Math.max(0, colon)), password: text.slice(colon + 1) };
}
