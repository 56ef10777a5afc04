import type { DashboardDefinition, Need } from './dashboard.ts';
import { fleetDashboard } from './fleet.ts';
import { kindDashboards } from './kind-dashboards.ts';
import { namespaceDashboard } from './namespace.ts';
import { operatorDashboard } from './operator.ts';
import type { Scope } from './promql.ts';

export const overviewDashboards: readonly DashboardDefinition[] = [
  fleetDashboard,
  namespaceDashboard,
  operatorDashboard,
];

export const detailDashboards: readonly DashboardDefinition[] = Object.values(kindDashboards);

export const dashboards: readonly DashboardDefinition[] = [...overviewDashboards, ...detailDashboards];

export interface DashboardQuery {
  readonly dashboard: string;
  readonly panel: string;
  readonly expr: string;
  readonly needs: Need | undefined;
}

/**
 * Returns the queries of all panels, ready to run against Prometheus. `matchers` maps a label to a PromQL matcher
 * including its operator, such as `{ namespace: '="sluice-demo"' }`. A matcher applies only to the dashboards that have
 * a variable for its label.
 */
export function dashboardQueries(matchers: Scope['matchers'] = {}, window = '1m'): DashboardQuery[] {
  return dashboards.flatMap(({ title, variables, rows }) => {
    const chosen = Object.fromEntries(
      Object.entries(matchers).filter(([label]) => (variables as string[]).includes(label)),
    );
    const scope: Scope = { matchers: chosen, window };
    return rows.flatMap(({ panels }) =>
      panels.flatMap((panel) =>
        panel.series.map(({ query }) => ({
          dashboard: title,
          panel: panel.title,
          expr: query(scope),
          needs: panel.needs,
        })),
      ),
    );
  });
}
