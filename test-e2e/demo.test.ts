import { join, resolve } from 'node:path';
import { AppDeployment } from '@sluice/api';
import { Lease, Pod } from '@sluice/runtime';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { dashboardQueries } from '../hack/build/generate/dashboards/index.ts';
import { attempt, type CommandResult, run } from '../hack/local/cluster/command.ts';
import { clusterEnv } from '../hack/local/cluster/env.ts';
import { DEMO_NAMESPACE, urls } from '../hack/local/demo/endpoints.ts';
import { kubectlFor } from '../hack/local/deploy/kubectl.ts';
import { querySeries } from '../hack/local/deploy/prometheus-api.ts';
import { LONG_TAG } from '../hack/test/tier.ts';
import { type Cluster, killContainer, useCluster, waitFor } from './fixtures/cluster.ts';

const root = resolve(import.meta.dirname, '..');
let cluster: Cluster;

beforeAll(async () => {
  cluster = await useCluster();
});

// Remove the demo. Even when idle, it uses a fifth of a two-core machine, which would slow down the next test run.
afterAll(async () => {
  expect(await demo('clean')).toMatchObject({ code: 0 });
});

function demo(...args: readonly string[]): Promise<CommandResult> {
  return attempt(process.execPath, [join(root, 'hack/local/demo/main.ts'), ...args], { cwd: root, timeoutMs: 500_000 });
}

/** Expects the demo to report all figures as correct. The demo marks a wrong figure with ✗ and exits with code 1. */
function expectRight({ code, stdout, stderr }: CommandResult): void {
  expect(`${stdout}\n${stderr}`).not.toContain('✗');
  expect(stdout).toMatch(/✓ lost orders among the last 500 acknowledged +0\n/);
  expect(stdout).toMatch(/✓ duplicate numbers +0\n/);
  expect(stdout).toMatch(/✓ connections held open during both rollouts +50\n/);
  expect(stdout).toMatch(/✓ broken connections +0\n/);
  expect(stdout).toMatch(/✓ Prometheus targets \(total, up\) +(\d+), \1\n/);
  expect(code).toBe(0);
}

async function wantedVersion(): Promise<string | undefined> {
  return (await cluster.client.get(AppDeployment, { namespace: DEMO_NAMESPACE, name: 'go-app' }))?.spec.version;
}

async function killOperator(): Promise<void> {
  const namespace = 'sluice-system';
  const lease = await cluster.client.get(Lease, { namespace, name: 'sluice-operator' });
  const holder = lease?.spec?.holderIdentity ?? '';
  const { items } = await cluster.client.list(Pod, { namespace });
  const leading = items.find(({ metadata }) => holder.startsWith(metadata.name));
  await killContainer(cluster, namespace, leading?.metadata.name ?? `the holder ${holder}`);
}

async function killWorkerOfTheBook(): Promise<void> {
  const { env } = await clusterEnv();
  const pod = await cluster.client.get(Pod, { namespace: DEMO_NAMESPACE, name: 'spot-0' });
  await run('docker', ['kill', pod?.spec?.nodeName ?? 'the node of spot-0'], { env });
}

async function killOperatorAndBook(): Promise<void> {
  await Promise.all([killOperator(), killContainer(cluster, DEMO_NAMESPACE, 'spot-0')]);
}

async function runDemoWith(fault: () => Promise<void>): Promise<CommandResult> {
  const running = demo();
  let first: string | undefined;
  const isRolling = async (): Promise<boolean> => {
    const version = await wantedVersion();
    first ??= version;
    return version !== first;
  };
  await waitFor('the rollouts have begun', isRolling, 400_000);
  await fault();
  return running;
}

test('the demo passes despite kill -9 of the leading operator and of the order book', async () => {
  expectRight(await runDemoWith(killOperatorAndBook));
  expect(await (await fetch(urls.orderBook)).text()).toContain('<title>Sluice order book</title>');
});

test('the demo passes despite docker kill of the node that runs the order book', {
  tags: LONG_TAG,
}, async () => {
  expectRight(await runDemoWith(killWorkerOfTheBook));
});

test('every dashboard query returns data from the Prometheus that scraped the demo', async () => {
  // The alert drill checks the panels that need a broker or an incident. The demo has no trade history either.
  const queries = dashboardQueries({}, '5m').filter(({ needs }) => needs === undefined);
  expect(queries.length).toBeGreaterThan(50);
  // The demo has no backups, so apply the backup sample to give the backup queries data.
  await kubectlFor()('apply', '-n', DEMO_NAMESPACE, '-f', join(root, 'config/samples/orderbook-backup.yaml'));
  // Wait for the data, because rollout metrics appear only when the last old pod is deleted. For the previous test's
  // rollout, that requires a worker node to come back.
  await waitFor('every query to have data', async () => {
    const empty: string[] = [];
    for (const { dashboard, panel, expr } of queries) {
      if ((await querySeries(expr)).length === 0) empty.push(`${dashboard}, ${panel}: ${expr}`);
    }
    if (empty.length > 0) throw new Error(empty.join('; '));
    return true;
  });
});
