import {
  type KubeObject,
  type LabelRequirement,
  meetsRequirement,
  quantityValue,
  type Resource,
} from '@sluice/runtime';
import type { ContainerResources } from '../../children/container-resources.ts';

// A StatefulSet deletes a pod before it creates the next one, so a quota that rejects the larger pod would leave none.

type Amounts = Readonly<Record<string, string | number>>;
type ScopeRequirement = Omit<LabelRequirement, 'key'> & { readonly scopeName: string };

export type ResourceQuota = KubeObject & {
  readonly spec?: {
    readonly hard?: Amounts;
    readonly scopes?: readonly string[];
    readonly scopeSelector?: { readonly matchExpressions?: readonly ScopeRequirement[] };
  };
  readonly status?: { readonly used?: Amounts };
};
export const ResourceQuota: Resource<ResourceQuota> = {
  group: '',
  version: 'v1',
  kind: 'ResourceQuota',
  plural: 'resourcequotas',
  namespaced: true,
};

interface Replacement {
  readonly wanted: Readonly<Record<'book' | 'sidecar', ContainerResources>>;
  /** The resources of the running order-book container, which the quota counts as used. */
  readonly released: { readonly requests?: Amounts; readonly limits?: Amounts } | undefined;
  readonly priorityClassName: string | undefined;
}

const QUOTA_KEY = /^(?:(requests|limits)\.)?(cpu|memory|ephemeral-storage)$/;

/** Returns a message with the remedy if a quota would reject the new pod. */
export function quotaShortfall(quotas: readonly ResourceQuota[], replacement: Replacement): string | undefined {
  const { wanted, released, priorityClassName } = replacement;
  for (const { metadata, spec, status } of quotas.filter((quota) => isInScope(quota, priorityClassName))) {
    for (const [key, hard] of Object.entries(spec?.hard ?? {})) {
      const [, prefix, name] = QUOTA_KEY.exec(key) ?? [];
      if (name === undefined) continue;
      const bound = prefix === 'limits' ? 'limits' : 'requests';
      const sidecar = wanted.sidecar[bound][name];
      // A quota rejects a container without this value, unless a LimitRange supplies one of unknown size.
      if (sidecar === undefined && name !== 'ephemeral-storage') {
        return `ResourceQuota ${metadata.name} limits ${key}. Set spec.pod.sidecarResources.${bound}.${name}.`;
      }
      const book = wanted.book[bound][name];
      const bookGrowth = book === undefined ? 0 : millisOf(book) - millisOf(released?.[bound]?.[name]);
      const growth = millisOf(sidecar) + bookGrowth;
      const missing = millisOf(status?.used?.[key]) + growth - millisOf(hard);
      if (missing <= 0) continue;
      const amount = name === 'cpu' ? `${missing}m` : `${Math.ceil(missing / 1000 / 2 ** 20)}Mi`;
      return `ResourceQuota ${metadata.name} lacks ${amount} of ${key} for the pod with the Raft sidecar. Raise the quota, or lower spec.pod.resources or spec.pod.sidecarResources.`;
    }
  }
  return undefined;
}

function isInScope({ spec }: ResourceQuota, priorityClassName: string | undefined): boolean {
  const podScopes: Record<string, string> = { NotTerminating: '', NotBestEffort: '' };
  if (priorityClassName) podScopes.PriorityClass = priorityClassName;
  const named = (spec?.scopes ?? []).map((scopeName) => ({ scopeName, operator: 'Exists' }));
  return [...named, ...(spec?.scopeSelector?.matchExpressions ?? [])].every(({ scopeName, ...requirement }) =>
    meetsRequirement({ key: scopeName, ...requirement }, podScopes),
  );
}

/** Returns a quantity in thousandths, so that sums of CPU are exact. */
function millisOf(quantity: string | number = 0): number {
  return Math.round((quantityValue(String(quantity)) ?? 0) * 1000);
}
