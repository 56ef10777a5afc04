import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';

interface ScrapeJob {
  readonly job_name: string;
  readonly honor_labels?: boolean;
  readonly relabel_configs: readonly { source_labels?: string[]; replacement?: string; target_label?: string }[];
}

const read = (path: string): string => readFileSync(new URL(`../../../config/${path}`, import.meta.url), 'utf8');
const jobs: readonly ScrapeJob[] = parse(read('prometheus/prometheus.yml')).scrape_configs;
const monitors = parseAllDocuments(read('alerts/prometheus-operator/pod-monitors.yaml')).map((one) => one.toJS());

/** The target labels that the Prometheus Operator adds for every PodMonitor, apart from `job` and `instance`. */
const defaults = [
  { sourceLabels: ['__meta_kubernetes_namespace'], targetLabel: 'namespace' },
  { sourceLabels: ['__meta_kubernetes_pod_name'], targetLabel: 'pod' },
  { sourceLabels: ['__meta_kubernetes_pod_container_name'], targetLabel: 'container' },
  { replacement: 'metrics', targetLabel: 'endpoint' },
];

test.each([
  ['operator', 'sluice-operator'],
  ['pods', 'sluice-workloads'],
  ['apps', 'sluice-apps'],
])('the scrape job %s adds the same labels as the PodMonitor %s', (jobName, monitorName) => {
  const job = jobs.find(({ job_name }) => job_name === jobName);
  const [endpoint] = monitors.find(({ metadata }) => metadata.name === monitorName).spec.podMetricsEndpoints;
  const added = job?.relabel_configs.filter(({ target_label }) => target_label !== undefined);
  expect(added?.map((rule) => [rule.target_label, rule.source_labels, rule.replacement])).toEqual(
    [...defaults, ...endpoint.relabelings].map((rule) => [rule.targetLabel, rule.sourceLabels, rule.replacement]),
  );
  expect(job?.honor_labels).toBe(endpoint.honorLabels);
});

// With `overrideHonorLabels`, as on OpenShift, a target label `name` would replace the name of the resource in the operator's metrics.
test('the PodMonitor of the operator adds the labels of the workloads except for name, and alone may set a namespace', () => {
  const [operator, workloads] = ['sluice-operator', 'sluice-workloads'].map(
    (name) => monitors.find(({ metadata }) => metadata.name === name).spec.podMetricsEndpoints[0],
  );
  const relabelings = workloads.relabelings.filter((rule: { targetLabel: string }) => rule.targetLabel !== 'name');
  expect(operator).toEqual({ ...workloads, relabelings, honorLabels: true });
  expect(workloads.honorLabels).toBeUndefined();
});
