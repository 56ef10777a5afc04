// Selects series by the only target labels that every Prometheus setup has, `namespace` and `pod`. In particular, a
// PodMonitor adds no label for the resource's name unless it has relabelings.
import type { MetricDefinition } from '@sluice/runtime/telemetry';
import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { orderBookMetrics } from '../../../workloads/order-book/metrics.ts';
import { counterMetrics } from '../../../workloads/sequence-counter/metrics.ts';

/** The labels that dashboards filter and group by. `name` is the name of a Sluice resource. */
export type TargetLabel = 'cluster' | 'namespace' | 'name' | 'pod';

/** Matchers by label with their operator, `=` or `=~`, such as `=~"$namespace"`. */
export type Matchers = Readonly<Partial<Record<TargetLabel, string>>>;

/** Renders an instant vector of one metric, given label matchers such as `pod="a"`. */
type Read = (matchers: readonly string[]) => string;

/** Renders the series of a metric that one type of exporter has, with the target labels set. */
export type Source = (metric: MetricDefinition, matchers: Matchers, read: Read) => string;

export function matcherList(matchers: Readonly<Record<string, string | undefined>>): string[] {
  return Object.entries(matchers).flatMap(([label, matcher]) => (matcher === undefined ? [] : `${label}${matcher}`));
}

export function selector(name: string, matchers: readonly string[]): string {
  return matchers.length === 0 ? name : `${name}{${matchers.join(', ')}}`;
}

/** Series that already have the target labels, such as alerts. */
export const labeledSeries: Source = (_metric, matchers, read) => read(matcherList(matchers));

/** The operator shares its metric names with Go operators and the kubelet, so its pods are selected by name. */
export const operatorPods: Source = (_metric, matchers, read) => {
  return read([...matcherList(matchers), 'pod=~".*sluice-operator.*"']);
};

/**
 * The gauges that all operator pods export about resources, each counted once. Without `honorLabels`, Prometheus moves
 * the resource's namespace to `exported_namespace`.
 */
export const resourceStatus: Source = ({ labels }, { namespace = '!=""', ...others }, read) => {
  const honored = read(matcherList({ ...others, namespace, exported_namespace: '=""' }));
  const moved = read(matcherList({ ...others, exported_namespace: namespace }));
  const restored = `label_replace(${moved}, "namespace", "$1", "exported_namespace", "(.+)")`;
  return `max by (cluster, ${labels.join(', ')}) (${honored} or ${restored})`;
};

/** Pods whose name is that of their resource, a hyphen, and text that matches `suffix`. */
function podsEndingIn(suffix: string): Source {
  return (_metric, { name = '=~".+"', ...others }, read) => {
    const names = name.replace(/^=~?"(.*)"$/, '$1');
    const series = read([...matcherList(others), `pod=~"(${names})-${suffix}"`]);
    return `label_replace(${series}, "name", "$1", "pod", "(.+)-${suffix}")`;
  };
}

/**
 * StatefulSet pods that export `marker`. Other programs also have metrics such as `http_requests_total`. A pod stays
 * known for an hour, so that a rate does not drop while the pod is replaced.
 */
function podsExporting(marker: MetricDefinition): Source {
  return (metric, matchers, read) => {
    const series = podsEndingIn('[0-9]+')(metric, matchers, read);
    if (metric.name.startsWith('sluice_')) return series;
    const marked = selector(marker.name, matcherList({ ...matchers, name: undefined }));
    return `(${series} and on (cluster, namespace, pod) last_over_time(${marked}[1h]))`;
  };
}

export const bookPods: Source = podsExporting(orderBookMetrics.leads);
export const counterPods: Source = podsExporting(counterMetrics.holds);
export const backupPods: Source = podsEndingIn('backup-0');

/** The pods of AppDeployments. An app stays known for an hour, so that its traffic shows while the operator is down. */
export const appPods: Source = (metric, matchers, read) => {
  const { info } = resourceMetrics;
  const apps = resourceStatus(info, matchers, (list) => {
    return `last_over_time(${selector(info.name, [...list, 'kind="AppDeployment"'])}[1h])`;
  });
  return `(${podsEndingIn('[a-z0-9]+-[a-z0-9]{5}')(metric, matchers, read)} and on (cluster, namespace, name) ${apps})`;
};

export function anyOf(...sources: readonly Source[]): Source {
  return (...args) => `(${sources.map((source) => source(...args)).join(' or ')})`;
}

/** Narrows a source to the pods whose `flag` gauge is 1, for values that followers or standbys would duplicate. */
export function leadersOf(source: Source, flag: MetricDefinition): Source {
  return (metric, matchers, read) => {
    const flags = selector(flag.name, matcherList({ ...matchers, name: undefined }));
    return `(${source(metric, matchers, read)} and on (cluster, namespace, pod) ${flags} == 1)`;
  };
}
