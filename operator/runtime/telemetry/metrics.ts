import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from 'prom-client';

/** One metric, declared once: exporter, dashboards, alert rules and docs/reference/metrics.md all come from these declarations. */
export interface MetricDefinition {
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** Full exposition name, unit in the name (`_seconds`, `_bytes`, `_total`). */
  readonly name: string;
  /** One sentence: what is counted, in which unit. */
  readonly help: string;
  readonly labels: readonly string[];
  /** Upper bounds, ascending; histograms only. */
  readonly buckets?: readonly number[];
}

/** Metrics by the names the code uses for them. */
export type MetricDefinitions = Readonly<Record<string, MetricDefinition>>;

type Labels<D extends MetricDefinition> = D['labels'][number];

type MetricOf<D extends MetricDefinition> = D['type'] extends 'counter'
  ? Counter<Labels<D>>
  : D['type'] extends 'gauge'
    ? Gauge<Labels<D>>
    : Histogram<Labels<D>>;

/** The live metrics of definitions, under the same names. */
export type Metrics<Ds extends MetricDefinitions> = { readonly [K in keyof Ds]: MetricOf<Ds[K]> };

/** Checks the shape and keeps the literal types, so that a misspelt label fails the compiler. */
export function defineMetrics<const Ds extends MetricDefinitions>(definitions: Ds): Ds {
  return definitions;
}

/** Registers `definitions` in `registry` and returns the live metrics under the same keys. */
export function createMetrics<const Ds extends MetricDefinitions>(definitions: Ds, registry: Registry): Metrics<Ds> {
  const made: Record<string, Counter | Gauge | Histogram> = {};
  for (const [key, { type, name, help, labels, buckets }] of Object.entries(definitions)) {
    const common = { name, help, labelNames: [...labels], registers: [registry] };
    if (type === 'counter') made[key] = new Counter(common);
    else if (type === 'gauge') made[key] = new Gauge(common);
    else made[key] = new Histogram(buckets === undefined ? common : { ...common, buckets: [...buckets] });
  }
  return made as Metrics<Ds>;
}

/** What prom-client keeps of one set of labels. It has no calls for what follows; tests compare each with the calls that there are. */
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
  if (found === undefined) throw new Error('prom-client keeps its values in another way');
  return found;
}

/**
 * `counter.inc(labels, by)` for one set of labels at a tenth of its cost: for what happens ten thousand times a second. As there, nothing is shown
 * before the first call.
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

/** The same for `histogram.observe(labels, value)`. */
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

/** `count` times `observe(value)`, at the cost of one: for commands that are answered by the thousand. The histogram has no labels. */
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

/** A registry with the metrics of process and Node (`process_*`, `nodejs_*`) in it. */
export function createRegistry(): Registry {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  return registry;
}
