import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { dashboardQueries } from '../../../config/grafana/source/index.ts';
import { startPrometheus } from '../../../test-harness/servers/prometheus.ts';
import { hasMicromamba } from '../cluster/from-source/conda.ts';
import { prebuiltPrometheus } from '../cluster/from-source/prebuilt-prometheus.ts';

const RULES = resolve(import.meta.dirname, '../../../config/alerts/rules/sluice.rules.yaml');

test("the demo's Prometheus evaluates every rule and every dashboard query", async () => {
  const folder = await mkdtemp(join(tmpdir(), 'sluice-rules-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const ruleFile = join(folder, 'rules.yaml');
  // Without their own intervals, all groups are evaluated within a second.
  await writeFile(ruleFile, (await readFile(RULES, 'utf8')).replaceAll(/^ +interval: .*\n/gm, ''));
  // Without micromamba, the demo can only use the version that the other tests use.
  const download = hasMicromamba() && { program: await prebuiltPrometheus(console.error) };
  const prometheus = await startPrometheus([], { ...download, ruleFiles: [ruleFile] });
  onTestFinished(() => prometheus.stop());
  const get = async (path: string) =>
    (await fetch(`http://127.0.0.1:${prometheus.port}/api/v1/${path}`)).json() as Promise<{
      status: string;
      data: { groups: { rules: { health: string }[] }[] };
    }>;

  const healths = async () =>
    (await get('rules')).data.groups.flatMap(({ rules }) => rules.map(({ health }) => health));
  await expect.poll(async () => [...new Set(await healths())]).toEqual(['ok']);
  for (const { expr } of dashboardQueries({}, '5m'))
    expect(await get(`query?query=${encodeURIComponent(expr)}`), expr).toMatchObject({ status: 'success' });
});
