import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { kinds } from '@sluice/api';
import { type Cluster, connectKubeconfig, type KubeObject, Namespace } from '@sluice/runtime';
import { afterAll, beforeAll, describe, expect, inject, test, vi } from 'vitest';
import { parse } from 'yaml';
import { kubernetesMinor } from '../control-plane/binaries.ts';
import { fixturesOf } from './catalog.ts';
import { putKey } from './etcd-keys.ts';
import { readFixture } from './fixture-file.ts';
import { workingTree } from './source-tree.ts';
import { NAMESPACE } from './writers/custom-resources.ts';

type StoredObject = KubeObject & { spec: object; status: object };

/**
 * Fields that the first schema marked as not implemented, and that were removed without ever taking effect.
 * Do not add a field that any release has honored.
 */
const REMOVED_FIELDS = /^spec\.(drain\.longLived|publish\.secretName|counters\.\d+\.format\.yearlyReset)$/;

/**
 * Expected validation errors of stored objects that combine formerly unimplemented fields in a way that is now invalid.
 * An update that changes such a spec must also fix the error.
 */
const invalidSpecs: Readonly<Record<string, string>> = { postgres: 'with ordering Gapless no counter may cycle' };

function withoutRemovedFields(value: unknown, path: string): unknown {
  if (Array.isArray(value)) return value.map((item, index) => withoutRemovedFields(item, `${path}.${index}`));
  if (typeof value !== 'object' || value === null) return value;
  const kept = Object.entries(value).filter(([key]) => !REMOVED_FIELDS.test(`${path}.${key}`));
  return Object.fromEntries(kept.map(([key, inner]) => [key, withoutRemovedFields(inner, `${path}.${key}`)]));
}

/** Controllers of other tests watch the real kinds on the shared API server, so these tests use renamed copies of the CRDs. */
const GROUP = 'stored.sluice.dev';

let cluster: Cluster;

async function installRenamedCrd({ kind, plural }: { kind: string; plural: string }): Promise<void> {
  const crd = parse(await readFile(join(workingTree.root, `crds/sluice.dev_${plural}.yaml`), 'utf8'));
  const name = `stored${plural}.${GROUP}`;
  const spec = { ...crd.spec, group: GROUP, names: { kind: `Stored${kind}`, plural: `stored${plural}` } };
  await cluster.client.raw('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    ...crd,
    metadata: { name },
    spec,
  });
  const list = () => cluster.client.raw('GET', `/apis/${GROUP}/${spec.versions[0].name}/stored${plural}`);
  await vi.waitFor(list, { timeout: 60_000 });
}

beforeAll(async () => {
  cluster = await connectKubeconfig({ path: inject('kubeconfig') });
  await cluster.client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } });
  await Promise.all(Object.values(kinds).map(({ resource }) => installRenamedCrd(resource)));
});
afterAll(() => cluster.close());

describe.for(fixturesOf('custom-resources'))('$name', ({ name: fixtureName }) => {
  const objects = [...readFixture(fixtureName).files].map(([key, bytes]) => ({ key, text: bytes.toString() }));

  // The object goes directly into etcd, where an upgrade of the CRDs finds it. The API server prunes unknown fields on read.
  test.for(objects)('$key keeps its fields and can be updated', async ({ key, text }) => {
    const { client } = cluster;
    const object = JSON.parse(text) as StoredObject;
    const { metadata, spec, status } = object;
    const apiVersion = object.apiVersion.replace('sluice.dev', GROUP);
    await putKey(
      inject('etcd'),
      `/registry/${GROUP}/stored${key}`,
      JSON.stringify({ ...object, apiVersion, kind: `Stored${object.kind}` }),
    );
    const path = `/apis/${apiVersion}/namespaces/${NAMESPACE}/stored${key.split('/')[0]}/${metadata.name}`;
    const served = (await client.raw('GET', path)) as StoredObject;
    expect(served).toMatchObject({ spec: withoutRemovedFields(spec, 'spec'), status });

    const query = '?dryRun=All&fieldValidation=Strict';
    const withFinalizer = { ...served, metadata: { ...served.metadata, finalizers: ['sluice.dev/finalizer'] } };
    await client.raw('PUT', path + query, withFinalizer);
    const rejection = invalidSpecs[metadata.name];
    const report = client.raw('PUT', `${path}/status${query}`, {
      ...served,
      status: { ...served.status, readyReplicas: 0 },
    });
    // Kubernetes 1.30 validates the unchanged spec on a status update too.
    if (rejection === undefined || kubernetesMinor > 30) await report;
    else await expect(report).rejects.toThrow(rejection);
    const upgrade = client.raw('PUT', path + query, { ...served, spec: { ...served.spec, version: '1.1.0' } });
    if (rejection === undefined) await upgrade;
    else await expect(upgrade).rejects.toThrow(rejection);
  });
});
