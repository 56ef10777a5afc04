import { randomUUID } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AppDeployment, OrderBook, SequenceCounter } from '@sluice/api';
import { connectKubeconfig, Namespace } from '@sluice/runtime';
import { startFaultProxy } from '@sluice/runtime/testing';
import axe from 'axe-core';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from 'vitest';
import { launchChromium } from '../../test-harness/servers/chromium.ts';
import { runPlugin } from '../testing/run-plugin.ts';
import { addDashboardCommand } from './command.ts';
import { canaryStatus, condition, createSampleFleet } from './testing/sample-fleet.ts';

const { client, close } = await connectKubeconfig({ path: inject('kubeconfig') });
afterAll(close);

let browser: Browser;
// The first run downloads the browser.
beforeAll(async () => {
  browser = await launchChromium();
  return () => browser.close();
}, 600_000);

/** Returns the token of a user who may only list `resources` in `namespace`. */
async function viewerToken(namespace: string, resources: readonly string[]): Promise<string> {
  const metadata = { name: 'viewer' };
  const accounts = `/api/v1/namespaces/${namespace}/serviceaccounts`;
  const rbac = `/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}`;
  const rules = [{ apiGroups: ['sluice.dev'], resources, verbs: ['list'] }];
  const subjects = [{ kind: 'ServiceAccount', namespace, ...metadata }];
  await client.raw('POST', accounts, { metadata });
  await client.raw('POST', `${rbac}/roles`, { metadata, rules });
  await client.raw('POST', `${rbac}/rolebindings`, { metadata, subjects, roleRef: { kind: 'Role', ...metadata } });
  const response = await client.raw('POST', `${accounts}/viewer/token`, { spec: {} });
  return (response as { status: { token: string } }).status.token;
}

/** Writes a kubeconfig that reaches the API server through a proxy, which can simulate an outage. */
async function proxiedKubeconfig(token: string) {
  const config = JSON.parse(await readFile(inject('kubeconfig'), 'utf8'));
  const [{ cluster }] = config.clusters;
  const proxy = await startFaultProxy({ host: '127.0.0.1', port: Number(new URL(cluster.server).port) });
  onTestFinished(() => proxy.stop());
  cluster.server = `https://127.0.0.1:${proxy.port}`;
  config.users[0].user = { token };
  const folder = await mkdtemp(join(tmpdir(), 'sluice-dashboard-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const kubeconfig = join(folder, 'kubeconfig');
  await writeFile(kubeconfig, JSON.stringify(config));
  return { kubeconfig, proxy };
}

async function openDashboard(permitted = ['*'], flags: readonly string[] = []) {
  const namespace = `dashboard-${randomUUID().slice(0, 8)}`;
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  const { kubeconfig, proxy } = await proxiedKubeconfig(await viewerToken(namespace, permitted));
  await createSampleFleet(client, namespace);
  const interrupt = new AbortController();
  onTestFinished(() => interrupt.abort());
  const printed = Promise.withResolvers<string>();
  const args = ['dashboard', '--port=0', '--kubeconfig', kubeconfig, '-n', namespace, ...flags];
  const host = { signal: interrupt.signal, stdout: { write: printed.resolve }, stderr: { write: printed.reject } };
  const exited = runPlugin([addDashboardCommand], args, host);
  const page = await browser.newPage();
  onTestFinished(() => page.close());
  page.setDefaultTimeout(100_000);
  await page.goto(/http:\S+/.exec(await printed.promise)?.[0] ?? '');
  const card = async (name: string): Promise<string> => {
    return (await page.getByRole('article', { name: `${namespace}/${name}` }).innerText()).replace(/\s+/g, ' ');
  };
  return { namespace, page, card, proxy, interrupt, exited };
}

test('shows rollouts, members, backups and counters, follows changes, and keeps text as text', async () => {
  const { namespace, page, card } = await openDashboard();
  expect(await card('shop')).toMatch(/Progressing.*1\.0\.0 → 2\.0\.0.*New 2\.0\.0 1 of 1 33%.*x2k9p 87 3 in \d/);
  expect(await card('spot')).toMatch(/Degraded BrokerUnreachable.*spot-2 Follower 1,234/);
  expect(await card('spot')).toMatch(/2026-01-01T00:00:00Z to 2026-01-31T12:00:00Z.*1 to 48,210.*2 not restorable/);
  expect(await card('invoices')).toContain('default invoices-1 1,000 Unlimited');
  expect(await card('new')).toMatch(/Starting|Unknown/);

  const markup = '"><b id="markup">bold</b>&amp;';
  const conditions = [condition('Published', 'False', 'BrokerUnreachable', markup)];
  const options = { subresource: 'status' } as const;
  await page.getByRole('group', { name: 'Draining pods' }).focus();
  await client.mergePatch(AppDeployment, { namespace, name: 'shop' }, { status: canaryStatus(12) }, options);
  await client.mergePatch(OrderBook, { namespace, name: 'spot' }, { status: { conditions } }, options);
  await client.raw('DELETE', `/apis/sluice.dev/v1alpha1/namespaces/${namespace}/${SequenceCounter.plural}/new`);
  await page.getByRole('article', { name: '/new' }).waitFor({ state: 'detached' });
  await expect.poll(() => card('shop')).toContain('x2k9p 12 3');
  await expect.poll(() => card('spot')).toContain(markup);
  expect(await page.locator('#markup').count()).toBe(0);
  expect(await page.locator(':focus').getAttribute('aria-label')).toBe('Draining pods');

  await page.getByRole('searchbox').fill('spot');
  await page.keyboard.press('Enter');
  await page.waitForURL(/filter=spot/);
  expect(await page.locator('h3').allInnerTexts()).toEqual([`${namespace}/spot`]);
  await expect(page.addScriptTag({ content: 'document.title = ""' })).rejects.toThrow('Content Security Policy');
});

test('has no accessibility violations in either color scheme, and fits a narrow window', async () => {
  const { page, card } = await openDashboard();
  await card('shop');
  await page.getByLabel('Live').uncheck();
  await page.evaluate(axe.source);
  for (const [colorScheme, width] of [['light', 1280] as const, ['dark', 320] as const]) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 800 });
    // Preloading fetches stylesheets again, which only experimental rules need.
    const { violations, passes } = await page.evaluate<axe.AxeResults>('axe.run({ preload: false })');
    expect(violations).toEqual([]);
    expect(passes.map(({ id }) => id)).toContain('color-contrast');
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);
  }
});

test('on a phone, no table is cut off', async () => {
  const { page, card } = await openDashboard();
  await page.setViewportSize({ width: 390, height: 844 });
  await card('shop');
  const hiddenWidths = await page
    .getByRole('group')
    .evaluateAll((tables) => tables.map(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth));
  // Members, revisions, draining pods and counters.
  expect(hiddenWidths).toEqual([0, 0, 0, 0]);
});

test('keeps the last state during an API outage, recovers, and reports that the command has exited', async () => {
  const { page, card, proxy, interrupt, exited } = await openDashboard();
  await card('spot');
  proxy.reject(true);
  proxy.cut();
  await page.getByText(/Cannot read the cluster: .+ Showing the state of \w+ ago/).waitFor();
  expect(await card('spot')).toContain('spot-0 Leader');
  proxy.reject(false);
  await page.getByRole('alert').waitFor({ state: 'hidden' });

  interrupt.abort();
  expect(await exited).toMatchObject({ code: 0 });
  await page.getByText('This page is out of date').waitFor();
});

test('shows the kinds that the user may list, and names the missing permissions', async () => {
  const { page, card } = await openDashboard([OrderBook.plural]);
  expect(await card('spot')).toContain('spot-0 Leader');
  expect(await page.getByRole('main').innerText()).toMatch(
    /Permission denied: .*cannot list resource "appdeployments".*Not checked: .*pods \(forbidden\)/s,
  );
});

test('suggests a namespace to a user who may not list all of them', async () => {
  const { page } = await openDashboard(['*'], ['-A']);
  await expect.poll(() => page.getByText('Try --namespace instead of --all-namespaces').count()).toBe(3);
});

test.each(['http', '65536', '-1'])('rejects --port=%s', async (port) => {
  const result = await runPlugin([addDashboardCommand], ['dashboard', `--port=${port}`]);
  expect(result).toMatchObject({ code: 2, stderr: expect.stringContaining('from 0 to 65535') });
});
