import type { PersistentVolumeClaim } from '@sluice/runtime';
import { VELERO_RESTORE_LABEL } from '../members/deleted-namespace.ts';
import { MEBIBYTE, quantityBytes } from '../spec/quantity.ts';

// Reads what the volume binder, the CSI resizer and the kubelet report on a PersistentVolumeClaim.

export type ClaimLike = Pick<PersistentVolumeClaim, 'spec'>;

export function requestedBytes(claim: ClaimLike | undefined): number {
  return quantityBytes(claim?.spec?.resources?.requests?.storage ?? '0') ?? 0;
}

/** Returns the size of the volume, which a driver may have rounded up. Zero if the claim has no volume. */
export function capacityBytes({ status }: PersistentVolumeClaim): number {
  return quantityBytes(status?.capacity?.storage ?? '0') ?? 0;
}

/** Whether the volume has at least this size, or will have it when its expansion is complete. */
export function provides(claim: PersistentVolumeClaim, size: string): boolean {
  return Math.max(requestedBytes(claim), capacityBytes(claim)) >= (quantityBytes(size) ?? 0);
}

export function isPending({ status }: PersistentVolumeClaim): boolean {
  return status?.phase === 'Pending';
}

/**
 * Whether the claim never had a volume, and would get an empty one. A Pending claim that selects a volume, has a data
 * source or was restored by Velero stands for existing data.
 */
export function isNeverBound(claim: PersistentVolumeClaim): boolean {
  const { metadata, spec = {} } = claim;
  const wasBound = capacityBytes(claim) > 0 || metadata.annotations?.['pv.kubernetes.io/bind-completed'] !== undefined;
  const hasSource = [spec.volumeName, spec.selector, spec.dataSource, spec.dataSourceRef].some(Boolean);
  return isPending(claim) && !wasBound && !hasSource && !metadata.labels?.[VELERO_RESTORE_LABEL];
}

export function isExpanding(claim: PersistentVolumeClaim): boolean {
  return capacityBytes(claim) > 0 && capacityBytes(claim) < requestedBytes(claim);
}

function conditionOf({ status }: PersistentVolumeClaim, type: string) {
  return status?.conditions?.find((condition) => condition.type === type && condition.status === 'True');
}

/** Returns the driver's error if the expansion fails. A resizer without RecoverVolumeExpansionFailure reports none. */
export function expansionError(claim: PersistentVolumeClaim): string | undefined {
  if (!isExpanding(claim)) return undefined;
  const condition = conditionOf(claim, 'ControllerResizeError') ?? conditionOf(claim, 'NodeResizeError');
  if (condition !== undefined) return condition.message || condition.type;
  const state = claim.status?.allocatedResourceStatuses?.storage ?? '';
  // Kubernetes 1.31 renamed the terminal states from Failed to Infeasible.
  return /Resize(Infeasible|Failed)$/.test(state) ? state : undefined;
}

/**
 * Returns since when the filesystem has waited to be resized, in milliseconds since the epoch, if mounting it again
 * would do that. CSI drivers refuse to resize a volume in use with FailedPrecondition. Any other error could make the
 * next mount fail.
 */
export function resizePendingSinceMs(claim: PersistentVolumeClaim): number | undefined {
  const error = expansionError(claim);
  if (!isExpanding(claim) || (error !== undefined && !error.includes('FailedPrecondition'))) return undefined;
  const sinceMs = Date.parse(String(conditionOf(claim, 'FileSystemResizePending')?.lastTransitionTime));
  return Number.isNaN(sinceMs) ? undefined : sinceMs;
}

/** Returns the request that replaces an unfinished expansion beyond `size`. Kubernetes requires it to exceed the capacity. */
export function correctedRequest(claim: PersistentVolumeClaim, size: string): string | undefined {
  const capacity = capacityBytes(claim);
  const request = (quantityBytes(size) ?? 0) > capacity ? size : `${Math.floor(capacity / MEBIBYTE) + 1}Mi`;
  return isExpanding(claim) && (quantityBytes(request) ?? 0) < requestedBytes(claim) ? request : undefined;
}

/**
 * Whether the request can be lowered. Only a cluster with RecoverVolumeExpansionFailure accepts that, and only such a
 * cluster records `allocatedResources`. Its resizer abandons an expansion only after it has failed.
 */
export function canLowerRequest(claim: PersistentVolumeClaim): boolean {
  const hasFailed = expansionError(claim) !== undefined && resizePendingSinceMs(claim) === undefined;
  return hasFailed && claim.status?.allocatedResources?.storage !== undefined;
}
