import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { reportKeys } from '@sluice/contract';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { leaseName } from '../../../operator/controllers/order-book/spec/names.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { assessHealth } from './gitops-health.ts';
import { installTenantArguments, tenantChartDirectory } from './tenant.ts';
import { emptyCluster, repository } from './testing/installation.ts';
import { idOf, type Manifest } from './testing/render.ts';

const read = (...path: string[]) => parse(readFileSync(join(...path), 'utf8'));
const release = read(tenantChartDirectory, 'examples/helmrelease.yaml').spec;

test('the example HelmRelease has the health check for order books of config/gitops', () => {
  expect(release.healthCheckExprs).toEqual([
    read(repository, 'config/gitops/flux-health-checks.yaml').healthCheckExprs[0],
  ]);
});

test('every object of a suspended tenant is healthy for Flux', { tags: LONG_TAG, timeout: 1_800_000 }, async () => {
  const { kubectl, helm, file, install, startOperator, waitFor } = await emptyCluster('sluice-system');
  await install();
  await kubectl('wait', '--for=condition=Established', '--timeout=60s', 'crd', '--all');
  await startOperator();
  await helm(...installTenantArguments('acme', release.values));
  // No pod runs here, so report the activity as the leader would.
  const lease = [`lease/${leaseName('book')}`, '-n', 'tenant-acme'];
  const activeAt = `${reportKeys.activeAt}=${new Date().toISOString()}`;
  await waitFor(() => kubectl('annotate', ...lease, activeAt, '-o', 'jsonpath={.kind}'), 'Lease');
  await helm(...installTenantArguments('acme', { ...release.values, suspended: true }));
  // This control plane has no provisioner that would bind the claim.
  const claim = { namespace: 'tenant-acme', name: 'book-backups' };
  const spec = {
    capacity: { storage: '1Ti' },
    accessModes: ['ReadWriteOnce'],
    hostPath: { path: '/backups' },
    claimRef: claim,
  };
  await kubectl(
    'create',
    '-f',
    await file('volume.json', { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'backups' }, spec }),
  );
  const ready = 'jsonpath={.status.conditions[?(@.type=="Ready")].reason}';
  await waitFor(() => kubectl('get', 'ob/book', '-n', 'tenant-acme', '-o', ready), 'Hibernated');

  const manifest = await file('manifest.yaml', await helm('get', 'manifest', 'acme'));
  const unhealthy = async (tool: 'kstatus' | 'flux') => {
    const { items }: { items: Manifest[] } = JSON.parse(await kubectl('get', '-f', manifest, '-o', 'json'));
    const verdicts = await assessHealth(items);
    return items
      .filter((_, index) => verdicts[index]?.[tool] !== 'Current')
      .map(idOf)
      .join();
  };
  expect(await unhealthy('kstatus')).toContain('OrderBook tenant-acme/book');
  await waitFor(() => unhealthy('flux'), '');
});
