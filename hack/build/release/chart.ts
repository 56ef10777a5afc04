import { existsSync } from 'node:fs';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { catalogKeyOf, catalogKindNames } from '@sluice/api';
import { parse, parseDocument, stringify } from 'yaml';
import { attempt, outputTail, run } from '../../local/cluster/command.ts';
import { exchangeChartDirectory } from '../chart/exchange.ts';
import { chartDirectory } from '../chart/helm.ts';
import { tenantChartDirectory } from '../chart/tenant.ts';
import type { Registry } from '../images/registry.ts';

const NAMESPACE = 'sluice-system';
const namespaceFile = resolve(import.meta.dirname, '../../../config/default/namespace.yaml');

/** Rejects unless the charts have the version of the release, because the image tags default to that version. */
export async function checkChartVersion(version: string): Promise<void> {
  for (const directory of [chartDirectory, tenantChartDirectory, exchangeChartDirectory]) {
    const chart = parseDocument(await readFile(join(directory, 'Chart.yaml'), 'utf8'));
    for (const field of ['version', 'appVersion']) {
      if (chart.get(field) === version) continue;
      const file = `charts/${basename(directory)}/Chart.yaml`;
      throw new Error(`${field} in ${file} is ${chart.get(field)}: set it to ${version}, as in package.json`);
    }
  }
}

/** Maps an image, as `name:tag`, to its digest. */
export type Digests = Readonly<Record<string, string>>;

const DIGESTS_FILE = 'digests.yaml';
const transport = ({ plainHttp }: Registry): string[] => (plainHttp ? ['--plain-http'] : []);

/** Returns the versions in the chart's image catalog other than `version`. */
export async function earlierVersions(version: string): Promise<string[]> {
  const catalog = parse(await readFile(join(chartDirectory, 'files/catalog.yaml'), 'utf8'));
  const versions = catalogKindNames.flatMap((kind) => Object.keys(catalog[catalogKeyOf(kind)] ?? {}));
  return [...new Set(versions)].filter((other) => other !== version);
}

/**
 * Returns the digests that the charts of `versions` in the registry pin. A new chart must keep them, because a changed
 * catalog entry restarts its workloads. A version that was never released to this registry has none.
 */
export async function releasedDigests(
  helm: string,
  registry: Registry,
  versions: readonly string[],
  scratch: string,
): Promise<Digests> {
  const digests = {};
  for (const version of versions) {
    const [chart, folder] = [`oci://${registry.prefix}/charts/sluice`, join(scratch, `released-${version}`)];
    const flags = ['--version', version, '--untar', '--untardir', folder, ...transport(registry)];
    const result = await attempt(helm, ['pull', chart, ...flags]);
    if (result.code !== 0 && !result.stderr.trimEnd().endsWith(': not found')) {
      throw new Error(`cannot read the image digests of ${chart} ${version}: ${outputTail(result)}`);
    }
    const file = join(folder, 'sluice', DIGESTS_FILE);
    if (existsSync(file)) Object.assign(digests, parse(await readFile(file, 'utf8')));
  }
  return digests;
}

/**
 * Packages a copy of the chart that pins `digests` and has `registry` as the default of `image.registry`. Returns the
 * archive's path.
 */
export async function packageChart(
  helm: string,
  registry: Registry,
  version: string,
  digests: Digests,
  scratch: string,
): Promise<string> {
  const copy = await copyWithDefault(chartDirectory, ['image', 'registry'], registry.prefix, scratch);
  await writeFile(join(copy, DIGESTS_FILE), stringify(digests));
  await run(helm, ['package', copy, '--destination', scratch]);
  return join(scratch, `sluice-${version}.tgz`);
}

/** Copies a chart to `scratch`, sets the default of the value at `path`, and returns the copy's directory. */
async function copyWithDefault(chart: string, path: string[], value: string, scratch: string): Promise<string> {
  const copy = join(scratch, `chart-${basename(chart)}`);
  await cp(chart, copy, { recursive: true });
  const values = parseDocument(await readFile(join(copy, 'values.yaml'), 'utf8'));
  values.setIn(path, value);
  await writeFile(join(copy, 'values.yaml'), values.toString({ lineWidth: 0 }));
  return copy;
}

/** Packages the exchange chart with `historyImage` as its default into `folder`, and returns the archive's path. */
export async function packageExchangeChart(
  helm: string,
  version: string,
  historyImage: string,
  scratch: string,
  folder: string,
): Promise<string> {
  const copy = await copyWithDefault(exchangeChartDirectory, ['history', 'image'], historyImage, scratch);
  await run(helm, ['package', copy, '--destination', folder]);
  return join(folder, `sluice-exchange-${version}.tgz`);
}

/** Packages the tenant chart, and returns the archive's path. */
export async function packageTenantChart(helm: string, version: string, folder: string): Promise<string> {
  await run(helm, ['package', tenantChartDirectory, '--destination', folder]);
  return join(folder, `sluice-tenant-${version}.tgz`);
}

/**
 * Renders the packaged chart with its default values, after the Namespace that Helm leaves to its caller. The CRDs have
 * their own file, because deleting them with the operator would delete every Sluice resource.
 */
export async function renderManifests(helm: string, chart: string): Promise<Record<string, string>> {
  const render = (flag: string) => run(helm, ['template', 'sluice', chart, '--namespace', NAMESPACE, flag]);
  const usage = '# Install with: kubectl apply --server-side -f crds.yaml -f install.yaml\n';
  return {
    'crds.yaml': usage + (await render('--show-only=templates/crds.yaml')),
    'install.yaml': usage + (await readFile(namespaceFile, 'utf8')) + (await render('--set=crds.install=false')),
  };
}

/** Pushes a packaged chart, and returns its reference with the digest, in the form that cosign signs. */
export async function pushChart(helm: string, chart: string, registry: Registry): Promise<string> {
  const result = await attempt(helm, ['push', chart, `oci://${registry.prefix}/charts`, ...transport(registry)]);
  const [, reference, digest] = /^Pushed: (\S+)\nDigest: (\S+)$/m.exec(result.stdout + result.stderr) ?? [];
  if (result.code !== 0 || digest === undefined) throw new Error(`cannot push ${chart}: ${outputTail(result)}`);
  return `${reference}@${digest}`;
}
