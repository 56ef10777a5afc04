import type { Socket } from 'node:net';
import { CodedError, createFrameDecoder } from '@sluice/kit';
import { Ajv } from 'ajv';
import * as Type from 'typebox';
import type { Instant } from '../core/lease-clock.ts';
import type { Heartbeat } from '../core/roster.ts';
import { type Grant, parseValue } from '../core/value.ts';
import { counterErrors } from '../errors.ts';

// The version of the protocol between replicas. A peer with another version is rejected, and its requests wait.
export const PROTOCOL = 1;

const name = Type.String({ maxLength: 63 });
const decimal = Type.String({ pattern: '^\\d{1,20}$' });
const identity = Type.String({ maxLength: 512 });

/** A replica of release 1.0.0 sends no identity, and ignores heartbeats. */
const helloSchema = Type.Object({
  hello: Type.Object({
    pod: Type.String({ maxLength: 253 }),
    protocol: Type.Integer(),
    identity: Type.Optional(identity),
  }),
});
/** A replica's requests from one event loop iteration, as pairs of counter name and count. `asks` is part of the wire format. */
const requestsSchema = Type.Object({
  id: Type.Integer(),
  asks: Type.Array(Type.Tuple([name, Type.Integer({ minimum: 1, maximum: 100_000_000 })]), { maxItems: 64 }),
});
/**
 * The result of one request: ranges as pairs of first number and count, null to retry elsewhere, or a permanent error.
 */
const responseSchema = Type.Union([
  Type.Null(),
  Type.Object({ epoch: decimal, ranges: Type.Array(Type.Tuple([decimal, Type.Integer({ minimum: 1 })])) }),
  Type.Object({ code: Type.String(), detail: Type.String() }),
]);
const responsesSchema = Type.Object({ id: Type.Integer(), answers: Type.Array(responseSchema) });
/** Announces that the holder has released the ledger. One peer is invited to acquire it first. */
const releasedSchema = Type.Object({ released: Type.Boolean(), invited: Type.Boolean() });
/** The holder's clocks when it sent a heartbeat. The promise repeats them. */
const instant = Type.Object({ monotonic: Type.Number(), wall: Type.Number() });
const heartbeatSchema = Type.Object({ sentAt: instant, members: Type.Array(identity), isStuck: Type.Boolean() });
const promiseSchema = Type.Object({ promised: instant });

export type HeartbeatMessage = Heartbeat & { readonly sentAt: Instant };
export type PromiseMessage = Type.Static<typeof promiseSchema>;
export type Hello = Type.Static<typeof helloSchema>;
export type NumberRequests = Type.Static<typeof requestsSchema>;
export type NumberResponse = Type.Static<typeof responseSchema>;
export type NumberResponses = Type.Static<typeof responsesSchema>;
export type Released = Type.Static<typeof releasedSchema>;

const ajv = new Ajv();
export const isHello = ajv.compile<Hello>(helloSchema);
export const isNumberRequests = ajv.compile<NumberRequests>(requestsSchema);
export const isNumberResponses = ajv.compile<NumberResponses>(responsesSchema);
export const isHeartbeat = ajv.compile<HeartbeatMessage>(heartbeatSchema);
export const isPromise = ajv.compile<PromiseMessage>(promiseSchema);
export const isReleased = ajv.compile<Released>(releasedSchema);

/** Calls `take` for each message on the socket, and closes the connection on an invalid frame. */
export function onMessages(socket: Socket, take: (message: unknown) => void): void {
  const decode = createFrameDecoder(take);
  socket.on('data', (chunk: Buffer) => {
    try {
      decode(chunk);
    } catch {
      socket.destroy();
    }
  });
}

export function encodeGrant(grant: Grant | undefined): NumberResponse {
  if (grant === undefined) return null;
  return { epoch: String(grant.epoch), ranges: grant.ranges.map(({ first, count }) => [String(first), count]) };
}

/**
 * Encodes an error for the peer. Errors that any replica would return are passed on, and all others become null
 * (retry).
 */
export function encodeRejection(error: unknown): NumberResponse {
  if (!(error instanceof CodedError)) return null;
  const final = [counterErrors.exhausted.code, counterErrors.ledgerRegressed.code];
  return final.some((code) => code === error.code) ? { code: error.code, detail: error.message } : null;
}

/**
 * Decodes the holder's response. Returns undefined if the request should be retried, and throws a CodedError if it was
 * rejected.
 */
export function decodeGrant(response: NumberResponse): Grant | undefined {
  if (response === null) return undefined;
  if ('code' in response) {
    const definition =
      Object.values(counterErrors).find(({ code }) => code === response.code) ?? counterErrors.noNumbers;
    throw new CodedError(definition, response.detail, definition.status === 503 ? { retryAfterSeconds: 10 } : {});
  }
  return {
    epoch: parseValue(response.epoch),
    ranges: response.ranges.map(([first, count]) => ({ first: parseValue(first), count })),
  };
}
