import { spawnSync } from 'node:child_process';
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { PREVIOUS_RELEASE, withCommit } from '../../../test-harness/stored-formats/source-tree.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { defaultVersion } from '../images/build.ts';
import { chartDirectory, helmPath } from './helm.ts';
import { emptyCluster, releaseOwnershipCommand, repository } from './testing/installation.ts';
import { HELM_BUILD_MS, REGISTRY } from './testing/render.ts';

const SECRET_LIMIT_BYTES = 2 ** 20;

/** Returns a copy of the chart as version 99.0.0, with a change to a CRD. */
async function laterChart(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'sluice-chart-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await cp(chartDirectory, folder, { recursive: true });
  const edit = async (path: string, from: RegExp, to: string) =>
    writeFile(join(folder, path), (await readFile(join(folder, path), 'utf8')).replace(from, to));
  await edit('Chart.yaml', /^(version|appVersion): .*/gm, '$1: 99.0.0');
  await edit('files/sluice.dev_sequencecounters.yaml', /^( *)- seqc$/m, '$1- later\n$&');
  return folder;
}

describe('a Helm release', { tags: [LONG_TAG], timeout: 900_000 }, () => {
  beforeAll(() => helmPath().then(() => {}), HELM_BUILD_MS);

  test('is installed, upgraded, uninstalled and installed again without a change to workloads or data', async () => {
    const cluster = await emptyCluster('platform');
    const { kubectl, field } = cluster;
    await cluster.install();
    // Keep half of the limit free for the growth of the CRDs.
    const release = Buffer.from(await field('secret/sh.helm.release.v1.sluice.v1', '.data.release'), 'base64');
    expect(release.length).toBeLessThan(SECRET_LIMIT_BYTES / 2);
    await cluster.createWorkloads();
    expect(await cluster.resources('.status.observedGeneration')).toBe('0 0 0');
    await cluster.startOperator();
    await cluster.reconciled();
    const before = await cluster.workloadState();

    await expect(cluster.install({ image: { registry: REGISTRY, tag: 'rebuilt' } })).rejects.toThrow(
      `shop/spot runs ${REGISTRY}/order-book:${defaultVersion}, which is not in catalog.orderBook`,
    );
    await cluster.stopOperator();
    const chart = await laterChart();
    await cluster.install({}, [], chart);
    expect(await field('crd/sequencecounters.sluice.dev', '.spec.names.shortNames[0]')).toBe('later');
    expect(await field('deployment/sluice-operator', '..image')).toBe(`${REGISTRY}/operator:99.0.0`);
    await cluster.startOperator();
    await cluster.reconciled();
    expect(await cluster.workloadState()).toEqual(before);

    await cluster.helm('uninstall', 'sluice');
    await cluster.stopOperator();
    const installed = 'deployments,serviceaccounts,roles,clusterroles,validatingadmissionpolicies,priorityclasses';
    const remaining = () => kubectl('get', installed, '-A', '-l', 'app.kubernetes.io/part-of=sluice', '--no-headers');
    await cluster.waitFor(remaining, '');
    expect(await cluster.workloadState()).toEqual(before);

    // Without an operator, a finalizer holds a deleted resource and its data. The next installation completes the deletion.
    await kubectl('delete', 'seqc', 'invoices', '-n', 'shop', '--wait=false');
    expect(await kubectl('get', 'seqc/invoices', 'lease/invoices-ledger', '-n', 'shop', '-o', 'name')).toContain(
      'ledger',
    );
    await cluster.install({}, [], chart);
    await cluster.startOperator();
    await cluster.waitFor(() => cluster.resources('.metadata.name'), 'web spot');
    expect(await cluster.workloadState()).toEqual(
      expect.arrayContaining(before.filter(({ name }) => !name?.includes('invoices'))),
    );

    await cluster.install({ image: { registry: REGISTRY, tag: 'rebuilt' }, catalog: { allowImageChanges: true } });
    expect(await field('configmap/sluice-catalog', '.data')).toContain('order-book:rebuilt');
  });

  test('with watchNamespaces manages those namespaces and has no access to others', async () => {
    const cluster = await emptyCluster('platform');
    await cluster.install({
      watchNamespaces: ['shop'],
      podSecurityIds: 'platform',
      imagePullSecrets: [{ name: 'login' }],
    });
    await cluster.createWorkloads();
    await cluster.startOperator();
    await cluster.reconciled();
    const pod = await cluster.kubectl('get', 'pod/spot-0', '-n', 'shop', '-o', 'jsonpath={.spec}');
    expect(JSON.parse(pod)).toMatchObject({ imagePullSecrets: [{ name: 'login' }] });
    expect(pod).not.toMatch(/"(runAsUser|fsGroup)"/);
    const asOperator = '--as=system:serviceaccount:platform:sluice-operator';
    for (const target of [['pods', '-n', 'default'], ['nodes'], ['secrets', '-n', 'shop']]) {
      await expect(cluster.kubectl('get', ...target, asOperator)).rejects.toThrow('Forbidden');
    }
  });

  test(`takes over a kustomize installation of ${PREVIOUS_RELEASE} without a change to workloads`, async ({ skip }) => {
    const { status } = spawnSync('git', ['cat-file', '-e', PREVIOUS_RELEASE], { cwd: repository });
    skip(status !== 0, `this clone lacks commit ${PREVIOUS_RELEASE}`);
    const cluster = await emptyCluster('sluice-system');
    const { kubectl, field } = cluster;
    await withCommit({ commit: PREVIOUS_RELEASE }, async ({ root }) => {
      await kubectl('apply', '--server-side', '-f', join(root, 'crds'));
      await kubectl('apply', '--server-side', '-k', join(root, 'config/default'));
      await cluster.createWorkloads();
      await cluster.startOperator(root);
      await cluster.reconciled();
      await cluster.stopOperator();
    });
    const before = await cluster.workloadState();

    // The steps of docs/operations/upgrades.md.
    const takeOver = ['--take-ownership', '--force-conflicts'];
    await expect(cluster.install({}, takeOver)).rejects.toThrow('shop/invoices runs sluice/sequence-counter:1.0.0');
    const catalog = {
      orderBook: { '1.0.0': 'sluice/order-book:1.0.0' },
      sequenceCounter: { '1.0.0': 'sluice/sequence-counter:1.0.0' },
    };
    await cluster.install({ catalog }, takeOver);
    await cluster.shell(releaseOwnershipCommand());
    await cluster.startOperator();
    await cluster.reconciled();
    expect(await cluster.workloadState()).toEqual(before);

    // Helm now owns the objects alone, so a later upgrade can change and remove fields that kustomize had set.
    await cluster.stopOperator();
    await cluster.install({ catalog, podSecurityIds: 'platform' }, [], await laterChart());
    expect(await field('crd/sequencecounters.sluice.dev', '.spec.names.shortNames[0]')).toBe('later');
    expect(await field('deployment/sluice-operator', '.spec.template.spec.securityContext')).not.toContain('runAsUser');
    await cluster.helm('uninstall', 'sluice');
    expect(await cluster.workloadState()).toEqual(before);
  });

  test('is accepted in a restricted namespace, with the production values', async () => {
    const cluster = await emptyCluster('platform');
    const values = {
      podMonitor: { enabled: false },
      alerts: { kind: 'ConfigMap' },
      admissionPolicies: { strictPodTemplates: true },
    };
    await cluster.kubectl('create', 'namespace', 'platform');
    await cluster.kubectl('label', 'namespace', 'platform', 'pod-security.kubernetes.io/enforce=restricted');
    await cluster.install(values, [`--values=${join(chartDirectory, 'examples/production.yaml')}`]);
    await cluster.createWorkloads();
    await cluster.startOperator();
    await cluster.reconciled();
    await cluster.waitFor(() => cluster.field('deployment/sluice-operator', '.status.replicas'), '2');
  });
});
