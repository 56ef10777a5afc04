import { randomBytes } from 'node:crypto';
import { AppDeployment, OrderBook } from '@sluice/api';
import { type KubeObject, Pod } from '@sluice/runtime';
import { systemClock } from '@sluice/runtime/clock';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createScreen, during } from '../cli/screen/screen.ts';
import { chartDirectory } from '../hack/build/chart/helm.ts';
import { render } from '../hack/build/chart/testing/render.ts';
import { OPERATOR_NAMESPACE } from '../hack/local/deploy/operator.ts';
import { installPrometheus, MONITORING_NAMESPACE } from '../hack/local/deploy/prometheus.ts';
import { querySeries } from '../hack/local/deploy/prometheus-api.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { type Cluster, useCluster, waitFor, waitForKubectl } from './fixtures/cluster.ts';
import { connectionResults } from './fixtures/connections.ts';
import { tenantsOn } from './fixtures/tenants.ts';

describe('two tenants', { tags: LONG_TAG }, () => {
  const suffix = randomBytes(3).toString('hex');
  const [acme, globex, releases] = [`acme-${suffix}`, `globex-${suffix}`, `tenants-${suffix}`];
  let cluster: Cluster;
  let tenants: ReturnType<typeof tenantsOn>;

  beforeAll(async () => {
    cluster = await useCluster();
    tenants = tenantsOn(cluster, releases);
    for (const tenant of [acme, globex]) await tenants.install(tenant);
    await Promise.all([acme, globex].map(tenants.untilReady));
  });

  afterAll(() => tenants.removeAll([acme, globex]));

  test('each have their own branding, numbers, orders and verified backups', async () => {
    for (const tenant of [acme, globex]) {
      expect(await tenants.use(tenant)).toEqual({
        brand: tenant,
        number: '1',
        order: expect.stringMatching(/^\d+$/),
        earlierOrders: [],
      });
      await tenants.untilCondition(tenant, OrderBook, 'book', 'BackupVerified');
    }
  });

  test('cannot read each other', async () => {
    expect(await tenants.asOwner(acme, 'get', 'orderbooks,secrets')).toContain('book');
    for (const kind of ['orderbooks', 'secrets', 'configmaps', 'pods', 'leases']) {
      await expect(tenants.asOwner(acme, 'get', kind, '-n', `tenant-${globex}`)).rejects.toThrow('forbidden');
    }
  });

  test('cannot reach each other, even as a scraper or if the other opens its order book', async () => {
    const open = { spec: { networkPolicy: { clients: [{ namespaceSelector: {} }] } } };
    await tenants.asOwner(globex, 'patch', 'ob/book', '--type=merge', '-p', JSON.stringify(open));
    await tenants.untilReady(globex);
    const pod = await tenants.appPod(acme);
    await tenants.asOwner(acme, 'label', 'pod', pod, 'metrics.sluice.dev/scraper=true');
    const reach = async (tenant: string) => {
      const addresses = (await tenants.podsOf(tenant)).flatMap(({ status }) =>
        [8080, 9090].map((port) => `${status?.podIP} ${port}`),
      );
      return connectionResults(cluster, `tenant-${acme}`, pod, addresses);
    };
    // The same probe succeeds in the tenant's own namespace: both ports of two application pods, and three client ports.
    await waitForKubectl('the own pods to be reachable', async () => {
      return (await reach(acme)).filter((result) => result !== 'cut off').length === 7;
    });
    expect(await reach(globex)).toEqual(Array(12).fill('cut off'));
  });

  test('cannot starve each other', async () => {
    const create = (name: string, replicas: number, spec: object) =>
      cluster.client.create<KubeObject & { spec: object }>(AppDeployment, {
        apiVersion: 'sluice.dev/v1alpha1',
        kind: 'AppDeployment',
        metadata: { namespace: `tenant-${acme}`, name },
        spec: { version: '1', image: cluster.images['node-app'], ports: [], replicas, template: { spec } },
      });
    const command = [
      'node',
      '-e',
      "process.on('SIGTERM', () => process.exit()); (function spin() { setImmediate(spin); })()",
    ];
    await create('busy', 50, { containers: [{ name: 'app', command, resources: { requests: { cpu: '600m' } } }] });
    await create('urgent', 1, { priorityClassName: 'system-cluster-critical' });
    await waitForKubectl('both quotas to reject pods', async () => {
      const events = await tenants.asOwner(acme, 'get', 'events', '--field-selector=reason=FailedCreate');
      return events.includes('exceeded quota: tenant,') && events.includes('exceeded quota: tenant-priority-classes');
    });
    await waitFor('the admitted pods to run', async () => {
      const busy = await tenants.podsOf(acme, 'sluice.dev/app-deployment=busy');
      return busy.length === 2 && busy.every(({ status }) => status?.phase === 'Running');
    });
    // The other tenant still serves, and still has room for a new pod. Its autoscaler would revert `kubectl scale`.
    const minimum = { spec: { autoscaling: { minReplicas: 3 } } };
    await tenants.asOwner(globex, 'patch', 'appd/app', '--type=merge', '-p', JSON.stringify(minimum));
    await waitFor('a third ready pod', async () => (await tenants.readyAppPods(globex)).length >= 3);
    expect(await tenants.use(globex)).toMatchObject({ number: '2', order: expect.stringMatching(/^\d+$/) });
    await tenants.asOwner(acme, 'delete', 'appd', 'busy', 'urgent');
  });

  test('continue their numbers and order IDs after a suspension', async () => {
    const before = await tenants.use(acme);
    await tenants.install(acme, { suspended: true });
    await waitFor('no pods', async () => (await tenants.podsOf(acme)).length === 0);
    await tenants.install(acme);
    await tenants.untilReady(acme);
    const after = await tenants.use(acme);
    expect(Number(after.number)).toBeGreaterThan(Number(before.number));
    expect(Number(after.order)).toBeGreaterThan(Number(before.order));
  });

  test('cannot read a metric of the other with the production values, by a canary query or from a pod', async () => {
    // The running operator has the flags and the NetworkPolicy of the production values, with another Prometheus.
    const prometheusUrl = `http://prometheus.${MONITORING_NAMESPACE}:9090`;
    const production = await render({ prometheusUrl }, `--values=${chartDirectory}/examples/production.yaml`);
    const rendered = (kind: string) => production.find((one) => one.kind === kind);
    const live = async (kind: string) =>
      JSON.parse(await cluster.kubectl('get', kind, 'sluice-operator', '-n', OPERATOR_NAMESPACE, '-o=json'));
    const { args } = (await live('Deployment')).spec.template.spec.containers[0];
    expect(rendered('Deployment')).toMatchObject({ spec: { template: { spec: { containers: [{ args }] } } } });
    expect(rendered('NetworkPolicy')?.spec).toEqual((await live('NetworkPolicy')).spec);
    const screen = createScreen(systemClock, process.stdout);
    await during(screen, 'Prometheus', (step) => installPrometheus(cluster.kubectl, step));

    const books = `count by (namespace) (sluice_orderbook_sequence{namespace=~"tenant-.*-${suffix}"})`;
    await waitFor('both books to be scraped', async () => (await querySeries(books).catch(() => [])).length === 2);

    const strategy = { type: 'Canary', canary: { steps: [{ weight: 10, pauseSeconds: 600, analysis: ['books'] }] } };
    const analysis = [{ name: 'books', query: `count(${books})`, max: '0' }];
    // Without spec.upgrade, the new version does not wait for a FleetUpgrade.
    const canary = JSON.stringify({ spec: { version: 'canary', upgrade: null, strategy, analysis } });
    const pod = await tenants.appPod(acme);
    await tenants.asOwner(acme, 'patch', 'appd/app', '--type=merge', '-p', canary);
    const result = await waitFor('the result of the analysis', async () => {
      return /Analysis metric books is (\d+)/.exec(await tenants.asOwner(acme, 'get', 'appd/app', '-o=json'))?.[1];
    });
    expect(result).toBe('1');

    await tenants.asOwner(acme, 'label', 'pod', pod, 'metrics.sluice.dev/scraper=true', '--overwrite');
    for (const namespace of [`tenant-${globex}`, OPERATOR_NAMESPACE, MONITORING_NAMESPACE]) {
      const { items } = await cluster.client.list(Pod, { namespace, fieldSelector: 'status.phase=Running' });
      const addresses = items.map(({ status }) => `${status?.podIP} 9090`);
      const results = await connectionResults(cluster, `tenant-${acme}`, pod, addresses);
      expect(new Set(results), namespace).toEqual(new Set(['cut off']));
    }
  });
});
