import type { ServiceAccountSettings } from '@sluice/api';
import {
  type KubeObject,
  Lease,
  type ObjectMeta,
  type PlannedApply,
  Role,
  RoleBinding,
  ServiceAccount,
} from '@sluice/runtime';
import { withUserMetadata } from './labels.ts';

type Rules = NonNullable<Role['rules']>;

/**
 * Builds a resource's ServiceAccount, Role and RoleBinding, which share one name and grant only `rules`. The token is
 * not mounted automatically, so a pod that needs it must opt in.
 */
export function podIdentity(
  metadata: ObjectMeta,
  rules: Rules,
  settings: ServiceAccountSettings = {},
  imagePullSecrets: readonly { readonly name: string }[] = [],
): PlannedApply[] {
  const { name, namespace = '' } = metadata;
  const account: ServiceAccount = {
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: withUserMetadata(metadata, settings),
    automountServiceAccountToken: false,
    ...(imagePullSecrets.length > 0 && { imagePullSecrets: [...imagePullSecrets] }),
  };
  const role: Role = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'Role', metadata, rules };
  const binding: RoleBinding = {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata,
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name },
    subjects: [{ kind: 'ServiceAccount', name, namespace }],
  };
  return [
    { resource: ServiceAccount, object: account },
    { resource: Role, object: role },
    { resource: RoleBinding, object: binding },
  ];
}

/** Grants get and update on the named Leases. Only the operator creates them, so that a pod cannot recreate one. */
export function leaseRule(names: readonly string[]): Rules[number] {
  return {
    apiGroups: ['coordination.k8s.io'],
    resources: ['leases'],
    resourceNames: [...names],
    verbs: ['get', 'update'],
  };
}

/** Grants read-only access to the named Leases. */
export function readLeases(names: readonly string[]): Rules[number] {
  return { ...leaseRule(names), verbs: ['get'] };
}

/** Builds an empty Lease. Only the pods write its content. */
export function emptyLease(metadata: ObjectMeta): PlannedApply {
  const object: KubeObject = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata };
  return { resource: Lease, object };
}
