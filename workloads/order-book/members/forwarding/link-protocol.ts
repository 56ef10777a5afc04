/**
 * The messages of a command link. The follower authenticates, parses and validates a command, and the leader runs only
 * the handler of its route.
 */
import { hash } from 'node:crypto';
import type { FastifyReply, FastifyRequest, RouteOptions } from 'fastify';
import type { Outcome } from './delivery.ts';

/** Change it with any change that the previous release cannot ignore, so that members of different releases use HTTP. */
const VERSION = 1;
/** The response to the cancellation of all orders lists them. V8's strings have this limit too. */
export const MAX_FRAME_BYTES = 512 * 1024 * 1024;

/** The part of a `CommandRequest` that the leader does not know from the route. */
export interface Call extends Pick<FastifyRequest, 'headers' | 'params' | 'query' | 'body' | 'ip'> {
  /** See `routeIdOf`. */
  readonly route: string;
  readonly subject: string | undefined;
  /** The API key that signed the request. Only the leader knows for certain that it has not been revoked. */
  readonly keyId: string | undefined;
  /** The parts of the request that the follower has reported as ignored, to which the handler may add. */
  readonly ignored: string | undefined;
}

export interface FromFollower {
  readonly id: number;
  /** Undefined in a ping, to which the other member responds with `not taken`. */
  readonly call: Call | undefined;
  /** See `OwnClock`. */
  readonly deadline?: string | undefined;
}

/**
 * The first message lists the leader's routes, and each later one responds to a call. The first message and the response
 * to a ping or an expired call report the leader's time.
 */
export type FromLeader = (
  | { readonly routes: readonly string[] }
  | { readonly id: number; readonly outcome: Outcome }
) & {
  readonly time?: string;
};

/**
 * Identifies a route together with its checks. During a rolling update, a follower may accept a field or an anonymous
 * client that the leader would reject. Their IDs then differ, and the leader receives the original request instead.
 */
export function routeIdOf({ method, url, schema, config }: RouteOptions, isSecured: boolean): string {
  return hash('sha256', JSON.stringify([VERSION, method, url, schema, config, isSecured]), 'base64').slice(0, 12);
}

export function callOf(
  route: string,
  { headers, params, query, body, ip, caller, apiKey }: FastifyRequest,
  reply: FastifyReply,
): Call {
  const ignored = reply.getHeader('sluice-ignored')?.toString();
  const { authorization: _token, ...others } = headers;
  return { route, headers: others, params, query, body, ip, subject: caller?.subject, keyId: apiKey?.id, ignored };
}
