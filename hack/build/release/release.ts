import { copyFile, mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { helmPath } from '../chart/helm.ts';
import { defaultVersion as version } from '../images/build.ts';
import { buildMultiPlatform, releaseImages } from '../images/multi-platform.ts';
import { architectures } from '../images/node-base.ts';
import type { Registry } from '../images/registry.ts';
import type { RunTask } from '../images/task.ts';
import { buildPackages } from '../packages/build.ts';
import { packCommands } from '../packages/commands.ts';
import {
  checkChartVersion,
  type Digests,
  earlierVersions,
  packageChart,
  packageExchangeChart,
  packageTenantChart,
  pushChart,
  releasedDigests,
  renderManifests,
} from './chart.ts';
import { sha256Of, writeChecksums } from './checksums.ts';
import { krewManifest } from './krew.ts';
import { scanImage, scanPackage, syftPath } from './sbom.ts';

export interface ReleaseOptions {
  readonly registry: Registry;
  /** The base image of Node.js programs; see `MultiPlatformOptions`. */
  readonly base: string;
  /** The folder for the release's files. It must be empty or absent. */
  readonly folder: string;
  /** The URL from which the files in `folder` will be downloaded. */
  readonly downloadUrl?: string | undefined;
  readonly task: RunTask;
}

/**
 * Writes the files of a release, pushes its images and its charts, and returns the pushed references. The charts are pushed
 * last, so that a failed release leaves no chart whose images are missing.
 */
export async function buildRelease(options: ReleaseOptions): Promise<string[]> {
  const { registry, folder, task } = options;
  await checkChartVersion(version);
  await mkdir(folder, { recursive: true });
  if ((await readdir(folder)).length > 0) throw new Error(`${folder} is not empty: choose another output folder`);
  const helm = await task('install Helm', () => helmPath(() => {}));
  const syft = await task('install Syft', syftPath);
  const scratch = await mkdtemp(join(tmpdir(), 'sluice-release-'));
  try {
    await task('pack the npm packages', () => writePackages(syft, scratch, options));
    const versions = await earlierVersions(version);
    const earlier = await task('read the earlier charts', () => releasedDigests(helm, registry, versions, scratch));
    const { references: images, digests } = await publishImages(syft, scratch, options);
    const chart = join(folder, `sluice-chart-${version}.tgz`);
    await task('package the chart', async () => {
      // The chart is renamed, because Helm's file name is also that of the npm package of the commands.
      await copyFile(await packageChart(helm, registry, version, { ...earlier, ...digests }, scratch), chart);
      for (const [name, text] of Object.entries(await renderManifests(helm, chart)))
        await writeFile(join(folder, name), text);
    });
    const tenantChart = await task('package the tenant chart', () => packageTenantChart(helm, version, folder));
    const historyImage = `${registry.prefix}/trade-history:${version}@${digests[`trade-history:${version}`]}`;
    const exchangeChart = await task('package the exchange chart', () =>
      packageExchangeChart(helm, version, historyImage, scratch, folder),
    );
    const charts = [
      await task('push the chart', () => pushChart(helm, chart, registry)),
      await task('push the tenant chart', () => pushChart(helm, tenantChart, registry)),
      await task('push the exchange chart', () => pushChart(helm, exchangeChart, registry)),
    ];
    await writeFile(join(folder, 'charts.txt'), `${charts.join('\n')}\n`);
    await writeChecksums(folder);
    return [...images, ...charts];
  } finally {
    await rm(scratch, { recursive: true });
  }
}

async function writePackages(syft: string, scratch: string, { folder, downloadUrl }: ReleaseOptions): Promise<void> {
  const packages = join(scratch, 'packages');
  const libraries = await buildPackages(packages);
  const commands = await packCommands(packages);
  const plugin = await packCommands(packages, 'kubectl-sluice', ['kubectl-sluice', 'kubectl_complete-sluice']);
  for (const tarball of [...libraries, commands, plugin]) await copyFile(tarball, join(folder, basename(tarball)));
  const archive = { version, fileName: basename(plugin), sha256: await sha256Of(plugin), downloadUrl };
  // krew requires the manifest to be named after the plugin.
  await writeFile(join(folder, 'sluice.yaml'), krewManifest(archive));
  for (const name of ['sluice', 'kubectl-sluice']) {
    await scanPackage(syft, join(packages, name), name, version, join(folder, `${name}-${version}.spdx.json`));
  }
}

/** Pushes the images, writes their SBOMs and images.txt, and returns their references and digests. */
async function publishImages(
  syft: string,
  scratch: string,
  options: ReleaseOptions,
): Promise<{ references: string[]; digests: Digests }> {
  const { registry, base, folder, task } = options;
  const images = await buildMultiPlatform(releaseImages, {
    version,
    base,
    registry,
    task,
    folder: join(scratch, 'images'),
  });
  for (const { name, digest } of images) {
    await task(`write the SBOMs of ${name}`, async () => {
      for (const architecture of architectures) {
        const image = { reference: `${registry.prefix}/${name}@${digest}`, architecture, registry };
        await scanImage(syft, image, join(folder, `${name}-${version}-linux-${architecture}.spdx.json`));
      }
    });
  }
  const references = images.map(({ reference, digest }) => `${reference}@${digest}`);
  await writeFile(join(folder, 'images.txt'), `${references.join('\n')}\n`);
  return { references, digests: Object.fromEntries(images.map(({ name, digest }) => [`${name}:${version}`, digest])) };
}
