import type { Query } from './promql.ts';
import type { TargetLabel } from './sources.ts';

/** Grafana unit identifiers. */
type Unit = 'short' | 's' | 'bytes' | 'Bps' | 'ops' | 'percentunit';

/**
 * How a value is shown: in a unit, as a whole number, as a price, as a count that is red unless it is 0, or as a word.
 * A `flag` is 1 for yes, 0 for no and -1 for unknown; `readiness` adds 0.5 for degraded and 2 for stopped on purpose.
 */
export type Format = Unit | 'count' | 'price' | 'problems' | 'flag' | 'readiness';

/** What must exist for a panel to have data: a book with `spec.publish`, orders and trades, a trade history, uptime probes, or a failure. */
export type Need = 'publishing' | 'trading' | 'history' | 'probes' | 'release' | 'incident';

interface Series {
  readonly query: Query;
  /** Grafana's legend template, such as `{{pod}}`. In a table, the column heading, or '' to show only the labels. */
  readonly legend: string;
  /** Overrides the format of the panel for a table column. */
  readonly format?: Format;
}

interface PanelBase {
  readonly title: string;
  /** One sentence that explains what the panel shows and how to interpret it. */
  readonly description: string;
  readonly series: readonly [Series, ...Series[]];
  readonly needs?: Need;
}

export interface ValuePanel extends PanelBase {
  readonly kind: 'timeseries' | 'stat';
  readonly isStacked?: boolean;
  readonly format: Format;
}

export interface TablePanel extends PanelBase {
  readonly kind: 'table';
  /** The column headings of the labels that identify a row, in order. */
  readonly labels: Readonly<Record<string, string>>;
  /** Links the cells of a label to the dashboard with this UID. */
  readonly link?: { readonly label: 'namespace' | 'name'; readonly uid: string };
}

export type Panel = ValuePanel | TablePanel;

export interface Row {
  readonly title: string;
  readonly panels: readonly Panel[];
  /** Grafana runs the queries of a collapsed row only after the user expands it. */
  readonly isCollapsed?: boolean;
}

/** Events that Grafana marks on every time series panel of a dashboard. */
export interface Annotation {
  readonly name: string;
  readonly color: string;
  /** Grafana's template for the tooltip, such as `{{name}}`. */
  readonly title: string;
  /** Has a positive value at each event. The window of its scope is the step of the query. */
  readonly query: Query;
  /** Whether the value is the time of the event in Unix milliseconds. Otherwise, the time of the sample is used. */
  readonly isValueTime?: boolean;
}

export interface DashboardDefinition {
  /** Stable id in URLs and links, at most 40 characters. */
  readonly uid: string;
  readonly title: string;
  readonly description: string;
  /** The labels that the user can filter by, in order. */
  readonly variables: readonly TargetLabel[];
  /** Returns a query with one result for each value that the variable of `label` offers. */
  readonly valuesOf: (label: TargetLabel) => Query;
  readonly annotations: readonly Annotation[];
  readonly rows: readonly Row[];
}

/** The lines of a time series panel. Those of a bare query are named after its labels. */
type Lines = readonly [Query | Series, ...(Query | Series)[]];

/** Names each line of a query after its labels, as in `shop/spot BTC-EUR`, followed by `suffix`. */
export function labeled(query: Query, suffix = ''): Series {
  const labels = (query.by ?? []).filter((label) => label !== 'cluster').map((label) => `{{${label}}}`);
  return { query, legend: [...labels, suffix].join(' ').trim().replace('{{namespace}} ', '{{namespace}}/') };
}

function seriesOf([first, ...others]: Lines): Panel['series'] {
  const complete = (line: Query | Series): Series => (typeof line === 'function' ? labeled(line) : line);
  return [complete(first), ...others.map(complete)];
}

/** Returns a time series panel with one or more lines. */
export function lines(title: string, description: string, format: Format, series: Lines): Panel {
  return { kind: 'timeseries', title, description, format, series: seriesOf(series) };
}

/** Returns a time series panel of stacked areas, for small counts whose lines would hide each other. */
export function stacked(title: string, description: string, series: Lines): Panel {
  return { kind: 'timeseries', isStacked: true, title, description, format: 'count', series: seriesOf(series) };
}

/** Returns a stat panel that shows a single number. */
export function number(title: string, description: string, format: Format, query: Query): Panel {
  return { kind: 'stat', title, description, format, series: [{ query, legend: title }] };
}

export function needing(needs: Need, ...panels: readonly Panel[]): Panel[] {
  return panels.map((panel) => ({ ...panel, needs }));
}
