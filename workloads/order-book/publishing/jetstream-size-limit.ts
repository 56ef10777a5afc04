import type { StreamConfig } from '@nats-io/jetstream';
import { CodedError } from '@sluice/kit';
import { errors } from '../errors.ts';
import { LARGEST_BATCH } from './broker.ts';

/** The minimum and maximum size of one JSON-encoded trade. The maximum includes the comma that follows the trade. */
export const SHORTEST_TRADE_BYTES = 150;
export const MAX_TRADE_BYTES = 512;
const ENVELOPE_BYTES = '{"trades":[]}'.length;
/** The bytes that JetStream counts against `max_bytes` for each stored message, besides subject, headers and body. */
const RECORD_OVERHEAD_BYTES = 34;

/**
 * The strictest of the NATS settings that limit the size of a message. NATS counts the headers as part of the message.
 */
export interface SizeLimit {
  readonly stream: string;
  /** Name and value of the setting, for error messages. */
  readonly setting: string;
  readonly bytes: number;
}

type StreamLimits = Pick<StreamConfig, 'name' | 'subjects' | 'max_msg_size' | 'max_bytes'>;

/**
 * Returns the strictest limit on the size of a message. The stream's `max_bytes` counts as one, because the stream
 * acknowledges a message that exceeds it and then discards that message.
 */
export function sizeLimitOf(config: StreamLimits, maxPayload: number | undefined): SizeLimit {
  const recordBytes = RECORD_OVERHEAD_BYTES + Buffer.byteLength(config.subjects[0] ?? '');
  const settings = [
    { name: "the stream's max_msg_size", value: config.max_msg_size, overhead: 0 },
    { name: "the stream's max_bytes", value: config.max_bytes, overhead: recordBytes },
    { name: "the server's max_payload", value: maxPayload ?? 0, overhead: 0 },
  ];
  const [tightest = { setting: 'no limit', bytes: Number.POSITIVE_INFINITY }] = settings
    .filter(({ value }) => value > 0)
    .map(({ name, value, overhead }) => ({ setting: `${name} of ${value} bytes`, bytes: value - overhead }))
    .sort((a, b) => a.bytes - b.bytes);
  return { stream: config.name, ...tightest };
}

/** The size of the largest message body. */
export function bodyLimitOf({ stream, bytes }: SizeLimit): number {
  return bytes - headerBytes(stream, Number.MAX_SAFE_INTEGER);
}

/** The number of trades that fit in one message whatever their content, but at least one. */
export function batchSize(limit: SizeLimit): number {
  const room = bodyLimitOf(limit) - ENVELOPE_BYTES;
  return Math.max(1, Math.min(LARGEST_BATCH, Math.floor(room / MAX_TRADE_BYTES)));
}

/**
 * Throws SLUICE_PUBLISH_STREAM if even the shortest trade exceeds the message size limit, so that the problem is
 * reported before the first trade.
 */
export function checkSizeLimit(limit: SizeLimit, lastSequence: number): void {
  checkBodyBytes(limit, lastSequence, ENVELOPE_BYTES + SHORTEST_TRADE_BYTES);
}

/**
 * Throws SLUICE_PUBLISH_STREAM if the message exceeds the size limit. Among messages of at most `batchSize` trades,
 * only one with a single trade can be too large.
 */
export function checkMessageSize(limit: SizeLimit, lastSequence: number, body: string): void {
  checkBodyBytes(limit, lastSequence, Buffer.byteLength(body));
}

function checkBodyBytes({ stream, setting, bytes }: SizeLimit, lastSequence: number, bodyBytes: number): void {
  const needed = headerBytes(stream, lastSequence) + bodyBytes;
  if (needed <= bytes) return;
  const message = `Cannot publish to stream ${stream}: a message with one trade needs at least ${needed} bytes, which ${setting} does not allow. Raise it to 1024 or more; trades wait in the outbox until then.`;
  throw new CodedError(errors.publishStream, message);
}

function headerBytes(stream: string, lastSequence: number): number {
  return Buffer.byteLength(
    `NATS/1.0\r\nNats-Expected-Stream: ${stream}\r\nNats-Expected-Last-Sequence: ${lastSequence}\r\n\r\n`,
  );
}
