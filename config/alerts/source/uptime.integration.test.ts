import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { eventually } from '@sluice/runtime/clock';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { startBlackboxExporter } from '../../../test-harness/servers/blackbox-exporter.ts';
import { startPrometheus } from '../../../test-harness/servers/prometheus.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { dashboardQueries } from '../../grafana/source/index.ts';
import { ruleGroups } from './rules.ts';

/** Divides every duration of the rules and the job. With 1, the test takes about eight minutes. */
const SPEEDUP = Number(process.env.SLUICE_UPTIME_SPEEDUP ?? 15);
const timeout = 15 * 60_000;
const config = join(import.meta.dirname, '../../uptime');
const SHOP = '{kind="AppDeployment",namespace="default",name="shop"}';
const HEALTHY_PODS = `sluice_resource_active${SHOP} 1
sluice_resource_ready_replicas${SHOP} 2
sluice_resource_created_timestamp_seconds${SHOP} 0
`;

function spedUp(text: string): string {
  const unitMs = { s: 1_000, m: 60_000, h: 3_600_000 };
  return text.replaceAll(
    /\b(\d+)([smh])\b/g,
    (_, count: string, unit: keyof typeof unitMs) => `${Math.round((Number(count) * unitMs[unit]) / SPEEDUP)}ms`,
  );
}

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Probes `url` with the shipped module, job and rules. Returns a function that queries Prometheus. */
async function monitor(url: string) {
  const operator = await serve((_, response) => response.setHeader('content-type', 'text/plain').end(HEALTHY_PODS));
  const exporter = await startBlackboxExporter(join(config, 'blackbox.yml'));
  onTestFinished(() => exporter.stop());
  const rules = join(exporter.directory, 'rules.yaml');
  await writeFile(rules, spedUp(stringify({ groups: ruleGroups() })));
  const [job] = parse(spedUp(await readFile(join(config, 'scrape-config.yml'), 'utf8'))).scrape_configs;
  job.static_configs[0].targets = [url];
  job.relabel_configs.at(-1).replacement = `127.0.0.1:${exporter.port}`;
  // The exporter subtracts half a second from the timeout.
  job.scrape_timeout = job.scrape_interval;
  const prometheus = await startPrometheus([operator], { ruleFiles: [rules], jobs: [job] });
  onTestFinished(() => prometheus.stop());
  return async (query: string): Promise<object[]> => {
    const response = await fetch(`http://127.0.0.1:${prometheus.port}/api/v1/query?${new URLSearchParams({ query })}`);
    return ((await response.json()) as { data: { result: object[] } }).data.result;
  };
}

test('a broken route to healthy pods fires an alert, which resolves', { tags: LONG_TAG, timeout }, async ({
  annotate,
}) => {
  let routeStatus = 200;
  const query = await monitor(`http://${await serve((_, response) => response.writeHead(routeStatus).end())}/`);
  const until = async (name: string, expr: string): Promise<void> => {
    const startMs = performance.now();
    await eventually(name, { limitMs: timeout / 2, everyMs: 500 }, async () => (await query(expr)).length > 0);
    await annotate(`${name} after ${Math.round((performance.now() - startMs) / 1000)} s`);
  };
  const firing = 'ALERTS{alertstate="firing", name="shop", severity="critical"}';
  await until('the probe succeeds', 'sluice:probe_failing:bool == 0');
  expect(await query(firing)).toEqual([]);

  routeStatus = 404;
  await until('the alert fires', firing);
  expect(await query(firing)).toMatchObject([
    { metric: { alertname: 'SluiceUptimeFastBurn', kind: 'AppDeployment', namespace: 'default' } },
  ]);
  expect(await query('sluice:resource_serving:bool == 1')).toHaveLength(1);
  const panels = dashboardQueries({ name: '="shop"' }).filter(({ needs }) => needs === 'probes');
  expect(panels).not.toEqual([]);
  for (const { expr } of panels) expect(await query(expr), expr).toHaveLength(1);

  routeStatus = 200;
  await until('the alert resolves', `absent(${firing})`);
});
