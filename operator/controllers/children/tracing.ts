import type { CatalogKindName, Workload } from '@sluice/api';

/** Translates `spec.tracing` into OpenTelemetry's standard environment variables. */
export function tracingEnvironment({ metadata, spec }: Workload<CatalogKindName>): { name: string; value: string }[] {
  if (spec.tracing === undefined) return [];
  const { endpoint, samplingRatio = '0.01', parentBased = true } = spec.tracing;
  return [
    { name: 'OTEL_EXPORTER_OTLP_ENDPOINT', value: endpoint },
    { name: 'OTEL_SERVICE_NAME', value: metadata.name },
    { name: 'OTEL_TRACES_SAMPLER', value: parentBased ? 'parentbased_traceidratio' : 'traceidratio' },
    { name: 'OTEL_TRACES_SAMPLER_ARG', value: samplingRatio },
  ];
}
