import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { PREVIOUS_RELEASE } from '@sluice/api';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { readFlags } from '../../../operator/flags.ts';
import { chartDirectory, helmPath } from './helm.ts';
import { tenantChartDirectory } from './tenant.ts';
import {
  HELM_BUILD_MS,
  helm,
  idOf,
  type Manifest,
  parseManifests,
  REGISTRY,
  render,
  renderTenant,
} from './testing/render.ts';

beforeAll(() => helmPath().then(() => {}), HELM_BUILD_MS);

const crds = { install: false };
const example = (chart: string, name: string) => `--values=${join(chart, 'examples', `${name}.yaml`)}`;
const onPlatform = (name: string) => renderTenant('acme', {}, example(tenantChartDirectory, name));
// biome-ignore lint/suspicious/noExplicitAny: the tests read the specs of several kinds.
const specOf = (manifests: Manifest[], id: string): any => manifests.find((manifest) => idOf(manifest) === id)?.spec;
const operatorOf = (manifests: Manifest[]) => specOf(manifests, 'Deployment sluice-system/sluice-operator').template;
const inNamespace = (name: string) => ({ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } } });
const address = (cidr: string) => ({ ipBlock: { cidr } });

type Rule = { to: object[]; ports: { protocol: string; port: number }[] };

/** Returns the ports on which the tenant's egress policy names `peer`. */
const portsTo = (manifests: Manifest[], peer: object): string[] =>
  specOf(manifests, 'NetworkPolicy tenant-acme/tenant-egress')
    .egress.filter(({ to }: Rule) => to.some((one) => JSON.stringify(one) === JSON.stringify(peer)))
    .flatMap(({ ports }: Rule) => ports.map(({ protocol, port }) => `${protocol}/${port}`));

describe('the values schema', () => {
  test('accepts an image as tag@sha256, and gives the digest to the operator only', async () => {
    const tag = `9.0.1@sha256:${'a'.repeat(64)}`;
    const rendered = await render({ crds, image: { registry: REGISTRY, tag } });
    expect(JSON.stringify(rendered).match(/registry\.example[\w/:.@-]+/g)).toEqual(
      [
        'drain:9.0.1',
        ...['order-book', 'sequence-counter'].flatMap((name) => [`${name}:${PREVIOUS_RELEASE}`, `${name}:9.0.1`]),
        `operator:${tag}`,
      ].map((one) => `${REGISTRY}/${one}`),
    );
  });

  test('accepts commonLabels, which every object of both charts gets and which replace none of their own', async () => {
    const own = ['app.kubernetes.io/name', 'tenant.sluice.dev/name', 'pod-security.kubernetes.io/enforce'];
    const commonLabels = { 'cost-center': '007', ...Object.fromEntries(own.map((key) => [key, 'privileged'])) };
    const enabled = { enabled: true };
    const all = async (values: object) => [
      ...(await render({
        ...values,
        alerts: enabled,
        dashboards: enabled,
        podMonitor: enabled,
        watchNamespaces: ['a'],
      })),
      ...(await renderTenant('acme', { ...values, podMonitor: enabled, 'alerts.receiver': { emailConfigs: [] } })),
    ];
    const labelsOf = (manifests: Manifest[]) =>
      [...manifests, operatorOf(manifests)].map(({ metadata }) => metadata.labels);
    const [plain, labeled] = await Promise.all([all({}), all({ commonLabels })]);
    expect(labelsOf(labeled)).toEqual(labelsOf(plain).map((labels) => ({ ...commonLabels, ...labels })));
  });

  test.for([
    [chartDirectory, { crds, image: { registry: REGISTRY } }],
    [
      tenantChartDirectory,
      {
        host: 'acme.example',
        app: { image: 'app:1', version: '1' },
        book: { symbols: [{ name: 'A-B', tickSize: '1', lotSize: '1' }] },
        auth: { allowAnonymous: true },
        expose: { gatewayName: 'public' },
        network: { apiServer: { cidrs: ['10.0.0.1/32'] } },
      },
    ],
  ] as const)('accepts `enabled` and `global` in a subchart (%#)', async ([directory, values]) => {
    const [parent, name] = [await mkdtemp(join(tmpdir(), 'sluice-parent-')), basename(directory)];
    onTestFinished(() => rm(parent, { recursive: true }));
    await cp(directory, join(parent, 'charts', name), { recursive: true });
    const dependencies = [{ name, version: '*', condition: `${name}.enabled` }];
    await writeFile(
      join(parent, 'Chart.yaml'),
      JSON.stringify({ apiVersion: 'v2', name: 'parent', version: '1.0.0', dependencies }),
    );
    await writeFile(join(parent, 'values.yaml'), JSON.stringify({ global: { region: 'eu' }, [name]: values }));
    const objects = async (enabled: boolean) =>
      parseManifests(await helm(['template', 'acme', parent, `--set=${name}.enabled=${enabled}`]));
    expect(await objects(true)).not.toEqual([]);
    expect(await objects(false)).toEqual([]);
  });

  test.for([
    [{ image: { registry: REGISTRY, tag: '1.0.0@sha256:12ab' } }, 'tag'],
    [{ commonLabels: { team: 7 } }, 'commonLabels'],
    [{ networkPolicy: { scraperPeers: [{ namespaceSelector: { matchLabel: { a: 'b' } } }] } }, 'matchLabel'],
  ] as const)('rejects %j', async ([values, cause]) => {
    await expect(render(values)).rejects.toMatchObject({ stderr: expect.stringContaining(cause) });
  });
});

describe('the example values', () => {
  test('for EKS allow egress to the ClusterIPs of the API server and of DNS', async () => {
    const tenant = await onPlatform('eks');
    expect(portsTo(tenant, address('172.20.0.1/32'))).toEqual(['TCP/443']);
    expect(portsTo(tenant, address('172.20.0.10/32'))).toEqual(['UDP/53', 'TCP/53']);
  });

  test('for GKE allow DNS on the node, but not the metadata API on the same address', async () => {
    const tenant = await onPlatform('gke');
    for (const peer of [address('169.254.169.254/32'), address('169.254.20.10/32'), inNamespace('kube-system')])
      expect(portsTo(tenant, peer)).toEqual(['UDP/53', 'TCP/53']);
  });

  test('for AKS admit the application routing add-on', async () => {
    const { ingress } = specOf(await onPlatform('aks'), 'NetworkPolicy tenant-acme/tenant-applications');
    expect(ingress.at(-1).from).toEqual([inNamespace('app-routing-system')]);
  });

  test('for OpenShift allow DNS in openshift-dns on port 5353', async () => {
    expect(portsTo(await onPlatform('openshift'), inNamespace('openshift-dns'))).toEqual(['UDP/5353', 'TCP/5353']);
  });

  test('for OpenShift admit user workload monitoring, with a PodMonitor in each namespace', async () => {
    const operator = await render({ crds }, example(chartDirectory, 'openshift'));
    const prometheus = expect.objectContaining(inNamespace('openshift-user-workload-monitoring'));
    expect(specOf(operator, 'NetworkPolicy sluice-system/sluice-operator').ingress[0].from).toContainEqual(prometheus);
    const flags = readFlags([...operatorOf(operator).spec.containers[0].args, '--namespace=sluice-system']);
    expect(flags).toMatchObject({ scraperPeers: [prometheus], podSecurityIds: 'platform' });

    const monitors = [...operator, ...(await onPlatform('openshift'))].filter(({ kind }) => kind === 'PodMonitor');
    expect(monitors.map(({ metadata }) => metadata.namespace)).toEqual(['sluice-system', 'shop', 'tenant-acme']);
    const { namespaceSelector, ...scraping } = specOf(monitors, 'PodMonitor shop/sluice-workloads');
    expect(namespaceSelector).toEqual({ matchNames: ['shop'] });
    expect(specOf(monitors, 'PodMonitor tenant-acme/tenant-workloads')).toEqual(scraping);
  });
});

test('a tenant admits its scraper peers to the metrics port of the application only', async () => {
  const tenant = await renderTenant('acme', { 'network.scraperPeers': [inNamespace('monitoring')] });
  const { ingress } = specOf(tenant, 'NetworkPolicy tenant-acme/tenant-applications');
  expect(ingress.filter((rule: object) => JSON.stringify(rule).includes('monitoring'))).toMatchObject([
    { ports: [{ port: 'metrics' }] },
  ]);
});
