import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { historyMetrics } from '../../../workloads/trade-history/metrics.ts';
import { rollouts } from './annotations.ts';
import { type DashboardDefinition, lines, needing, number, stacked } from './dashboard.ts';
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
          {
            query: state(resources.replicas, 'sum', { where: ofKind }),
            legend: 'desired',
          },
          {
            query: state(resources.readyReplicas, 'sum', { where: ofKind }),
            legend: 'ready',
          },
          {
            query: state(resources.updatedReplicas, 'sum'),
            legend: 'updated',
          },
        ]),
        stacked('Versions', 'Number of ready pods, by application version.', [
          {
            query: state(resources.versionReplicas, 'sum', { by: ['namespace', 'name', 'version'] }),
            legend: '{{namespace}}/{{name}} {{version}}',
          },
        ]),
        lines(
          'Last rollout duration',
          'Time from the start of the most recent rollout until its last old pod was removed.',
          's',
          [
            {
              query: state(resources.rolloutSeconds, 'max', { by: ['namespace', 'name'] }),
              legend: '{{namespace}}/{{name}}',
            },
          ],
        ),
      ],
    },
    {
      title: 'Connection draining',
      panels: [
        lines('Draining pods', 'Number of terminating pods that are waiting for their connections to close.', 'count', [
          {
            query: state(resources.drainingPods, 'sum', { by: ['namespace', 'name'] }),
            legend: '{{namespace}}/{{name}}',
          },
        ]),
        lines(
          'Connections on draining pods',
          'Open connections on draining pods. The count should reach zero before the drain deadline.',
          'count',
          [
            {
              query: state(resources.drainingConnections, 'sum', { by: ['namespace', 'name'] }),
              legend: '{{namespace}}/{{name}}',
            },
          ],
        ),
        lines(
          'Connection outcomes',
          'Connections on the pods that the most recent rollout terminated, by outcome.',
          'count',
          [
            {
              query: state(resources.rolloutConnections, 'sum', { by: ['outcome'] }),
              legend: '{{outcome}}',
            },
          ],
        ),
      ],
    },
    {
      title: 'Traffic (applications that export http_requests_total)',
      panels: [
        lines('Request rate', 'HTTP requests per second, by status code.', 'ops', [
          {
            query: rate(apps.requests, { by: ['namespace', 'name', 'code'] }),
            legend: '{{namespace}}/{{name}} {{code}}',
          },
        ]),
        lines('Server errors', 'HTTP responses with a 5xx status code per second.', 'ops', [
          { query: orZero(rate(apps.requests, { where: { code: '=~"5.."' } })), legend: '5xx' },
        ]),
        lines('Request latency', 'Median and 99th percentile of HTTP request latency.', 's', [
          {
            query: quantile(0.5, apps.requestSeconds, { by: ['namespace', 'name'] }),
            legend: '{{namespace}}/{{name}} p50',
          },
          {
            query: quantile(0.99, apps.requestSeconds, { by: ['namespace', 'name'] }),
            legend: '{{namespace}}/{{name}} p99',
          },
        ]),
        lines(
          'Open connections',
          'Number of open connections across all pods of the application, including WebSockets.',
          'count',
          [
            {
              query: value(apps.openConnections, 'sum', { by: ['namespace', 'name'] }),
              legend: '{{namespace}}/{{name}}',
            },
            {
              query: value(apps.openWebSockets, 'sum', { by: ['namespace', 'name'] }),
              legend: '{{namespace}}/{{name}} WebSockets',
            },
          ],
        ),
        lines(
          'Connections by pod',
          'Number of open connections per pod, which shows how evenly they are balanced.',
          'count',
          [{ query: value(apps.openConnections, 'sum', { by: ['pod'] }), legend: '{{pod}}' }],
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
          [
            { query: uptime, legend: '{{namespace}}/{{name}}' },
            { query: (scope) => uptime({ ...scope, window: '1d' }), legend: '{{namespace}}/{{name}} 24 h' },
          ],
        ),
        lines('Probe duration', 'Duration of an uptime probe, including DNS and TLS.', 's', [
          { query: probes.value(probeMetrics.seconds, 'max', byApp), legend: '{{namespace}}/{{name}}' },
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
          [
            {
              query: value(historyMetrics.lag, 'max', { by: ['namespace', 'name'] }),
              legend: '{{namespace}}/{{name}}',
            },
          ],
        ),
        lines(
          'History gaps and restores',
          'Number of accepted gaps, and of restores in place that the history has followed.',
          'count',
          [
            {
              query: value(historyMetrics.gaps, 'max', { by: ['namespace', 'name'] }),
              legend: '{{namespace}}/{{name}} gaps',
            },
            {
              query: value(historyMetrics.restores, 'max', { by: ['namespace', 'name'] }),
              legend: '{{namespace}}/{{name}} restores',
            },
          ],
        ),
      ),
    },
  ],
};
