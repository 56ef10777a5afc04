import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { historyMetrics } from '../../../workloads/trade-history/metrics.ts';
import { rollouts } from './annotations.ts';
import { type DashboardDefinition, labeled, lines, needing, number, stacked } from './dashboard.ts';
import { healthPanels, resourceVariables } from './parts.ts';
import { probeMetrics, uptimeJob } from './probe-metrics.ts';
import { orZero, queriesOf, state } from './promql.ts';
import { sampleAppMetrics } from './sample-app-metrics.ts';
import { appPods, labeledSeries } from './sources.ts';

const resources = resourceMetrics;
const apps = sampleAppMetrics;
const { quantile, rate, value } = queriesOf(appPods);
const probes = queriesOf(labeledSeries);
const byApp = { by: ['namespace', 'name'], where: uptimeJob } as const;
const uptime = probes.lowestAverage(probeMetrics.success, byApp);
const ofKind = { kind: '="AppDeployment"' };

export const appDeploymentDashboard: DashboardDefinition = {
  uid: 'sluice-app-deployment',
  title: 'Sluice / AppDeployment',
  description: 'Rollout progress, connection draining and traffic of AppDeployments.',
  ...resourceVariables('AppDeployment'),
  annotations: [rollouts],
  rows: [
    {
      title: 'Overview',
      panels: [
        ...healthPanels('AppDeployment'),
        number(
          'Draining connections',
          'Number of connections that are still open on draining pods.',
          'count',
          state(resources.drainingConnections, 'sum'),
        ),
        number(
          'Severed connections',
          'Connections that the most recent rollouts cut because the drain deadline expired or a pod was lost. If this is not 0, review spec.drain.',
          'problems',
          state(resources.rolloutConnections, 'sum', { where: { outcome: '=~"severed.*"' } }),
        ),
      ],
    },
    {
      title: 'Rollout',
      panels: [
        lines('Pods', 'Number of desired pods, ready pods, and pods that run the current revision.', 'count', [
          { query: state(resources.replicas, 'sum', { where: ofKind }), legend: 'desired' },
          { query: state(resources.readyReplicas, 'sum', { where: ofKind }), legend: 'ready' },
          { query: state(resources.updatedReplicas, 'sum'), legend: 'updated' },
        ]),
        stacked('Versions', 'Number of ready pods, by application version.', [
          state(resources.versionReplicas, 'sum', { by: ['namespace', 'name', 'version'] }),
        ]),
        lines(
          'Last rollout duration',
          'Time from the start of the most recent rollout until its last old pod was removed.',
          's',
          [state(resources.rolloutSeconds, 'max', { by: ['namespace', 'name'] })],
        ),
      ],
    },
    {
      title: 'Connection draining',
      panels: [
        lines('Draining pods', 'Number of terminating pods that are waiting for their connections to close.', 'count', [
          state(resources.drainingPods, 'sum', { by: ['namespace', 'name'] }),
        ]),
        lines(
          'Connections on draining pods',
          'Open connections on draining pods. The count should reach zero before the drain deadline.',
          'count',
          [state(resources.drainingConnections, 'sum', { by: ['namespace', 'name'] })],
        ),
        lines(
          'Connection outcomes',
          'Connections on the pods that the most recent rollout terminated, by outcome.',
          'count',
          [state(resources.rolloutConnections, 'sum', { by: ['outcome'] })],
        ),
      ],
    },
    {
      title: 'Traffic (applications that export http_requests_total)',
      panels: [
        lines('Request rate', 'HTTP requests per second, by status code.', 'ops', [
          rate(apps.requests, { by: ['namespace', 'name', 'code'] }),
        ]),
        lines('Server errors', 'HTTP responses with a 5xx status code per second.', 'ops', [
          { query: orZero(rate(apps.requests, { where: { code: '=~"5.."' } })), legend: '5xx' },
        ]),
        lines('Request latency', 'Median and 99th percentile of HTTP request latency.', 's', [
          labeled(quantile(0.5, apps.requestSeconds, { by: ['namespace', 'name'] }), 'p50'),
          labeled(quantile(0.99, apps.requestSeconds, { by: ['namespace', 'name'] }), 'p99'),
        ]),
        lines(
          'Open connections',
          'Number of open connections across all pods of the application, including WebSockets.',
          'count',
          [
            value(apps.openConnections, 'sum', { by: ['namespace', 'name'] }),
            labeled(value(apps.openWebSockets, 'sum', { by: ['namespace', 'name'] }), 'WebSockets'),
          ],
        ),
        lines(
          'Connections by pod',
          'Number of open connections per pod, which shows how evenly they are balanced.',
          'count',
          [value(apps.openConnections, 'sum', { by: ['pod'] })],
        ),
      ],
    },
    {
      title: 'Uptime (applications with a blackbox probe)',
      isCollapsed: true,
      panels: needing(
        'probes',
        lines(
          'Availability',
          'Share of the uptime probes that succeeded, at the time and over the preceding day.',
          'percentunit',
          [uptime, { query: (scope) => uptime({ ...scope, window: '1d' }), legend: '{{namespace}}/{{name}} 24 h' }],
        ),
        lines('Probe duration', 'Duration of an uptime probe, including DNS and TLS.', 's', [
          probes.value(probeMetrics.seconds, 'max', byApp),
        ]),
      ),
    },
    {
      title: 'Trade history (applications that run sluice-history)',
      isCollapsed: true,
      panels: needing(
        'history',
        lines(
          'History lag',
          'Time since the history last had every command that its order book had acknowledged.',
          's',
          [value(historyMetrics.lag, 'max', { by: ['namespace', 'name'] })],
        ),
        lines(
          'History gaps and restores',
          'Number of accepted gaps, and of restores in place that the history has followed.',
          'count',
          [
            labeled(value(historyMetrics.gaps, 'max', { by: ['namespace', 'name'] }), 'gaps'),
            labeled(value(historyMetrics.restores, 'max', { by: ['namespace', 'name'] }), 'restores'),
          ],
        ),
      ),
    },
  ],
};
