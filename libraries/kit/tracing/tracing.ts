import { AsyncLocalStorage } from 'node:async_hooks';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { CodedError } from '../coded-error.ts';
import type { AccessLog } from '../http/access-log.ts';
import type { ShutdownStep } from '../shutdown.ts';
import { isFromPeer } from '../tls/peer-port.ts';
import type { Sampling } from './settings.ts';
import type { Span, SpanRecorder } from './span.ts';

declare module 'fastify' {
  interface FastifyRequest {
    /** Undefined unless the request is sampled. */
    span?: Span | undefined;
  }
}

/** Traces a sample of the HTTP requests. Like the access log, it never records the URL, the headers or the body. */
export class Tracing {
  private readonly recorder: SpanRecorder;
  private readonly sampling: Sampling;
  private readonly random: () => number;
  private readonly handling = new AsyncLocalStorage<Span>();
  readonly stopStep: ShutdownStep = { name: 'tracing', run: () => this.recorder.close() };

  constructor(recorder: SpanRecorder, sampling: Sampling, random: () => number = Math.random) {
    this.recorder = recorder;
    this.sampling = sampling;
    this.random = random;
  }

  /** The span of the request that is being handled, if it is sampled. */
  get current(): Span | undefined {
    const span = this.handling.getStore();
    // A timer or connection that a request has created keeps its context after the response.
    return span?.isEnded ? undefined : span;
  }

  /** Prepares `app`. Its existing hooks call `onRequest` and `onSend`, because every further hook slows all requests. */
  attach(app: FastifyInstance): void {
    app.decorateRequest('span', undefined);
    app.addHook('onError', ({ span }, _reply, error: unknown, done) => {
      if (error instanceof CodedError) span?.set({ 'sluice.error.code': error.code });
      done();
    });
  }

  /** Starts the span of a sampled request, and calls `proceed` in its context. */
  onRequest(request: FastifyRequest, accessLog: AccessLog | undefined, proceed: () => void): void {
    const { raw } = request;
    if (this.isSampled(raw)) {
      request.span = this.begin(request.method, request.routeOptions.url, raw.headers);
      accessLog?.add(raw, { traceId: request.span.traceId });
      this.handling.run(request.span, proceed);
    } else {
      // The process to which the request is forwarded must not trace it either.
      if (raw.headers.traceparent !== undefined) delete raw.headers.traceparent;
      proceed();
    }
  }

  onSend({ span }: FastifyRequest, reply: FastifyReply): void {
    if (span !== undefined) finish(span, reply.statusCode);
  }

  /** Traces a forwarded request that bypasses fastify, if the forwarding process has sampled it. */
  traceForwarded<T>(
    route: { readonly method: string; readonly url: string },
    headers: IncomingHttpHeaders,
    handle: () => Promise<T>,
    status: () => number,
  ): Promise<T> {
    if (this.recorder.isParentSampled(headers) !== true) return handle();
    const span = this.begin(route.method, route.url, headers);
    return this.handling.run(span, handle).finally(() => finish(span, status()));
  }

  /** Adds a span to the current request that lasts until `work` settles. */
  observe(name: string, work: Promise<unknown>): void {
    const span = this.current?.child(name);
    if (span === undefined) return;
    work.then(
      () => span.end(),
      (error) => span.end(errorTypeOf(error)),
    );
  }

  private isSampled(raw: IncomingMessage): boolean {
    // A WebSocket has no response that would end its span.
    if (raw.headers.upgrade?.toLowerCase() === 'websocket') return false;
    const isParentSampled = this.recorder.isParentSampled(raw.headers);
    // Only the process that the client reached decides, so that a trace is complete.
    if (isParentSampled !== undefined && (this.sampling.isParentBased || isFromPeer(raw))) return isParentSampled;
    return this.random() < this.sampling.ratio && !isFromPeer(raw);
  }

  private begin(method: string, route: string | undefined, headers: IncomingHttpHeaders): Span {
    const span = this.recorder.startServerSpan(route === undefined ? method : `${method} ${route}`, headers);
    span.set({ 'http.request.method': method, 'http.route': route });
    return span;
  }
}

function finish(span: Span, status: number): void {
  span.set({ 'http.response.status_code': status });
  span.end(status >= 500 ? String(status) : undefined);
}

/** Returns the code of an error, or OpenTelemetry's placeholder if it has none. */
export function errorTypeOf(error: unknown): string {
  return error instanceof CodedError ? error.code : '_OTHER';
}
