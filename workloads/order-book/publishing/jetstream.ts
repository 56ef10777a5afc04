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
  type Connection,
  loginOf,
  type OpenSession,
  type TradeStream,
} from './broker.ts';
import { batchSize, checkMessageSize, checkSizeLimit, sizeLimitOf } from './jetstream-size-limit.ts';
import { parseTrade } from './trade-message.ts';

export function createJetStream<Stream>(
  options: BrokerOptions,
  open: OpenSession<Stream>['nats'],
): Broker<Stream & Connection> {
  const { url, hosts, subject } = options;
  return {
    kind: 'nats',
    description: `subject ${subject} of ${url.protocol}//${hosts.join(',')}`,
    connect: async (signal) => {
      const connection = await connect(connectionOptions(options));
      const giveUp = (): void => void connection.close();
      signal.addEventListener('abort', giveUp);
      try {
        const lost = connection.closed().then(() => undefined);
        return { ...(await open(connection, options)), lost, close: () => connection.close() };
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

/** Finds or creates the stream, and reads its last message. `content` names what the stream holds. */
export async function openStream(
  connection: NatsConnection,
  options: BrokerOptions,
  content: string,
): Promise<StreamInfo & { readonly lastMessage: string | undefined }> {
  const manager = await jetstreamManager(connection, { timeout: BROKER_TIMEOUT_MS });
  const info = await streamOf(manager, options, content);
  const message = await manager.streams.getMessage(info.config.name, { last_by_subj: options.subject });
  return { ...info, lastMessage: message?.string() };
}

/**
 * A message is a batch, `{"trades": […]}`, on the only subject of a dedicated stream. Each message states the sequence that
 * the stream must be at, so the server rejects one that is late, repeated or from a second publisher. Nats-Msg-Id is not used: the server
 * acknowledges a remembered ID as a duplicate even after the message was purged, which would lose a trade.
 */
export async function openJetStreamTrades(connection: NatsConnection, options: BrokerOptions): Promise<TradeStream> {
  const { subject } = options;
  const { config, state, lastMessage } = await openStream(connection, options, 'trades');
  const end = endOf(lastMessage, config.name);
  const client = jetstream(connection, { timeout: BROKER_TIMEOUT_MS });
  // If a limit is lowered later, the broker rejects an append. That ends the session, and the next one reads the new limit.
  const limit = sizeLimitOf(config, connection.info?.max_payload);
  checkSizeLimit(limit, state.last_seq);
  let lastSequence = state.last_seq;
  let before: Promise<unknown> = Promise.resolve();
  const publish = async (message: string): Promise<void> => {
    const expect = { streamName: config.name, lastSequence };
    lastSequence++;
    // Wait for the previous append. If another publisher's message took its place in the stream, this append would
    // pass the sequence check, but its trades might not directly follow those of that message.
    const sent = before.then(() => {
      checkMessageSize(limit, expect.lastSequence, message);
      return client.publish(subject, message, { expect, timeout: BROKER_TIMEOUT_MS });
    });
    before = sent;
    await sent;
  };
  return {
    ...end,
    batch: batchSize(limit),
    checkSize: (trade) => checkMessageSize(limit, lastSequence, JSON.stringify({ trades: [trade] })),
    append: (trades) => publish(JSON.stringify({ trades })),
    skipThrough: (number) => publish(JSON.stringify({ trades: [], skippedThrough: String(number) })),
  };
}

async function streamOf(manager: JetStreamManager, options: BrokerOptions, content: string): Promise<StreamInfo> {
  const { subject, replicas, maxBytes } = options;
  let name: string;
  try {
    name = await manager.streams.find(subject);
  } catch (error) {
    if (!(error instanceof JetStreamApiError) || error.code !== JetStreamApiCodes.StreamNotFound) throw error;
    return manager.streams.add({
      name: subject.replaceAll('.', '_'),
      description: `The ${content} of an order book, written by the book alone.`,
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
  const message = `Cannot publish ${content} to stream ${name}: ${unfit}. Use a dedicated stream with file storage, the limits retention policy and no max_age, or choose an unused subject so that the order book creates one.`;
  throw new CodedError(errors.publishStream, message);
}

function endOf(text: string | undefined, stream: string): Pick<TradeStream, 'lastNumber' | 'lastTrade'> {
  if (text === undefined) return { lastNumber: 0, lastTrade: undefined };
  try {
    const { trades, skippedThrough } = JSON.parse(text) as { trades?: unknown; skippedThrough?: unknown };
    const lastTrade = Array.isArray(trades) ? parseTrade(trades.at(-1)) : undefined;
    const lastNumber = Number(lastTrade?.number ?? skippedThrough);
    if (Number.isInteger(lastNumber) && lastNumber > 0) return { lastNumber, lastTrade };
  } catch {
    // The message is not a JSON object, which is reported below.
  }
  const message = `The last message of stream ${stream} contains no trades, so another client is writing to the stream. Use a dedicated stream for this order book.`;
  throw new CodedError(errors.publishForeign, message);
}
