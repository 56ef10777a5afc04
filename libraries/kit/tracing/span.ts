import type { IncomingHttpHeaders } from 'node:http';

export type SpanAttributes = Readonly<Record<string, string | number | undefined>>;

/** A sampled span. A request that is not sampled has none. */
export interface Span {
  readonly traceId: string;
  /** The header that makes this span the parent of a request to another process. */
  readonly traceparent: string;
  readonly isEnded: boolean;
  child(name: string, kind?: 'client'): Span;
  set(attributes: SpanAttributes): void;
  /** `errorType` marks the span as failed. Pass a code and never a message, which may quote the request. */
  end(errorType?: string): void;
}

/** What `Tracing` needs from the OpenTelemetry SDK. */
export interface SpanRecorder {
  /** Returns the sampled flag of the `traceparent` header, or undefined without a valid one. */
  isParentSampled(headers: IncomingHttpHeaders): boolean | undefined;
  startServerSpan(name: string, headers: IncomingHttpHeaders): Span;
  /** Exports the remaining spans if the collector responds promptly. Never rejects. */
  close(): Promise<void>;
}
