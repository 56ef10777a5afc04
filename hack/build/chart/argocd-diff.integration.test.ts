import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { run } from '../../local/cluster/command.ts';
import { untilEstablished } from '../../local/deploy/kubectl.ts';
import { ARGO_CD_MANAGER, argoCdDiff } from './argocd-diff.ts';
import { chartDirectory } from './helm.ts';
import { tenantChartDirectory } from './tenant.ts';
import { emptyCluster, repository } from './testing/installation.ts';
import { idOf, type Manifest, parseManifests, render, renderTenant } from './testing/render.ts';

const PROMETHEUS_OPERATOR = 'github.com/prometheus-operator/prometheus-operator@v0.89.0';
const SAMPLES = [
  'config/samples/*.yaml',
  'config/trade-history/*.yaml',
  'docs/pipelines/shop.yaml',
  'workloads/*/app.yaml',
];

const maintenance = { windows: [{ startTime: '02:00' }] };
const strategy = { type: 'Canary', canary: { steps: [{ weight: 10 }, { weight: 50, autoPromote: false }] } };
/** Resources whose list items omit every field that has a default. */
const terse = [
  ['AppDeployment', { version: 'v1', image: 'web:v1', ports: [{ name: 'http', containerPort: 8080 }], strategy }],
  ['FleetUpgrade', { version: '1.0.0', maintenance }],
].map(([kind, spec]) => ({ apiVersion: 'sluice.dev/v1alpha1', kind, metadata: { name: 'terse' }, spec }) as Manifest);

/** Returns the resources of every sample. Each file gets a namespace, because some use the same names. */
function samples(): Manifest[] {
  const files = globSync(SAMPLES, { cwd: repository }).map((path) => readFileSync(join(repository, path), 'utf8'));
  return [...files.map(parseManifests), terse].flatMap((manifests, index) => {
    const namespace = `sample-${index}`;
    const objects = manifests
      .filter(({ metadata }) => metadata !== undefined)
      .map((one) => (one.kind === 'FleetUpgrade' ? one : { ...one, metadata: { ...one.metadata, namespace } }));
    return [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }, ...objects];
  });
}

async function tenants(): Promise<Manifest[]> {
  const values = {
    maintenanceWindows: maintenance.windows,
    'alerts.receiver': { emailConfigs: [{ to: 'a@b.example' }] },
  };
  const onPlatform = (name: string) =>
    renderTenant(name, values, `--values=${join(tenantChartDirectory, 'examples', `${name}.yaml`)}`);
  const rendered = await Promise.all([
    renderTenant('acme', values),
    renderTenant('suspended', { suspended: true }),
    ...['eks', 'gke', 'aks', 'openshift'].map(onPlatform),
  ]);
  return rendered.flat();
}

/** Argo CD compares no status, and annotates what it applies. */
const withoutStatus = ({ status: _, ...object }: Manifest) => object;
const tracked = (manifest: Manifest): Manifest => {
  const annotations = { ...manifest.metadata.annotations, 'argocd.argoproj.io/tracking-id': idOf(manifest) };
  return { ...manifest, metadata: { ...manifest.metadata, annotations } };
};

test.for([
  ['without', false],
  ['with', true],
] as const)(
  'Argo CD finds no difference in the samples and both charts, %s server-side apply',
  { tags: LONG_TAG, timeout: 1_800_000 },
  async ([, serverSideApply]) => {
    const { Dir } = JSON.parse(await run('go', ['mod', 'download', '-json', PROMETHEUS_OPERATOR]));
    const crds = ['podmonitors', 'prometheusrules', 'alertmanagerconfigs'].map((name) =>
      join(Dir, `example/prometheus-operator-crd/monitoring.coreos.com_${name}.yaml`),
    );
    const { kubectl, file, startOperator, stopOperator, waitFor } = await emptyCluster('sluice-system', { crds });
    const list = (items: Manifest[]) => file('list.json', { apiVersion: 'v1', kind: 'List', items });
    const apply = async (items: Manifest[], ...flags: string[]) =>
      kubectl('apply', `--field-manager=${ARGO_CD_MANAGER}`, '-f', await list(items), ...flags);
    const asJson = ['--output=json', '--show-managed-fields'];

    const examples = ['production', 'openshift'].map((name) => `--values=${chartDirectory}/examples/${name}.yaml`);
    const operator = await render({ admissionPolicies: { strictPodTemplates: true } }, ...examples);
    const manifests = [...operator, ...samples(), ...(await tenants())].map(tracked);
    const ofKind = (wanted: string) => manifests.filter(({ kind }) => kind === wanted);
    const syncOptions = serverSideApply ? ['--server-side'] : [];
    await kubectl('create', 'namespace', 'sluice-system');
    // The annotation of the CRDs selects server-side apply in either case.
    await apply(ofKind('CustomResourceDefinition'), '--server-side');
    await untilEstablished(kubectl, 'crd', '--all');
    await apply(ofKind('Namespace'), ...syncOptions);
    await apply(
      manifests.filter(({ kind }) => kind !== 'CustomResourceDefinition'),
      ...syncOptions,
    );
    // The operator adds finalizers and annotations.
    await startOperator();
    const unobserved = 'jsonpath={.items[?(@.status.observedGeneration==0)].metadata.name}';
    await waitFor(() => kubectl('get', 'sluice,fup', '--all-namespaces', '-o', unobserved), '');
    await stopOperator();

    const openapi = JSON.parse(await kubectl('get', '--raw=/openapi/v2'));
    const live = JSON.parse(await kubectl('get', '-f', await list(manifests), ...asJson)).items;
    const objects = manifests.map((manifest, index) => ({ manifest, live: withoutStatus(live[index]) }));
    // Only the server-side diff knows the defaults inside a list that server-side apply replaces as a whole.
    const requests = [objects.filter(({ manifest }) => !serverSideApply || manifest.metadata.name !== 'terse')];
    if (serverSideApply) {
      const { items } = JSON.parse(await apply(manifests, '--server-side', '--dry-run=server', ...asJson));
      requests.push(objects.map((object, index) => ({ ...object, dryRun: withoutStatus(items[index]) })));
    }
    for (const request of requests) {
      const diffs = await argoCdDiff({ openapi, serverSideApply, objects: request });
      expect(diffs).toHaveLength(request.length);
      for (const [index, diff] of diffs.entries()) {
        if (!diff.modified) continue;
        const id = request.map(({ manifest }) => idOf(manifest))[index];
        expect.soft(diff.predicted, id).toEqual(diff.live);
        expect.soft(diff.modified, id).toBe(false);
      }
    }

    const app = objects.find(({ manifest }) => manifest.metadata.name === 'terse');
    const drifted = JSON.parse(JSON.stringify(app));
    drifted.live.spec.strategy.canary.steps[0].weight = 20;
    expect(await argoCdDiff({ openapi, serverSideApply: false, objects: [drifted] })).toMatchObject([
      { modified: true },
    ]);
  },
);
