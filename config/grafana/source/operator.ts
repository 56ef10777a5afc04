import { controllerMetrics } from '../../../operator/runtime/controller/metrics.ts';
import { electionMetrics } from '../../../operator/runtime/election/metrics.ts';
import { eventMetrics } from '../../../operator/runtime/events/metrics.ts';
import { restClientMetrics } from '../../../operator/runtime/kube/request-metrics.ts';
import { workqueueMetrics } from '../../../operator/runtime/queue/metrics.ts';
import { reflectorMetrics } from '../../../operator/runtime/watch/metrics.ts';
import { allAnnotations } from './annotations.ts';
import { type DashboardDefinition, labeled, lines, number, type Panel, stacked } from './dashboard.ts';
import { processRow } from './parts.ts';
import { orZero, queriesOf } from './promql.ts';
import { leadersOf, operatorPods } from './sources.ts';

const controller = controllerMetrics;
const queue = workqueueMetrics;
const watch = reflectorMetrics;
const requests = restClientMetrics;
const leader = electionMetrics.master;
const { quantile, rate, seen, value } = queriesOf(operatorPods);
const ofLeader = queriesOf(leadersOf(operatorPods, leader));

export const operatorLeaderPanel: Panel = number(
  'Operator up',
  'Whether an operator pod holds the leader election Lease.',
  'flag',
  orZero(value(leader, 'max')),
);

export const operatorDashboard: DashboardDefinition = {
  uid: 'sluice-operator',
  title: 'Sluice / Operator',
  description: 'Reconciliations, workqueues, watches and API server requests of the Sluice operator.',
  variables: ['cluster', 'namespace', 'pod'],
  valuesOf: (label) => seen(controller.maxConcurrent, { by: [label] }),
  annotations: allAnnotations,
  rows: [
    {
      title: 'Overview',
      panels: [
        operatorLeaderPanel,
        number(
          'Workqueue depth',
          'Number of keys waiting in all workqueues. It should return to 0.',
          'count',
          ofLeader.value(queue.depth, 'sum'),
        ),
        number(
          'Active reconciliations',
          'Number of reconciliations currently in progress.',
          'count',
          ofLeader.value(controller.active, 'sum'),
        ),
        number('Reconciliation errors', 'Failed reconciliations per second.', 'ops', orZero(rate(controller.errors))),
        number(
          'Longest reconciliation',
          'Elapsed time of the longest reconciliation that is still in progress.',
          's',
          value(queue.longestSeconds, 'max'),
        ),
        number(
          'Cached objects',
          'Total number of objects in the watch caches of all operator pods.',
          'count',
          value(watch.objects, 'sum'),
        ),
      ],
    },
    {
      title: 'Reconciliations',
      panels: [
        lines('Reconciliation rate', 'Reconciliations per second, by controller.', 'ops', [
          rate(controller.reconciles, { by: ['controller'] }),
        ]),
        lines('Reconciliation results', 'Reconciliations per second, by result.', 'ops', [
          rate(controller.reconciles, { by: ['result'] }),
        ]),
        lines('Reconciliation duration', 'Median and 99th percentile of reconciliation duration, by controller.', 's', [
          labeled(quantile(0.5, controller.seconds, { by: ['controller'] }), 'p50'),
          labeled(quantile(0.99, controller.seconds, { by: ['controller'] }), 'p99'),
        ]),
        lines(
          'Active reconciliations by controller',
          'Number of reconciliations in progress, by controller.',
          'count',
          [ofLeader.value(controller.active, 'sum', { by: ['controller'] })],
        ),
      ],
    },
    {
      title: 'Workqueues',
      panels: [
        lines('Depth by controller', 'Number of keys waiting in the workqueue of each controller.', 'count', [
          ofLeader.value(queue.depth, 'sum', { by: ['controller'] }),
        ]),
        lines('Queue latency', '99th percentile of the time that a key waits in the workqueue.', 's', [
          quantile(0.99, queue.queueSeconds, { by: ['controller'] }),
        ]),
        lines('Retries', 'Keys added to the workqueue again after a failure, per second.', 'ops', [
          rate(queue.retries, { by: ['controller'] }),
        ]),
      ],
    },
    {
      title: 'Leader election',
      panels: [
        stacked('Leader', 'A band in the color of the operator pod that is the leader.', [
          value(leader, 'max', { by: ['pod'] }),
        ]),
      ],
    },
    {
      title: 'Watches',
      panels: [
        lines('Watch events', 'Watch events received per second, by resource.', 'ops', [
          rate(watch.events, { by: ['resource'] }),
        ]),
        lines('Cached objects by resource', 'Number of objects in the watch cache, by resource.', 'count', [
          value(watch.objects, 'max', { by: ['resource'] }),
        ]),
        lines('Lists and failures', 'Full lists, and failed list or watch requests, per second.', 'ops', [
          { query: orZero(rate(watch.lists)), legend: 'lists' },
          { query: orZero(rate(watch.failures)), legend: 'failures' },
        ]),
      ],
    },
    {
      title: 'API server',
      panels: [
        lines('Request rate', 'Requests to the API server per second, by status code.', 'ops', [
          rate(requests.requests, { by: ['code'] }),
        ]),
        lines('Request latency', '99th percentile of API server request latency, by verb.', 's', [
          quantile(0.99, requests.seconds, { by: ['verb'] }),
        ]),
        lines('Kubernetes events', 'Kubernetes events recorded per second, by result.', 'ops', [
          rate(eventMetrics.events, { by: ['result'] }),
        ]),
      ],
    },
    processRow(operatorPods),
  ],
};
