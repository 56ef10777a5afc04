import { jetstream } from '@nats-io/jetstream';
import type { NatsConnection } from '@nats-io/transport-node';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import { BROKER_TIMEOUT_MS, type BrokerOptions, type Connection, type OpenSession, type Send } from '../broker.ts';
import { openStream } from '../jetstream.ts';
import { bodyLimitOf, sizeLimitOf } from '../jetstream-size-limit.ts';
import { REQUIRE_LAST_ID } from '../redis.ts';
import { type EventBatch, parseBatch } from './account-event.ts';

/** A broker stream of account events. As with trades, an append requires that nothing else was written in between. */
interface EventStream {
  /** The last message, unless the stream is empty. */
  readonly last: EventBatch | undefined;
  /** The broker's limit on the size of a message. */
  readonly maxBytes: number;
  /** Appends a batch that ends in or after command `sequence`. The previous append must have resolved. */
  append(message: string, sequence: number): Promise<void>;
}

export type EventSession = EventStream & Connection;

export const openEventSession: OpenSession<EventStream> = { nats: openJetStream, redis: openRedis };

async function openJetStream(connection: NatsConnection, options: BrokerOptions): Promise<EventStream> {
  const { config, state, lastMessage } = await openStream(connection, options, 'account events');
  const client = jetstream(connection, { timeout: BROKER_TIMEOUT_MS });
  let lastSequence = state.last_seq;
  return {
    last: lastMessage === undefined ? undefined : requireBatch(lastMessage, config.name),
    maxBytes: bodyLimitOf(sizeLimitOf(config, connection.info?.max_payload)),
    append: async (message) => {
      const expect = { streamName: config.name, lastSequence: lastSequence++ };
      await client.publish(options.subject, message, { expect, timeout: BROKER_TIMEOUT_MS });
    },
  };
}

/**
 * ARGV holds the expected last ID, the new ID, the batch and the lowest byte count to retain. Batches differ widely in
 * size, so MAXLEN could not bound the stream. The second part of an ID therefore counts the bytes up to its entry.
 */
const APPEND = `${REQUIRE_LAST_ID}
redis.call('XADD', KEYS[1], ARGV[2], 'batch', ARGV[3])
while true do
  local oldest = redis.call('XRANGE', KEYS[1], '-', '+', 'COUNT', 1)[1][1]
  if tonumber(string.match(oldest, '%d+$')) >= tonumber(ARGV[4]) then return redis.status_reply('OK') end
  redis.call('XDEL', KEYS[1], oldest)
end`;

async function openRedis(send: Send, { subject, maxBytes }: BrokerOptions): Promise<EventStream> {
  const [entry] = (await send('XREVRANGE', subject, '+', '-', 'COUNT', '1')) as [id: string, fields: string[]][];
  let id = entry?.[0] ?? '0-0';
  return {
    last: entry && requireBatch(entry[1][1] ?? '', subject),
    maxBytes: Number.POSITIVE_INFINITY,
    append: async (message, sequence) => {
      const [previous, bytes] = [id, Number(id.split('-')[1]) + Buffer.byteLength(message)];
      id = `${sequence}-${bytes}`;
      await send('EVAL', APPEND, '1', subject, previous, id, message, `${bytes - maxBytes}`);
    },
  };
}

function requireBatch(text: string, stream: string): EventBatch {
  const batch = parseBatch(text);
  if (batch !== undefined) return batch;
  const message = `The last message of stream ${stream} is not a batch of account events, so another client is writing to the stream. Use a dedicated stream for the events of this order book.`;
  throw new CodedError(errors.publishForeign, message);
}
