import { join, resolve } from 'node:path';
import { AppDeployment } from '@sluice/api';
import { Lease, Pod } from '@sluice/runtime';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { attempt, type CommandResult, run } from '../hack/cluster/command.ts';
import { clusterEnv } from '../hack/cluster/env.ts';
import { DEMO_NAMESPACE, urls } from '../hack/demo/places.ts';
import { kubectlFor } from '../hack/deploy/kubectl.ts';
import { dashboardQueries } from '../hack/generate/dashboards/index.ts';
import { LONG_TAG } from '../hack/test/tier.ts';
import { type Cluster, killContainer, useCluster, waitFor } from './cluster.ts';

const root = resolve(import.meta.dirname, '..');
let cluster: Cluster;

beforeAll(async () => {
  cluster = await useCluster();
});

// An idle demo takes a fifth of a two-core machine, which would slow down the next test run.
afterAll(async () => {
  expect(await demo('clean')).toMatchObject({ code: 0 });
});

function demo(...args: readonly string[]): Promise<CommandResult> {
  return attempt(process.execPath, [join(root, 'hack/demo/main.ts'), ...args], { cwd: root, timeoutMs: 500_000 });
}

/** All figures are there and right; a wrong one is marked ✗ and makes the exit code 1. */
function expectRight({ code, stdout, stderr }: CommandResult): void {
  expect(`${stdout}\n${stderr}`).not.toContain('✗');
  expect(stdout).toMatch(/✓ acknowledged orders missing, of the last 500 +0\n/);
  expect(stdout).toMatch(/✓ numbers given out twice +0\n/);
  expect(stdout).toMatch(/✓ connections held over both rollouts +50\n/);
  expect(stdout).toMatch(/✓ connections broken +0\n/);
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

test('kill -9 of the leading operator and of the order book in the middle of the demo: it still ends right', async () => {
  expectRight(await runDemoWith(killOperatorAndBook));
});

test('docker kill of the worker that holds the order book in the middle of the demo: it still ends right', {
  tags: LONG_TAG,
}, async () => {
  expectRight(await runDemoWith(killWorkerOfTheBook));
});

test('every query of every dashboard has data in the Prometheus that watched the demo', async () => {
  const queries = dashboardQueries({}, '5m');
  expect(queries.length).toBeGreaterThan(50);
  // The demo has no backups.
  await kubectlFor()('apply', '-n', DEMO_NAMESPACE, '-f', join(root, 'config/samples/orderbook-backup.yaml'));
  // What is only there after a rollout appears when its last pod is gone: for the one before, a worker had to come back.
  await waitFor('every query to have data', async () => {
    const empty: string[] = [];
    for (const { dashboard, panel, expr } of queries) {
      const response = await fetch(`${urls.prometheus}/api/v1/query?query=${encodeURIComponent(expr)}`);
      const { data } = (await response.json()) as { data?: { result: unknown[] } };
      if (data === undefined || data.result.length === 0) empty.push(`${dashboard}, ${panel}: ${expr}`);
    }
    if (empty.length > 0) throw new Error(empty.join('; '));
    return true;
  });
});
