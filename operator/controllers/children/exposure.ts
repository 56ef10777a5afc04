import type { Expose, Exposed, NetworkPolicySpec } from '@sluice/api';
import {
  type Condition,
  type ConditionInput,
  type Ingress,
  isQuarantined,
  type KubeObject,
  rfc3339,
} from '@sluice/runtime';
import { reasonFrom, truncateMessage } from '../sanitize-text.ts';
import { type HTTPRoute, type RouteState, stateOfRoute } from './http-route.ts';
import type { Isolation } from './network-policy.ts';

/** A resource that can be exposed outside the cluster with spec.expose. */
export type Exposable = KubeObject & {
  readonly spec: { readonly expose?: Expose };
  readonly status?: { readonly exposed?: Exposed; readonly conditions?: readonly Condition[] };
};

/**
 * Returns the kind of object that implements spec.expose. If an API server without validation admits a spec with
 * neither a Gateway nor an Ingress class, the result is an Ingress of the default class.
 */
export function routeKindOf(expose: Expose | undefined): 'HTTPRoute' | 'Ingress' | undefined {
  if (expose === undefined) return undefined;
  return expose.gatewayName === undefined ? 'Ingress' : 'HTTPRoute';
}

/** The parts of a resource's external routing that do not depend on a rollout. */
export interface Exposure {
  /** The spec.expose to apply. Undefined if it is unset, or if another resource owns the host. */
  readonly expose: Expose | undefined;
  readonly claim: Exposed | undefined;
  readonly condition: ConditionInput | undefined;
}

export interface ExposureInput {
  readonly primary: Exposable;
  /** Other resources that request a conflicting host and path. */
  readonly hostConflicts: readonly Exposable[];
  readonly route: HTTPRoute | undefined;
  readonly ingress: Ingress | undefined;
  /** Whether the cluster has the Gateway API. */
  readonly hasGateways: boolean;
  readonly nowMs: number;
}

/**
 * Decides which resource owns the host in spec.expose, and computes `status.exposed` and the Exposed condition. Has no
 * side effects.
 */
export function exposureOf({ primary, hostConflicts, route, ingress, hasGateways, nowMs }: ExposureInput): Exposure {
  const expose = primary.spec.expose;
  if (expose === undefined) return { expose, claim: undefined, condition: undefined };
  const { host, path } = expose;
  const type = 'Exposed';
  const winner = hostConflicts.find((other) => precedence(other, expose) < precedence(primary, expose));
  if (winner !== undefined) {
    const { namespace, name } = winner.metadata;
    const owner = namespace === primary.metadata.namespace ? `${winner.kind} ${name}` : 'another namespace';
    const message = `${host}${path} is already claimed by ${owner}. Choose a different spec.expose.host.`;
    return { expose: undefined, claim: undefined, condition: { type, status: 'False', reason: 'HostTaken', message } };
  }
  const claim = claimOf(primary, expose) ?? { host, path, time: rfc3339(nowMs) };
  if (routeKindOf(expose) === 'Ingress') {
    return { expose, claim, condition: { type, ...published(ingress, expose, primary.metadata.name) } };
  }
  if (!hasGateways) {
    const message = 'The cluster does not serve gateway.networking.k8s.io/v1. Install the Gateway API CRDs.';
    return { expose, claim, condition: { type, status: 'False', reason: 'NoGatewayAPI', message } };
  }
  const state: RouteState = route === undefined ? { kind: 'waiting' } : stateOfRoute(route);
  return { expose, claim, condition: { type, ...routed(state, expose, primary.metadata.name) } };
}

/**
 * Returns the external routing state of a resource whose spec is not being applied. The resource claims no new host and
 * keeps its previous status.
 */
export function exposureBefore({ status }: Exposable): Exposure {
  const condition = status?.conditions?.find(({ type }) => type === 'Exposed');
  return { expose: undefined, claim: status?.exposed, condition };
}

/** Returns the existing conditions, without Exposed if the new exposure has no such condition. */
export function keptConditions({ status }: Exposable, { condition }: Exposure): readonly Condition[] | undefined {
  return status?.conditions?.filter(({ type }) => type !== 'Exposed' || condition !== undefined);
}

/** Returns the Exposed condition of a resource with a NetworkPolicy, which may block the route. */
export function exposedThroughPolicy(
  { condition }: Exposure,
  isolation: Isolation,
  policy: NetworkPolicySpec | undefined,
): ConditionInput | undefined {
  const blocksExternalTraffic = isolation === 'Managed' && policy?.clients === undefined;
  if (condition?.status !== 'True' || !blocksExternalTraffic) return condition;
  const message = `${condition.message} If the cluster enforces NetworkPolicies, add the pods of the Gateway or Ingress controller to spec.networkPolicy.clients.`;
  return { ...condition, message };
}

const HOST_TAKEN_MS = 30_000;

/** Returns the requeue delay in milliseconds after a host conflict, because no event signals that the host is free. */
export function exposureRequeueMs({ condition, claim }: Exposure): number | undefined {
  // A resource that is to be exposed has a claim, unless another one owns the host.
  const isHostTaken = condition !== undefined && claim === undefined;
  return isHostTaken ? HOST_TAKEN_MS : undefined;
}

/**
 * Whether the Exposed condition keeps the resource from being Ready. A missing Ingress address does not, because some
 * Ingress controllers route requests without ever publishing one.
 */
export function blocksReady({ status }: ConditionInput, expose: Expose | undefined): boolean {
  const awaitsAddress = status === 'Unknown' && routeKindOf(expose) === 'Ingress';
  return status !== 'True' && !awaitsAddress;
}

function published(ingress: Ingress | undefined, expose: Expose, name: string): Omit<ConditionInput, 'type'> {
  const { host, path, ingressClassName } = expose;
  const subject = `Ingress of ${ingressClassName ? `class ${ingressClassName}` : 'the default class'}`;
  if (ingress?.status?.loadBalancer?.ingress?.some(({ ip, hostname }) => ip || hostname) === true)
    return { status: 'True', reason: 'IngressMade', message: `An ${subject} routes ${host}${path} to ${name}.` };
  return {
    status: 'Unknown',
    reason: 'WaitingForAddress',
    message: `The ${subject} has no address yet. Check that the IngressClass exists and that its controller publishes an address.`,
  };
}

function routed(state: RouteState, expose: Expose, name: string): Omit<ConditionInput, 'type'> {
  const { host, path, gatewayName } = expose;
  switch (state.kind) {
    case 'accepted':
      return { status: 'True', reason: 'Routed', message: `Gateway ${gatewayName} routes ${host}${path} to ${name}.` };
    case 'waiting':
      return {
        status: 'Unknown',
        reason: 'WaitingForGateway',
        message: `Gateway ${gatewayName} has not accepted the HTTPRoute yet.`,
      };
    case 'rejected': {
      const message = truncateMessage(
        `Gateway ${gatewayName} rejected the HTTPRoute: ${state.message || state.reason}`,
      );
      return { status: 'False', reason: reasonFrom(state.reason, 'RouteRejected'), message };
    }
  }
}

/** The name of the cache index that looks up resources by spec.expose.host. */
export const BY_HOST = 'host';

/** Returns the resource's keys in the `BY_HOST` index: its host, if it has one. */
export function hostsOf({ spec }: Exposable): readonly string[] {
  return spec.expose === undefined ? [] : [spec.expose.host];
}

/** Returns the conflicting resources: those with the same host and, within the same namespace, also the same path. */
export function hostConflictsOf({ metadata, spec }: Exposable, others: readonly Exposable[]): Exposable[] {
  const { expose } = spec;
  if (expose === undefined) return [];
  return others.filter((other) => {
    if (other.metadata.uid === metadata.uid || isQuarantined(other)) return false;
    if (other.metadata.deletionTimestamp !== undefined || other.spec.expose?.host !== expose.host) return false;
    return other.metadata.namespace !== metadata.namespace || prefix(other.spec.expose.path) === prefix(expose.path);
  });
}

/** Removes trailing slashes, because `/shop` and `/shop/` are the same prefix. */
function prefix(path: string): string {
  return path.replace(/\/+$/, '');
}

function claimOf({ status }: Exposable, { host, path }: Expose): Exposed | undefined {
  const claim = status?.exposed;
  return claim?.host === host && claim.path === path ? claim : undefined;
}

/**
 * Returns the sort key that decides which of several resources owns a host; the lowest key wins. The resource that
 * claimed the host first wins, or else the one that was created first.
 */
function precedence({ metadata, status }: Exposable, { host }: Expose): string {
  const { creationTimestamp = '', namespace = '', name } = metadata;
  const claim = status?.exposed?.host === host ? status.exposed.time : '~';
  return [claim, creationTimestamp, namespace, name].join(' ');
}
