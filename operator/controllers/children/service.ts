import { hash } from 'node:crypto';
import type { ServiceSettings, Tls } from '@sluice/api';
import { SERVICE_PORT } from '@sluice/contract';
import { ConfigMap, type ObjectMeta, type PlannedApply, PodDisruptionBudget, Service } from '@sluice/runtime';
import { withUserMetadata } from './labels.ts';

/**
 * Pod template annotation that holds a digest of the configuration, so that a configuration change replaces the pods.
 */
export const CONFIG_ANNOTATION = 'sluice.dev/config';

type ServiceSpec = NonNullable<Service['spec']>;

type ServicePort = NonNullable<ServiceSpec['ports']>[number];

interface ServiceOptions {
  readonly tls: Tls | undefined;
  readonly more?: readonly ServicePort[];
  /** The user's `spec.service`. Only the client Service has it. */
  readonly settings?: ServiceSettings | undefined;
}

/**
 * Builds a Service for the pods' `http` port and the ports in `more`. With TLS, the Service port's name and
 * `appProtocol` are `https`.
 */
export function httpService(
  metadata: ObjectMeta,
  spec: ServiceSpec,
  { tls, more = [], settings = {} }: ServiceOptions,
): PlannedApply {
  const name = tls === undefined ? { name: 'http' } : { name: 'https', appProtocol: 'https' };
  const ports = [{ ...name, port: SERVICE_PORT, targetPort: 'http', protocol: 'TCP' as const }, ...more];
  const object: Service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: withUserMetadata(metadata, settings),
    spec: { ...spec, ...(settings.type !== undefined && { type: settings.type }), ports },
  };
  return { resource: Service, object };
}

/**
 * Builds the port of a headless Service on which pods connect to each other. A service mesh routes only declared ports.
 * `appProtocol` makes it forward the connection as opaque TCP, because the peers use their own mutual TLS.
 */
export function peerPort(name: string, port: number): ServicePort {
  return { name, port, targetPort: port, protocol: 'TCP', appProtocol: 'tcp' };
}

export function configMap(metadata: ObjectMeta, data: Record<string, string>): PlannedApply {
  const object: ConfigMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data };
  return { resource: ConfigMap, object };
}

/**
 * Allows one disruption at a time, which preserves a quorum: two of three voters, or three of five. An unready pod may
 * still be a voter. Where it cannot be, `evictsUnready` keeps a broken workload from blocking the drain of a node.
 */
export function disruptionBudget(
  metadata: ObjectMeta,
  matchLabels: Record<string, string>,
  { evictsUnready = false } = {},
): PlannedApply {
  const policy = evictsUnready ? { unhealthyPodEvictionPolicy: 'AlwaysAllow' as const } : {};
  const spec = { maxUnavailable: 1, selector: { matchLabels }, ...policy };
  const object: PodDisruptionBudget = { apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata, spec };
  return { resource: PodDisruptionBudget, object };
}

export function digest(text: string): string {
  return hash('sha256', text).slice(0, 16);
}
