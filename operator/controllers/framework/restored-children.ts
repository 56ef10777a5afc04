import type { KindName } from '@sluice/api';
import {
  ConfigMap,
  Deployment,
  defaultPlanSettings,
  type FieldTree,
  HorizontalPodAutoscaler,
  Ingress,
  type KubeObject,
  keyOf,
  keyText,
  Lease,
  NetworkPolicy,
  type Orphan,
  PodDisruptionBudget,
  type ReconcileContext,
  ReplicaSet,
  type Resource,
  Role,
  RoleBinding,
  Service,
  ServiceAccount,
  StatefulSet,
} from '@sluice/runtime';
import { HTTPRoute } from '../children/http-route.ts';
import { BY_LABELED_OWNER, labeledOwner } from '../children/labels.ts';

// Backup tools and `--cascade=orphan` remove owner references. This file recognizes the children of a Sluice resource
// that have lost their owner reference in this way.

/** A child resource type, and a pattern for the suffix that follows the primary's name in the children's names. */
type ChildNames = readonly [resource: Resource, suffix: RegExp];

const SAME_NAME = /^$/;
const podResources: readonly Resource[] = [StatefulSet, ServiceAccount, Role, RoleBinding, NetworkPolicy];
const routes: readonly ChildNames[] = [
  [HTTPRoute, SAME_NAME],
  [Ingress, SAME_NAME],
];

/** The children of each kind. The controller must declare every listed resource with `owns(…, ourChildren)`. */
const childNames: Readonly<Record<string, readonly ChildNames[]>> = {
  AppDeployment: [
    [ReplicaSet, /^-[0-9a-f]{8}$/],
    [Service, /^(-[0-9a-f]{8})?$/],
    [PodDisruptionBudget, SAME_NAME],
    [HorizontalPodAutoscaler, SAME_NAME],
    [ConfigMap, /^-.+-[0-9a-f]{10}$/],
    [Deployment, /^-reloader$/],
    ...routes,
  ],
  SequenceCounter: [
    ...podResources.map((resource): ChildNames => [resource, SAME_NAME]),
    [ConfigMap, SAME_NAME],
    [PodDisruptionBudget, SAME_NAME],
    [Service, /^(-peers)?$/],
    // Matches only the replicas' Leases. The ledger Lease is adopted under separate rules.
    [Lease, /^-\d$/],
    ...routes,
  ],
  OrderBook: [
    ...podResources.map((resource): ChildNames => [resource, /^(-backup)?$/]),
    [ConfigMap, SAME_NAME],
    [PodDisruptionBudget, SAME_NAME],
    [Service, /^(-leader|-members|-read)?$/],
    [Lease, /^-(\d|leader|backup)$/],
  ],
} satisfies Record<KindName, readonly ChildNames[]>;

/**
 * Whether `object` was written by the operator for a resource with the kind and name of `primary`, and has no owner. The labels,
 * the digest annotation and the name must all match: a user's renamed copy of a child has the first two.
 */
export function isRestoredChild(primary: KubeObject, object: KubeObject): boolean {
  const { name, annotations, deletionTimestamp, ownerReferences = [] } = object.metadata;
  const owner = labeledOwner(object);
  if (owner?.kind !== primary.kind || owner.name !== primary.metadata.name) return false;
  if (ownerReferences.length > 0 || deletionTimestamp !== undefined) return false;
  if (annotations?.[defaultPlanSettings.digestAnnotation] === undefined || !name.startsWith(owner.name)) return false;
  const suffix = name.slice(owner.name.length);
  return (childNames[primary.kind] ?? []).some(([{ kind }, pattern]) => kind === object.kind && pattern.test(suffix));
}

/** The restored children of `primary`. Costs one index lookup per resource type, and no API request. */
export function restoredChildren({ cache }: ReconcileContext, primary: KubeObject): Orphan[] {
  const key = keyText(keyOf(primary));
  return (childNames[primary.kind] ?? []).flatMap(([resource]) =>
    cache
      .byIndex(resource, BY_LABELED_OWNER, key)
      .filter((object) => isRestoredChild(primary, object))
      .map((object) => ({ resource, object, appliedFields: (created: FieldTree) => appliedFields(object, created) })),
  );
}

/**
 * Returns the fields of a restored child that the operator had originally applied. Labels and annotations may belong to
 * any field manager, so they are never included.
 */
function appliedFields({ kind, metadata }: KubeObject, created: FieldTree): FieldTree {
  // The operator claims no fields of a Lease, whose contents the pods write, or of an object that a user annotated for
  // adoption.
  const isShared = kind === Lease.kind || metadata.annotations?.[defaultPlanSettings.adoptAnnotation] !== undefined;
  if (isShared || kind === ServiceAccount.kind) return {};
  if (kind !== Service.kind) return pick(created, ['f:spec', 'f:data', 'f:rules', 'f:subjects']);
  // Claim only a Service's ports and selector, because a user may have changed its type.
  const spec = pick(created['f:spec'] ?? {}, ['f:ports', 'f:selector']);
  return Object.keys(spec).length === 0 ? {} : { 'f:spec': spec };
}

function pick(tree: FieldTree, fields: readonly string[]): FieldTree {
  return Object.fromEntries(Object.entries(tree).filter(([field]) => fields.includes(field)));
}
