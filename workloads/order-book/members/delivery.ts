/** Tells a forwarding member whether the leader's response is final, whatever the format of the API. */
import type { IncomingHttpHeaders } from 'node:http';
import { errors, hasCode } from '../errors.ts';

/** What is known about a request that received no final response. */
export type Delivery = 'not taken' | 'unknown';

export interface LeaderResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** On responses to another member: a `Delivery`, or `final`. */
export const DELIVERY_HEADER = 'sluice-delivery';

/** Returns the value of `DELIVERY_HEADER` for a request that failed with `error`. */
export function deliveryAfter(error: unknown): Delivery | 'final' {
  if (hasCode(error, errors.notLeader, errors.stopping)) return 'not taken';
  return hasCode(error, errors.outcomeUnknown, errors.journalFailed) ? 'unknown' : 'final';
}

/** Returns undefined if the response is final. */
export function deliveryOf({ status, headers, body }: LeaderResponse): Delivery | undefined {
  if (status !== 503) return undefined;
  const reported = headers[DELIVERY_HEADER] ?? deliveryOfOlderLeader(body.toString('utf8'));
  return reported === 'not taken' || reported === 'unknown' ? reported : undefined;
}

/** A member of release a20634b1 or earlier sends no `DELIVERY_HEADER`, and stays the leader during a rolling update. */
function deliveryOfOlderLeader(body: string): Delivery | undefined {
  if (/SLUICE_OUTCOME_UNKNOWN\b|"code":-1007\b/.test(body)) return 'unknown';
  return /SLUICE_(NOT_LEADER|STOPPING)\b|"code":-10(01|16)\b/.test(body) ? 'not taken' : undefined;
}

/** Whether the request was rejected before the leader looked for an earlier attempt, which may have been executed. */
export function isRejectedUnseen({ status }: LeaderResponse): boolean {
  return status === 401 || status === 429 || status === 503;
}
