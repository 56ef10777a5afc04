import { randomBytes } from 'node:crypto';
import { AppDeployment, OrderBook, SequenceCounter } from '@sluice/api';
import { type KubeObject, Pod, type Resource } from '@sluice/runtime';
import { systemClock } from '@sluice/runtime/clock';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createScreen, during } from '../cli/screen/screen.ts';
import { chartDirectory, helmPath } from '../hack/build/chart/helm.ts';
import { installTenantArguments } from '../hack/build/chart/tenant.ts';
import { render } from '../hack/build/chart/testing/render.ts';
import { run } from '../hack/local/cluster/command.ts';
import { CONTEXT, clusterEnv } from '../hack/local/cluster/env.ts';
import { OPERATOR_NAMESPACE } from '../hack/local/deploy/operator.ts';
import { installPrometheus, MONITORING_NAMESPACE } from '../hack/local/deploy/prometheus.ts';
import { querySeries } from '../hack/local/deploy/prometheus-api.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import {
  type Cluster,
  conditionOf,
  describeNamespace,
  useCluster,
  waitFor,
  waitForKubectl,
} from './fixtures/cluster.ts';
import { connectionResults } from './fixtures/connections.ts';

describe('two tenants', { tags: LONG_TAG }, () => {
  const suffix = randomBytes(3).toString('hex');
  const [acme, globex, releases] = [`acme-${suffix}`, `globex-${suffix}`, `tenants-${suffix}`];
  const resources: [Resource, string][] = [
    [AppDeployment, 'app'],
    [SequenceCounter, 'counter'],
    [OrderBook, 'book'],
  ];
  let cluster: Cluster;

  async function install(name: string, values: object = {}): Promise<void> {
    const path = '-o=jsonpath={.endpoints[0].addresses[0]}';
    const address = await cluster.kubectl('get', 'endpointslice', 'kubernetes', '-n', 'default', path);
    const args = installTenantArguments(name, {
      'app.image': cluster.images['node-app'],
      'auth.jwt': null,
      'auth.allowAnonymous': true,
      'branding.name': name,
      'network.apiServer.cidrs': [`${address}/32`],
      ...values,
    });
    const { env } = await clusterEnv();
    await run(await helmPath(), [...args, '--kube-context', CONTEXT, '--namespace', releases], { env });
  }

  async function untilCondition(tenant: string, resource: Resource, name: string, type: string): Promise<void> {
    const namespace = `tenant-${tenant}`;
    await waitFor(`${namespace}/${name} to be ${type}`, async () => {
      return conditionOf(await cluster.client.get<KubeObject>(resource, { namespace, name }), type)?.status === 'True';
    }).catch(async (error) => {
      console.error(await describeNamespace(cluster.kubectl, namespace));
      throw error;
    });
  }

  const untilReady = (tenant: string) =>
    Promise.all(resources.map(([resource, name]) => untilCondition(tenant, resource, name, 'Ready')));
  const asOwner = (tenant: string, ...args: string[]) =>
    cluster.kubectl('--as=owner', `--as-group=${tenant}-admins`, '-n', `tenant-${tenant}`, ...args);
  const podsOf = async (tenant: string, labelSelector = '') =>
    (await cluster.client.list(Pod, { namespace: `tenant-${tenant}`, labelSelector })).items;
  const readyAppPods = async (tenant: string) =>
    (await podsOf(tenant, 'sluice.dev/app-deployment=app')).filter(({ status }) =>
      status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True'),
    );
  const appPod = async (tenant: string) => (await readyAppPods(tenant))[0]?.metadata.name ?? '';

  /**
   * Reads the branding, takes a number and places an order, as the tenant's application would. A node programs a
   * Service's endpoints some time after its pods are Ready, so the client retries until it has connected. It never
   * repeats a request that it has sent.
   */
  async function use(tenant: string): Promise<{ brand: string; number: string; order: string }> {
    const script = `
      const deadline = Date.now() + 120000;
      const post = async (url, body) => {
        const headers = { 'content-type': 'application/json', 'sluice-account': 'a' };
        try {
          return await (await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) })).json();
        } catch (error) {
          const isUnsent = error.cause?.syscall === 'connect' || error.cause?.code === 'UND_ERR_CONNECT_TIMEOUT';
          if (!isUnsent || Date.now() > deadline) throw error;
          await new Promise((resolve) => setTimeout(resolve, 250));
          return post(url, body);
        }
      };
      const order = { symbol: 'BTC-EUR', side: 'buy', price: '1', quantity: '1' };
      const { value } = await post(process.env.COUNTER_URL + '/v1/next', {});
      const placed = await post(process.env.ORDER_BOOK_URL + '/v1/orders', order);
      const { name } = JSON.parse(fs.readFileSync('/etc/tenant/branding.json'));
      console.log(JSON.stringify({ brand: name, number: value, order: placed.id }));`;
    const command = ['node', '--input-type=module', '-e', `import fs from 'node:fs';${script}`];
    return JSON.parse(await asOwner(tenant, 'exec', await appPod(tenant), '-c', 'app', '--', ...command));
  }

  beforeAll(async () => {
    cluster = await useCluster();
    for (const tenant of [acme, globex]) await install(tenant);
    await Promise.all([acme, globex].map(untilReady));
  });

  afterAll(async () => {
    const namespaces = [`tenant-${acme}`, `tenant-${globex}`];
    for (const namespace of namespaces) await cluster.kubectl('delete', 'appd,seqc,ob', '--all', '-n', namespace);
    await cluster.kubectl('delete', 'namespace', ...namespaces, releases, '--ignore-not-found', '--wait=false');
  });

  test('each have their own branding, numbers, orders and verified backups', async () => {
    for (const tenant of [acme, globex]) {
      expect(await use(tenant)).toEqual({ brand: tenant, number: '1', order: expect.stringMatching(/^\d+$/) });
      await untilCondition(tenant, OrderBook, 'book', 'BackupVerified');
    }
  });

  test('cannot read each other', async () => {
    expect(await asOwner(acme, 'get', 'orderbooks,secrets')).toContain('book');
    for (const kind of ['orderbooks', 'secrets', 'configmaps', 'pods', 'leases']) {
      await expect(asOwner(acme, 'get', kind, '-n', `tenant-${globex}`)).rejects.toThrow('forbidden');
    }
  });

  test('cannot reach each other, even as a scraper or if the other opens its order book', async () => {
    const open = { spec: { networkPolicy: { clients: [{ namespaceSelector: {} }] } } };
    await asOwner(globex, 'patch', 'ob/book', '--type=merge', '-p', JSON.stringify(open));
    await untilReady(globex);
    const pod = await appPod(acme);
    await asOwner(acme, 'label', 'pod', pod, 'metrics.sluice.dev/scraper=true');
    const reach = async (tenant: string) => {
      const addresses = (await podsOf(tenant)).flatMap(({ status }) =>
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
      const events = await asOwner(acme, 'get', 'events', '--field-selector=reason=FailedCreate');
      return events.includes('exceeded quota: tenant,') && events.includes('exceeded quota: tenant-priority-classes');
    });
    await waitFor('the admitted pods to run', async () => {
      const busy = await podsOf(acme, 'sluice.dev/app-deployment=busy');
      return busy.length === 2 && busy.every(({ status }) => status?.phase === 'Running');
    });
    // The other tenant still serves, and still has room for a new pod. Its autoscaler would revert `kubectl scale`.
    const minimum = { spec: { autoscaling: { minReplicas: 3 } } };
    await asOwner(globex, 'patch', 'appd/app', '--type=merge', '-p', JSON.stringify(minimum));
    await waitFor('a third ready pod', async () => (await readyAppPods(globex)).length >= 3);
    expect(await use(globex)).toMatchObject({ number: '2', order: expect.stringMatching(/^\d+$/) });
    await asOwner(acme, 'delete', 'appd', 'busy', 'urgent');
  });

  test('continue their numbers and order IDs after a suspension', async () => {
    const before = await use(acme);
    await install(acme, { suspended: true });
    await waitFor('no pods', async () => (await podsOf(acme)).length === 0);
    await install(acme);
    await untilReady(acme);
    const after = await use(acme);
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
    const canary = JSON.stringify({ spec: { version: 'canary', strategy, analysis } });
    const pod = await appPod(acme);
    await asOwner(acme, 'patch', 'appd/app', '--type=merge', '-p', canary);
    const result = await waitFor('the result of the analysis', async () => {
      return /Analysis metric books is (\d+)/.exec(await asOwner(acme, 'get', 'appd/app', '-o=json'))?.[1];
    });
    expect(result).toBe('1');

    await asOwner(acme, 'label', 'pod', pod, 'metrics.sluice.dev/scraper=true', '--overwrite');
    for (const namespace of [`tenant-${globex}`, OPERATOR_NAMESPACE, MONITORING_NAMESPACE]) {
      const { items } = await cluster.client.list(Pod, { namespace, fieldSelector: 'status.phase=Running' });
      const addresses = items.map(({ status }) => `${status?.podIP} 9090`);
      const results = await connectionResults(cluster, `tenant-${acme}`, pod, addresses);
      expect(new Set(results), namespace).toEqual(new Set(['cut off']));
    }
  });
});
