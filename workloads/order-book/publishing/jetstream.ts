import {
  JetStreamApiCodes,
  JetStreamApiError,
  type JetStreamManager,
  jetstream,
  jetstreamManager,
  RetentionPolicy,
  StorageType,
  type StreamInfo,
} from '@nats-io/jetstream';
import { connect, credsAuthenticator, type NatsConnection } from '@nats-io/transport-node';
import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';
import {
  BROKER_TIMEOUT_MS,
  type Broker,
  type BrokerAccess,
  type BrokerOptions,
  type BrokerSession,
  loginOf,
} from './broker.ts';
import { batchSize, checkMessageSize, checkSizeLimit, sizeLimitOf } from './jetstream-size-limit.ts';
import { type PublishedTrade, parseTrade } from './trade-message.ts';

/**
 * NATS JetStream. A message is a batch, `{"trades": […]}`, on the only subject of a dedicated stream. Each message states the sequence that
 * the stream must be at, so the server rejects one that is late, repeated or from a second publisher. Nats-Msg-Id is not used: the server
 * acknowledges a remembered ID as a duplicate even after the message was purged, which would lose a trade.
 */
export function createJetStream(options: BrokerOptions): Broker {
  const { url, hosts, subject } = options;
  return {
    kind: 'nats',
    description: `subject ${subject} of ${url.protocol}//${hosts.join(',')}`,
    connect: async (signal) => {
      const connection = await connect(connectionOptions(options));
      const giveUp = (): void => void connection.close();
      signal.addEventListener('abort', giveUp);
      try {
        return await openSession(connection, options);
      } catch (error) {
        await connection.close();
        throw error;
      } finally {
        signal.removeEventListener('abort', giveUp);
      }
    },
  };
}

export function connectionOptions(options: BrokerAccess): Parameters<typeof connect>[0] {
  const { url, hosts, credentials, ca, clientCertificate } = options;
  const login = loginOf(options);
  return {
    servers: [...hosts],
    name: 'sluice-orderbook',
    // Each session starts by reading the state of the stream, so the client must not reconnect by itself.
    reconnect: false,
    timeout: BROKER_TIMEOUT_MS,
    pingInterval: BROKER_TIMEOUT_MS,
    maxPingOut: 1,
    ...((url.protocol === 'tls:' || ca !== undefined) && {
      tls: { ...(ca !== undefined && { ca }), ...clientCertificate },
    }),
    ...(credentials?.includes('NATS USER JWT')
      ? { authenticator: credsAuthenticator(new TextEncoder().encode(credentials)) }
      : login !== undefined && { user: login.user, pass: login.password }),
  };
}

async function openSession(connection: NatsConnection, options: BrokerOptions): Promise<BrokerSession> {
  const { subject } = options;
  const manager = await jetstreamManager(connection, { timeout: BROKER_TIMEOUT_MS });
  const { config, state } = await streamOf(manager, options);
  const message = await manager.streams.getMessage(config.name, { last_by_subj: subject });
  const last = message === null ? undefined : lastTradeOf(message.data, config.name);
  const client = jetstream(connection, { timeout: BROKER_TIMEOUT_MS });
  // If a limit is lowered later, the broker rejects an append. That ends the session, and the next one reads the new limit.
  const limit = sizeLimitOf(config, connection.info?.max_payload);
  checkSizeLimit(limit, state.last_seq);
  let lastSequence = state.last_seq;
  let before: Promise<unknown> = Promise.resolve();
  return {
    lastNumber: Number(last?.number ?? 0),
    lastTrade: last,
    batch: batchSize(limit),
    checkSize: (trade) => checkMessageSize(limit, lastSequence, JSON.stringify({ trades: [trade] })),
    append: async (trades) => {
      const expect = { streamName: config.name, lastSequence };
      lastSequence++;
      const message = JSON.stringify({ trades });
      // Wait for the previous append. If another publisher's message took its place in the stream, this append would
      // pass the sequence check, but its trades might not directly follow those of that message.
      const sent = before.then(() => {
        checkMessageSize(limit, expect.lastSequence, message);
        return client.publish(subject, message, { expect, timeout: BROKER_TIMEOUT_MS });
      });
      before = sent;
      await sent;
    },
    lost: connection.closed().then(() => undefined),
    close: () => connection.close(),
  };
}

async function streamOf(manager: JetStreamManager, options: BrokerOptions): Promise<StreamInfo> {
  const { subject, replicas, maxBytes } = options;
  let name: string;
  try {
    name = await manager.streams.find(subject);
  } catch (error) {
    if (!(error instanceof JetStreamApiError) || error.code !== JetStreamApiCodes.StreamNotFound) throw error;
    return manager.streams.add({
      name: subject.replaceAll('.', '_'),
      description: 'Trades of an order book, written by the book alone.',
      subjects: [subject],
      storage: StorageType.File,
      retention: RetentionPolicy.Limits,
      // The stream has no maximum message age, because its last message determines where publishing resumes.
      max_bytes: maxBytes,
      num_replicas: replicas,
    });
  }
  const info = await manager.streams.info(name);
  const { subjects, storage, retention, max_age } = info.config;
  const unfit =
    subjects?.length === 1 && subjects[0] === subject
      ? [
          storage !== StorageType.File && 'it does not use file storage',
          retention !== RetentionPolicy.Limits && `its retention policy is ${retention}`,
          max_age > 0 && 'it has a maximum message age',
        ].find((reason) => reason !== false)
      : `it has subjects besides ${subject}`;
  if (unfit === undefined) return info;
  const message = `Cannot publish trades to stream ${name}: ${unfit}. Use a dedicated stream with file storage, the limits retention policy and no max_age, or choose an unused subject so that the order book creates one.`;
  throw new CodedError(errors.publishStream, message);
}

function lastTradeOf(data: Uint8Array, stream: string): PublishedTrade {
  let trade: PublishedTrade | undefined;
  try {
    const message: unknown = JSON.parse(new TextDecoder().decode(data));
    if (typeof message === 'object' && message !== null && 'trades' in message && Array.isArray(message.trades)) {
      trade = parseTrade(message.trades.at(-1));
    }
  } catch {
    // The message is not valid JSON, which is reported below.
  }
  if (trade !== undefined) return trade;
  const message = `The last message of stream ${stream} contains no trades, so another client is writing to the stream. Use a dedicated stream for this order book.`;
  throw new CodedError(errors.publishForeign, message);
}
