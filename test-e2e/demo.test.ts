import { join, resolve } from 'node:path';
import { OrderBook } from '@sluice/api';
import { Lease, Pod } from '@sluice/runtime';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { dashboardQueries } from '../config/grafana/source/index.ts';
import { laterVersion } from '../hack/build/images/build.ts';
import { attempt, type CommandResult, outputTail } from '../hack/local/cluster/command.ts';
import { DEMO_NAMESPACE } from '../hack/local/demo/endpoints.ts';
import { kubectlFor } from '../hack/local/deploy/kubectl.ts';
import { querySeries } from '../hack/local/deploy/prometheus-api.ts';
import { type Cluster, killContainer, useCluster, waitFor } from './fixtures/cluster.ts';

const root = resolve(import.meta.dirname, '..');
/** Ends a demo that hangs shortly before the test times out, so that the failure shows the demo's last output. */
const HANG_MS = 1_140_000;
let cluster: Cluster;

beforeAll(async () => {
  cluster = await useCluster();
});

// Remove the demo. Even when idle, it uses a fifth of a two-core machine, which would slow down the next test run.
afterAll(async () => {
  expect(await demo('clean')).toMatchObject({ code: 0 });
});

function demo(...args: readonly string[]): Promise<CommandResult> {
  return attempt(process.execPath, [join(root, 'hack/local/demo/main.ts'), ...args], { cwd: root, timeoutMs: HANG_MS });
}

/** Expects the demo to report all figures as correct. The demo marks a wrong figure with ✗ and exits with code 1. */
function expectRight(result: CommandResult): void {
  const { code, stdout, stderr } = result;
  const wrong = `${stdout}\n${stderr}`.split('\n').filter((line) => line.includes('✗'));
  // The summary of a run shows only the first failed assertion, so that one must name the cause.
  expect(code, `${wrong.join('; ')}; the output ends with: ${outputTail(result)}`).toBe(0);
  expect(wrong).toEqual([]);
  expect(stdout).toMatch(/✓ lost orders +0\n/);
  expect(stdout).toMatch(/✓ repeated numbers among \d+ +0\n/);
  expect(stdout).toMatch(/✓ connections held open during both rollouts +50\n/);
  expect(stdout).toMatch(/✓ broken connections +0\n/);
  expect(stdout).toMatch(/✓ Prometheus targets \(total, up\) +(\d+), \1\n/);
  expect(stdout.match(/· longest pause: .* \d+ ms\n/g)).toHaveLength(5);
  expect(stdout).toMatch(new RegExp(`orderbook\\S+/spot +${laterVersion} +True +spot-\\d +3 `));
}

async function killOperator(): Promise<void> {
  const namespace = 'sluice-system';
  const lease = await cluster.client.get(Lease, { namespace, name: 'sluice-operator' });
  const holder = lease?.spec?.holderIdentity ?? '';
  const { items } = await cluster.client.list(Pod, { namespace });
  const leading = items.find(({ metadata }) => holder.startsWith(metadata.name));
  await killContainer(cluster, namespace, leading?.metadata.name ?? `the holder ${holder}`);
}

test('the demo passes despite kill -9 of the leading operator during the upgrade', async () => {
  const running = demo();
  const isUpgrading = async (): Promise<boolean> => {
    const book = await cluster.client.get(OrderBook, { namespace: DEMO_NAMESPACE, name: 'spot' });
    return book?.spec.version === laterVersion && book.status?.version !== laterVersion;
  };
  await Promise.race([running, waitFor('the upgrade to begin', isUpgrading, HANG_MS).then(killOperator)]);
  expectRight(await running);
});

test('every dashboard query returns data from the Prometheus that scraped the demo', async () => {
  // The alert drill checks the panels that need a broker or an incident. The demo has no trade history either.
  const queries = dashboardQueries({}, '5m').filter(({ needs }) => needs === undefined);
  expect(queries.length).toBeGreaterThan(50);
  // The demo has no backups, so apply the backup sample to give the backup queries data.
  await kubectlFor()('apply', '-n', DEMO_NAMESPACE, '-f', join(root, 'config/samples/orderbook-backup.yaml'));
  // Wait for the data, because rollout metrics appear only when the last old pod is deleted.
  await waitFor('every query to have data', async () => {
    const empty: string[] = [];
    for (const { dashboard, panel, expr } of queries) {
      if ((await querySeries(expr)).length === 0) empty.push(`${dashboard}, ${panel}: ${expr}`);
    }
    if (empty.length > 0) throw new Error(empty.join('; '));
    return true;
  });
});
