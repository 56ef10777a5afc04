import { AppDeployment, type FleetUpgrade, type FleetUpgradeSpec, repositoryOf } from '@sluice/api';
import { type KubeObject, meetsRequirement, selectsLabels } from '@sluice/runtime';
import type { FleetMember } from './fleet-permit.ts';

/** Decides which resources a FleetUpgrade applies to. */
export interface Selection {
  /** Whether the resource matches `spec.kinds`, `spec.namespaces`, `spec.selector`, `spec.applications` and `spec.image`. */
  selects(resource: FleetMember): boolean;
  /** Whether `spec.exclude` lists the resource. */
  excludes(resource: KubeObject): boolean;
}

export function selectionOf({
  kinds,
  applications,
  image,
  namespaces,
  selector = {},
  exclude = [],
}: FleetUpgradeSpec): Selection {
  const kindSet = new Set<string>(kinds);
  const namespaceSet = namespaces && new Set(namespaces);
  const excluded = new Set(exclude.map(({ namespace, name = '' }) => `${namespace}/${name}`));
  const { matchLabels = {}, matchExpressions = [] } = selector;
  const isNamed = ({ metadata, spec }: AppDeployment): boolean =>
    (applications?.some(({ name }) => name === metadata.name) ?? true) &&
    (image === undefined || repositoryOf(spec.image) === repositoryOf(image));
  const matches = ({ kind, metadata: { namespace = '', labels = {} } }: KubeObject): boolean =>
    kindSet.has(kind) &&
    (namespaceSet?.has(namespace) ?? true) &&
    selectsLabels(matchLabels, labels) &&
    matchExpressions.every((requirement) => meetsRequirement(requirement, labels));
  return {
    selects: (resource) => matches(resource) && (!isApp(resource) || isNamed(resource)),
    excludes: ({ metadata: { namespace, name } }) =>
      excluded.size > 0 && (excluded.has(`${namespace}/`) || excluded.has(`${namespace}/${name}`)),
  };
}

export function releasesApps({ spec }: FleetUpgrade): boolean {
  return spec.kinds.includes('AppDeployment');
}

export function isApp(resource: FleetMember): resource is AppDeployment {
  return resource.kind === AppDeployment.kind;
}

/** Returns the version to which a FleetUpgrade moves a resource that it selects. */
export function targetVersion({ applications, version }: FleetUpgradeSpec, { metadata }: FleetMember): string {
  return applications?.find(({ name }) => name === metadata.name)?.version ?? version;
}

/** Whether the spec of a selected application describes the release of the FleetUpgrade. */
export function specifiesRelease(upgrade: FleetUpgradeSpec, app: AppDeployment): boolean {
  return app.spec.version === targetVersion(upgrade, app) && app.spec.image === (upgrade.image ?? app.spec.image);
}

/** Returns a comparison that sorts the applications of one namespace in the order of their release. */
export function releaseOrder({ applications = [] }: FleetUpgradeSpec): (a: FleetMember, b: FleetMember) => number {
  const indexOf = ({ metadata }: FleetMember): number => applications.findIndex(({ name }) => name === metadata.name);
  return (a, b) => indexOf(a) - indexOf(b) || a.metadata.name.localeCompare(b.metadata.name);
}

/** Formats a resource for messages, such as `OrderBook shop/spot`. */
export function describe({ kind, metadata }: KubeObject): string {
  return `${kind} ${metadata.namespace}/${metadata.name}`;
}
