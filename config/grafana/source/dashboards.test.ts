import { parser, UnquotedLabelMatcher, VectorSelector } from '@prometheus-io/lezer-promql';
import { describe, expect, test } from 'vitest';
import { dashboardQueries, dashboards } from './index.ts';
import { grafanaScope, renderDashboard } from './render.ts';

interface Rendered {
  readonly id: number;
  readonly type: string;
  readonly title: string;
  readonly gridPos: { readonly x: number; readonly y: number; readonly w: number; readonly h: number };
  readonly panels?: readonly Rendered[];
  readonly targets?: readonly { readonly expr: string }[];
}

/** Returns the panels of the rendered dashboard JSON, with every row expanded. */
function rendered(dashboard: (typeof dashboards)[number]): readonly Rendered[] {
  const { panels }: { panels: readonly Rendered[] } = JSON.parse(JSON.stringify(renderDashboard(dashboard)));
  return panels.flatMap((panel) => [panel, ...(panel.panels ?? [])]);
}

/** Returns the labels that each selector of a query matches. Throws if the query is not valid PromQL. */
function matchedLabels(query: string): string[][] {
  const selectors: string[][] = [];
  parser.parse(query).iterate({
    enter: ({ type, from, node: { firstChild } }) => {
      if (type.isError) throw new Error(`invalid PromQL at character ${from}: ${query}`);
      if (type.id === VectorSelector) selectors.push([]);
      if (type.id === UnquotedLabelMatcher) selectors.at(-1)?.push(query.slice(firstChild?.from, firstChild?.to));
    },
  });
  return selectors;
}

const overlap = (a: Rendered['gridPos'], b: Rendered['gridPos']) =>
  a.x < b.x + b.w && b.x < a.x + a.w && a.y < b.y + b.h && b.y < a.y + a.h;

test('uids are unique and short enough for Grafana', () => {
  const uids = dashboards.map(({ uid }) => uid);
  expect(new Set(uids).size).toBe(uids.length);
  for (const uid of uids) expect(uid.length).toBeLessThanOrEqual(40);
});

describe.each(dashboards)('$title', (dashboard) => {
  const panels = rendered(dashboard);

  test('panels have unique IDs and do not overlap', () => {
    const ids = panels.map(({ id }) => id);
    expect(new Set(ids).size).toBe(ids.length);
    for (const [index, panel] of panels.entries()) {
      const under = panels.slice(index + 1).filter((other) => overlap(panel.gridPos, other.gridPos));
      expect(under.map(({ title }) => title)).toEqual([]);
    }
  });

  test('every selector filters by the cluster and namespace variables', () => {
    const matchers = Object.fromEntries(dashboard.variables.map((label) => [label, `=~"a|b"`]));
    for (const { dashboard: title, expr } of dashboardQueries(matchers)) {
      if (title !== dashboard.title) continue;
      const selectors = matchedLabels(expr);
      expect(selectors).not.toEqual([]);
      for (const labels of selectors) {
        expect(labels).toContain('cluster');
        if ('namespace' in matchers) expect(labels).toContainEqual(expect.stringMatching(/^(exported_)?namespace$/));
      }
    }
  });

  test('the queries that are tested against Prometheus are those that Grafana runs', () => {
    const { matchers, window } = grafanaScope(dashboard);
    const tested = dashboardQueries(matchers, window).filter((query) => query.dashboard === dashboard.title);
    const shown = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
    expect(tested.map(({ expr }) => expr)).toEqual(shown);
    expect(shown.length).toBeGreaterThan(10);
  });

  test('each line of panels fills the grid with whole columns', () => {
    for (const line of Map.groupBy(panels, ({ gridPos }) => gridPos.y).values()) {
      expect(line.reduce((sum, { gridPos }) => sum + Math.floor(gridPos.w), 0)).toBe(24);
    }
  });

  test('at most 24 panels are expanded', () => {
    const expanded = renderDashboard(dashboard).panels?.filter(({ type }) => type !== 'row');
    expect(expanded?.length).toBeLessThanOrEqual(24);
  });

  test('annotations are valid queries that filter by cluster', () => {
    const { annotations } = JSON.parse(JSON.stringify(renderDashboard(dashboard)));
    expect(annotations.list).not.toEqual([]);
    for (const { target } of annotations.list) {
      for (const labels of matchedLabels(target.expr.replace('$__interval', '1m'))) expect(labels).toContain('cluster');
    }
  });

  test('every panel has a description', () => {
    for (const { description } of dashboard.rows.flatMap((row) => row.panels))
      expect(description).toMatch(/^[A-Z\d].*\.$/);
  });
});

test('matchers for variables that a dashboard does not have are left out', () => {
  const filtered = dashboardQueries({ pod: '="a"' }).filter(({ expr }) => expr.includes('pod="a"'));
  expect(new Set(filtered.map(({ dashboard }) => dashboard))).toEqual(new Set(['Sluice / Operator']));
});
