import type { CatalogKindName, KindName } from '@sluice/api';
import type { MetricDefinition } from '@sluice/runtime/telemetry';
import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { orderBookMetrics } from '../../../workloads/order-book/metrics.ts';
import { counterMetrics } from '../../../workloads/sequence-counter/metrics.ts';
import { matcherList, selector } from '../../grafana/source/sources.ts';

// Builds PromQL that requires only the target labels `namespace` and `pod`, which the Prometheus Operator always adds,
// and that works with and without `honor_labels`.

/** The labels that identify a resource of a known kind. `cluster` is absent unless one Prometheus has several. */
export const RESOURCE = 'cluster, namespace, name';

/** Matchers by label with their operator, such as `{ code: '=~"5.."' }`. */
type Matchers<D extends MetricDefinition> = Readonly<Partial<Record<D['labels'][number] | 'app' | 'pod', string>>>;

export function select<D extends MetricDefinition>(metric: D, where?: Matchers<D>): string {
  return selector(metric.name, matcherList(where ?? {}));
}

/** Sets the label `to` to the first group of `pattern`, on the series whose label `from` matches it. */
export function copyLabel(series: string, from: string, to: string, pattern = '(.+)'): string {
  return `label_replace(${series}, "${to}", "$1", "${from}", "${pattern}")`;
}

/**
 * Merges the series of all operator pods into one per resource and value of `labels`. Without `honor_labels`, the
 * namespace of the resource is in `exported_namespace`.
 */
export function acrossOperators(series: string, labels: readonly string[] = []): string {
  return `max by (${[RESOURCE, ...labels].join(', ')}) (${copyLabel(series, 'exported_namespace', 'namespace')})`;
}

/** Returns a gauge that the operator exports about resources. The labels in `where` are dropped. */
export function state<D extends MetricDefinition>(metric: D, where?: Matchers<D>): string {
  const dropped = ['namespace', 'name', ...Object.keys(where ?? {})];
  return acrossOperators(
    select(metric, where),
    metric.labels.filter((label) => !dropped.includes(label)),
  );
}

/** Returns 1 for True, 0 for False and -1 for Unknown. Without `kind`, the result has the `kind` label. */
export function condition(type: string, kind?: KindName): string {
  return state(resourceMetrics.condition, { ...(kind && { kind: `="${kind}"` }), type: `="${type}"` });
}

/** Aggregates series of order book or counter pods by resource, whose name is that of the pod without its ordinal. */
export function acrossPods(aggregation: 'max' | 'min' | 'sum', series: string, labels: readonly string[] = []): string {
  return `${aggregation} by (${[RESOURCE, ...labels].join(', ')}) (${copyLabel(series, 'pod', 'name', '(.+)-[0-9]+')})`;
}

/** Returns series of backup pods by order book. */
export function ofBackupPod(series: string): string {
  return `max by (${RESOURCE}) (${copyLabel(series, 'pod', 'name', '(.+)-backup-0')})`;
}

/** Restricts series with a generic name to the pods of one kind, which are recognized by a metric of their own. */
export function ofPodsOf(kind: CatalogKindName, series: string): string {
  const { name } = { OrderBook: orderBookMetrics.leads, SequenceCounter: counterMetrics.holds }[kind];
  return `${series} and on (cluster, namespace, pod) ${name}`;
}
