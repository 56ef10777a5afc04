import { type ClientCertificate, CodedError } from '@sluice/kit';
import { pause, systemClock } from '@sluice/runtime/clock';
import { errors } from '../errors.ts';
import { type BrokerKind, usesTls } from './broker-url.ts';
import type { SizeLimit } from './size-limit.ts';
import type { PublishedTrade } from './trade-message.ts';

/**
 * A broker stream that holds the trades or the account events of one order book. The broker is the source of truth: each session reads the
 * position to resume from, and each append requires that nothing else was written in between.
 */
export interface Broker {
  readonly kind: BrokerKind;
  /** A description for use in messages. It contains no secrets. */
  readonly description: string;
  /**
   * Connects, creates the stream if it does not exist, and reads its last message. Rejects if any step fails. `signal`
   * aborts the attempt.
   */
  connect(signal: AbortSignal): Promise<BrokerSession>;
}

export type StreamName = 'trades' | 'account events';

/** Consecutive trades, which each broker stores in its own layout, or JSON that ends in or after trade or command `through`. */
export type Message = readonly PublishedTrade[] | { readonly text: string; readonly through: number };

/** The last message of a stream, or else the trade or command at which the broker knows that it ended, or else 0. */
export type StreamEnd = string | number;

export interface BrokerSession {
  readonly end: StreamEnd;
  /** Whether a transaction after `end` is still completing, which the broker may have acknowledged already. */
  readonly isCommitting?: boolean;
  /** Names the settings with which the broker can lose acknowledged messages. JetStream's are not checked. */
  readonly risk?: string | undefined;
  /** Resolves when the connection is lost, or the stream no longer matches the session. */
  readonly lost: Promise<void>;
  /** Returns the limit on the size of the next message. */
  limit(): SizeLimit;
  /** Prepares the stream for appends. It affects other clients, so call it only if `end` belongs to this order book. */
  claim?(): Promise<void>;
  /**
   * Appends a message after `end` or after the previous append, which may still be in flight. Resolves when the broker
   * acknowledges it. Rejects if it does not, or if the stream does not end where expected. The session is then unusable.
   */
  append(message: Message): Promise<void>;
  close(): Promise<void>;
}

export interface BrokerOptions {
  readonly content: StreamName;
  readonly url: URL;
  /** The host of `url`, and the hosts of other servers in the same cluster. */
  readonly hosts: readonly string[];
  /** The subject (JetStream), stream key (Redis) or topic (Kafka). */
  readonly subject: string;
  /** The content of a credentials file: NATS credentials, or `user:password`. */
  readonly credentials?: string | undefined;
  /** PEM-encoded CA certificates to trust instead of the system's. */
  readonly ca?: string | undefined;
  /** The client certificate to present to a broker that requires mutual TLS. */
  readonly clientCertificate?: ClientCertificate | undefined;
  /** The number of stream replicas in a NATS or Kafka cluster. */
  readonly replicas: number;
  /** The stream's retention limit. `maxTrades` replaces `maxBytes` for trades in Redis. */
  readonly maxBytes: number;
  readonly maxTrades: number;
}

/** The address of a broker and the means to authenticate. */
export type BrokerAccess = Pick<BrokerOptions, 'url' | 'hosts' | 'credentials' | 'ca' | 'clientCertificate'>;

export const isEncrypted = ({ url, ca }: BrokerAccess): boolean => usesTls(url) || ca !== undefined;

/** The timeout for requests to a broker. */
export const BROKER_TIMEOUT_MS = 5_000;

/** Resolves when `closed` does, or a periodic check fails. An idle order book would otherwise miss a deleted stream. */
export async function untilChanged(closed: Promise<unknown>, isUnchanged: () => Promise<boolean>): Promise<void> {
  const stop = new AbortController();
  void closed.then(() => stop.abort());
  const check = (): Promise<boolean> => pause(systemClock, BROKER_TIMEOUT_MS, stop.signal).then(isUnchanged);
  while (await check().catch(() => false));
}

export function textOf(message: Message): string {
  return 'text' in message ? message.text : JSON.stringify({ trades: message });
}

/**
 * Returns a function that runs each append only after the previous one has succeeded. If another publisher's message
 * took the place of one, the next would find the stream at the expected position without continuing that message.
 */
export function createAppendQueue(): (append: () => Promise<unknown>) => Promise<void> {
  let previous: Promise<unknown> = Promise.resolve();
  return async (append) => {
    previous = previous.then(append);
    await previous;
  };
}

export function foreignStream(description: string, content: StreamName): CodedError {
  const message = `The last message of the ${description} contains no ${content}, so another client is writing to it. Use a dedicated stream for the ${content} of this order book.`;
  return new CodedError(errors.publishForeign, message);
}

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
