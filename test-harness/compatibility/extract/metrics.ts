import type { MetricDefinition } from '@sluice/runtime/telemetry';
import type { Metric, Metrics } from '../compare/metrics.ts';
import { importDefinitions } from './definition-tables.ts';
import { sortedRecord, sortedSet } from './sorted.ts';
import { captures, programOf, type Source } from './sources.ts';

export async function extractMetrics(root: string, sources: readonly Source[]): Promise<Metrics> {
  const definitions = await importDefinitions<MetricDefinition>(root, sources, 'defineMetrics');
  return sortedRecord([
    ...definitions.map(({ name, type, labels }) => [name, { type, labels: sortedSet(labels) }] as const),
    ...sources.flatMap(parseClientMetrics),
  ]);
}

/** Finds the metrics that a file registers directly with a Prometheus client library, as the sample apps do. */
function parseClientMetrics(source: Source): [string, Metric][] {
  const pattern = source.path.endsWith('.go')
    ? /prometheus\.(Counter|Gauge|Histogram|Summary)Opts\{\s*Name:\s*"(\w+)".*?\}(?:,\s*\[\]string\{([^}]*)\})?\)/gs
    : /new (Counter|Gauge|Histogram|Summary)\(\{\s*name: '(\w+)'(?:[^}]*?labelNames: \[([^\]]*)\])?/g;
  return Array.from(source.text.matchAll(pattern), ([, type = '', name, labels = '']) => [
    `${name} (${programOf(source)})`,
    { type: type.toLowerCase(), labels: sortedSet(captures(labels, /(\w+)/g)) },
  ]);
}
