import { type KindName, kindNames } from '@sluice/api';
import { allAnnotations } from './annotations.ts';
import type { DashboardDefinition, Panel } from './dashboard.ts';
import { kindDashboards } from './kind-dashboards.ts';
import { dataRow, NAMESPACE_UID, problemsRow, summaryPanels, usageRow } from './overview-rows.ts';
import { readiness, resourceValues } from './parts.ts';
import { aggregate } from './promql.ts';

function resourceTable(kind: KindName): Panel {
  const query = aggregate('min', ['cluster', 'namespace', 'name'], readiness(kind));
  return {
    kind: 'table',
    title: `${kind} status`,
    description: `Readiness of each ${kind}. Select a name to open its dashboard.`,
    labels: { name: 'Name', namespace: 'Namespace' },
    link: { label: 'name', uid: kindDashboards[kind].uid },
    series: [{ query, legend: 'State', format: 'readiness' }],
  };
}

export const namespaceDashboard: DashboardDefinition = {
  uid: NAMESPACE_UID,
  title: 'Sluice / Namespace',
  description: 'Health, traffic and usage of the Sluice resources of one tenant.',
  variables: ['cluster', 'namespace'],
  valuesOf: resourceValues(),
  annotations: allAnnotations,
  rows: [
    { title: 'Overview', panels: summaryPanels },
    problemsRow,
    { title: 'Resources', panels: kindNames.map(resourceTable) },
    usageRow(['namespace', 'name']),
    dataRow(),
  ],
};
