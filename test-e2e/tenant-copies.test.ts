import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { OrderBook } from '@sluice/api';
import { expect, onTestFinished, test } from 'vitest';
import { LONG_TAG } from '../test-harness/tier.ts';
import { describeNamespace, useCluster, waitFor, waitForKubectl } from './fixtures/cluster.ts';
import { kubectlSluice } from './fixtures/plugin.ts';
import { tenantsOn } from './fixtures/tenants.ts';

/** A database that writes one random row at its first start, which only its own user can read. */
function database(image: string): object {
  const script = `
    if (!fs.existsSync('/data/row')) fs.writeFileSync('/data/row', crypto.randomUUID(), { mode: 0o600 });
    process.on('SIGTERM', () => process.exit());
    setInterval(() => {}, 1000);`;
  const container = {
    name: 'store',
    image,
    command: ['node', '-e', script],
    readinessProbe: { exec: { command: ['node', '-e', "fs.statSync('/data/row')"] }, timeoutSeconds: 10 },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const securityContext = { runAsNonRoot: true, runAsUser: 999, seccompProfile: { type: 'RuntimeDefault' } };
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '100Mi' } } };
  const spec = {
    serviceName: 'store',
    selector: { matchLabels: { app: 'store' } },
    template: { metadata: { labels: { app: 'store' } }, spec: { securityContext, containers: [container] } },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  };
  return { apiVersion: 'apps/v1', kind: 'StatefulSet', spec };
}

test("a moved customer continues its numbers and orders, and a clone's orders never reach the original's backups", {
  tags: LONG_TAG,
  timeout: 2_400_000,
}, async () => {
  const cluster = await useCluster();
  const { kubectl } = cluster;
  const suffix = randomBytes(3).toString('hex');
  const [acme, staging, moved] = [`acme-${suffix}`, `staging-${suffix}`, `moved-${suffix}`];
  const tenants = tenantsOn(cluster, `tenants-${suffix}`);
  const scratch = await mkdtemp(join(tmpdir(), 'sluice-export-'));
  onTestFinished(async ({ task }) => {
    for (const name of task.result?.state === 'fail' ? [acme, staging, moved] : [])
      console.error(await describeNamespace(kubectl, `tenant-${name}`));
    await rm(scratch, { recursive: true });
    await tenants.removeAll([acme, staging, moved]);
  }, 600_000);
  const shared = {
    'extraObjects.store': database(cluster.images['node-app']),
    planOverrides: { app: { minReplicas: 1, maxReplicas: 1 } },
  };
  const start = async (name: string, values: object = {}): Promise<void> => {
    await tenants.install(name, { ...shared, ...values });
    await tenants.untilReady(name);
    await kubectl('rollout', 'status', 'statefulset/store', '-n', `tenant-${name}`, '--timeout=240s');
  };
  const suspend = async (name: string): Promise<void> => {
    await tenants.install(name, { ...shared, suspended: true });
    await waitFor(`the pods of ${name} to stop`, async () => (await tenants.podsOf(name)).length === 0);
  };
  const sluice = (...args: string[]) => kubectlSluice('default', ['tenant', ...args, '--timeout=5m']);
  const succeed = async (...args: string[]): Promise<void> => {
    const { code, stderr } = await sluice(...args);
    expect(code, stderr).toBe(0);
  };
  const rowOf = (name: string) =>
    kubectl('exec', 'store-0', '-n', `tenant-${name}`, '--', 'node', '-p', "fs.readFileSync('/data/row', 'utf8')");
  const secretsOf = (name: string) => kubectl('get', 'secrets', '-n', `tenant-${name}`, '-o=name');

  await start(acme);
  await kubectl('create', 'secret', 'generic', 'payments', '--from-literal=key=live', '-n', `tenant-${acme}`);
  const row = (await rowOf(acme)).trim();
  const first = await tenants.use(acme);
  expect(first.number).toBe('1');

  // The clone of a running customer has its data, and none of its credentials.
  expect((await sluice('clone', acme, staging)).stderr).toContain('data-store-0 is in use');
  await succeed('clone', acme, staging, '--allow-live-copy');
  await start(staging);
  const cloned = await tenants.use(staging);
  expect(cloned.earlierOrders).toEqual([first.order]);
  expect(Number(cloned.number)).toBeGreaterThan(1);
  expect(await rowOf(staging)).toContain(row);
  expect(await secretsOf(staging)).not.toContain('payments');
  expect(await kubectlSluice(`tenant-${staging}`, ['backup', 'create', 'book'])).toMatchObject({ code: 0 });
  await suspend(staging);
  const second = await tenants.use(acme);
  expect(second.earlierOrders).toEqual([first.order]);

  // The export of the suspended original ends with its own last order. An order's ID is its sequence number.
  expect(await kubectlSluice(`tenant-${acme}`, ['backup', 'create', 'book'])).toMatchObject({ code: 0 });
  await suspend(acme);
  const directory = join(scratch, 'acme');
  await succeed('export', acme, directory);
  const backups = join(directory, 'volumes/book-backups');
  const archived = (await readdir(backups, { recursive: true }))
    .flatMap((path) => /^(?:snapshot|head|log-\d+)-(\d+)/.exec(basename(path))?.[1] ?? [])
    .map(Number);
  expect(await readdir(backups)).toEqual([`tenant-${acme}`]);
  expect(Math.max(...archived)).toBeGreaterThanOrEqual(Number(second.order));
  expect(Math.max(...archived)).toBeLessThan(Number(cloned.order));
  expect(await readFile(join(directory, 'volumes/data-store-0/row'), 'utf8')).toBe(row);
  const numbers = JSON.parse(await readFile(join(directory, 'last-numbers.json'), 'utf8'));
  expect(Number(numbers.counter.default)).toBeGreaterThanOrEqual(Number(second.number));

  // The running customer moves, and keeps its host.
  await start(acme);
  const third = await tenants.use(acme);
  await succeed('move', acme, moved);
  expect(await tenants.podsOf(acme)).toEqual([]);
  await start(moved, { host: `${acme}.exchange.example` });
  const continued = await tenants.use(moved);
  expect(continued.earlierOrders).toEqual([first.order, second.order, third.order]);
  expect(Number(continued.number)).toBeGreaterThan(Number(third.number));
  expect(Number(continued.order)).toBeGreaterThan(Number(third.order));
  expect(await rowOf(moved)).toContain(row);
  expect(await secretsOf(moved)).toContain('payments');
  await tenants.untilCondition(moved, OrderBook, 'book', 'BackupVerified');

  // Neither the old values nor a second move create a second writer.
  await tenants.install(acme, { ...shared, host: `old-${suffix}.example` });
  await waitForKubectl("the old counter's pods to be rejected", async () => {
    const selector = '--field-selector=reason=FailedCreate,involvedObject.name=counter';
    return (await kubectl('get', 'events', selector, '-n', `tenant-${acme}`)).includes('exceeded quota: tenant-moved');
  });
  expect(await tenants.podsOf(acme)).toEqual([]);
  expect((await sluice('move', acme, `again-${suffix}`)).stderr).toContain('already moved');
});
