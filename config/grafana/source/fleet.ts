import { fleetMetrics } from '../../../operator/fleet-metrics.ts';
import { nodeMetrics } from '../../../operator/node-metrics.ts';
import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { allAnnotations } from './annotations.ts';
import { type DashboardDefinition, lines, needing, number } from './dashboard.ts';
import { operatorLeaderPanel } from './operator.ts';
import { dataRow, NAMESPACE_UID, notReady, problemsRow, summaryPanels, usageRow } from './overview-rows.ts';
import { resourceValues } from './parts.ts';
import { promql, queriesOf, state } from './promql.ts';
import { labeledSeries } from './sources.ts';

const { condition, info, replicas, readyReplicas } = resourceMetrics;
const by = ['cluster', 'namespace'] as const;
const { value } = queriesOf(labeledSeries);
const upgrades = value(fleetMetrics.info, 'max', { by: ['name', 'version', 'reason'] });
const progress = (of: string) => value(fleetMetrics.resources, 'max', { by: ['name'], where: { state: `="${of}"` } });
const upToDate = state(condition, 'max', {
  by: [...by, 'name'],
  where: { kind: '="AppDeployment"', type: '="UpToDate"' },
});
const reachable = value(nodeMetrics.reachable, 'max', { by: ['cluster', 'node'] });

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
      title: 'Releases',
      panels: needing(
        'release',
        {
          kind: 'table',
          title: 'FleetUpgrades',
          description: 'FleetUpgrades with the reason of their Ready condition, and their resources or customers.',
          labels: { name: 'Name', version: 'Version', reason: 'Status' },
          series: [
            { query: promql`${upgrades} * on (name) group_left ${progress('upgraded')}`, legend: 'Upgraded' },
            { query: promql`${upgrades} * on (name) group_left ${progress('remaining')}`, legend: 'Remaining' },
            { query: promql`${upgrades} * on (name) group_left ${progress('skipped')}`, legend: 'Skipped' },
          ],
        },
        lines('Waiting applications', 'Applications that hold the version in their spec.', 'count', [
          { query: promql`sum (1 - ${upToDate})`, legend: 'Waiting, behind or pinned' },
        ]),
      ),
    },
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
