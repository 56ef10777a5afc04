import {
  JetStreamApiCodes,
  JetStreamApiError,
  type JetStreamManager,
  jetstream,
  jetstreamManager,
  RetentionPolicy,
  StorageType,
  type StreamConfig,
  type StreamInfo,
} from '@nats-io/jetstream';
import { connect, credsAuthenticator, type NatsConnection } from '@nats-io/transport-node';
import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';
import {
  BROKER_TIMEOUT_MS,
  type BrokerAccess,
  type BrokerOptions,
  type BrokerSession,
  createAppendQueue,
  loginOf,
  textOf,
} from './broker.ts';
import { type SizeLimit, strictestLimit } from './size-limit.ts';

/** The bytes that JetStream counts against `max_bytes` for each stored message, besides subject, headers and body. */
const RECORD_OVERHEAD_BYTES = 34;

export async function connectJetStream(options: BrokerOptions, signal: AbortSignal): Promise<BrokerSession> {
  const connection = await connect(connectionOptions(options));
  signal.addEventListener('abort', () => void connection.close());
  try {
    return await openSession(connection, options);
  } catch (error) {
    await connection.close();
    throw error;
  }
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

/**
 * A message is a batch on the only subject of a dedicated stream. Each message states the sequence that
 * the stream must be at, so the server rejects one that is late, repeated or from a second publisher. Nats-Msg-Id is not used: the server
 * acknowledges a remembered ID as a duplicate even after the message was purged, which would lose a trade.
 */
async function openSession(connection: NatsConnection, options: BrokerOptions): Promise<BrokerSession> {
  const { subject } = options;
  const manager = await jetstreamManager(connection, { timeout: BROKER_TIMEOUT_MS });
  const { config, state } = await streamOf(manager, options);
  const last = await manager.streams.getMessage(config.name, { last_by_subj: subject });
  const client = jetstream(connection, { timeout: BROKER_TIMEOUT_MS });
  const enqueue = createAppendQueue();
  let lastSequence = state.last_seq;
  return {
    end: last?.string() ?? 0,
    lost: connection.closed().then(() => undefined),
    // If a limit is lowered later, the broker rejects an append. That ends the session, and the next one reads the new limit.
    limit: () => sizeLimitOf(config, connection.info?.max_payload ?? 0, lastSequence),
    append: (message) => {
      const text = textOf(message);
      const expect = { streamName: config.name, lastSequence };
      lastSequence++;
      return enqueue(() => client.publish(subject, text, { expect, timeout: BROKER_TIMEOUT_MS }));
    },
    close: () => connection.close(),
  };
}

/** `max_bytes` counts as a limit, because the stream acknowledges a message that exceeds it and then discards that message. */
function sizeLimitOf(config: StreamConfig, maxPayload: number, lastSequence: number): SizeLimit {
  const headers = `NATS/1.0\r\nNats-Expected-Stream: ${config.name}\r\nNats-Expected-Last-Sequence: ${lastSequence}\r\n\r\n`;
  const overheadBytes = Buffer.byteLength(headers);
  const recordBytes = RECORD_OVERHEAD_BYTES + Buffer.byteLength(config.subjects[0] ?? '');
  return strictestLimit([
    { setting: "the stream's max_msg_size", bytes: config.max_msg_size, overheadBytes },
    { setting: "the stream's max_bytes", bytes: config.max_bytes, overheadBytes: overheadBytes + recordBytes },
    { setting: "the server's max_payload", bytes: maxPayload, overheadBytes },
  ]);
}

async function streamOf(manager: JetStreamManager, options: BrokerOptions): Promise<StreamInfo> {
  const { subject, replicas, maxBytes, content } = options;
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
