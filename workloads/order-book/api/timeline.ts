import { CodedError, serviceErrors } from '@sluice/kit';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { errors } from '../errors.ts';
import type { Exchange } from '../exchange/exchange.ts';
import { MIN_SEQUENCE_HEADER } from './fresh-reads.ts';

/** In a response, the timeline of its sequence numbers, IDs and cursors. In a request, the timeline that it requires. */
const TIMELINE_HEADER = 'sluice-timeline';
const TIMELINE = /^\d{1,16}(\.\d{1,10})?$/;

export interface TimelineOptions {
  readonly exchange: Pick<Exchange, 'lastRestore'>;
  /** Returns a number that starts at 1, and changes with each accepted data loss and each restore to a new book. */
  readonly leaseTimeline?: (() => number) | undefined;
}

/** Whether sequence numbers may have been issued twice. A restore skips the used ones, but a data loss does not. */
export function hasLostData({ leaseTimeline }: TimelineOptions): boolean {
  return (leaseTimeline?.() ?? 1) > 1;
}

/** Returns the sequence number of the last restore, as in account events, and after a data loss also that number. */
export function timelineOf(options: TimelineOptions): string {
  const restore = options.exchange.lastRestore?.sequence ?? 0;
  return hasLostData(options) ? `${restore}.${options.leaseTimeline?.()}` : `${restore}`;
}

/** Reports the timeline in every response, and refuses a request that depends on another one. */
export function addTimeline(app: FastifyInstance, options: TimelineOptions): void {
  // Hooks use callbacks, so that an order pays for no promise.
  app.addHook('preValidation', (request, _reply, done) => {
    done(otherTimelineError(request, options) ?? undoneCommandError(request, options));
  });
  app.addHook('onSend', (_request, reply, payload, done) => {
    if (!reply.hasHeader(TIMELINE_HEADER)) reply.header(TIMELINE_HEADER, timelineOf(options));
    done(null, payload);
  });
}

function otherTimelineError({ headers }: FastifyRequest, options: TimelineOptions): CodedError | undefined {
  const required = headers[TIMELINE_HEADER];
  if (required === undefined || required === timelineOf(options)) return undefined;
  if (!TIMELINE.test(String(required))) {
    const message = `The ${TIMELINE_HEADER} header must have the value that it had in an earlier response.`;
    return new CodedError(serviceErrors.invalidRequest, message);
  }
  const message = `The request requires timeline ${required}, but the order book is on timeline ${timelineOf(options)} after a restore or a data loss. Read the orders and balances again.`;
  return new CodedError(errors.timelineChanged, message);
}

/** Protects a client that sends a sequence number without its timeline. */
function undoneCommandError(request: FastifyRequest, { exchange }: TimelineOptions): CodedError | undefined {
  const { lastRestore } = exchange;
  if (lastRestore === undefined || (request.method !== 'GET' && request.method !== 'HEAD')) return undefined;
  const least = Number(request.headers[MIN_SEQUENCE_HEADER]);
  const isUndone = least > lastRestore.toSequence && least < lastRestore.sequence;
  // The private stream checks its own position, and its snapshot is how a client recovers.
  if (!isUndone || request.routeOptions.url === '/v1/stream') return undefined;
  const message = `The request requires command ${least}, which a restore to command ${lastRestore.toSequence} has undone. Read the orders and balances again.`;
  return new CodedError(errors.timelineChanged, message);
}
