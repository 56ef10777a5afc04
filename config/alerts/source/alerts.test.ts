import { allKinds } from '@sluice/api';
import { expect, test } from 'vitest';
import { commandGroups } from '../../../cli/command-groups.ts';
import { createPlugin } from '../../../cli/plugin/plugin.ts';
import { registeredMetrics } from '../../../hack/build/generate/metrics-page.ts';
import { dashboards } from '../../grafana/source/index.ts';
import { probeMetrics } from '../../grafana/source/probe-metrics.ts';
import { alertGroups, alerts, runbookCommand } from './index.ts';
import { ruleGroups, subjectDashboards } from './rules.ts';
import { ruleSelectors } from './selectors.ts';
import { clusters } from './testing/scenarios.ts';
import { containerMetrics } from './usage.ts';

test('rules select only registered metrics and records, by labels that they have', () => {
  const records = alertGroups
    .flatMap((group) => group.records)
    .map(({ record }) => ({ name: record, labels: ['kind'] }));
  for (const selector of ruleSelectors()) {
    const metric = [...registeredMetrics, ...Object.values({ ...probeMetrics, ...containerMetrics }), ...records].find(
      ({ name }) => name === selector.split('{')[0],
    );
    expect(metric, selector).toBeDefined();
    for (const label of selector.match(/\w+(?=[=!])/g) ?? [])
      expect(['app', 'pod', ...(metric?.labels ?? [])], selector).toContain(label);
  }
});

test('rules select only conditions that their kinds have', () => {
  const selectors = ruleSelectors().filter((selector) => selector.includes('type='));
  expect(selectors).not.toEqual([]);
  for (const selector of selectors) {
    const [, kind, type = ''] = /(?:kind="(\w+)", )?type="(\w+)"/.exec(selector) ?? [];
    for (const name of kind === undefined ? ['AppDeployment', 'OrderBook', 'SequenceCounter'] : [kind]) {
      expect(allKinds).toHaveProperty([name, 'conditions', type]);
    }
  }
});

test('every alert has a unique name, and a scenario in which it fires', () => {
  const fired = Object.values(clusters).flatMap(({ scenarios }) =>
    Object.values(scenarios).flatMap(({ fires }) => fires),
  );
  expect([...new Set(fired)].sort()).toEqual(alerts.map(({ name }) => name).sort());
});

test('alerts link to dashboards that exist', () => {
  expect(dashboards).toEqual(expect.arrayContaining(Object.values(subjectDashboards)));
});

test.for(alerts)('every variable in the runbook of $name is a label or is explained', ({ name, subject, runbook }) => {
  const resourceLabels = subject === 'Operator' ? [] : ['KIND', 'NAMESPACE', 'NAME'];
  const labels = subject === 'Node' ? ['NODE'] : resourceLabels;
  for (const { id, text, command } of [...runbook.diagnosis, ...runbook.remedy]) {
    if (command === undefined) continue;
    expect(runbookCommand(name, id)).toBe(command);
    const variables: string[] = command.match(/(?<=\$)\w+/g) ?? [];
    expect(variables.filter((one) => !labels.includes(one) && !text.includes(`\`${one}\``))).toEqual([]);
  }
});

const pluginCommands = alerts
  .flatMap(({ runbook }) => [...runbook.diagnosis, ...runbook.remedy])
  .flatMap(({ command }) => /^kubectl sluice (.*)/.exec(command ?? '')?.[1] ?? []);

test.for([...new Set(pluginCommands)])('the plugin accepts: %s', async (line) => {
  const values: Readonly<Record<string, string>> = { KIND: 'OrderBook', NUMBER: '1000', POD: 'spot-1' };
  const args = line.replaceAll('"', '').replaceAll(/\$(\w+)/g, (_, name: string) => values[name] ?? 'spot');
  const { program } = createPlugin(commandGroups);
  const parsed = new Error('parsed');
  program.hook('preAction', () => {
    throw parsed;
  });
  await expect(program.parseAsync(args.split(' '), { from: 'user' })).rejects.toBe(parsed);
});

test('no alert has the severity info, which the InfoInhibitor of kube-prometheus mutes', () => {
  const severities = ruleGroups().flatMap(({ rules }) =>
    rules.flatMap((rule) => ('alert' in rule ? [rule.labels.severity] : [])),
  );
  expect(new Set(severities)).toEqual(new Set(['critical', 'warning']));
});
