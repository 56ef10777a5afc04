import type {
  EventsV1Event,
  V1ConfigMap,
  V1CustomResourceDefinition,
  V1Deployment,
  V1EndpointSlice,
  V1Ingress,
  V1Job,
  V1Lease,
  V1Namespace,
  V1NetworkPolicy,
  V1Node,
  V1PersistentVolumeClaim,
  V1Pod,
  V1PodDisruptionBudget,
  V1ReplicaSet,
  V1Role,
  V1RoleBinding,
  V1Service,
  V1ServiceAccount,
  V1StatefulSet,
  V2HorizontalPodAutoscaler,
} from '@kubernetes/client-node';
import type { Resource, WireObject } from './object.ts';

// The built-in resources that operators most often own or watch. Only types are imported, so client-node is not loaded.

/**
 * A group of containers that run together on a node. Remove a pod by eviction, so that disruption budgets are
 * respected.
 */
export type Pod = WireObject<V1Pod>;
export const Pod: Resource<Pod> = {
  group: '',
  version: 'v1',
  kind: 'Pod',
  plural: 'pods',
  namespaced: true,
};

/** A stable network address for a set of pods. */
export type Service = WireObject<V1Service>;
export const Service: Resource<Service> = {
  group: '',
  version: 'v1',
  kind: 'Service',
  plural: 'services',
  namespaced: true,
};

/** Configuration data of at most 1 MiB. */
export type ConfigMap = WireObject<V1ConfigMap>;
export const ConfigMap: Resource<ConfigMap> = {
  group: '',
  version: 'v1',
  kind: 'ConfigMap',
  plural: 'configmaps',
  namespaced: true,
};

/** The identity that a pod uses to authenticate to the API server. */
export type ServiceAccount = WireObject<V1ServiceAccount>;
export const ServiceAccount: Resource<ServiceAccount> = {
  group: '',
  version: 'v1',
  kind: 'ServiceAccount',
  plural: 'serviceaccounts',
  namespaced: true,
};

/** A request for a persistent volume. Deleting the claim deletes the data if the volume's reclaim policy is Delete. */
export type PersistentVolumeClaim = WireObject<V1PersistentVolumeClaim>;
export const PersistentVolumeClaim: Resource<PersistentVolumeClaim> = {
  group: '',
  version: 'v1',
  kind: 'PersistentVolumeClaim',
  plural: 'persistentvolumeclaims',
  namespaced: true,
};

/** A namespace. Cluster-scoped. */
export type Namespace = WireObject<V1Namespace>;
export const Namespace: Resource<Namespace> = {
  group: '',
  version: 'v1',
  kind: 'Namespace',
  plural: 'namespaces',
  namespaced: false,
};

/** A machine in the cluster. Cluster-scoped. Its status changes every few seconds, so prefer a metadata-only watch. */
export type Node = WireObject<V1Node>;
export const Node: Resource<Node> = {
  group: '',
  version: 'v1',
  kind: 'Node',
  plural: 'nodes',
  namespaced: false,
};

/** Maintains a number of identical pods. */
export type ReplicaSet = WireObject<V1ReplicaSet>;
export const ReplicaSet: Resource<ReplicaSet> = {
  group: 'apps',
  version: 'v1',
  kind: 'ReplicaSet',
  plural: 'replicasets',
  namespaced: true,
};

/** Manages pods that have stable names and their own volumes. */
export type StatefulSet = WireObject<V1StatefulSet>;
export const StatefulSet: Resource<StatefulSet> = {
  group: 'apps',
  version: 'v1',
  kind: 'StatefulSet',
  plural: 'statefulsets',
  namespaced: true,
};

/** Manages the ReplicaSets of an application, one for each revision. */
export type Deployment = WireObject<V1Deployment>;
export const Deployment: Resource<Deployment> = {
  group: 'apps',
  version: 'v1',
  kind: 'Deployment',
  plural: 'deployments',
  namespaced: true,
};

/** Runs pods to completion. Its pod template is immutable. */
export type Job = WireObject<V1Job>;
export const Job: Resource<Job> = {
  group: 'batch',
  version: 'v1',
  kind: 'Job',
  plural: 'jobs',
  namespaced: true,
};

/** A set of permissions within a namespace. A client can grant only permissions that it holds itself. */
export type Role = WireObject<V1Role>;
export const Role: Resource<Role> = {
  group: 'rbac.authorization.k8s.io',
  version: 'v1',
  kind: 'Role',
  plural: 'roles',
  namespaced: true,
};

/** Grants the permissions of a role to subjects within a namespace. */
export type RoleBinding = WireObject<V1RoleBinding>;
export const RoleBinding: Resource<RoleBinding> = {
  group: 'rbac.authorization.k8s.io',
  version: 'v1',
  kind: 'RoleBinding',
  plural: 'rolebindings',
  namespaced: true,
};

/** A lock that expires unless it is renewed, as used by leader election. */
export type Lease = WireObject<V1Lease>;
export const Lease: Resource<Lease> = {
  group: 'coordination.k8s.io',
  version: 'v1',
  kind: 'Lease',
  plural: 'leases',
  namespaced: true,
};

/** Limits how many pods can be evicted at a time. */
export type PodDisruptionBudget = WireObject<V1PodDisruptionBudget>;
export const PodDisruptionBudget: Resource<PodDisruptionBudget> = {
  group: 'policy',
  version: 'v1',
  kind: 'PodDisruptionBudget',
  plural: 'poddisruptionbudgets',
  namespaced: true,
};

/** Scales another resource based on metrics. */
export type HorizontalPodAutoscaler = WireObject<V2HorizontalPodAutoscaler>;
export const HorizontalPodAutoscaler: Resource<HorizontalPodAutoscaler> = {
  group: 'autoscaling',
  version: 'v2',
  kind: 'HorizontalPodAutoscaler',
  plural: 'horizontalpodautoscalers',
  namespaced: true,
};

/**
 * Controls traffic to and from pods if the cluster's network plugin enforces it. Policies are additive, and a pod that
 * no policy selects allows all traffic.
 */
export type NetworkPolicy = Omit<WireObject<V1NetworkPolicy>, 'spec'> & {
  spec?: Omit<NonNullable<WireObject<V1NetworkPolicy>['spec']>, 'ingress'> & { ingress?: IngressRule[] };
};
/** client-node renames the `from` field to `_from`, because some languages reserve the word. */
type WireIngressRule = NonNullable<NonNullable<WireObject<V1NetworkPolicy>['spec']>['ingress']>[number];
type IngressRule = Omit<WireIngressRule, '_from'> & { from?: NonNullable<WireIngressRule['_from']> };
export const NetworkPolicy: Resource<NetworkPolicy> = {
  group: 'networking.k8s.io',
  version: 'v1',
  kind: 'NetworkPolicy',
  plural: 'networkpolicies',
  namespaced: true,
};

/** Routes HTTP requests from outside the cluster to Services, by host and path. */
export type Ingress = WireObject<V1Ingress>;
export const Ingress: Resource<Ingress> = {
  group: 'networking.k8s.io',
  version: 'v1',
  kind: 'Ingress',
  plural: 'ingresses',
  namespaced: true,
};

/** Addresses behind a Service and whether they are ready. */
export type EndpointSlice = WireObject<V1EndpointSlice>;
export const EndpointSlice: Resource<EndpointSlice> = {
  group: 'discovery.k8s.io',
  version: 'v1',
  kind: 'EndpointSlice',
  plural: 'endpointslices',
  namespaced: true,
};

/** A report of something that happened to an object. Record events with `ctx.event`, which aggregates them. */
export type Event = WireObject<EventsV1Event>;
export const Event: Resource<Event> = {
  group: 'events.k8s.io',
  version: 'v1',
  kind: 'Event',
  plural: 'events',
  namespaced: true,
};

/** Defines a custom resource type. Cluster-scoped. */
export type CustomResourceDefinition = WireObject<V1CustomResourceDefinition>;
export const CustomResourceDefinition: Resource<CustomResourceDefinition> = {
  group: 'apiextensions.k8s.io',
  version: 'v1',
  kind: 'CustomResourceDefinition',
  plural: 'customresourcedefinitions',
  namespaced: false,
};
