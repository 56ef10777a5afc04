import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { attempt } from '../../../hack/local/cluster/command.ts';
import { promtoolPath } from '../../../test-harness/servers/promtool.ts';
import { bookFailovers, rollouts } from './annotations.ts';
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
const shopVersion = { namespace: 'a', name: 'web-shop', version: '2.0.0' };
const operator: Exported[] = [
  ...resource('OrderBook', 'a', 'spot', 1, 1),
  ...resource('OrderBook', 'a', 'spot-1', 1, 0),
  ...resource('OrderBook', 'a', 'hibernated', 0, 0),
  ...resource('AppDeployment', 'a', 'web-shop', 1, 1),
  ...resource('OrderBook', 'b', 'spot', 1, 1),
  ...resource('SequenceCounter', 'b', 'new', 1),
  ['sluice_resource_condition', constant(0), { kind: 'OrderBook', namespace: 'b', name: 'spot', type: 'Published' }],
  ...resource('SequenceCounter', 'c', 'exhausted', 1, 1).slice(1),
  ['sluice_counter_used_ratio', constant(1), { namespace: 'c', name: 'exhausted', counter: 'coupons' }],
  ['sluice_app_version_ready_replicas', constant(2), shopVersion],
  ['sluice_app_last_rollout_start_timestamp_seconds', constant(70), shopVersion],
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
  ['sluice_orderbook_best_price', constant(sequence), { symbol: 'X', side: 'bid' }],
  ['sluice_orderbook_best_price', constant(1_000), { symbol: 'X', side: 'ask' }],
  ['sluice_orderbook_publish_up', constant(leads)],
  requests(1),
];
const followerLag: Exported = ['sluice_orderbook_replication_lag_entries', constant(10), { follower: 'spot-1' }];
const pods: readonly (readonly [namespace: string, pod: string, name: string, series: readonly Exported[]])[] = [
  ['sluice-system', 'sluice-operator-6c8-aaaaa', 'sluice', operator],
  ['sluice-system', 'sluice-operator-6c8-bbbbb', 'sluice', operator],
  ['a', 'spot-0', 'spot', [...member(1, 100), followerLag]],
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

function panel(dashboard: string, title: string, matchers: Matchers, window = '2m'): string | undefined {
  const queries = dashboardQueries(matchers, window);
  return queries.find((query) => query.dashboard === `Sluice / ${dashboard}` && query.panel === title)?.expr;
}

const all = { cluster: '=~".*"', namespace: '=~".*"', name: '=~".*"' };
const inA = { ...all, namespace: '=~"a"' };
const spot = { ...inA, name: '=~"spot"' };
const SPOT = 'namespace="a", name="spot"';

/** Queries with the expected value for each set of labels. */
type Expectations = readonly (readonly [string | undefined, Readonly<Record<string, number>>])[];

async function evaluate(input: readonly object[], expected: Expectations, rules: string[] = []): Promise<void> {
  const cases = expected.map(([expr, samples]) => ({
    expr,
    eval_time: '5m',
    exp_samples: Object.entries(samples).map(([labels, value]) => ({ labels: `{${labels}}`, value })),
  }));
  const folder = await mkdtemp(join(tmpdir(), 'sluice-dashboards-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = join(folder, 'test.yaml');
  await writeFile(
    file,
    JSON.stringify({ rule_files: rules, tests: [{ interval: '1m', input_series: input, promql_expr_test: cases }] }),
  );
  const { code, stdout, stderr } = await attempt(await promtoolPath(), ['test', 'rules', file]);
  expect(code, stdout + stderr).toBe(0);
}

const expectations: Expectations = [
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
  [
    panel('OrderBook', 'Replication lag', spot),
    { 'namespace="a", pod="spot-0"': 0, 'namespace="a", pod="spot-1"': 10 },
  ],
  [panel('OrderBook', 'Backup delay', spot), { [SPOT]: 4 }],
  [panel('OrderBook', 'Broker accepts trades', spot), { [SPOT]: 1 }],
  [panel('OrderBook', 'Publishing failures', spot), { [SPOT]: 0 }],
  [panel('OrderBook', 'Spread', spot), { [`${SPOT}, symbol="X"`]: 900 }],
  [panel('SequenceCounter', 'State', { namespace: '="c"' }), { '': 0.5 }],
  [panel('AppDeployment', 'Versions', all), { 'namespace="a", name="web-shop", version="2.0.0"': 2 }],
  [rollouts.query({ matchers: all, window: '1m' }), { 'namespace="a", name="web-shop", version="2.0.0"': 70_000 }],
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
  await evaluate(input, expectations);
});

test('alerts override a Ready condition that disagrees with them', async () => {
  const of = (name: string): string => `kind="OrderBook", namespace="a", name="${name}"`;
  const input = Object.entries({ bonds: '1 1 1 stale', spot: constant(1), full: constant(1) }).flatMap(
    ([name, scraped]) => [
      { series: `sluice_resource_active{${of(name)}}`, values: constant(1) },
      { series: `sluice_resource_replicas{${of(name)}}`, values: constant(1) },
      { series: `sluice_resource_created_timestamp_seconds{${of(name)}}`, values: constant(0) },
      // The pod of `bonds` is lost. The operator sees its replacement become ready before Prometheus first scrapes it.
      {
        series: `sluice_resource_condition{${of(name)}, type="Ready"}`,
        values: name === 'bonds' ? '1 1 1 0 0 1' : constant(1),
      },
      { series: `sluice_orderbook_leads{namespace="a", pod="${name}-0"}`, values: scraped },
      { series: `sluice_orderbook_journal_up{namespace="a", pod="${name}-0"}`, values: scraped },
    ],
  );
  input.push({
    series: `ALERTS{${of('full')}, alertname="SluiceAny", alertstate="firing", priority="P2"}`,
    values: constant(1),
  });
  const expected: Expectations = [
    [panel('Fleet', 'Not ready', all), { '': 1 }],
    [panel('Fleet', 'Failing conditions', all), { [`${of('bonds')}, type="SluiceBookDown"`]: 1 }],
    [panel('OrderBook', 'State', { name: '="bonds"' }), { '': 0 }],
    [panel('OrderBook', 'State', { name: '="full"' }), { '': 0.5 }],
    [panel('OrderBook', 'State', spot), { '': 1 }],
  ];
  await evaluate(input, expected, [join(import.meta.dirname, '../../alerts/rules/sluice.rules.yaml')]);
});

test('the request rate includes a pod that was just deleted', async () => {
  const input = [
    { series: 'sluice_orderbook_leads{namespace="a", pod="spot-0"}', values: '1 1 1 1 1 stale' },
    { series: 'http_requests_total{namespace="a", pod="spot-0"}', values: '0+60x4 stale' },
  ];
  await evaluate(input, [[`${panel('Namespace', 'HTTP requests', all, '4m')} > bool 0`, { [SPOT]: 1 }]]);
});

test('a failover is marked once, also after an interval without a pod', async () => {
  const epochs = { now: '1 1 1 1 1 2', earlier: '1 1 1 2 2 2', gap: '1 1 stale _ _ 2', new: '_ _ _ _ 0 1' };
  const input = Object.entries(epochs).map(([name, values]) => ({
    series: `sluice_orderbook_epoch{namespace="a", pod="${name}-0"}`,
    values,
  }));
  const marked = { 'namespace="a", name="now"': 2, 'namespace="a", name="gap"': 2 };
  await evaluate(input, [[bookFailovers.query({ matchers: all, window: '1m' }), marked]]);
});
