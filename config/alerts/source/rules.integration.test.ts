import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import { promtoolPath } from '../../../test-harness/servers/promtool.ts';
import { byTier } from '../../../test-harness/tier.ts';
import { ruleGroups } from './rules.ts';
import { promtoolTest, type Scraping } from './testing/promtool-test.ts';
import { clusters } from './testing/scenarios.ts';

const timeout = 10 * 60_000;
let promtool: string;

beforeAll(async () => {
  promtool = await promtoolPath();
}, timeout);

/** Runs `promtool test rules` and returns its output, which lists the differences if the test fails. */
async function testRules(entry: object): Promise<string> {
  const cwd = await mkdtemp(join(tmpdir(), 'sluice-alerts-'));
  onTestFinished(() => rm(cwd, { recursive: true }));
  const groups = ruleGroups();
  const file = {
    rule_files: ['rules.yaml'],
    evaluation_interval: groups[0]?.interval,
    group_eval_order: groups.map(({ name }) => name),
    tests: [entry],
  };
  await writeFile(join(cwd, 'rules.yaml'), stringify({ groups }));
  await writeFile(join(cwd, 'test.json'), JSON.stringify(file));
  const { stdout, stderr } = await promisify(execFile)(promtool, ['test', 'rules', 'test.json'], { cwd }).catch(
    (failure: { stdout: string; stderr: string }) => failure,
  );
  return stdout + stderr;
}

const bare: [string, Scraping] = [
  'a PodMonitor with default settings',
  { intervalSeconds: 30, honorLabels: false, relabel: false },
];
const provided: [string, Scraping][] = [
  ['the provided PodMonitors', { intervalSeconds: 15, honorLabels: true, relabel: true }],
  ['the provided PodMonitors and overrideHonorLabels', { intervalSeconds: 30, honorLabels: false, relabel: true }],
];

describe.each(byTier({ short: [bare], long: [bare, ...provided] }))('with %s', (_, scraping) => {
  const all = Object.entries(clusters);

  test.for(byTier({ short: all.filter(([name]) => name === 'the operator is down'), long: all }))(
    'exactly the expected alerts fire: %s',
    { timeout },
    async ([, cluster]) => {
      expect(await testRules(promtoolTest(cluster, scraping))).toContain('SUCCESS');
    },
  );
});

test('a notification names the resource in its cluster, the first command and the links', { timeout }, async () => {
  const series = (cluster: string): string =>
    `sluice_resource_condition{cluster="${cluster}", kind="OrderBook", namespace="shop", name="spot", type="Accepted"}`;
  const alert = {
    exp_labels: {
      cluster: 'eu/1',
      kind: 'OrderBook',
      namespace: 'shop',
      name: 'spot',
      priority: 'P2',
      severity: 'warning',
    },
    exp_annotations: {
      summary: 'The operator cannot apply a spec.',
      description:
        'OrderBook shop/spot: Changes to the resource have no effect. The last accepted spec keeps running. Run: kubectl sluice status OrderBook/spot -n shop',
      runbook_url: 'docs/operations/runbooks.md#sluicespecrejected',
      dashboard_url: '/d/sluice-order-book?var-namespace=shop&var-name=spot&var-cluster=eu%2F1',
    },
  };
  const output = await testRules({
    interval: '1m',
    input_series: [
      { series: series('eu/1'), values: '0 0' },
      { series: series('us/1'), values: '1 1' },
    ],
    alert_rule_test: [{ alertname: 'SluiceSpecRejected', eval_time: '1m', exp_alerts: [alert] }],
  });
  expect(output).toContain('SUCCESS');
});
