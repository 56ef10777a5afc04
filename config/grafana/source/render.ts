import {
  AnnotationQueryBuilder,
  type Dashboard,
  DashboardBuilder,
  DashboardCursorSync,
  DashboardLinkBuilder,
  DashboardLinkType,
  DatasourceVariableBuilder,
  QueryVariableBuilder,
  RowBuilder,
  VariableRefresh,
  VariableSort,
} from '@grafana/grafana-foundation-sdk/dashboard';
import { DataqueryBuilder } from '@grafana/grafana-foundation-sdk/prometheus';
import type { Annotation, DashboardDefinition, Row } from './dashboard.ts';
import type { Scope } from './promql.ts';
import { datasource, renderPanel } from './render-panel.ts';
import type { TargetLabel } from './sources.ts';

const TAG = 'sluice';
const GRID_COLUMNS = 24;

/** Returns the scope whose matchers refer to the dashboard's Grafana variables. */
export function grafanaScope({ variables }: DashboardDefinition): Scope {
  return { matchers: matchersOf(variables), window: '$__rate_interval' };
}

function matchersOf(labels: readonly TargetLabel[]): Scope['matchers'] {
  return Object.fromEntries(labels.map((label) => [label, `=~"$${label}"`]));
}

/** Renders the dashboard for Grafana 12.1 and later. Version 12.0 ignores the `target` of a Prometheus annotation. */
export function renderDashboard(definition: DashboardDefinition): Dashboard {
  const scope = grafanaScope(definition);
  const builder = new DashboardBuilder(definition.title)
    .uid(definition.uid)
    .description(definition.description)
    .tags([TAG])
    .timezone('browser')
    .time({ from: 'now-30m', to: 'now' })
    .refresh('30s')
    .tooltip(DashboardCursorSync.Crosshair)
    .link(
      new DashboardLinkBuilder('Other Sluice dashboards')
        .type(DashboardLinkType.Dashboards)
        .tags([TAG])
        .asDropdown(true)
        .includeVars(true)
        .keepTime(true),
    )
    .withVariable(new DatasourceVariableBuilder('datasource').label('Data source').type('prometheus'));
  for (const variable of variablesOf(definition)) builder.withVariable(variable);
  for (const annotation of definition.annotations) builder.annotation(renderAnnotation(annotation, definition));
  let id = 0;
  for (const row of definition.rows) {
    const heading = new RowBuilder(row.title).id(++id);
    // The panels of a collapsed row are its children, and those of an expanded row are its siblings.
    if (!row.isCollapsed) builder.withRow(heading);
    for (const [index, panel] of row.panels.entries()) {
      const rendered = { ...renderPanel(panel, scope, spanOf(row, index)), id: ++id };
      (row.isCollapsed ? heading : builder).withPanel({ build: () => rendered });
    }
    if (row.isCollapsed) builder.withRow(heading);
  }
  const built = builder.build();
  // The SDK gives every variable the options of an interval variable, which Grafana's schema does not have.
  const list = (built.templating.list ?? []).map(({ auto: _, auto_min: _min, auto_count: _count, ...rest }) => rest);
  return { ...built, templating: { list } };
}

function renderAnnotation(annotation: Annotation, { variables }: DashboardDefinition): AnnotationQueryBuilder {
  // A dashboard with a pod variable selects the operator's pods, and its namespace is not that of the resources.
  const matchers = matchersOf(variables.includes('pod') ? ['cluster'] : variables);
  const expr = annotation.query({ matchers, window: '$__interval' });
  return new AnnotationQueryBuilder()
    .name(annotation.name)
    .datasource(datasource)
    .iconColor(annotation.color)
    .titleFormat(annotation.title)
    .useValueForTime(annotation.isValueTime ?? false)
    .target(new DataqueryBuilder().refId('A').expr(expr).interval('10s'));
}

/** Returns one variable per label. Each offers only the values that match the selections of the preceding variables. */
function variablesOf({ variables, valuesOf }: DashboardDefinition): QueryVariableBuilder[] {
  return variables.map((label, index) => {
    const values = valuesOf(label)({ matchers: matchersOf(variables.slice(0, index)), window: '$__range' });
    return (
      new QueryVariableBuilder(label)
        .label(label.charAt(0).toUpperCase() + label.slice(1))
        .datasource(datasource)
        // Unlike label_values, query_result accepts an expression. The regex extracts the result's only label.
        .query(`query_result(${values})`)
        .regex('/"(.+)"/')
        .refresh(VariableRefresh.OnTimeRangeChanged)
        .sort(VariableSort.AlphabeticalAsc)
        .multi(true)
        .includeAll(true)
        // Use `.*` rather than `.+`, because a single-cluster Prometheus often adds no cluster label.
        .allValue('.*')
        .current({ selected: true, text: 'All', value: '$__all' })
    );
  });
}

/** Fills each line of a row: stats share one line, and other panels go in threes, followed by pairs. */
function spanOf({ panels }: Row, index: number): number {
  if (panels.length === 1 || panels[index]?.kind === 'stat') return GRID_COLUMNS / panels.length;
  const inPairs = [0, 4, 2][panels.length % 3] ?? 0;
  return GRID_COLUMNS / (index < panels.length - inPairs ? 3 : 2);
}
