// The rows and panels that the fleet and namespace dashboards share.
import { kindNames } from '@sluice/api';
import { serviceMetrics } from '../../../libraries/kit/metrics.ts';
import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { backupMetrics } from '../../../workloads/order-book/backup/metrics.ts';
import { orderBookMetrics } from '../../../workloads/order-book/metrics.ts';
import { publisherMetrics } from '../../../workloads/order-book/publishing/metrics.ts';
import { counterMetrics } from '../../../workloads/sequence-counter/metrics.ts';
import { type Format, lines, needing, number, type Panel, type Row } from './dashboard.ts';
import {
  alerts,
  alertsOf,
  cpuSeconds,
  failingConditions,
  firingAlerts,
  IDENTITY,
  readiness,
  residentBytes,
  resourceCount,
} from './parts.ts';
import { aggregate, orZero, promql, type Query, queriesOf, state } from './promql.ts';
import {
  anyOf,
  appPods,
  backupPods,
  bookPods,
  counterPods,
  labeledSeries,
  leadersOf,
  type TargetLabel,
} from './sources.ts';

export const NAMESPACE_UID = 'sluice-namespace';
const MAX_LINES = 10;

const { active, counterUsed } = resourceMetrics;
const firingWithNode = queriesOf(labeledSeries).value(alerts, 'sum', {
  by: ['priority', 'alertname', 'cluster', 'namespace', 'name', 'node'],
  where: firingAlerts,
});
// An alert is about either a resource or a node, so one column names both.
const firing = promql`sum without (node) (label_replace(${firingWithNode}, "name", "$1", "node", "(.+)"))`;
const outages = promql`sum without (alertname) (label_replace(${alertsOf('P0')}, "type", "$1", "alertname", "(.+)"))`;
const failing = promql`(${failingConditions()}) or ignoring (type) ${outages}`;

export function notReady(by: readonly TargetLabel[]): Query {
  return aggregate('sum', by, promql`${readiness()} <= bool 0`);
}

export const summaryPanels: readonly Panel[] = [
  ...kindNames.map(resourceCount),
  number(
    'Stopped',
    'Resources that are hibernated, on standby, scaled to zero or being deleted.',
    'count',
    promql`sum (1 - ${state(active, 'max', { by: IDENTITY })})`,
  ),
  number(
    'Not ready',
    'Resources that should serve, but whose Ready condition is not True or that have a firing P0 alert.',
    'problems',
    notReady([]),
  ),
  number(
    'Firing alerts',
    'Sluice alerts that are firing in this Prometheus.',
    'problems',
    orZero(promql`sum (${firing})`),
  ),
];

export const problemsRow: Row = {
  title: 'Problems',
  panels: needing(
    'incident',
    {
      kind: 'table',
      title: 'Alerts',
      description: 'Firing Sluice alerts, most urgent first. Each has a runbook of the same name.',
      labels: { priority: 'Priority', alertname: 'Alert', namespace: 'Namespace', name: 'Name' },
      link: { label: 'namespace', uid: NAMESPACE_UID },
      series: [{ query: firing, legend: '' }],
    },
    {
      kind: 'table',
      title: 'Failing conditions',
      description:
        'Conditions that report a problem, and P0 alerts of resources without such a condition. Run "kubectl sluice status" for the cause.',
      labels: { namespace: 'Namespace', kind: 'Kind', name: 'Name', type: 'Condition' },
      link: { label: 'namespace', uid: NAMESPACE_UID },
      series: [{ query: failing, legend: '' }],
    },
  ),
};

function topLines(by: readonly TargetLabel[], title: string, description: string, format: Format, query: Query): Panel {
  const legend = by.map((label) => `{{${label}}}`).join('/');
  return lines(title, `${description} Shows the ${MAX_LINES} highest.`, format, [
    { query: promql`topk(${MAX_LINES}, ${query})`, legend },
  ]);
}

export function usageRow(by: readonly TargetLabel[]): Row {
  const { rate, value } = queriesOf(anyOf(appPods, bookPods, counterPods));
  const requests = rate(serviceMetrics.requests, { by });
  const errors = orZero(rate(serviceMetrics.requests, { by, where: { code: '=~"5.."' } }), requests);
  const commands = queriesOf(bookPods).rate(orderBookMetrics.commands, { by });
  const numbers = queriesOf(counterPods).rate(counterMetrics.numbers, { by });
  const memory = value(residentBytes, 'sum', { by });
  return {
    title: 'Traffic and usage',
    panels: [
      topLines(by, 'HTTP requests', 'HTTP requests per second.', 'ops', requests),
      topLines(by, 'Order book commands', 'Orders and cancellations acknowledged per second.', 'ops', commands),
      topLines(by, 'Issued numbers', 'Numbers issued by counters per second.', 'ops', numbers),
      topLines(by, 'Server errors', 'HTTP responses with a 5xx status code per second.', 'ops', errors),
      topLines(
        by,
        'CPU cores',
        'CPU usage of the serving processes that report it.',
        'short',
        rate(cpuSeconds, { by }),
      ),
      topLines(by, 'Memory', 'Resident memory of the serving processes that report it.', 'bytes', memory),
    ],
  };
}

export function dataRow(): Row {
  const by = ['namespace', 'name'] as const;
  const backupDelay = queriesOf(backupPods).value(backupMetrics.lagSeconds, 'max', { by });
  const unpublished = queriesOf(leadersOf(bookPods, orderBookMetrics.leads)).value(publisherMetrics.lag, 'max', { by });
  const volume = queriesOf(bookPods).value(orderBookMetrics.volumeUsed, 'max', { by });
  const range = state(counterUsed, 'max', { by });
  return {
    title: 'Durability and capacity',
    panels: [
      topLines(by, 'Backup delay', 'Age of the oldest command that is not backed up.', 's', backupDelay),
      ...needing(
        'publishing',
        topLines(by, 'Unpublished trades', 'Trades that the broker has not acknowledged.', 'count', unpublished),
      ),
      topLines(by, 'Volume used', 'Usage of the fullest volume of each order book.', 'percentunit', volume),
      topLines(by, 'Counter range used', 'Reserved share of the fullest counter.', 'percentunit', range),
    ],
  };
}
