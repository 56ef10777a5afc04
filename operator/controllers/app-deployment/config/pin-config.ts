/**
 * Makes the content of ConfigMaps part of a revision. The pods refer to immutable copies whose names contain a digest of
 * the content, so a change gives a new pod template, and an earlier revision keeps the content that it had.
 */
import { hash } from 'node:crypto';
import type { AppDeployment } from '@sluice/api';
import { referencedNames, renameReferences } from '@sluice/contract';
import { ConfigMap, canonicalJson, type ReconcileContext } from '@sluice/runtime';
import type { Rejection } from '../../framework/acceptance.ts';

/** The interval at which the ConfigMaps are read. A watch would have to cache every ConfigMap of the cluster. */
export const CONFIG_POLL_MS = 10_000;

export interface PinnedConfig {
  /** The app's spec, with the snapshots in place of the ConfigMaps in `spec.configMaps`. */
  readonly spec: AppDeployment['spec'];
  /** The ConfigMaps in `spec.configMaps` that exist, and the names of their snapshots. */
  readonly sources: readonly { readonly source: ConfigMap; readonly snapshot: string }[];
}

export async function readConfigMaps(
  { client, signal }: ReconcileContext,
  { metadata, spec }: AppDeployment,
): Promise<ConfigMap[]> {
  const { namespace = '' } = metadata;
  const reads = (spec.configMaps ?? []).map(({ name }) => client.get(ConfigMap, { namespace, name }, { signal }));
  return (await Promise.all(reads)).filter((one) => one !== undefined);
}

export function pinConfig({ metadata: { name }, spec }: AppDeployment, configMaps: readonly ConfigMap[]): PinnedConfig {
  const sources = configMaps.map((source) => {
    const content = canonicalJson([name, source.metadata.name, source.data ?? {}, source.binaryData ?? {}]);
    const prefix = `${name}-${source.metadata.name}`.slice(0, 200).replace(/\.$/, '');
    return { source, snapshot: `${prefix}-${hash('sha256', content).slice(0, 10)}` };
  });
  if (sources.length === 0 || spec.template?.spec === undefined) return { spec, sources };
  const names = new Map(sources.map(({ source, snapshot }) => [source.metadata.name, snapshot]));
  return {
    spec: { ...spec, template: { ...spec.template, spec: renameReferences(spec.template.spec, 'ConfigMap', names) } },
    sources,
  };
}

export function configRejection({ spec }: AppDeployment, config: PinnedConfig): Rejection | undefined {
  if (spec.configMaps === undefined) return undefined;
  const used = referencedNames(spec.template?.spec, 'ConfigMap');
  for (const { name } of spec.configMaps) {
    if (!used.includes(name)) {
      return {
        reason: 'ConfigMapNotUsed',
        message: `spec.configMaps lists ${name}, but spec.template does not refer to it. Use it in a volume, env or envFrom, or remove it from the list.`,
      };
    }
    if (!config.sources.some(({ source }) => source.metadata.name === name)) {
      return {
        reason: 'ConfigMapNotFound',
        message: `ConfigMap ${name} in spec.configMaps does not exist. Create it.`,
      };
    }
  }
  return undefined;
}
