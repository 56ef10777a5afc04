import { reportIgnored } from '@sluice/kit';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Client } from '../streams/connections.ts';

// Responses and stream messages are encoded once, in milliseconds. For a client that requests microseconds, the JSON text
// is rewritten. A quote within a JSON string is escaped, so these patterns cannot match a client's text.

const HEADER = 'x-mbx-time-unit';
/** The numeric fields that are times, in responses (`time`, `…Time`, `…Since`) and in stream messages. */
const TIME_FIELD = /"(?:time|\w+Time|\w+Since|[ETOCW])":[1-9]\d{0,12}(?=[,}])/g;
/** The start and the last millisecond of a candle, in a stream message and in a response. */
const CANDLES = [/("k":\{"t":\d{1,13})(,"T":\d{1,13})(?=,)/g, /(\[[1-9]\d{0,12})((?:,"[\d.]+"){5},\d{1,13})(?=,)/g];
/** In other messages, `u` is an update ID. */
const BALANCE_TIME = /"e":"outboundAccountPosition","E":\d+,"u":[1-9]\d{0,12}(?=,)/;

/** Converts the times in the JSON text of a response or a message from milliseconds to microseconds. */
function toMicroseconds(json: string): string {
  let text = json;
  for (const candle of CANDLES) text = text.replace(candle, (_, start, end) => `${start}000${end}999`);
  return text.replace(BALANCE_TIME, '$&000').replace(TIME_FIELD, '$&000');
}

const isMicroseconds = (unit: unknown): boolean => /^microsecond$/i.test(String(unit));

/** An unknown unit means milliseconds. */
function reportUnknownUnit(reply: FastifyReply, name: string, unit: unknown): void {
  if (unit !== undefined && !/^((milli|micro)second)?$/i.test(String(unit))) reportIgnored(reply, name);
}

/** Honors the `X-MBX-TIME-UNIT` header on the routes of `app`. */
export function addTimeUnitHeader(app: FastifyInstance): void {
  app.addHook('onSend', ({ headers }, reply, payload, done) => {
    const unit = headers[HEADER];
    if (unit === undefined) return done(null, payload);
    reportUnknownUnit(reply, HEADER, unit);
    done(null, isMicroseconds(unit) && typeof payload === 'string' ? toMicroseconds(payload) : payload);
  });
}

const timeUnitOf = ({ query }: FastifyRequest): unknown => (query as { timeUnit?: unknown }).timeUnit;

/** Reports an unknown `timeUnit` parameter in the URL of a WebSocket. */
export function checkTimeUnit(request: FastifyRequest, reply: FastifyReply): void {
  reportUnknownUnit(reply, 'timeUnit', timeUnitOf(request));
}

/** Honors the `timeUnit` parameter in the URL of a WebSocket. */
export function withTimeUnit(client: Client, request: FastifyRequest): Client {
  return isMicroseconds(timeUnitOf(request)) ? { ...client, rewrite: rewriteMessage } : client;
}

/** The subscribers of a stream share each message, and also its conversion. */
const converted = new WeakMap<Buffer, Buffer>();

function rewriteMessage(message: Buffer): Buffer {
  return converted.getOrInsertComputed(message, () => Buffer.from(toMicroseconds(String(message))));
}
