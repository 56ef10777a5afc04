import { buildMetrics } from '@sluice/contract';
import type { MetricDefinition, MetricDefinitions } from '@sluice/runtime/telemetry';
import { sampleAppMetrics } from '../../../config/grafana/source/sample-app-metrics.ts';
import { authMetrics, certificateMetrics, serviceMetrics } from '../../../libraries/kit/metrics.ts';
import { injectedDrainMetrics } from '../../../operator/controllers/injected-drain/metrics.ts';
import { fleetMetrics } from '../../../operator/fleet-metrics.ts';
import { nodeMetrics } from '../../../operator/node-metrics.ts';
import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { controllerMetrics } from '../../../operator/runtime/controller/metrics.ts';
import { electionMetrics } from '../../../operator/runtime/election/metrics.ts';
import { eventMetrics } from '../../../operator/runtime/events/metrics.ts';
import { restClientMetrics } from '../../../operator/runtime/kube/request-metrics.ts';
import { workqueueMetrics } from '../../../operator/runtime/queue/metrics.ts';
import { serveMetrics } from '../../../operator/runtime/serve/metrics.ts';
import { reflectorMetrics } from '../../../operator/runtime/watch/metrics.ts';
import { streamMetrics } from '../../../workloads/order-book/api/streams/metrics.ts';
import { backupMetrics } from '../../../workloads/order-book/backup/metrics.ts';
import { orderBookMetrics } from '../../../workloads/order-book/metrics.ts';
import { publisherMetrics } from '../../../workloads/order-book/publishing/metrics.ts';
import { counterMetrics } from '../../../workloads/sequence-counter/metrics.ts';
import { historyMetrics } from '../../../workloads/trade-history/metrics.ts';
import type { Generator } from './generator.ts';
import { table } from './markdown.ts';

interface Section {
  readonly title: string;
  readonly about: string;
  readonly metrics: readonly MetricDefinition[];
}

const all = (...groups: readonly MetricDefinitions[]) => groups.flatMap((group) => Object.values(group));

const sections: readonly Section[] = [
  {
    title: 'Operator: resource status',
    about:
      'These metrics reflect the status of every AppDeployment, SequenceCounter and OrderBook. All operator pods export the same values, so take the `max` across pods before you sum them.',
    metrics: all(resourceMetrics),
  },
  {
    title: 'Operator: injected workloads',
    about:
      'For [workloads with an injected drain agent](../app-deployment/drain-injection.md). Only the leader counts connections.',
    metrics: all(injectedDrainMetrics),
  },
  {
    title: 'Operator: fleet upgrades',
    about: 'Exported unless `--watch-namespaces` is set.',
    metrics: all(fleetMetrics),
  },
  { title: 'Operator: nodes', about: 'Exported unless `--watch-namespaces` is set.', metrics: all(nodeMetrics) },
  {
    title: 'Operator: reconciles, work queues and API requests',
    about:
      'These metrics use the names, labels and buckets of controller-runtime, so dashboards and alerts for Go operators work unchanged.',
    metrics: all(controllerMetrics, workqueueMetrics, restClientMetrics, electionMetrics),
  },
  {
    title: 'Operator: watches and events',
    about:
      'These metrics describe the watches that fill the caches of the operator, and the Kubernetes Events that it records.',
    metrics: all(reflectorMetrics, eventMetrics),
  },
  {
    title: 'Build',
    about: 'Exported by the operator, order books, backup pods, counters and the trade history.',
    metrics: all(buildMetrics),
  },
  {
    title: 'HTTP requests',
    about: 'Exported by order books, counters, the trade history and the demo issuer.',
    metrics: all(serviceMetrics),
  },
  {
    title: 'HTTP connections',
    about:
      'Exported by the operator, order books, counters and the demo issuer. See [Connection limits](../operations/connection-limits.md).',
    metrics: all(serveMetrics),
  },
  {
    title: 'TLS certificates',
    about: 'Exported by order books and counters with a certificate.',
    metrics: all(certificateMetrics),
  },
  { title: 'Authentication', about: 'Exported by order books and counters.', metrics: all(authMetrics) },
  { title: 'OrderBook', about: 'Exported by each member.', metrics: all(orderBookMetrics, streamMetrics) },
  {
    title: 'OrderBook: trade publishing',
    about: 'Exported by an order book that publishes its trades (`--publish`).',
    metrics: all(publisherMetrics),
  },
  {
    title: 'OrderBook: backups',
    about: 'Exported by the pod `<book>-backup-0`, which exists when `spec.backup` is set.',
    metrics: all(backupMetrics),
  },
  { title: 'SequenceCounter', about: 'Exported by each replica.', metrics: all(counterMetrics) },
  { title: 'Trade history', about: 'Exported by `sluice-history ingest`.', metrics: all(historyMetrics) },
  { title: 'Sample apps', about: 'Exported by go-app and node-app.', metrics: all(sampleAppMetrics) },
];

/** Every metric that a Sluice program declares. */
export const registeredMetrics: readonly MetricDefinition[] = sections.flatMap(({ metrics }) => metrics);

export const metricsGenerator: Generator = {
  name: 'metrics',
  directories: [],
  files: () => [{ path: 'docs/reference/metrics.md', content: page() }],
};

function page(): string {
  const lines = [
    '# Metrics',
    '',
    'Generated from the `metrics.ts` of each program by `make generate`; do not edit.',
    '',
    'Every Sluice pod serves `/metrics` on port 9090, named `metrics`. Node.js programs also export the standard `process_*` and `nodejs_*`',
    'metrics. The provided Prometheus configuration adds the labels `namespace`, `pod`, `node`, `app` (the type of workload) and `name`',
    '(the name of the resource). For dashboards and alerts, see [Monitoring](../operations/monitoring.md).',
    'The `nodejs_eventloop_lag_*` statistics cover the time since the last scrape, with one sample every 200 ms.',
  ];
  for (const { title, about, metrics } of sections) {
    const rows = metrics.map(({ name, type, labels, help }) => [
      `\`${name}\``,
      type,
      labels.map((label) => `\`${label}\``).join(', '),
      help,
    ]);
    lines.push('', `## ${title}`, '', about, '', ...table(['Name', 'Type', 'Labels', 'Meaning'], rows));
  }
  return `${lines.join('\n')}\n`;
}
