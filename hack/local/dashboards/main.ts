import { globSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type { Browser, Page } from 'playwright-core';
import { launchChromium } from '../../../test-harness/servers/chromium.ts';
import { exists } from '../cluster/files.ts';
import { buildPage } from './build-page.ts';

const USAGE = `Usage: node hack/local/dashboards/main.ts --prometheus URL [--namespace NAME] [--minutes N] [--end TIME]

Renders the dashboards of config/grafana to .cache/dashboards, and lists the panels that have no data.
  --namespace  the namespace of the resources to show (default: all)
  --minutes    the length of the time range (default: 30)
  --end        the end of the time range in RFC 3339 format (default: now)`;

const root = resolve(import.meta.dirname, '../../..');
const WIDTH = 1400;

interface Options {
  readonly prometheus: string;
  readonly namespace: string | undefined;
  readonly range: { readonly fromMs: number; readonly toMs: number };
}

function parseOptions(): Options | undefined {
  const text = { type: 'string' } as const;
  const options = { prometheus: text, namespace: text, minutes: text, end: text, help: { type: 'boolean' } } as const;
  const { prometheus = '', namespace, minutes, end, help } = parseArgs({ options }).values;
  if (help) return undefined;
  if (!/^https?:\/\//.test(prometheus)) throw new Error('set PROMETHEUS (--prometheus) to an http or https URL');
  if (minutes && !/^[1-9]\d*$/.test(minutes)) throw new Error(`--minutes must be a positive integer, not "${minutes}"`);
  const toMs = Math.floor((end ? Date.parse(end) : Date.now()) / 1_000) * 1_000;
  if (Number.isNaN(toMs)) throw new Error(`--end must be a time in RFC 3339 format, not "${end}"`);
  return {
    prometheus: prometheus.replace(/\/$/, ''),
    namespace,
    range: { fromMs: toMs - Number(minutes || 30) * 60_000, toMs },
  };
}

async function query(prometheus: string, path: string, parameters: Record<string, string>): Promise<unknown> {
  const request = { method: 'POST', body: new URLSearchParams(parameters), signal: AbortSignal.timeout(60_000) };
  const response = await fetch(`${prometheus}/api/v1/${path}`, request).catch((error: Error) => {
    throw new Error(`cannot reach Prometheus at ${prometheus}: ${error.cause ?? error.message}`);
  });
  if (!response.ok) throw new Error(`Prometheus rejected ${parameters.query}: ${await response.text()}`);
  return ((await response.json()) as { data: { result: unknown } }).data.result;
}

/** Opens the page in `folder`. Every request of the browser is answered from that folder. */
async function openPage(browser: Browser, folder: string, prometheus: string): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: WIDTH, height: 4_000 } });
  page.setDefaultTimeout(180_000);
  await page.exposeFunction('queryPrometheus', query.bind(undefined, prometheus));
  await page.route('**', async (route) => {
    const path = join(folder, new URL(route.request().url()).pathname.replace('/build/img/', '/img/'));
    await route.fulfill((await exists(path)) ? { path } : { status: 404 });
  });
  await page.goto('http://localhost/index.html');
  return page;
}

async function renderAll({ prometheus, namespace, range }: Options): Promise<void> {
  await query(prometheus, 'query', { query: '1' });
  const folder = await buildPage();
  await using browser = await launchChromium();
  for (const file of globSync(join(root, 'config/grafana/*.json')).sort()) {
    const dashboard: { uid: string } = JSON.parse(await readFile(file, 'utf8'));
    const variables = dashboard.uid !== 'sluice-operator' && namespace ? { namespace } : {};
    await using page = await openPage(browser, folder, prometheus);
    const withoutData = await page.evaluate(
      `drawDashboard(...${JSON.stringify([dashboard, { ...range, variables }])})`,
    );
    const [failure] = await page.pageErrors();
    if (failure !== undefined) throw new Error(`cannot draw ${dashboard.uid}: ${failure.stack}`);
    await page.locator('[data-lines=true]:not(:has(canvas))').first().waitFor({ state: 'detached' });
    const path = `.cache/dashboards/${dashboard.uid}.png`;
    await page.locator('main').screenshot({ path: join(root, path) });
    console.log(JSON.stringify({ path, withoutData }));
  }
}

try {
  const options = parseOptions();
  if (options === undefined) console.log(USAGE);
  else await renderAll(options);
} catch (error) {
  console.error(`dashboards: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
}
