import { execFileSync } from 'node:child_process';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, resolve } from 'node:path';
import { eventually } from '@sluice/runtime/clock';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { registeredMetrics } from '../../hack/build/generate/metrics-page.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { debianProgram } from '../servers/debian-program.ts';
import { PROM_LABEL_PROXY_VERSION, promLabelProxyPath } from '../servers/prom-label-proxy.ts';
import { startPrometheus } from '../servers/prometheus.ts';
import { startBroker } from '../servers/server.ts';
import { LONG_TAG } from '../tier.ts';

const read = (path: string): string => readFileSync(resolve(import.meta.dirname, '../../config', path), 'utf8');
const [{ basicAuthUser: OWN }] = parse(read('tenant-metrics/grafana/datasource.yaml')).datasources;
const OTHER = 'tenant-globex';
const proxyArguments: string[] = parse(read('tenant-metrics/deployment.yaml')).spec.template.spec.containers[1].args;
const passwordOf = (user: string): string => `password-of-${user}`;

test('the proxy has the tested version, and only nginx can reach it', () => {
  expect(parse(read('tenant-metrics/kustomization.yaml')).images[1].newTag).toBe(`v${PROM_LABEL_PROXY_VERSION}`);
  expect(proxyArguments).toContain('-insecure-listen-address=127.0.0.1:8081');
});

/** Returns a series of every metric for each kind of a tenant. The tenants differ in all values, which never change. */
function seriesOf(namespace: string, value: number): string[] {
  const name = namespace.replace('tenant-', '');
  const kinds = { AppDeployment: `${name}-app`, OrderBook: `${name}-book`, SequenceCounter: `${name}-counter` };
  const pods = [`${name}-app-7b64d9-x2k9p`, `${name}-book-0`, `${name}-book-backup-0`, `${name}-counter-0`];
  const line = (metric: string, labels: object, sample: number) =>
    `${metric}{${Object.entries(labels).map(([label, text]) => `${label}="${text}"`)}} ${sample}`;
  const metrics = [...new Map(registeredMetrics.map((metric) => [metric.name, metric])).values()];
  return metrics.flatMap(({ name: metric, labels }) => {
    const own = Object.fromEntries(labels.map((label) => [label, label === 'type' ? 'Ready' : name]));
    const sample = /_(leads|holder|info|active|condition)$/.test(metric) ? 1 : value;
    if (!labels.includes('namespace')) return pods.map((pod) => line(metric, { ...own, namespace, pod }, sample));
    return Object.entries(kinds).map(([kind, resource]) =>
      line(metric, { ...own, kind, namespace, name: resource, pod: 'sluice-operator-0' }, sample),
    );
  });
}

/** Returns the queries of the panels, annotations and variables of the customer's dashboards, with "All" selected. */
function dashboardQueries(): string[] {
  const files = read('tenant-metrics/grafana/dashboards.yaml').match(/sluice-[a-z-]+\.json/g) ?? [];
  const queries = new Set<string>();
  for (const file of files) {
    JSON.parse(read(`grafana/${file}`), (key, value) => {
      if (key === 'expr') queries.add(value);
      if (key === 'query' && /^query_result\(/.test(value)) queries.add(value.replace('query_result', ''));
      return value;
    });
  }
  return [...queries].map((query) => query.replaceAll(/\$__\w+/g, '1m').replaceAll(/\$[a-z]+/g, '.*'));
}

// Compiling the proxy takes about a minute.
describe('through nginx, prom-label-proxy and Prometheus', { tags: LONG_TAG }, () => {
  const cleanUp = new AsyncDisposableStack();
  /** The customers' address, a Prometheus with both tenants, and one that has only the customer's own series. */
  const urls = { customers: '', shared: '', alone: '' };
  let time = '';

  async function prometheusWith(series: readonly string[]): Promise<string> {
    const exporter = createServer((_, response) =>
      response.setHeader('content-type', 'text/plain').end(`${series.join('\n')}\n`),
    );
    await new Promise<void>((listening) => exporter.listen(0, '127.0.0.1', listening));
    cleanUp.defer(() => void exporter.close());
    const targets = [`127.0.0.1:${(exporter.address() as AddressInfo).port}`];
    const relabel_configs = [{ target_label: 'instance', replacement: 'pods' }];
    const server = await startPrometheus([], {
      jobs: [{ job_name: 'pods', static_configs: [{ targets }], relabel_configs }],
    });
    cleanUp.defer(server.stop);
    return server.url.replace('prometheus', 'http');
  }

  async function startProxies(upstream: string): Promise<string> {
    const [port = 0, proxyPort = 0] = await freePorts(2);
    const isUp = (at: number) => () =>
      fetch(`http://127.0.0.1:${at}/healthz`).then(
        ({ ok }) => ok,
        () => false,
      );
    const program = await promLabelProxyPath();
    const flags = proxyArguments.map((flag) =>
      flag.replace('8081', `${proxyPort}`).replace('$(PROMETHEUS_URL)', upstream),
    );
    const proxy = await startBroker({
      name: 'proxy',
      port: proxyPort,
      command: async () => [program, ...flags],
      ready: isUp(proxyPort),
    });
    cleanUp.defer(proxy.stop);
    async function command(directory: string): Promise<string[]> {
      const hashOf = (user: string) =>
        execFileSync('openssl', ['passwd', '-6', passwordOf(user)], { encoding: 'utf8' });
      writeFileSync(join(directory, 'htpasswd'), [OWN, OTHER].map((user) => `${user}:${hashOf(user)}`).join(''));
      const config = read('tenant-metrics/nginx.conf')
        .replaceAll(/\/tmp\/|\/etc\/tenant-metrics\//g, `${directory}/`)
        .replaceAll(':8081', `:${proxyPort}`)
        .replace('listen 8080', `listen 127.0.0.1:${port}`)
        .replace('listen [::]:8080', `listen [::1]:${port}`);
      writeFileSync(join(directory, 'nginx.conf'), config);
      // If the test runs as root, the workers do not.
      chmodSync(directory, 0o755);
      return [
        await debianProgram('nginx', 'nginx', directory, 'usr/sbin'),
        '-e',
        'stderr',
        '-c',
        join(directory, 'nginx.conf'),
      ];
    }
    const nginx = await startBroker({ name: 'nginx', scheme: 'http', port, command, ready: isUp(port) });
    cleanUp.defer(nginx.stop);
    return nginx.url;
  }

  const as = (user: string, password = passwordOf(user)) => ({ authorization: `Basic ${btoa(`${user}:${password}`)}` });
  async function query(url: string, text: string, user = OWN): Promise<string[]> {
    const body = new URLSearchParams({ query: text, time });
    const response = await fetch(`${url}/api/v1/query`, { method: 'POST', headers: as(user), body });
    const { data, error } = (await response.json()) as { data?: { result: object[] }; error?: string };
    if (data === undefined) throw new Error(`${text}: ${error}`);
    return data.result.map((series) => JSON.stringify(series)).sort();
  }

  beforeAll(async () => {
    urls.shared = await prometheusWith([...seriesOf(OWN, 3), ...seriesOf(OTHER, 7_000)]);
    urls.alone = await prometheusWith(seriesOf(OWN, 3));
    urls.customers = await startProxies(urls.shared);
    for (const url of [urls.shared, urls.alone])
      await eventually(
        'three scrapes',
        { limitMs: 120_000, everyMs: 500 },
        async () => (await query(url, 'count_over_time(sluice_resource_info[1m]) > 2')).length > 0,
      );
    time = String(Date.now() / 1_000);
  }, 1_800_000);
  afterAll(() => cleanUp.disposeAsync());

  test('every query of the dashboards has the result that it would have without the other tenant', async () => {
    const counts = { queries: 0, withData: 0, leakWithoutProxy: 0 };
    for (const text of dashboardQueries()) {
      const expected = await query(urls.alone, text);
      expect(await query(urls.customers, text), text).toEqual(expected);
      counts.queries++;
      if (expected.length > 0) counts.withData++;
      if (String(await query(urls.shared, text)) !== String(expected)) counts.leakWithoutProxy++;
    }
    console.log(JSON.stringify(counts));
    expect(counts.leakWithoutProxy).toBeGreaterThan(counts.queries / 2);
  });

  test.for([
    `sluice_resource_info{namespace="${OTHER}"}`,
    `sluice_resource_info{namespace!="${OWN}"}`,
    'sluice_resource_info{namespace=~".*"}',
    `sluice_resource_info{namespace!~"${OWN}"}`,
    '{__name__=~".+"}',
    '{name="globex-book"}',
    `{"sluice_resource_info", "namespace"="${OTHER}"}`,
    'vector(0) or sluice_resource_info',
    'max_over_time(sluice_orderbook_open_orders[1m:1s])',
    'label_replace(sluice_resource_info, "namespace", "tenant-acme", "", "")',
    'count_values("value", sluice_orderbook_open_orders)',
    'vector(scalar(max(sluice_orderbook_open_orders)))',
    'topk(scalar(max(sluice_orderbook_open_orders)), sluice_resource_info) * scalar(max(sluice_orderbook_open_orders))',
  ])('%s returns nothing of the other tenant', async (text) => {
    const ofOther = /globex|"\d*000"[\]}]/;
    expect(String(await query(urls.shared, text))).toMatch(ofOther);
    expect(String(await query(urls.customers, text))).not.toMatch(ofOther);
  });

  test('the password selects the tenant, and no header or parameter does', async () => {
    expect(String(await query(urls.customers, 'sluice_resource_info', OTHER))).toContain('globex');
    const headers = { ...as(OWN), 'x-namespace': OTHER };
    const range = `start=${time}&end=${time}&step=1`;
    const paths = [
      'query?query=sluice_resource_info',
      `query_range?query=sluice_resource_info&${range}`,
      'series?match[]=sluice_resource_info',
      'label/namespace/values?',
    ];
    for (const path of paths) {
      const text = await (await fetch(`${urls.customers}/api/v1/${path}&namespace=${OTHER}`, { headers })).text();
      expect(text).toContain(OWN);
      expect(text).not.toContain('globex');
    }
    const body = new FormData();
    body.set('query', 'sluice_resource_info');
    const multipart = await fetch(`${urls.customers}/api/v1/query`, { method: 'POST', headers, body });
    expect(await multipart.text()).not.toContain('globex');
  });

  test('nginx also listens on IPv6', async () => {
    expect(String(await query(urls.customers.replace('127.0.0.1', '[::1]'), 'sluice_resource_info'))).toContain(OWN);
  });

  test('a wrong password and the APIs without a namespace are refused', async () => {
    const statusOf = async (path: string, headers = {}) => (await fetch(urls.customers + path, { headers })).status;
    for (const headers of [{}, as(OTHER, passwordOf(OWN)), as('tenant-unknown'), { 'x-namespace': OWN }])
      expect(await statusOf('/api/v1/query?query=up', headers)).toBe(401);
    for (const path of ['/api/v1/targets', '/api/v1/rules', '/api/v1/metadata', '/api/v1/status/tsdb', '/federate'])
      expect(await statusOf(path, as(OWN))).toBe(404);
  });
});
