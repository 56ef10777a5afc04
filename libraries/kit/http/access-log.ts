import { AsyncLocalStorage } from 'node:async_hooks';
import { randomUUID } from 'node:crypto';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { CodedError } from '../coded-error.ts';
import { isFromPeer } from '../tls/peer-port.ts';

const REQUEST_ID_HEADER = 'x-request-id';
/** A client's request ID is kept only if it has this form, which fits a UUID or a trace ID but no JWT. */
const REQUEST_ID = /^[\w-]{1,64}$/;

/** The fields of an access log line. Those that are undefined are omitted. */
export type AccessFields = Record<string, string | number | boolean | undefined>;

interface PendingRequest {
  readonly request: FastifyRequest;
  readonly startedMs: number;
  readonly fields: AccessFields;
}

/**
 * Writes one line per request, whatever the log level. It records the route's pattern and never the URL, the headers or
 * the body, because clients put tokens, signatures and listen keys in all of them.
 */
export class AccessLog {
  private readonly log: Logger;
  private readonly clock: Clock;
  private readonly pending = new WeakMap<IncomingMessage, PendingRequest>();
  private readonly handling = new AsyncLocalStorage<AccessFields | undefined>();
  readonly newRequestId: () => string;

  constructor(log: Logger, clock: Clock, newRequestId: () => string = randomUUID) {
    this.log = log.child({ logger: 'access' }, { level: 'info' });
    this.clock = clock;
    this.newRequestId = newRequestId;
  }

  /** The fields of the HTTP request whose handler is running. The handler may add fields until it responds. */
  get current(): AccessFields | undefined {
    return this.handling.getStore();
  }

  /** Logs the requests of `app`. Call it before adding any hook that can reject a request. */
  attach(app: FastifyInstance): void {
    app.addHook('onRequest', (request, reply, done) => {
      this.begin(request, reply);
      done();
    });
    app.addHook('preHandler', ({ raw }, _reply, done) => this.handling.run(this.pending.get(raw)?.fields, done));
    app.addHook('onError', ({ raw }, _reply, error: unknown, done) => {
      const fields = this.pending.get(raw)?.fields;
      if (fields !== undefined && error instanceof CodedError) fields.code = error.code;
      done();
    });
    // Unlike `onResponse`, this hook also runs for a request that took effect after its client disconnected.
    app.addHook('onSend', ({ raw }, reply, payload, done) => {
      this.finish(raw, reply.statusCode);
      done(null, payload);
    });
  }

  /** Assigns the request its ID. Only a request that bypasses fastify's hooks needs an explicit call. */
  begin(request: FastifyRequest, reply: FastifyReply): void {
    const { raw, method, routeOptions } = request;
    const requestId = this.requestIdOf(raw.headers);
    // A member that forwards the request copies its headers, so the leader logs the same ID.
    raw.headers[REQUEST_ID_HEADER] = requestId;
    reply.header(REQUEST_ID_HEADER, requestId);
    const fields = {
      requestId,
      protocol: 'http',
      method,
      route: routeOptions.url ?? 'unmatched',
      remoteAddress: raw.socket.remoteAddress,
      forwarded: isFromPeer(raw) || undefined,
    };
    this.pending.set(raw, { request, startedMs: this.clock.monotonic(), fields });
  }

  /** Adds fields to the line of a request that has begun. */
  add(raw: IncomingMessage, fields: AccessFields): void {
    const pending = this.pending.get(raw);
    if (pending !== undefined) Object.assign(pending.fields, fields);
  }

  /** Writes the line of a request, at most once. Only a response that bypasses fastify's hooks needs an explicit call. */
  finish(raw: IncomingMessage, status: number): void {
    const pending = this.pending.get(raw);
    if (pending === undefined) return;
    this.pending.delete(raw);
    const { request, startedMs, fields } = pending;
    this.write('request', { ...fields, subject: request.caller?.subject, status, durationMs: this.msSince(startedMs) });
  }

  /** Logs a forwarded request that bypasses fastify. `handle` must set the line's `status`, and must not reject. */
  async logForwarded<T>(
    headers: IncomingHttpHeaders,
    fields: AccessFields,
    handle: (line: AccessFields) => Promise<T>,
  ): Promise<T> {
    const startedMs = this.clock.monotonic();
    const line = { requestId: this.requestIdOf(headers), protocol: 'http', ...fields, forwarded: true };
    const result = await this.handling.run(line, handle, line);
    this.write('request', { ...line, durationMs: this.msSince(startedMs) });
    return result;
  }

  /** Writes a line directly, as protocols other than HTTP do. */
  write(message: string, fields: AccessFields): void {
    this.log.info(fields, message);
  }

  private requestIdOf({ [REQUEST_ID_HEADER]: given }: IncomingHttpHeaders): string {
    return typeof given === 'string' && REQUEST_ID.test(given) ? given : this.newRequestId();
  }

  private msSince(startedMs: number): number {
    return Math.round((this.clock.monotonic() - startedMs) * 100) / 100;
  }
}
