import { AsyncLocalStorage } from 'node:async_hooks';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { FastifyInstance } from 'fastify';
import { CodedError } from '../coded-error.ts';
import type { AccessLog } from '../http/access-log.ts';
import type { ShutdownStep } from '../shutdown.ts';
import { isFromPeer } from '../tls/peer-port.ts';
import type { Sampling } from './settings.ts';
import type { Span, SpanRecorder } from './span.ts';

/** Traces a sample of the HTTP requests. Like the access log, it never records the URL, the headers or the body. */
export class Tracing {
  private readonly recorder: SpanRecorder;
  private readonly sampling: Sampling;
  private readonly random: () => number;
  private readonly spans = new WeakMap<IncomingMessage, Span>();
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

  /** Traces the requests of `app`. Call it after `AccessLog.attach`, and before adding any hook that can reject one. */
  attach(app: FastifyInstance, accessLog: AccessLog | undefined): void {
    app.addHook('onRequest', (request, _reply, done) => {
      const { raw } = request;
      if (this.isSampled(raw)) {
        const span = this.begin(request.method, request.routeOptions.url, raw.headers);
        this.spans.set(raw, span);
        accessLog?.add(raw, { traceId: span.traceId });
      } else if (raw.headers.traceparent !== undefined) {
        // Otherwise, the process to which the request is forwarded would trace it.
        delete raw.headers.traceparent;
      }
      done();
    });
    app.addHook('preValidation', ({ raw }, _reply, done) => {
      const span = this.spans.get(raw);
      if (span === undefined) done();
      else this.handling.run(span, done);
    });
    app.addHook('onError', ({ raw }, _reply, error: unknown, done) => {
      if (error instanceof CodedError) this.spans.get(raw)?.set({ 'sluice.error.code': error.code });
      done();
    });
    // Unlike `onResponse`, this hook also runs after the client has disconnected.
    app.addHook('onSend', ({ raw }, reply, payload, done) => {
      const span = this.spans.get(raw);
      if (span !== undefined) finish(span, reply.statusCode);
      done(null, payload);
    });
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
    if (isFromPeer(raw)) return isParentSampled === true;
    if (this.sampling.isParentBased && isParentSampled !== undefined) return isParentSampled;
    return this.random() < this.sampling.ratio;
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
