import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Backup, FleetUpgrade } from '@sluice/api';
import {
  ConfigMap,
  Deployment,
  HorizontalPodAutoscaler,
  Ingress,
  Job,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  ReplicaSet,
  type Resource,
  Service,
} from '@sluice/runtime';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { HTTPRoute } from './controllers/children/http-route.ts';
import { catalog } from './controllers/testing/scenarios/catalog.ts';
import { controllers } from './controllers.ts';

interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  readonly resourceNames?: readonly string[];
}

interface Document {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly labels?: Readonly<Record<string, string>> };
  readonly rules?: readonly Rule[];
}

function documentsOf(file: string): Document[] {
  const path = join(resolve(import.meta.dirname, '..'), 'config/rbac', file);
  return parseAllDocuments(readFileSync(path, 'utf8')).map((document) => document.toJS() as Document);
}

/** Returns the permissions that the roles grant, each formatted as `group/resource verb`. */
function permissionsOf(documents: readonly Document[]): Set<string> {
  return new Set(
    documents
      .flatMap(({ rules = [] }) => rules)
      .flatMap(({ apiGroups, resources, verbs }) =>
        apiGroups.flatMap((group) => resources.flatMap((name) => verbs.map((verb) => `${group}/${name} ${verb}`))),
      ),
  );
}

/**
 * The operator's permissions on namespaced resources. Depending on the installation, they are granted in all namespaces
 * or only in the watched ones.
 */
const inNamespaces = permissionsOf(documentsOf('rules/role.yaml'));
const clusterWide = permissionsOf(documentsOf('cluster-reader.yaml'));
const granted = new Set([...inNamespaces, ...clusterWide]);

const all = controllers({ catalog });
const nameOf = ({ group, plural }: Resource): string => `${group}/${plural}`;
const primaries = new Set(all.filter(({ primary }) => primary !== Pod).map(({ primary }) => nameOf(primary)));
const sources = new Set(all.flatMap((one) => one.sources.map(({ resource }) => nameOf(resource))));

test('every source of a controller may be listed and watched, and read live', () => {
  const needed = [...sources].flatMap((name) => ['get', 'list', 'watch'].map((verb) => `${name} ${verb}`));
  expect(needed.filter((permission) => !granted.has(permission))).toEqual([]);
});

test('a primary may be patched (finalizer) and its status applied, but not created or deleted', () => {
  for (const name of [...primaries].filter((one) => one !== nameOf(Backup) && one !== nameOf(FleetUpgrade))) {
    const mine = [...granted].filter((permission) => permission.startsWith(name)).sort();
    expect(mine).toEqual(
      [
        `${name} get`,
        `${name} list`,
        `${name} patch`,
        `${name} watch`,
        `${name}/finalizers update`,
        `${name}/status patch`,
      ].sort(),
    );
  }
});

test('Backups may be created and deleted, but only their status changed', () => {
  const name = nameOf(Backup);
  expect([...granted].filter((permission) => permission.startsWith(name)).sort()).toEqual([
    ...['create', 'delete', 'get', 'list', 'watch'].map((verb) => `${name} ${verb}`),
    `${name}/status patch`,
  ]);
});

test('every resource that a plan deletes may be deleted', () => {
  const ofApps: readonly Resource[] = [ReplicaSet, Service, Pod, HorizontalPodAutoscaler, PodDisruptionBudget];
  const taken = [...ofApps, Job, ConfigMap, Deployment, Ingress, HTTPRoute, PersistentVolumeClaim];
  expect(taken.map((one) => `${nameOf(one)} delete`).filter((permission) => !granted.has(permission))).toEqual([]);
});

test('nothing else is granted, except events, reading StorageClasses and quotas, and the pod readiness gate', () => {
  const strange = [...granted].filter((permission) => {
    const [name = ''] = permission.split(' ');
    return !sources.has(name) && !primaries.has(name.split('/').slice(0, 2).join('/'));
  });
  const known = [
    '/pods/status patch',
    '/resourcequotas list',
    'events.k8s.io/events create',
    'events.k8s.io/events list',
    'events.k8s.io/events patch',
    'storage.k8s.io/storageclasses get',
  ];
  expect(strange.sort()).toEqual(known);
});

test('no Secrets, wildcards or privilege escalation', () => {
  const all = [...granted];
  expect(
    all.filter((permission) => /\*|\/secrets |\/exec|\/token|impersonate|escalate|bind /.test(permission)),
  ).toEqual([]);
});

test('outside the watched namespaces, the operator may only read cluster-scoped resources and report on and prune FleetUpgrades', () => {
  expect([...clusterWide].sort()).toEqual([
    '/nodes get',
    '/nodes list',
    '/nodes watch',
    'sluice.dev/fleetupgrades delete',
    'sluice.dev/fleetupgrades get',
    'sluice.dev/fleetupgrades list',
    'sluice.dev/fleetupgrades watch',
    'sluice.dev/fleetupgrades/status patch',
    'storage.k8s.io/storageclasses get',
  ]);
  const clusterScoped = all
    .flatMap((one) => one.sources.map(({ resource }) => resource))
    .filter((one) => !one.namespaced);
  expect(
    [...inNamespaces].filter((permission) => clusterScoped.some((one) => permission.startsWith(`${nameOf(one)} `))),
  ).toEqual([]);
});

test('view may read, edit may write, and neither may write status or finalizers', () => {
  const users = documentsOf('user-roles.yaml');
  const aggregated = users.map(({ metadata: { name, labels = {} } }) => [name, Object.keys(labels)]);
  expect(aggregated).toEqual([
    ['sluice-view', ['rbac.authorization.k8s.io/aggregate-to-view']],
    ['sluice-edit', ['rbac.authorization.k8s.io/aggregate-to-edit']],
  ]);
  const [view, edit] = users.map((role) => permissionsOf([role]));
  // A FleetUpgrade names and affects the resources of all namespaces.
  expect([...permissionsOf(users)].filter((one) => one.startsWith(nameOf(FleetUpgrade)))).toEqual([]);
  for (const name of [...primaries].filter((one) => one !== nameOf(FleetUpgrade))) {
    expect([...(view ?? [])].filter((one) => one.startsWith(`${name} `))).toEqual(
      ['get', 'list', 'watch'].map((verb) => `${name} ${verb}`),
    );
    expect([...(edit ?? [])].filter((one) => one.startsWith(`${name} `))).toEqual(
      ['create', 'update', 'patch', 'delete', 'deletecollection'].map((verb) => `${name} ${verb}`),
    );
  }
  expect([...(edit ?? [])].filter((one) => /\/(status|finalizers) /.test(one))).toEqual([]);
  expect([...(view ?? [])].filter((one) => !/ (get|list|watch)$/.test(one))).toEqual([]);
});
