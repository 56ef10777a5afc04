import { CodedError, serviceErrors } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { errors } from '../errors.ts';
import type { Exchange } from '../exchange/exchange.ts';
import type { Sequencer } from '../log/sequencer.ts';

declare module 'fastify' {
  interface FastifyContextConfig {
    /** Whether the route reads an account's orders. Its response must reflect every previously acknowledged command. */
    readsOrders?: boolean;
    /** The header that names the account is optional on this route. */
    ignoresAccount?: boolean;
  }
}

/**
 * The response header with the sequence number of the last command that the serving member has applied. The response
 * reflects no later command.
 */
export const SEQUENCE_HEADER = 'sluice-sequence';
/**
 * The request header with a minimum sequence number. Any member can serve such a request after it has applied that
 * command.
 */
export const MIN_SEQUENCE_HEADER = 'sluice-min-sequence';

/** How long a request waits for this member to catch up. A healthy member lags by only milliseconds. */
const WAIT_MS = 2_000;
/** A waiting request keeps its connection slot, so the anonymous clients of a secured book get only this many. */
const MAX_ANONYMOUS_WAITS = 256;

export interface FreshReadsOptions {
  readonly clock: Clock;
  readonly exchange: Exchange;
  readonly sequencer: Sequencer;
  /** A read barrier. Resolves when this member has applied every acknowledged command. See `CommandLog.barrier`. */
  readonly barrier: () => Promise<void>;
}

/**
 * Whether only the leader can serve the request. That applies to writes, and to order reads that specify no minimum
 * sequence number.
 */
export function isForLeader({ method, headers, routeOptions }: FastifyRequest): boolean {
  if (routeOptions.config.peersOnly === true) return false;
  if (method !== 'GET' && method !== 'HEAD') return method !== 'OPTIONS';
  return routeOptions.config.readsOrders === true && headers[MIN_SEQUENCE_HEADER] === undefined;
}

/**
 * Adds read consistency for a replicated book, whose followers can lag. Only the leader serves order reads, after
 * confirming that it is still the leader, unless the request specifies a minimum sequence number. All other reads are
 * served from this member's local state.
 */
export function addFreshReads(app: FastifyInstance, options: FreshReadsOptions, secured = false): void {
  const { exchange, barrier } = options;
  let anonymousWaits = 0;
  const waitAnonymously = async (least: number): Promise<void> => {
    if (exchange.sequence >= least) return;
    if (anonymousWaits >= MAX_ANONYMOUS_WAITS) throw behindError(exchange, least);
    anonymousWaits++;
    await reached(least, options)?.finally(() => anonymousWaits--);
  };
  // Hooks use callbacks, so that an order pays for no promise.
  app.addHook('preHandler', (request, _reply, done) => {
    if (request.method !== 'GET' && request.method !== 'HEAD') return done();
    const wait = async (): Promise<void> => {
      const least = minSequenceOf(request);
      const isAnonymous = secured && request.caller === undefined;
      if (least !== undefined) await (isAnonymous ? waitAnonymously(least) : reached(least, options));
      else if (request.routeOptions.config.readsOrders === true) await barrier();
    };
    wait().then(() => done(), done);
  });
  app.addHook('onSend', (_request, reply, payload, done) => {
    // A forwarded response has the leader's sequence number, which this member may not have reached.
    if (!reply.hasHeader(SEQUENCE_HEADER)) reply.header(SEQUENCE_HEADER, String(exchange.sequence));
    done(null, payload);
  });
}

/**
 * Makes order reads wait for the commands that this member has already accepted. Otherwise a client that looks for its
 * order after a timeout would miss one that a stalled disk or log still holds, and would place it again.
 */
export function awaitPendingCommands(app: FastifyInstance, sequencer: Sequencer): void {
  app.addHook('preHandler', (request, _reply, done) => {
    const isRead = request.method === 'GET' || request.method === 'HEAD';
    if (isRead && request.routeOptions.config.readsOrders === true) sequencer.afterPending(done);
    else done();
  });
}

/** Returns the sequence number that the response must reflect, if any. Throws SLUICE_INVALID_REQUEST. */
export function minSequenceOf({ headers }: Pick<FastifyRequest, 'headers'>): number | undefined {
  const text = headers[MIN_SEQUENCE_HEADER];
  if (text === undefined) return undefined;
  if (typeof text === 'string' && /^\d{1,15}$/.test(text)) return Number(text);
  throw new CodedError(
    serviceErrors.invalidRequest,
    `The ${MIN_SEQUENCE_HEADER} header must be a sequence number from the ${SEQUENCE_HEADER} header of an earlier response.`,
  );
}

/** Waits until this member has applied the command. Rejects with SLUICE_MEMBER_BEHIND. */
export function reached(sequence: number, options: Omit<FreshReadsOptions, 'barrier'>): Promise<void> | undefined {
  const { clock, exchange, sequencer } = options;
  if (exchange.sequence >= sequence) return undefined;
  const { onApplied } = sequencer;
  return new Promise((resolve, reject) => {
    const end = (settle: () => void): void => {
      cancel();
      onApplied.delete(check);
      settle();
    };
    const check = (): void => {
      if (exchange.sequence >= sequence) end(resolve);
    };
    const cancel = clock.setTimer(WAIT_MS, () => end(() => reject(behindError(exchange, sequence))));
    onApplied.add(check);
  });
}

function behindError(exchange: Exchange, sequence: number): CodedError {
  const message = `This order book member has applied commands up to sequence ${exchange.sequence}, but the request requires ${sequence}. Retry, or send the request to another member.`;
  return new CodedError(errors.memberBehind, message, { retryAfterSeconds: 1 });
}
