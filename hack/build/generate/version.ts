import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { RELEASE, supportedReleases } from '@sluice/api';
import { stringify } from 'yaml';
import repository from '../../../package.json' with { type: 'json' };
import type { Generator } from './generator.ts';

// Writes the version of operator/api/releases.ts into the files that cannot import it.

/** Files, and the pattern of the text that precedes each version in them. */
const places: readonly (readonly [readonly string[], string])[] = [
  [
    ['package.json', ...repository.workspaces.map((folder) => `${folder}/package.json`)],
    '"(?:version|@sluice/[a-z-]+)": "',
  ],
  [['sluice', 'sluice-tenant', 'sluice-exchange'].map((chart) => `charts/${chart}/Chart.yaml`), '^(?:appV|v)ersion: '],
  [['order-book', 'sequence-counter', 'trade-history'].map((name) => `workloads/${name}/Dockerfile`), 'ARG VERSION='],
  [['config/default/kustomization.yaml', 'config/demo/kustomization.yaml'], 'newTag: '],
  [
    ['config/trade-history/api.yaml', 'config/trade-history/ingest.yaml', 'charts/sluice-exchange/examples/spot.yaml'],
    '(?:version: "|trade-history:)',
  ],
  [['charts/sluice-tenant/examples/applicationset.yaml'], 'targetRevision: '],
  [['config/terraform/example.tfvars'], 'sluice_version = "'],
  [['operator/contract/build.ts'], "release: '"],
  [['workloads/drain/main.go'], 'const version = "'],
  [['docs/order-book/trading-bot.md', 'docs/trade-history/tutorial.md'], 'sluice/trade-history:'],
  [['docs/app-deployment/drain-injection.md', 'test-harness/docs/page-setups.ts'], 'sluice/drain:'],
  [['docs/operations/installation.md'], 'newTag: '],
  [['docs/development/releases.md', 'docs/development/writing-an-operator.md'], 'sluice-(?:runtime-|api-)?'],
];

function withVersion(path: string, prefix: string): string {
  const text = readFileSync(resolve(import.meta.dirname, '../../..', path), 'utf8');
  const version = new RegExp(`(?<=${prefix})\\d+\\.\\d+\\.\\d+(-[\\w.-]+)?`, 'gm');
  if (text.search(version) < 0) throw new Error(`${path} has no version after ${prefix}`);
  return text.replace(version, RELEASE);
}

/** Returns the default image catalog, which kustomize and the Helm chart share. */
export function defaultCatalog(): string {
  const imagesOf = (name: string) => Object.fromEntries(supportedReleases.map((one) => [one, `sluice/${name}:${one}`]));
  const catalog = {
    drain: `sluice/drain:${RELEASE}`,
    orderBook: imagesOf('order-book'),
    sequenceCounter: imagesOf('sequence-counter'),
  };
  return `# The image of each version. Generated from operator/api/releases.ts by \`make generate\`.\n${stringify(catalog)}`;
}

export const versionGenerator: Generator = {
  name: 'version',
  directories: [],
  files: () => [
    { path: 'config/manager/catalog.yaml', content: defaultCatalog() },
    ...places.flatMap(([paths, prefix]) => paths.map((path) => ({ path, content: withVersion(path, prefix) }))),
  ],
};
