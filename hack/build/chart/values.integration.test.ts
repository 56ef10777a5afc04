import { execFileSync } from 'node:child_process';
import { cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PREVIOUS_RELEASE, parseImageCatalog, RELEASE } from '@sluice/api';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import type { RuleGroup } from '../../../config/alerts/source/rules.ts';
import { readFlags } from '../../../operator/flags.ts';
import { controlPlaneBinaries } from '../../../test-harness/control-plane/binaries.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { kustomization } from '../../local/deploy/overlay.ts';
import { chartDirectory, helmPath } from './helm.ts';
import { repository } from './testing/installation.ts';
import { HELM_BUILD_MS, helm, idOf, type Manifest, parseManifests, REGISTRY, render } from './testing/render.ts';

interface PodTemplate {
  metadata: { labels: object; annotations?: Record<string, string> };
  spec: { securityContext: object; containers: { args: string[] }[]; volumes: { configMap: { name: string } }[] };
}

const ofKind = (manifests: Manifest[], kind: string) => manifests.filter((manifest) => manifest.kind === kind);
const templateOf = (manifests: Manifest[]) =>
  ((ofKind(manifests, 'Deployment')[0] as Manifest).spec as { template: PodTemplate }).template;
const catalogOf = (manifests: Manifest[]) =>
  parseImageCatalog(
    ((ofKind(manifests, 'ConfigMap')[0] as Manifest).data as Record<string, string>)['catalog.yaml'] ?? '',
  );
const flagsOf = (manifests: Manifest[]) =>
  readFlags([...(templateOf(manifests).spec.containers[0]?.args ?? []), '--namespace=sluice-system']);

/** Builds a kustomization that lies beside a copy of `config`, with further kustomizations in the named folders. */
async function kustomize(main: object, others: Record<string, object> = {}): Promise<Manifest[]> {
  const folder = await mkdtemp(join(tmpdir(), 'sluice-chart-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await cp(join(repository, 'config'), join(folder, 'config'), { recursive: true });
  for (const [name, content] of Object.entries({ '.': main, ...others })) {
    await mkdir(join(folder, name), { recursive: true });
    await writeFile(join(folder, name, 'kustomization.yaml'), JSON.stringify(content));
  }
  const { kubectl } = await controlPlaneBinaries();
  return parseManifests(execFileSync(kubectl, ['kustomize', folder], { encoding: 'utf8' }));
}

/** Removes the intended differences: who creates the namespace, and how a new catalog replaces the operator's pods. */
function comparable(manifests: Manifest[]): Record<string, unknown> {
  const { metadata, spec } = templateOf(manifests);
  delete metadata.annotations;
  for (const { configMap } of spec.volumes) configMap.name = configMap.name.replace(/(?<=catalog)-\w+$/, '');
  const others = manifests.filter(({ kind }) => kind !== 'Namespace' && kind !== 'ConfigMap');
  return {
    catalog: catalogOf(manifests),
    ...Object.fromEntries(others.map(normalized).map((one) => [idOf(one), one])),
  };
}

/** Undoes two effects of kustomize on admission policies: it sets a namespace, and repeats line breaks in expressions. */
function normalized(manifest: Manifest): Manifest {
  if (!manifest.kind.startsWith('ValidatingAdmissionPolicy')) return manifest;
  const { namespace: _, ...metadata } = manifest.metadata;
  return JSON.parse(JSON.stringify({ ...manifest, metadata }).replaceAll(/(\\n)+/g, '\\n'));
}

describe('the chart', { tags: [LONG_TAG] }, () => {
  beforeAll(() => helmPath().then(() => {}), HELM_BUILD_MS);
  const likeKustomize = { image: { registry: 'sluice' }, crds: { install: false } };

  test('renders the same objects as config/default', async () => {
    expect(comparable(await render(likeKustomize))).toEqual(
      comparable(await kustomize({ resources: ['config/default'] })),
    );
  });

  test('renders the same objects as kustomize in another namespace, with the strict policy', async () => {
    const expected = await kustomize({
      namespace: 'platform',
      resources: ['config/default'],
      components: ['config/admission/strict'],
      labels: [{ pairs: { 'app.kubernetes.io/part-of': 'sluice' } }],
      replacements: [{ path: 'config/default/operator-account.yaml' }],
    });
    const values = { ...likeKustomize, admissionPolicies: { strictPodTemplates: true } };
    const rendered = await render(values, '--namespace=platform');
    expect(comparable(rendered)).toEqual(comparable(expected));
    expect(JSON.stringify(rendered)).not.toContain('sluice-system');
  });

  test('renders the same objects as config/namespaced for watched namespaces', async () => {
    const watched = ['shop', '007'];
    const expected = await kustomize(
      kustomization({ name: 'test', base: 'config/namespaced', images: {}, watched }, repository),
      Object.fromEntries(
        watched.map((namespace) => [
          `watched-${namespace}`,
          { namespace, resources: ['../config/namespaced/watched'] },
        ]),
      ),
    );
    expect(comparable(await render({ ...likeKustomize, watchNamespaces: watched }))).toEqual(comparable(expected));
  });

  test('renders the CRDs of crds/, protected from deletion', async () => {
    const files = await readdir(join(repository, 'crds'));
    const texts = await Promise.all(files.map((name) => readFile(join(repository, 'crds', name), 'utf8')));
    const crds = ofKind(await render(), 'CustomResourceDefinition');
    expect(crds.map(({ spec }) => spec)).toEqual(texts.flatMap(parseManifests).map(({ spec }) => spec));
    for (const { metadata } of crds)
      expect(metadata).toMatchObject({ annotations: { 'helm.sh/resource-policy': 'keep' } });
  });

  test('passes the registry, tag and pull secrets to the operator and its catalog', async () => {
    const imagePullSecrets = [{ name: 'login' }];
    const rendered = await render({
      image: { registry: 'registry.example:5000/team/', tag: 'abc' },
      imagePullSecrets,
      catalog: { orderBook: { '9.0.0': 'other.example/book@sha256:12ab' } },
    });
    const image = (name: string) => `registry.example:5000/team/${name}:abc`;
    const versionsOf = (name: string) => ({
      [PREVIOUS_RELEASE]: `registry.example:5000/team/${name}:${PREVIOUS_RELEASE}`,
      [RELEASE]: image(name),
    });
    expect(templateOf(rendered).spec).toMatchObject({ imagePullSecrets, containers: [{ image: image('operator') }] });
    expect(catalogOf(rendered)).toEqual({
      drain: image('drain'),
      orderBook: { '9.0.0': 'other.example/book@sha256:12ab', ...versionsOf('order-book') },
      sequenceCounter: versionsOf('sequence-counter'),
      imagePullSecrets,
    });
  });

  test('replaces the operator’s pods when only the catalog changes', async () => {
    const changed = await render({ catalog: { drain: 'other.example/drain:2' } });
    expect(templateOf(changed).metadata).not.toEqual(templateOf(await render()).metadata);
  });

  test('leaves user and group IDs to the platform', async () => {
    const rendered = await render({ podSecurityIds: 'platform' });
    expect(JSON.stringify(templateOf(rendered))).not.toMatch(/runAsUser|runAsGroup|fsGroup/);
    expect(templateOf(rendered).spec.securityContext).toMatchObject({ runAsNonRoot: true });
    expect(flagsOf(rendered)?.podSecurityIds).toBe('platform');
  });

  test('applies resources, scheduling and extras, and keeps its selector label', async () => {
    const nodeSelectorTerms = [{ matchExpressions: [{ key: 'pool', operator: 'Exists' }] }];
    const scheduling = {
      nodeSelector: { pool: 'platform' },
      tolerations: [{ operator: 'Exists' }],
      affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
      priorityClassName: 'platform',
    };
    const resources = { limits: { cpu: '1', memory: '1Gi' } };
    const [volume, mount] = [
      { name: 'token', secret: { secretName: 'mimir' } },
      { name: 'token', mountPath: '/token' },
    ];
    const prometheusUrl = 'https://mimir.example/prometheus?tenant=$namespace&a=b: #c';
    const rendered = await render({
      ...scheduling,
      resources,
      prometheusUrl,
      podLabels: { team: 'a', 'app.kubernetes.io/name': 'other' },
      extraArgs: ['--prometheus-token-file=/token/token'],
      extraVolumes: [volume],
      extraVolumeMounts: [mount],
    });
    expect(templateOf(rendered)).toMatchObject({
      metadata: { labels: { team: 'a', 'app.kubernetes.io/name': 'sluice-operator' } },
      spec: { ...scheduling, volumes: [{}, volume], containers: [{ resources, volumeMounts: [{}, mount] }] },
    });
    expect(flagsOf(rendered)).toMatchObject({ prometheusUrl, prometheusTokenFile: '/token/token' });
  });

  test.for([
    [{ replicas: 1 }, ['PodDisruptionBudget sluice-system/sluice-operator']],
    [{ priorityClassName: '' }, ['PriorityClass /sluice-operator']],
    [{ networkPolicy: { enabled: false } }, ['NetworkPolicy sluice-system/sluice-operator']],
    [
      { admissionPolicies: { ledger: false } },
      ['ValidatingAdmissionPolicy /sluice-ledger', 'ValidatingAdmissionPolicyBinding /sluice-ledger'],
    ],
    [
      { admissionPolicies: { operator: false } },
      ['ValidatingAdmissionPolicy /sluice-operator', 'ValidatingAdmissionPolicyBinding /sluice-operator'],
    ],
  ] as const)('with %j omits %j', async ([values, omitted]) => {
    const crds = { install: false };
    const remaining = (await render({ crds, ...values })).map(idOf);
    expect((await render({ crds })).map(idOf).filter((id) => !remaining.includes(id))).toEqual(omitted);
  });

  test('has PodMonitors for the watched namespaces only', async () => {
    const podMonitor = { enabled: true, appDeployments: true, interval: '15s', labels: { release: 'prometheus' } };
    const monitors = ofKind(await render({ podMonitor, watchNamespaces: ['shop'] }), 'PodMonitor');
    expect(monitors).toMatchObject(
      ['sluice-system', 'shop', 'shop'].map((namespace) => ({
        metadata: { labels: podMonitor.labels },
        spec: {
          namespaceSelector: { matchNames: [namespace] },
          podMetricsEndpoints: [{ port: 'metrics', interval: '15s' }],
        },
      })),
    );
  });

  test('renders the same PodMonitors and rules as config/alerts/prometheus-operator', async () => {
    const rendered = await render({ podMonitor: { enabled: true, appDeployments: true }, alerts: { enabled: true } });
    const expected = await kustomize({ resources: ['config/alerts/prometheus-operator'] });
    expect(new Set([...ofKind(rendered, 'PodMonitor'), ...ofKind(rendered, 'PrometheusRule')])).toEqual(
      new Set(expected),
    );
  });

  test('customizes the alerts of a plain rule file', async () => {
    const alerts = {
      enabled: true,
      kind: 'ConfigMap',
      namespace: 'monitoring',
      disabled: ['SluiceAppDown'],
      extraLabels: { team: 'platform', severity: 'none' },
      overrides: { SluiceBookDown: { for: '5m', labels: { priority: 'P1' } } },
      grafanaUrl: 'https://grafana.example/',
      runbookUrl: 'https://docs.example/runbooks',
    };
    const manifests = await render({ alerts }, '--set=alerts.availabilityObjective=99.95');
    const { data } = manifests.find((one) => idOf(one) === 'ConfigMap monitoring/sluice-rules') as Manifest;
    const { groups }: { groups: RuleGroup[] } = parse((data as Record<string, string>)['sluice.rules.yaml'] ?? '');
    const rules = groups.flatMap((group) => group.rules);
    const named = (name: string) => rules.find((rule) => 'alert' in rule && rule.alert === name);
    expect(named('SluiceAppDown')).toBeUndefined();
    expect(named('SluiceCounterDown')).toMatchObject({ for: '40s', labels: { priority: 'P0', team: 'platform' } });
    expect(named('SluiceBookDown')).toMatchObject({
      for: '5m',
      labels: { kind: 'OrderBook', priority: 'P1', severity: 'critical', team: 'platform' },
      annotations: {
        runbook_url: 'https://docs.example/runbooks#sluicebookdown',
        dashboard_url: expect.stringContaining('https://grafana.example/d/sluice-order-book?var-namespace={{'),
      },
    });
    expect(rules).toContainEqual({ record: 'sluice:availability_objective:ratio', expr: 'vector(0.9995)' });
  });

  test('has a ConfigMap for each dashboard of config/grafana', async () => {
    const manifests = await render({ dashboards: { enabled: true, namespace: 'grafana' } });
    const maps = manifests.filter(({ metadata }) => metadata.namespace === 'grafana');
    const files = (list: Manifest[]): object => Object.assign({}, ...list.map(({ data }) => data));
    expect(files(maps)).toEqual(files(await kustomize({ resources: ['config/grafana'] })));
    expect(maps[0]?.metadata).toMatchObject({ labels: { grafana_dashboard: '1' } });
  });

  test('renders with the reused values of a chart that had no alerts or dashboards', async () => {
    expect(await render({ alerts: null, dashboards: null })).toEqual(await render());
  });

  test.for([
    [{ alerts: { enabled: true, disabled: ['AppDown'] } }, 'unknown alert AppDown'],
    [{ alerts: { enabled: true, extraLabels: { namespace: 'ops' } } }, 'may not set the label namespace'],
    [{ alerts: { availabilityObjective: 0.999 } }, 'availabilityObjective'],
    [{ alerts: { grafanaUrl: 'grafana.example' } }, 'grafanaUrl'],
    [{ image: {} }, 'image.registry is required'],
    [{ image: { registry: 'https://registry.example' } }, 'registry'],
    [{ watchNamespace: ['shop'] }, 'watchNamespace'],
    [{ watchNamespaces: ['Shop'] }, 'watchNamespaces'],
    [{ watchNamespaces: ['sluice-system'] }, 'may not create objects in its own namespace'],
    [{ imagePullSecrets: ['login'] }, 'imagePullSecrets'],
    [{ podSecurityIds: 'openshift' }, 'podSecurityIds'],
    [{ catalog: { orderBook: { latest: 'book:1' } } }, 'latest'],
  ] as const)('rejects %j', async ([values, message]) => {
    await expect(render(values)).rejects.toMatchObject({ stderr: expect.stringContaining(message) });
  });

  test('requires Kubernetes 1.30, and accepts a vendor’s suffix', async () => {
    await expect(render({}, '--kube-version=1.29.15')).rejects.toThrow('requires kubeVersion: >=1.30.0-0');
    expect(await render({}, '--kube-version=v1.30.0-eks-a737599')).not.toEqual([]);
  });

  test.for(['dev', 'staging', 'production'])(
    'passes helm lint with the %s values, whose flags the operator accepts',
    async (name) => {
      const values = `--values=${join(chartDirectory, 'examples', `${name}.yaml`)}`;
      await helm([
        'lint',
        '--strict',
        chartDirectory,
        values,
        '--kube-version=1.34.4',
        `--set=image.registry=${REGISTRY}`,
      ]);
      expect(flagsOf(await render({}, values))).toMatchObject({ leaderElect: true });
    },
  );
});
