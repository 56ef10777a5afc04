// Builds PromQL from metric definitions, so renaming a metric updates its queries, and removing a metric or label
// causes a compile error.
import type { MetricDefinition } from '@sluice/runtime/telemetry';
import { type Matchers, matcherList, resourceStatus, type Source, selector, type TargetLabel } from './sources.ts';

type Gauge = MetricDefinition & { type: 'gauge' };
type Counter = MetricDefinition & { type: 'counter' };
type Histogram = MetricDefinition & { type: 'histogram' };
type Aggregation = 'sum' | 'max' | 'min';

/** The scope of a query: the matchers that apply to every selector, and the rate window. */
export interface Scope {
  readonly matchers: Matchers;
  /** A PromQL duration such as `1m`, or Grafana's `$__rate_interval`. */
  readonly window: string;
  /** Moves the window into the past by this duration. */
  readonly offset?: string;
}

/** A function that renders a PromQL query for a scope. */
export interface Query {
  (scope: Scope): string;
  /** The labels that tell its results apart. */
  readonly by?: readonly string[] | undefined;
}

interface Selection<D extends MetricDefinition> {
  /** Labels to keep; one series per combination of their values. */
  readonly by?: readonly (D['labels'][number] | TargetLabel)[];
  /** Additional matchers with their operator, such as `{ code: '=~"5.."' }`. */
  readonly where?: [D['labels'][number]] extends [never]
    ? never
    : Readonly<Partial<Record<D['labels'][number], string>>>;
}

export interface Queries {
  /** Aggregates the current value of a gauge. */
  value<D extends Gauge>(metric: D, aggregation: Aggregation, selection?: Selection<D>): Query;
  /** Has a result for each series that had a sample during the window. */
  seen<D extends Gauge>(metric: D, selection?: Selection<D>): Query;
  /** The lowest of the averages that the series of a gauge had over the window. */
  lowestAverage<D extends Gauge>(metric: D, selection?: Selection<D>): Query;
  /** Increase of a counter per second over the window. */
  rate<D extends Counter>(metric: D, selection?: Selection<D>): Query;
  /** Observations of a histogram per second over the window. */
  observations<D extends Histogram>(metric: D, selection?: Selection<D>): Query;
  /** The `q` quantile (0 to 1) of a histogram over the window; NaN while nothing was observed. */
  quantile<D extends Histogram>(q: number, metric: D, selection?: Selection<D>): Query;
}

interface Reading {
  readonly by?: readonly string[];
  readonly where?: Readonly<Record<string, string | undefined>>;
  readonly suffix?: '_count' | '_bucket';
  readonly overWindow?: 'rate' | 'last_over_time' | 'avg_over_time';
}

export function queriesOf(source: Source): Queries {
  const query = (metric: MetricDefinition, aggregation: Aggregation, reading: Reading = {}): Query => {
    const { by = [], where = {}, suffix = '', overWindow } = reading;
    return aggregate(aggregation, by, ({ matchers, window, offset }) =>
      source(metric, matchers, (list) => {
        const series = selector(metric.name + suffix, [...list, ...matcherList(where)]);
        if (overWindow === undefined) return series;
        return `${overWindow}(${series}[${window}]${offset === undefined ? '' : ` offset ${offset}`})`;
      }),
    );
  };
  return {
    value: query,
    seen: (metric, selection) => query(metric, 'max', { ...selection, overWindow: 'last_over_time' }),
    lowestAverage: (metric, selection) => query(metric, 'min', { ...selection, overWindow: 'avg_over_time' }),
    rate: (metric, selection) => query(metric, 'sum', { ...selection, overWindow: 'rate' }),
    observations: (metric, selection) => query(metric, 'sum', { ...selection, suffix: '_count', overWindow: 'rate' }),
    quantile(q, metric, selection) {
      const by = [...(selection?.by ?? []), 'le'];
      const buckets = query(metric, 'sum', { ...selection, by, suffix: '_bucket', overWindow: 'rate' });
      return Object.assign(promql`histogram_quantile(${q}, ${buckets})`, { by: selection?.by });
    },
  };
}

/** Aggregates a gauge that the operator exports about resources. */
export const state: Queries['value'] = queriesOf(resourceStatus).value;

/** Combines queries, as in promql`${errors} / ${requests}`. The result has the labels of the first one. */
export function promql(literals: TemplateStringsArray, ...parts: readonly (Query | number)[]): Query {
  const text: Query = (scope) =>
    String.raw(literals, ...parts.map((part) => (typeof part === 'number' ? part : part(scope))));
  return Object.assign(text, { by: parts.find((part) => typeof part !== 'number')?.by });
}

export function aggregate(aggregation: Aggregation, by: readonly string[], query: Query): Query {
  const text: Query = (scope) => `${aggregation}${by.length === 0 ? '' : ` by (${by.join(', ')})`} (${query(scope)})`;
  return Object.assign(text, { by });
}

/**
 * Returns 0 where `query` has no result, for series that exist only after their first event. If `query` keeps labels,
 * pass a query with the same labels as `like`.
 */
export function orZero(query: Query, like?: Query): Query {
  return like === undefined ? promql`${query} or vector(0)` : promql`${query} or 0 * ${like}`;
}

/** Defines a gauge that Sluice does not declare itself, such as `process_resident_memory_bytes`. */
export function gaugeOf(name: string): Gauge & { labels: readonly [] } {
  return { type: 'gauge', name, help: '', labels: [] };
}

export function counterOf(name: string): Counter & { labels: readonly [] } {
  return { type: 'counter', name, help: '', labels: [] };
}
