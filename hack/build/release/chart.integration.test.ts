import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { startRegistry } from '../../../test-harness/servers/registry.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { helmPath } from '../chart/helm.ts';
import { emptyCluster } from '../chart/testing/installation.ts';
import { HELM_BUILD_MS, helm, REGISTRY } from '../chart/testing/render.ts';
import { defaultVersion as version } from '../images/build.ts';
import { parseRegistry } from '../images/registry.ts';
import { packageChart, pushChart, releasedDigests, renderManifests } from './chart.ts';

const names = ['drain', 'order-book', 'sequence-counter', 'operator'];
const digests = Object.fromEntries(
  names.map((name, index) => [`${name}:${version}`, `sha256:${`${index}`.repeat(64)}`]),
);
/** Lists the images of this release. The catalog also has those of the previous one. */
const imagesIn = (text: string) =>
  text.match(/registry\.example[^\s"]+/g)?.filter((one) => one.includes(`:${version}`));

describe('a released chart', () => {
  let folder = '';
  let chart = '';
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sluice-released-chart-'));
    chart = await packageChart(await helmPath(), parseRegistry(REGISTRY), version, digests, folder);
  }, HELM_BUILD_MS);
  afterAll(() => rm(folder, { recursive: true }));

  test('pins the digest of every image, unless image.tag is set', async () => {
    const render = (...flags: string[]) => helm(['template', chart, '--set=crds.install=false', ...flags]);
    expect(imagesIn(await render())).toEqual(Object.entries(digests).map((pair) => `${REGISTRY}/${pair.join('@')}`));
    expect(imagesIn(await render(`--set=image.tag=${version}`))).toEqual(
      Object.keys(digests).map((image) => `${REGISTRY}/${image}`),
    );
  });

  test('has no CRD in install.yaml, so that deleting the operator keeps every resource', async () => {
    const manifests = await renderManifests(await helmPath(), chart);
    const crdsIn = (name: string) => manifests[name]?.match(/^kind: CustomResourceDefinition$/gm)?.length;
    expect([crdsIn('crds.yaml'), crdsIn('install.yaml')]).toEqual([5, undefined]);
  });

  test('adds no digest to a version that is installed without one', { tags: LONG_TAG, timeout: 600_000 }, async () => {
    const cluster = await emptyCluster('sluice-system');
    await cluster.install();
    await cluster.install({}, [], chart);
    expect(imagesIn(await cluster.field('configmap/sluice-catalog', '.data.catalog\\.yaml'))).toEqual([
      expect.stringContaining('@sha256:'),
      `${REGISTRY}/order-book:${version}`,
      `${REGISTRY}/sequence-counter:${version}`,
    ]);
  });

  test('is listed by digest for signing, and passes its digests on', { tags: LONG_TAG, timeout: 600_000 }, async () => {
    const server = await startRegistry(folder);
    onTestFinished(() => void vi.unstubAllEnvs());
    onTestFinished(() => server.stop());
    const [program, registry] = [await helmPath(), parseRegistry(`${server.host}/team`)];
    await expect(releasedDigests(program, registry, [version], folder)).rejects.toThrow(
      'cannot read the image digests',
    );
    vi.stubEnv('DOCKER_CONFIG', server.dockerConfig);
    expect(await releasedDigests(program, registry, [version], folder)).toEqual({});
    const reference = await pushChart(program, chart, registry);
    const { headers } = await server.get(`team/charts/sluice/manifests/${version}`);
    expect(reference).toBe(`${registry.prefix}/charts/sluice:${version}@${headers.get('docker-content-digest')}`);
    expect(await releasedDigests(program, registry, ['0.0.1', version], folder)).toEqual(digests);
  });
});
