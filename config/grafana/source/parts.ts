import type { KindName } from '@sluice/api';
import { serviceMetrics } from '../../../libraries/kit/metrics.ts';
import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { type DashboardDefinition, lines, number, type Panel, type Row } from './dashboard.ts';
import { counterOf, gaugeOf, orZero, promql, type Query, queriesOf, state } from './promql.ts';
import { labeledSeries, resourceStatus, type Source } from './sources.ts';

// Rows and panels that several dashboards share.

const { info, active, condition, counterUsed, replicas, readyReplicas } = resourceMetrics;

/** The labels that identify a resource. */
export const IDENTITY = ['cluster', 'kind', 'namespace', 'name'] as const;
export const cpuSeconds = counterOf('process_cpu_seconds_total');
export const residentBytes = gaugeOf('process_resident_memory_bytes');
export const alerts = {
  ...gaugeOf('ALERTS'),
  labels: ['alertname', 'alertstate', 'priority', 'kind', 'node'],
} as const;
export const firingAlerts = { alertname: '=~"Sluice.+"', alertstate: '="firing"' } as const;

const ofKind = (kind?: KindName): { readonly kind?: string } => (kind === undefined ? {} : { kind: `="${kind}"` });

/** Offers the label values of the resources of one kind, or of all resources. */
export function resourceValues(kind?: KindName): DashboardDefinition['valuesOf'] {
  return (label) => queriesOf(resourceStatus).seen(info, { by: [label], where: ofKind(kind) });
}

/** Returns the variables of a dashboard for the resources of one kind. */
export function resourceVariables(kind: KindName): Pick<DashboardDefinition, 'variables' | 'valuesOf'> {
  return { variables: ['cluster', 'namespace', 'name'], valuesOf: resourceValues(kind) };
}

export function failingConditions(kind?: KindName): Query {
  const of = (types: string): Query =>
    state(condition, 'max', { by: [...IDENTITY, 'type'], where: { ...ofKind(kind), type: `=~"${types}"` } });
  const shouldBeTrue = of('Accepted|Ready|Exposed|Published|BackedUp|BackupVerified|BackupsIntact');
  const shouldBeFalse = of('Stalled|LedgerRegressed|Diverged');
  const isActive = state(active, 'max', { by: IDENTITY });
  return promql`(${shouldBeTrue} == 0 or ${shouldBeFalse} == 1) unless ignoring (type) ${isActive} == 0`;
}

/** Returns the firing alerts whose priority matches the regular expression, by resource. */
export function alertsOf(priorities: string, kind?: KindName): Query {
  return queriesOf(labeledSeries).value(alerts, 'max', {
    by: [...IDENTITY, 'alertname'],
    where: { ...firingAlerts, ...ofKind(kind), priority: `=~"${priorities}"` },
  });
}

/**
 * Returns one value per resource in the `readiness` format. A resource without a status is unknown. Alerts override the
 * Ready condition, because they come from the metrics of the pods, which can disagree with the operator's.
 */
export function readiness(kind?: KindName): Query {
  const isActive = state(active, 'max', { by: IDENTITY, where: ofKind(kind) });
  const isReady = state(condition, 'max', { by: IDENTITY, where: { ...ofKind(kind), type: '="Ready"' } });
  const down = promql`0 * ${isActive} and ignoring (alertname) ${alertsOf('P0', kind)}`;
  const problems = [failingConditions(kind), alertsOf('P1|P2', kind)];
  if (kind === undefined || kind === 'SequenceCounter') {
    const used = state(counterUsed, 'max', { by: ['cluster', 'namespace', 'name'] });
    problems.push(promql`label_replace(${used} >= 1, "kind", "SequenceCounter", "", "")`);
  }
  const anyProblem = problems.reduce((all, one) => promql`${all} or ${one}`);
  const degraded = promql`(${isReady} == 1) / 2 and ignoring (type, alertname) (${anyProblem})`;
  return promql`(2 + (${isActive} == 0) or ${down} or ${degraded} or ${isReady} or -${isActive})`;
}

export function resourceCount(kind: KindName): Panel {
  const query = orZero(state(info, 'sum', { where: ofKind(kind) }), state(info, 'sum'));
  return number(`${kind}s`, `Number of ${kind}s that match the dashboard variables.`, 'count', query);
}

/** Returns panels for the number of resources, their readiness, and their desired and ready pods. */
export function healthPanels(kind: KindName): Panel[] {
  const where = ofKind(kind);
  return [
    resourceCount(kind),
    number(
      'State',
      `The worst state among the selected ${kind}s, from their conditions and firing alerts.`,
      'readiness',
      promql`min ${readiness(kind)}`,
    ),
    number(
      'Desired pods',
      'Total number of desired pods of the selected resources.',
      'count',
      state(replicas, 'sum', { where }),
    ),
    number(
      'Ready pods',
      'Total number of ready pods of the selected resources.',
      'count',
      state(readyReplicas, 'sum', { where }),
    ),
  ];
}

/** Returns a row with the request rate, errors and latency of a Sluice HTTP service. */
export function serviceRow(pods: Source): Row {
  const { observations, quantile, rate } = queriesOf(pods);
  const { requests, requestSeconds } = serviceMetrics;
  return {
    title: 'HTTP service',
    isCollapsed: true,
    panels: [
      lines('Request rate', 'HTTP requests per second, by status code.', 'ops', [rate(requests, { by: ['code'] })]),
      lines('Request rate by route', 'HTTP requests per second, by route pattern.', 'ops', [
        observations(requestSeconds, { by: ['route'] }),
      ]),
      lines(
        'Request latency',
        'Median and 99th percentile of HTTP request latency, from the request line to the end of the response.',
        's',
        [
          { query: quantile(0.5, requestSeconds), legend: 'p50' },
          { query: quantile(0.99, requestSeconds), legend: 'p99' },
        ],
      ),
    ],
  };
}

/** Returns a row with the CPU usage, memory usage and event loop delay of each pod. */
export function processRow(pods: Source): Row {
  const { rate, value } = queriesOf(pods);
  return {
    title: 'Processes',
    isCollapsed: true,
    panels: [
      lines('CPU cores', 'CPU cores used by each pod.', 'short', [rate(cpuSeconds, { by: ['namespace', 'pod'] })]),
      lines('Memory', 'Resident memory of each pod.', 'bytes', [
        value(residentBytes, 'sum', { by: ['namespace', 'pod'] }),
      ]),
      lines(
        'Event loop delay',
        '99th percentile of Node.js event loop delay in each pod. A high value delays every response.',
        's',
        [value(gaugeOf('nodejs_eventloop_lag_p99_seconds'), 'max', { by: ['namespace', 'pod'] })],
      ),
    ],
  };
}
