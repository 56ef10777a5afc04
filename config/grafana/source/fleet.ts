import { nodeMetrics } from '../../../operator/node-metrics.ts';
import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { allAnnotations } from './annotations.ts';
import { type DashboardDefinition, number } from './dashboard.ts';
import { operatorLeaderPanel } from './operator.ts';
import { dataRow, NAMESPACE_UID, notReady, problemsRow, summaryPanels, usageRow } from './overview-rows.ts';
import { resourceValues } from './parts.ts';
import { promql, queriesOf, state } from './promql.ts';
import { labeledSeries } from './sources.ts';

const { info, replicas, readyReplicas } = resourceMetrics;
const by = ['cluster', 'namespace'] as const;
const reachable = queriesOf(labeledSeries).value(nodeMetrics.reachable, 'max', { by: ['cluster', 'node'] });

export const fleetDashboard: DashboardDefinition = {
  uid: 'sluice-fleet',
  title: 'Sluice / Fleet',
  description: 'Health, versions and usage of all Sluice resources, by namespace.',
  variables: ['cluster'],
  valuesOf: resourceValues(),
  annotations: allAnnotations,
  rows: [
    {
      title: 'Overview',
      panels: [
        ...summaryPanels,
        number('Nodes down', 'Nodes whose kubelet has stopped reporting.', 'problems', promql`sum (1 - ${reachable})`),
        operatorLeaderPanel,
      ],
    },
    problemsRow,
    {
      title: 'Inventory',
      panels: [
        {
          kind: 'table',
          title: 'Namespaces',
          description: 'Namespaces with Sluice resources. Select one to open its dashboard.',
          labels: { namespace: 'Namespace' },
          link: { label: 'namespace', uid: NAMESPACE_UID },
          series: [
            { query: state(info, 'sum', { by }), legend: 'Resources' },
            { query: notReady(by), legend: 'Not ready', format: 'problems' },
            { query: state(readyReplicas, 'sum', { by }), legend: 'Ready pods' },
            { query: state(replicas, 'sum', { by }), legend: 'Desired pods' },
          ],
        },
        {
          kind: 'table',
          title: 'Requested versions',
          description: 'Order books and counters by spec.version. A release channel overrides this version.',
          labels: { kind: 'Kind', version: 'Version' },
          series: [
            {
              query: state(info, 'sum', { by: ['kind', 'version'], where: { kind: '!="AppDeployment"' } }),
              legend: 'Resources',
            },
          ],
        },
      ],
    },
    usageRow(['namespace']),
    dataRow(),
  ],
};
