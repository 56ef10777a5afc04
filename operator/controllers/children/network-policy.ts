import { isPreviousRelease, type NetworkPolicySpec, type ScraperPeers } from '@sluice/api';
import { METRICS_PORT } from '@sluice/contract';
import {
  type ConditionInput,
  isOwn,
  type KubeObject,
  NetworkPolicy,
  type ObjectMeta,
  type PlannedApply,
  type PlannedDelete,
} from '@sluice/runtime';

/** StatefulSet annotation that records the NetworkPolicy mode. The pods of a StatefulSet without it are unrestricted. */
export const ISOLATION_ANNOTATION = 'sluice.dev/network-policy';

/** The NetworkPolicy mode. */
export type Isolation = 'Managed' | 'Disabled';

type Primary = KubeObject & { readonly spec: { readonly networkPolicy?: NetworkPolicySpec } };

export function isolationOf({ spec }: Primary): Isolation {
  return spec.networkPolicy?.mode ?? 'Managed';
}

/** Rejects the default mode for pods that have never had a mode, because it would cut off their clients. */
export function isolationRejection(primary: Primary, statefulSet: KubeObject | undefined) {
  const mode = primary.spec.networkPolicy?.mode ?? statefulSet?.metadata.annotations?.[ISOLATION_ANNOTATION];
  if (mode !== undefined || statefulSet === undefined || !isOwn(primary, statefulSet)) return undefined;
  const message = `The pods run without a NetworkPolicy. Label the client pods ${clientLabel(primary.metadata.name)}: "true" and set spec.networkPolicy.mode to Managed, or set it to Disabled to keep ingress unrestricted.`;
  return { reason: 'NetworkPolicyModeRequired', message };
}

export interface Isolated {
  readonly metadata: ObjectMeta;
  /** The name of the resource, which is part of its client label. */
  readonly name: string;
  readonly version: string;
  /** The labels of the resource's pods. */
  readonly pods: Record<string, string>;
  readonly clientPorts: readonly number[];
  /** Ports on which the resource's pods connect to each other. */
  readonly peerPorts: readonly number[];
  /** Other operator-managed pods, such as backup pods, that may connect to one of the peer ports. */
  readonly reader?: { readonly pods: Record<string, string>; readonly port: number } | undefined;
  readonly clients: NonNullable<NetworkPolicySpec['clients']>;
  readonly scraperPeers?: ScraperPeers | undefined;
}

/** Returns the label that marks a pod as a client of the resource `name`. */
const clientLabel = (name: string): string => `client.sluice.dev/${name}`;
/** Selects metrics scrapers and their namespaces. A pod's author can label the pod, but not its namespace. */
const SCRAPER = { matchLabels: { 'metrics.sluice.dev/scraper': 'true' } };

/**
 * Builds a NetworkPolicy that denies all ingress except from the listed sources. Egress is not restricted, because the
 * pods need the API server and brokers.
 */
export function networkPolicy(isolated: Isolated): PlannedApply {
  const { metadata, name, version, pods, clientPorts, peerPorts, reader, clients, scraperPeers = [] } = isolated;
  const tcp = (port: number) => ({ protocol: 'TCP', port });
  const ownClients = { podSelector: { matchLabels: { [clientLabel(name)]: 'true' } } };
  // An operator upgrade must not cut off the scrapers of a running workload.
  const scrapers = { namespaceSelector: isPreviousRelease(version) ? {} : SCRAPER, podSelector: SCRAPER };
  const object: NetworkPolicy = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata,
    spec: {
      podSelector: { matchLabels: pods },
      policyTypes: ['Ingress'],
      ingress: [
        // A rule without ports would open all of them.
        ...(clientPorts.length === 0 ? [] : [{ from: [ownClients, ...clients], ports: clientPorts.map(tcp) }]),
        { from: [scrapers, ...scraperPeers], ports: [tcp(METRICS_PORT)] },
        ...(peerPorts.length === 0
          ? []
          : [{ from: [{ podSelector: { matchLabels: pods } }], ports: peerPorts.map(tcp) }]),
        ...(reader === undefined
          ? []
          : [{ from: [{ podSelector: { matchLabels: reader.pods } }], ports: [tcp(reader.port)] }]),
      ],
    },
  };
  return { resource: NetworkPolicy, object };
}

/** Plans the deletion of an owned NetworkPolicy that is no longer wanted. A foreign one with the same name is kept. */
export function obsoletePolicy(
  isolation: Isolation,
  primary: KubeObject,
  observed: NetworkPolicy | undefined,
): PlannedDelete[] {
  if (isolation === 'Managed' || observed === undefined || !hasPolicy(primary, observed)) return [];
  return [{ resource: NetworkPolicy, object: observed }];
}

export function hasPolicy(primary: KubeObject, observed: NetworkPolicy | undefined): boolean {
  return observed !== undefined && isOwn(primary, observed);
}

/** Builds the Isolated condition. `exists` is true if the NetworkPolicy exists or the current plan creates it. */
export function isolated(isolation: Isolation, name: string, exists: boolean): ConditionInput {
  const type = 'Isolated';
  if (isolation === 'Managed' && !exists) {
    return {
      type,
      status: 'Unknown',
      reason: 'NotMade',
      message: 'The NetworkPolicy is created when the spec is accepted.',
    };
  }
  const label = `${clientLabel(name)}: "true"`;
  if (isolation === 'Managed') {
    const message = `Client ports are open to pods with the label ${label} and to spec.networkPolicy.clients. This takes effect only if the cluster enforces NetworkPolicies.`;
    return { type, status: 'True', reason: 'Managed', message };
  }
  const message =
    'The operator does not restrict ingress: any pod can reach every port unless another NetworkPolicy blocks it.';
  return { type, status: 'False', reason: 'Disabled', message };
}
