/** Tells a forwarding member whether the leader's response is final, whatever the format of the API. */
import type { IncomingHttpHeaders } from 'node:http';
import { errors, hasCode } from '../../errors.ts';

/** What is known about a request that received no final response. */
export type Delivery = 'not taken' | 'unknown';

export interface LeaderResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** A handler's text, which the follower's hooks may still convert, or the final bytes of an HTTP response. */
  readonly body: string | Buffer;
}

/** The response, or the request's `Delivery` if the other member gave no final response. */
export type Outcome = LeaderResponse | Delivery;

/** An in-flight request to another member. */
export interface ForwardedRequest {
  readonly outcome: Promise<Outcome>;
  /** Returns whether the other member may have received the request. */
  isSent(): boolean;
  /** Returns whether any part of the response has arrived since the last call. */
  hasProgressed(): boolean;
  /** Stops waiting for the response. If the request has not been sent yet, it never will be. */
  abandon(): void;
}

/** On responses to another member: a `Delivery`, or `final`. */
export const DELIVERY_HEADER = 'sluice-delivery';

/** Returns the value of `DELIVERY_HEADER` for a request that failed with `error`. */
export function deliveryAfter(error: unknown): Delivery | 'final' {
  if (hasCode(error, errors.notLeader, errors.stopping)) return 'not taken';
  return hasCode(error, errors.outcomeUnknown, errors.journalFailed) ? 'unknown' : 'final';
}

/** Returns undefined if the response is final. */
export function deliveryOf({ status, headers }: LeaderResponse): Delivery | undefined {
  if (status !== 503) return undefined;
  const reported = headers[DELIVERY_HEADER];
  return reported === 'not taken' || reported === 'unknown' ? reported : undefined;
}

/** Whether the request was rejected before the leader looked for an earlier attempt, which may have been executed. */
export function isRejectedUnseen({ status }: LeaderResponse): boolean {
  return status === 401 || status === 429 || status === 503;
}
