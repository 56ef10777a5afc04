import { AckPolicy, DeliverPolicy, jetstreamManager, type StreamAPI, type StreamInfo } from '@nats-io/jetstream';
import { connect, type NatsConnection, nanos } from '@nats-io/transport-node';
import { BROKER_TIMEOUT_MS } from '../../order-book/publishing/broker.ts';
import { connectionOptions } from '../../order-book/publishing/jetstream.ts';
import { type Endpoint, readAccess } from '../connections/endpoint.ts';
import type { TradeRow } from '../store/schema.ts';
import { parseMessage, type StreamReader } from './reader.ts';

/** A message has up to 1,000 trades. */
const MESSAGES_PER_READ = 100;
/** The server deletes the consumer of a process that was killed after this time. */
const INACTIVE_MS = 60_000;

export async function openJetStream(endpoint: Endpoint, subject: string, number: number): Promise<StreamReader> {
  const connection = await connect({ ...connectionOptions(await readAccess(endpoint)), name: 'sluice-history' });
  return readerOn(connection, subject, number).catch(async (error: unknown) => {
    await connection.close();
    throw error;
  });
}

/** The position is stored in PostgreSQL with the trades, so each read uses a temporary consumer without acknowledgments. */
async function readerOn(connection: NatsConnection, subject: string, number: number): Promise<StreamReader> {
  const manager = await jetstreamManager(connection, { timeout: BROKER_TIMEOUT_MS });
  const stream = await manager.streams.find(subject);
  const opened = await manager.streams.info(stream);
  let next = await seek(manager.streams, opened, number);
  return {
    read: async () => {
      const { created, state } = await manager.streams.info(stream);
      if (created !== opened.created || state.last_seq < next - 1) throw new Error(`Stream ${stream} lost messages`);
      const trades: TradeRow[] = [];
      if (state.last_seq < next || state.messages === 0) return { trades, hasMore: false };
      const info = await manager.consumers.add(stream, {
        ack_policy: AckPolicy.None,
        deliver_policy: DeliverPolicy.StartSequence,
        opt_start_seq: next,
        inactive_threshold: nanos(INACTIVE_MS),
        mem_storage: true,
        num_replicas: 1,
      });
      const consumer = manager.jetstream().consumers.getConsumerFromInfo(info);
      const count = Math.min(MESSAGES_PER_READ, state.last_seq - next + 1);
      for await (const message of await consumer.fetch({ max_messages: count, expires: BROKER_TIMEOUT_MS })) {
        trades.push(...parseMessage(message.string(), message.seq));
        next = message.seq + 1;
      }
      await consumer.delete();
      return { trades, hasMore: trades.length > 0 && next <= state.last_seq };
    },
    close: () => connection.close(),
  };
}

/** Finds the first message to read by binary search. A deleted message moves the result back, which is safe. */
async function seek(streams: StreamAPI, { config, state }: StreamInfo, number: number): Promise<number> {
  let [low, high] = [Math.max(1, state.first_seq), state.last_seq];
  while (low < high) {
    const seq = Math.ceil((low + high) / 2);
    const message = await streams.getMessage(config.name, { seq });
    const [first] = message === null ? [] : parseMessage(message.string(), seq);
    if (first !== undefined && first.id <= number) low = seq;
    else high = seq - 1;
  }
  return low;
}
