// The only module that imports the OpenTelemetry SDK. Images bundle it separately, and load it on demand.
import type { IncomingHttpHeaders } from 'node:http';
import {
  type Context,
  ROOT_CONTEXT,
  type Span as SdkSpan,
  SpanKind,
  SpanStatusCode,
  TraceFlags,
  type Tracer,
  trace,
} from '@opentelemetry/api';
import { getNumberFromEnv, parseTraceParent, setGlobalErrorHandler } from '@opentelemetry/core';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import {
  defaultResource,
  detectResources,
  resourceAttributesEnvDetector,
  resourceFromAttributes,
  serviceNameEnvDetector,
} from '@opentelemetry/resources';
import { AlwaysOnSampler, BatchSpanProcessor, type SpanExporter, TracerProvider } from '@opentelemetry/sdk-trace';
import { variables } from '@sluice/contract';
import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { Span, SpanAttributes, SpanRecorder } from './span.ts';

/** A single replica is unavailable while it restarts, so its shutdown does not wait out the exporter's retries. */
const CLOSE_TIMEOUT_MS = 500;
/** Longer than the expiry in `trackFaults`, so that a failing collector is not reported as a fault of the pod. */
const WARNING_INTERVAL_MS = 60_000;

interface RecorderOptions {
  /** The default of `service.name`. */
  readonly name: string;
  readonly version: string;
  readonly log: Logger;
  readonly clock: Clock;
}

export function createRecorder(
  options: RecorderOptions,
  exporter: SpanExporter = new OTLPTraceExporter(),
): SpanRecorder {
  const { name, version, clock } = options;
  const warn = createWarning(options);
  setGlobalErrorHandler(warn);
  const own = resourceFromAttributes({
    'service.name': name,
    'service.version': version,
    'k8s.namespace.name': process.env[variables.podNamespace],
    'k8s.pod.name': process.env[variables.podName],
  });
  const provider = new TracerProvider({
    resource: defaultResource()
      .merge(own)
      .merge(detectResources({ detectors: [resourceAttributesEnvDetector, serviceNameEnvDetector] })),
    // `Tracing` samples first, because the SDK generates IDs and a span even for a request that it drops.
    sampler: new AlwaysOnSampler(),
    spanProcessors: [new BatchSpanProcessor({ exporter, ...batchOptions() })],
  });
  const tracer = provider.getTracer('sluice', version);
  return {
    isParentSampled: (headers) => {
      const parent = parentOf(headers);
      return parent === null ? undefined : (parent.traceFlags & TraceFlags.SAMPLED) !== 0;
    },
    startServerSpan: (spanName, headers) => {
      const parent = parentOf(headers);
      const context =
        parent === null ? ROOT_CONTEXT : trace.setSpanContext(ROOT_CONTEXT, { ...parent, isRemote: true });
      // The SDK's own start times are whole milliseconds, which would reorder the steps of an order.
      const originMs = clock.now() - clock.monotonic();
      return new RecordedSpan(tracer, () => originMs + clock.monotonic(), spanName, SpanKind.SERVER, context);
    },
    close: () =>
      new Promise((resolve) => {
        const cancel = clock.setTimer(CLOSE_TIMEOUT_MS, resolve);
        void provider.shutdown().catch(warn).then(cancel).then(resolve);
      }),
  };
}

/** The SDK leaves the standard variables of the batch processor to its caller. */
function batchOptions(): Record<string, number | undefined> {
  return {
    maxExportBatchSize: getNumberFromEnv('OTEL_BSP_MAX_EXPORT_BATCH_SIZE'),
    maxQueueSize: getNumberFromEnv('OTEL_BSP_MAX_QUEUE_SIZE'),
    scheduledDelayMillis: getNumberFromEnv('OTEL_BSP_SCHEDULE_DELAY'),
    exportTimeoutMillis: getNumberFromEnv('OTEL_BSP_EXPORT_TIMEOUT'),
  };
}

function parentOf({ traceparent }: IncomingHttpHeaders) {
  return typeof traceparent === 'string' ? parseTraceParent(traceparent) : null;
}

function createWarning({ log, clock }: RecorderOptions): (error: unknown) => void {
  let nextMs = Number.NEGATIVE_INFINITY;
  return (error) => {
    if (clock.monotonic() < nextMs) return;
    nextMs = clock.monotonic() + WARNING_INTERVAL_MS;
    const cause = String(error instanceof AggregateError ? error.errors : error);
    log.warn({ cause }, 'Cannot export spans, so they are dropped. Check the OTLP endpoint and the collector.');
  };
}

class RecordedSpan implements Span {
  private readonly tracer: Tracer;
  private readonly now: () => number;
  private readonly span: SdkSpan;

  constructor(tracer: Tracer, now: () => number, name: string, kind: SpanKind, context: Context) {
    this.tracer = tracer;
    this.now = now;
    this.span = tracer.startSpan(name, { kind, startTime: now() }, context);
  }

  get traceId(): string {
    return this.span.spanContext().traceId;
  }

  get traceparent(): string {
    return `00-${this.traceId}-${this.span.spanContext().spanId}-01`;
  }

  get isEnded(): boolean {
    return !this.span.isRecording();
  }

  child(name: string, kind?: 'client'): Span {
    const spanKind = kind === 'client' ? SpanKind.CLIENT : SpanKind.INTERNAL;
    return new RecordedSpan(this.tracer, this.now, name, spanKind, trace.setSpan(ROOT_CONTEXT, this.span));
  }

  set(attributes: SpanAttributes): void {
    this.span.setAttributes(attributes);
  }

  end(errorType?: string): void {
    if (errorType !== undefined)
      this.span.setAttribute('error.type', errorType).setStatus({ code: SpanStatusCode.ERROR });
    this.span.end(this.now());
  }
}
