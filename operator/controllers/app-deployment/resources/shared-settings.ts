import type { AppDeploymentSpec } from '@sluice/api';
import { parseJson } from '@sluice/contract';
import { canonicalJson, isRecord, type ReplicaSet } from '@sluice/runtime';
import type { AppPort } from '../traffic/service-ports.ts';

/**
 * The spec fields for the objects that all revisions share: the Service, the PodDisruptionBudget and the autoscaler.
 */
export type Shared = Pick<AppDeploymentSpec, 'ports' | 'disruption' | 'autoscaling' | 'service'>;

/**
 * ReplicaSet annotation that holds the `Shared` fields of the revision's spec. It is stored in the same write that
 * proves that the API server accepts the spec, so a rejected or paused spec never reaches the shared objects, even
 * after a crash. It also records a revision's ports for as long as the revision has pods.
 */
export const SHARED_ANNOTATION = 'sluice.dev/shared';

export function sharedText({ ports, disruption, autoscaling, service }: AppDeploymentSpec): string {
  return canonicalJson({ ports, disruption, ...(autoscaling && { autoscaling }), ...(service && { service }) });
}

/**
 * Returns a ReplicaSet's `SHARED_ANNOTATION`: the spec's ports, disruption, autoscaling and Service settings, as JSON, from when
 * the ReplicaSet was last written.
 */
export function sharedTextOf(replicaSet: ReplicaSet | undefined): string | undefined {
  return replicaSet?.metadata.annotations?.[SHARED_ANNOTATION];
}

/** Parses a ReplicaSet's `SHARED_ANNOTATION`. Returns undefined if it is missing or invalid. */
export function sharedBy(replicaSet: ReplicaSet | undefined): Shared | undefined {
  const value = parseJson(sharedTextOf(replicaSet));
  return isShared(value) ? value : undefined;
}

function isShared(value: unknown): value is Shared {
  if (!isRecord(value) || !isRecord(value.disruption) || !Array.isArray(value.ports)) return false;
  const { ports, disruption, autoscaling, service = {} } = value;
  const named = ports.every((port) => isRecord(port) && typeof port.name === 'string' && isPort(port.containerPort));
  const numbered = ports.every((port) => port.servicePort === undefined || isPort(port.servicePort));
  const hasValidProtocols = ports.every((port) => ['undefined', 'string'].includes(typeof port.appProtocol));
  const budget = ['number', 'string'].includes(typeof disruption.maxUnavailable);
  const scaled = autoscaling === undefined || (isRecord(autoscaling) && isScale(autoscaling));
  return named && numbered && hasValidProtocols && budget && scaled && isRecord(service);
}

function isPort(value: unknown): boolean {
  return Number.isInteger(value) && Number(value) >= 1 && Number(value) <= 65_535;
}

function isScale({ minReplicas, maxReplicas, targetCPUUtilizationPercentage }: Record<string, unknown>): boolean {
  return [minReplicas, maxReplicas, targetCPUUtilizationPercentage].every(Number.isInteger);
}

export function appPorts(ports: AppDeploymentSpec['ports']): AppPort[] {
  return ports.map(({ servicePort, ...port }) => ({ ...port, servicePort: servicePort ?? port.containerPort }));
}
