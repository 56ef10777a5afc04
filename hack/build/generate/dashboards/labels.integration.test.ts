import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { attempt } from '../../../local/cluster/command.ts';
import { promtoolPath } from '../../../test/servers/promtool.ts';
import { dashboardQueries } from './index.ts';
import { orderBookDashboard } from './order-book.ts';
import type { Matchers } from './sources.ts';

type Labels = Readonly<Record<string, string>>;
/** A series as a pod exports it, with its values in promtool's notation. */
type Exported = readonly [metric: string, values: string, labels?: Labels];

const constant = (value: number): string => `${value}+0x5`;
const perSecond = (rate: number): string => `0+${rate * 60}x5`;

function resource(kind: string, namespace: string, name: string, active: number, ready?: number): Exported[] {
  const labels = { kind, namespace, name };
  return [
    ['sluice_resource_info', constant(1), labels],
    ['sluice_resource_active', constant(active), labels],
    ...(ready === undefined
      ? []
      : [['sluice_resource_condition', constant(ready), { ...labels, type: 'Ready' }] as const]),
  ];
}

const requests = (rate: number): Exported => ['http_requests_total', perSecond(rate), { code: '200' }];
const reconcileErrors: Exported = ['controller_runtime_reconcile_errors_total', perSecond(1)];
const operator: Exported[] = [
  ...resource('OrderBook', 'a', 'spot', 1, 1),
  ...resource('OrderBook', 'a', 'spot-1', 1, 0),
  ...resource('OrderBook', 'a', 'hibernated', 0, 0),
  ...resource('AppDeployment', 'a', 'web-shop', 1, 1),
  ...resource('OrderBook', 'b', 'spot', 1, 1),
  ...resource('SequenceCounter', 'b', 'new', 1),
  ['sluice_resource_condition', constant(0), { kind: 'OrderBook', namespace: 'b', name: 'spot', type: 'Published' }],
  reconcileErrors,
];
const history: Exported[] = [
  ['sluice_history_lag_seconds', constant(3)],
  ['sluice_history_gaps', constant(2)],
];
const member = (leads: number, sequence: number): Exported[] => [
  ['sluice_orderbook_leads', constant(leads)],
  ['sluice_orderbook_sequence', constant(sequence)],
  ['sluice_orderbook_open_orders', constant(7)],
  ['sluice_orderbook_publish_up', constant(leads)],
  requests(1),
];
const pods: readonly (readonly [namespace: string, pod: string, name: string, series: readonly Exported[]])[] = [
  ['sluice-system', 'sluice-operator-6c8-aaaaa', 'sluice', operator],
  ['sluice-system', 'sluice-operator-6c8-bbbbb', 'sluice', operator],
  ['a', 'spot-0', 'spot', member(1, 100)],
  ['a', 'spot-1', 'spot', member(0, 90)],
  ['a', 'spot-backup-0', 'spot', [['sluice_orderbook_backup_lag_seconds', constant(4)]]],
  ['a', 'spot-1-0', 'spot-1', member(1, 500)],
  ['a', 'web-shop-7b64d9-x2k9p', 'web-shop', [requests(10), ...history]],
  ['b', 'spot-0', 'spot', member(1, 900)],
  ['b', 'new-0', 'new', [['sluice_counter_holder', constant(0)], requests(4)]],
  // These pods do not belong to Sluice.
  ['a', 'postgres-0', 'postgres', [requests(1_000)]],
  ['a', 'cert-manager-5d8f7c-ccccc', 'cert-manager', [requests(1_000), reconcileErrors]],
];

function panel(dashboard: string, title: string, matchers: Matchers): string | undefined {
  const queries = dashboardQueries(matchers, '2m');
  return queries.find((query) => query.dashboard === `Sluice / ${dashboard}` && query.panel === title)?.expr;
}

const all = { cluster: '=~".*"', namespace: '=~".*"', name: '=~".*"' };
const inA = { ...all, namespace: '=~"a"' };
const spot = { ...inA, name: '=~"spot"' };
const SPOT = 'namespace="a", name="spot"';

/** Queries with the expected value for each set of labels. */
const expectations: readonly (readonly [string | undefined, Readonly<Record<string, number>>])[] = [
  [panel('Fleet', 'OrderBooks', all), { '': 4 }],
  [panel('Fleet', 'Not ready', all), { '': 2 }],
  [panel('Fleet', 'Stopped', all), { '': 1 }],
  [panel('Fleet', 'Namespaces', all), { 'namespace="a"': 4, 'namespace="b"': 2 }],
  [panel('Fleet', 'HTTP requests', all), { 'namespace="a"': 13, 'namespace="b"': 5 }],
  [
    panel('Namespace', 'Failing conditions', inA),
    { 'kind="OrderBook", namespace="a", name="spot-1", type="Ready"': 0 },
  ],
  [panel('Namespace', 'OrderBooks', all), { '': 4 }],
  [panel('Namespace', 'OrderBooks', inA), { '': 3 }],
  [panel('Namespace', 'SequenceCounters', inA), { '': 0 }],
  [panel('Namespace', 'OrderBooks', { namespace: '="sluice-system"' }), {}],
  [panel('OrderBook', 'State', { namespace: '="b"' }), { '': 0.5 }],
  [panel('OrderBook', 'State', spot), { '': 1 }],
  [panel('OrderBook', 'State', { name: '="hibernated"' }), { '': 2 }],
  [panel('OrderBook', 'Open orders', spot), { '': 7 }],
  [panel('OrderBook', 'Open orders', { ...inA, name: '=~"(spot|spot-1)"' }), { '': 14 }],
  [panel('OrderBook', 'Replication lag', spot), { [`${SPOT}, pod="spot-0"`]: 0, [`${SPOT}, pod="spot-1"`]: 10 }],
  [panel('OrderBook', 'Backup delay', spot), { [SPOT]: 4 }],
  [panel('OrderBook', 'Broker accepts trades', spot), { [SPOT]: 1 }],
  [panel('OrderBook', 'Publishing failures', spot), { [SPOT]: 0 }],
  [panel('SequenceCounter', 'Request rate', all), { 'code="200"': 4 }],
  [panel('AppDeployment', 'Request rate', all), { 'namespace="a", name="web-shop", code="200"': 10 }],
  [panel('AppDeployment', 'History lag', all), { 'namespace="a", name="web-shop"': 3 }],
  [panel('AppDeployment', 'History gaps and restores', all), { 'namespace="a", name="web-shop"': 2 }],
  [panel('Operator', 'Reconciliation errors', all), { '': 2 }],
  [
    orderBookDashboard.valuesOf('namespace')({ matchers: {}, window: '30m' }),
    { 'namespace="a"': 1, 'namespace="b"': 1 },
  ],
];

test.each<[string, (target: Labels, exported: Labels) => Labels]>([
  ['the shipped PodMonitors', (target, exported) => ({ ...target, ...exported })],
  [
    'a PodMonitor with default settings',
    ({ name: _, ...target }, { namespace, ...exported }) => {
      return { ...exported, ...target, ...(namespace && { exported_namespace: namespace }) };
    },
  ],
])('panels show the values of the selected resources with the labels of %s', async (_, scrape) => {
  const input = pods.flatMap(([namespace, pod, name, exported]) =>
    exported.map(([metric, values, own = {}]) => {
      const labels = Object.entries(scrape({ namespace, pod, name }, own)).map(([key, value]) => `${key}="${value}"`);
      return { series: `${metric}{${labels.join()}}`, values };
    }),
  );
  const cases = expectations.map(([expr, samples]) => ({
    expr,
    eval_time: '5m',
    exp_samples: Object.entries(samples).map(([labels, value]) => ({ labels: `{${labels}}`, value })),
  }));
  const folder = await mkdtemp(join(tmpdir(), 'sluice-dashboards-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = join(folder, 'test.yaml');
  await writeFile(file, JSON.stringify({ tests: [{ interval: '1m', input_series: input, promql_expr_test: cases }] }));
  const { code, stdout, stderr } = await attempt(await promtoolPath(), ['test', 'rules', file]);
  expect(code, stdout + stderr).toBe(0);
});
