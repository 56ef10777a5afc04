import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from 'prom-client';

/**
 * Declares one metric. The exporter, dashboards, alert rules and docs/reference/metrics.md are all derived from these
 * declarations.
 */
export interface MetricDefinition {
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** Full metric name, including the unit suffix (`_seconds`, `_bytes`, `_total`). */
  readonly name: string;
  /** Help text that states what is measured and in which unit. */
  readonly help: string;
  readonly labels: readonly string[];
  /** Upper bounds of the buckets, in ascending order. Histograms only. */
  readonly buckets?: readonly number[];
}

/** Metric definitions, keyed by the names that the code uses for them. */
export type MetricDefinitions = Readonly<Record<string, MetricDefinition>>;

type Labels<D extends MetricDefinition> = D['labels'][number];

type MetricOf<D extends MetricDefinition> = D['type'] extends 'counter'
  ? Counter<Labels<D>>
  : D['type'] extends 'gauge'
    ? Gauge<Labels<D>>
    : Histogram<Labels<D>>;

/** The prom-client metrics for a set of definitions, under the same keys. */
export type Metrics<Ds extends MetricDefinitions> = { readonly [K in keyof Ds]: MetricOf<Ds[K]> };

/** Type-checks metric definitions and preserves their literal types, so that a misspelled label is a compile error. */
export function defineMetrics<const Ds extends MetricDefinitions>(definitions: Ds): Ds {
  return definitions;
}

/** Registers `definitions` in `registry` and returns the live metrics under the same keys. */
export function createMetrics<const Ds extends MetricDefinitions>(definitions: Ds, registry: Registry): Metrics<Ds> {
  const metrics: Record<string, Counter | Gauge | Histogram> = {};
  for (const [key, { type, name, help, labels, buckets }] of Object.entries(definitions)) {
    const common = { name, help, labelNames: [...labels], registers: [registry] };
    if (type === 'counter') metrics[key] = new Counter(common);
    else if (type === 'gauge') metrics[key] = new Gauge(common);
    else metrics[key] = new Histogram(buckets === undefined ? common : { ...common, buckets: [...buckets] });
  }
  return metrics as Metrics<Ds>;
}

/**
 * prom-client's internal record for one label set. The functions below update it directly because prom-client has no
 * API for what they do. Tests compare each of them with the public API.
 */
interface Series {
  readonly labels: Readonly<Record<string, unknown>>;
}
interface Counted extends Series {
  value: number;
}
interface Observed extends Series {
  readonly bucketValues: Record<number, number>;
  sum: number;
  count: number;
}

function seriesOf<S extends Series>(metric: Counter | Histogram, labels: Series['labels']): S {
  const { hashMap } = metric as unknown as { readonly hashMap: Readonly<Record<string, S>> };
  const wanted = Object.entries(labels);
  const found = Object.values(hashMap).find((one) => wanted.every(([name, value]) => one.labels[name] === value));
  if (found === undefined)
    throw new Error('cannot find the metric series in prom-client: the installed version is not supported');
  return found;
}

/**
 * Returns a function equivalent to `counter.inc(labels, by)` for a fixed label set, at a tenth of the cost. Use it for
 * events that occur ten thousand times a second. As with `inc`, the series is not exported before the first call.
 */
export function countWith<L extends string>(
  counter: Counter<L>,
  labels: Readonly<Record<L, string>>,
): (by?: number) => void {
  let series: Counted | undefined;
  return (by = 1) => {
    if (series === undefined) {
      counter.inc(labels, by);
      series = seriesOf(counter, labels);
    } else series.value += by;
  };
}

/** Like `countWith`, but for `histogram.observe(labels, value)`. */
export function observeWith<L extends string>(
  histogram: Histogram<L>,
  labels: Readonly<Record<L, string>>,
): (value: number) => void {
  let series: Observed | undefined;
  return (value) => {
    if (series === undefined) {
      histogram.observe(labels, value);
      series = seriesOf(histogram, labels);
    } else add(histogram, series, value, 1);
  };
}

/**
 * Observes `value` `count` times at the cost of one observation, for commands that are acknowledged in batches of
 * thousands. The histogram must have no labels.
 */
export function observeMany(histogram: Histogram<never>, value: number, count: number): void {
  if (count < 1) return;
  histogram.observe(value);
  add(histogram, seriesOf(histogram, {}), value, count - 1);
}

function add<L extends string>(histogram: Histogram<L>, series: Observed, value: number, count: number): void {
  const { upperBounds } = histogram as unknown as { readonly upperBounds: readonly number[] };
  const bound = upperBounds.find((upper) => value <= upper);
  series.sum += value * count;
  series.count += count;
  if (bound !== undefined) series.bucketValues[bound] = (series.bucketValues[bound] ?? 0) + count;
}

/** Creates a registry that contains the default process and Node metrics (`process_*`, `nodejs_*`). */
export function createRegistry(): Registry {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: LAG_SAMPLE_MS });
  const gaugeOf = (name: string): Gauge => registry.getSingleMetric(`nodejs_eventloop_lag_${name}_seconds`) as Gauge;
  for (const name of ['min', 'max', 'mean', 'p50', 'p90', 'p99']) correctLag(gaugeOf(name), LAG_SAMPLE_MS / 1_000);
  correctLag(gaugeOf('stddev'), 0);
  return registry;
}

/** At prom-client's default of 10 ms, sampling the event loop takes most of the CPU time of an idle process. */
const LAG_SAMPLE_MS = 200;

/**
 * prom-client sets these gauges to the time between two samples, of which the lag is the part that exceeds the interval.
 * Without a sample since the last scrape, it sets NaN, nearly 0 or 2^63 ns. The gauge then keeps its value.
 */
function correctLag(gauge: Gauge, intervalSeconds: number): void {
  const set = gauge.set.bind(gauge);
  gauge.set = (_labels: unknown, value?: unknown) => {
    const seconds = Number(value);
    const hasSample = seconds >= intervalSeconds / 2 && seconds < 2 ** 62 / 1e9;
    if (hasSample) set(Math.max(0, seconds - intervalSeconds));
  };
}
