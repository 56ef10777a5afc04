import { claimRecords, podRequests } from '@sluice/contract';
import type { ConditionInput, PersistentVolumeClaim } from '@sluice/runtime';
import { type Explanation, firstResult } from '../../framework/checks.ts';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Effective } from '../observed.ts';
import { quantityBytes } from '../spec/quantity.ts';
import {
  canLowerRequest,
  capacityBytes,
  correctedRequest,
  expansionError,
  isExpanding,
  isPending,
  resizePendingSinceMs,
} from './claim-state.ts';
import { classOfNewClaims } from './claim-template.ts';
import { claimsInUse } from './claims.ts';
import { nearlyFullBytes } from './growth.ts';
import { claimsToReplace } from './replacement.ts';

// The `VolumeSized` condition.

/** The problems of the volumes, and then of a single claim, in the order in which they are reported. */
const checks = [missingClass, noVolume, irreplaceable, replacing, claimProblem, maxSizeReached];
const claimChecks = [unbound, requestTooLarge, resizePending, expansionFailed, growing];

export function volumeSized(observed: Effective): ConditionInput {
  const type = 'VolumeSized';
  const problem = firstResult(checks, observed);
  if (problem !== undefined) return { type, status: 'False', ...problem, message: truncateMessage(problem.message) };
  const message = `The volumes have the requested size of ${observed.book.spec.storage.size}.`;
  return { type, status: 'True', reason: 'AsSpecified', message };
}

export function missingClass(observed: Effective): Explanation | undefined {
  if (observed.isClassMissing !== true) return undefined;
  const message = `StorageClass ${classOfNewClaims(observed)} does not exist. No volume is replaced. Create it, or set spec.storage.storageClassName to an existing class.`;
  return { reason: 'StorageClassNotFound', message };
}

function noVolume(observed: Effective): Explanation | undefined {
  if (claimsInUse(observed).length > 0) return undefined;
  return { reason: 'NoVolume', message: 'Waiting for the PersistentVolumeClaims to be created.' };
}

function irreplaceable(observed: Effective): Explanation | undefined {
  const { spec, status } = observed.book;
  const [claim] = claimsToReplace(observed);
  // A standby has one pod, whatever its `spec.replicas`.
  const isStandby = status?.recovery?.phase === 'Standby';
  if (claim === undefined || (spec.replicas > 1 && !isStandby)) return undefined;
  const { size, storageClassName: wanted = claim.spec?.storageClassName } = spec.storage;
  const remedy = isStandby
    ? 'Revert the change, or delete this order book and its PersistentVolumeClaim, and recreate it as a standby.'
    : 'Revert the change, or set spec.replicas to 3 until the volume has been replaced.';
  if (wanted !== claim.spec?.storageClassName) {
    const message = `Volume ${claim.metadata.name} holds the only copy of the data, and cannot move to StorageClass ${wanted}. ${remedy}`;
    return { reason: 'OtherStorageClass', message };
  }
  const message = `Cannot expand volume ${claim.metadata.name} from ${claim.spec?.resources?.requests?.storage} to ${size}: StorageClass ${wanted} does not allow volume expansion. ${remedy}`;
  return { reason: 'GrowthNotSupported', message };
}

function replacing(observed: Effective): Explanation | undefined {
  const names = claimsToReplace(observed).map(({ metadata }) => metadata.name);
  if (names.length === 0) return undefined;
  const message = `Replacing ${names.join(', ')}, one at a time and only while all other members are healthy.`;
  return { reason: 'Replacing', message };
}

function claimProblem(observed: Effective): Explanation | undefined {
  const { size } = observed.book.spec.storage;
  return claimChecks.flatMap((check) => claimsInUse(observed).flatMap((claim) => check(claim, size) ?? []))[0];
}

function maxSizeReached(observed: Effective): Explanation | undefined {
  const { maxSize } = observed.book.spec.storage;
  if (maxSize === undefined || (nearlyFullBytes(observed) ?? 0) < (quantityBytes(maxSize) ?? 0)) return undefined;
  const message = `The leader's volume is nearly full, and has reached spec.storage.maxSize (${maxSize}).`;
  return { reason: 'MaxSizeReached', message };
}

function unbound(claim: PersistentVolumeClaim): Explanation | undefined {
  if (!isPending(claim)) return undefined;
  const { name } = claim.metadata;
  const message = `Claim ${name} has no volume yet. If this lasts, run "kubectl describe pvc ${name}" for the cause, or set spec.storage.storageClassName to another class.`;
  return { reason: 'ClaimPending', message };
}

function requestTooLarge(claim: PersistentVolumeClaim, size: string): Explanation | undefined {
  const corrected = correctedRequest(claim, size);
  if (corrected === undefined || resizePendingSinceMs(claim) !== undefined) return undefined;
  const { metadata, spec, status } = claim;
  const reason = 'RequestTooLarge';
  const state = `Claim ${metadata.name} still requests ${spec?.resources?.requests?.storage} instead of ${size}, and has ${status?.capacity?.storage}.`;
  if (canLowerRequest(claim)) return { reason, message: `${state} Lowering the request to ${corrected}.` };
  if (status?.allocatedResources?.storage !== undefined)
    return { reason, message: `${state} The driver is expanding the volume. The request is lowered if that fails.` };
  const message = `${state} The cluster reports no support for lowering a request (RecoverVolumeExpansionFailure). To replace the volume, set spec.replicas to at least 3, and then annotate the member's pod with ${podRequests.keyOf('reclone')}=true.`;
  return { reason, message };
}

function resizePending(claim: PersistentVolumeClaim): Explanation | undefined {
  if (resizePendingSinceMs(claim) === undefined) return undefined;
  const restart = claimRecords.read(claim).isResized
    ? 'its pod is restarted once, while all other members are healthy'
    : 'delete its pod';
  const message = `The filesystem of volume ${claim.metadata.name} has yet to be resized. Unless the kubelet does that within three minutes, ${restart}.`;
  return { reason: 'FileSystemResizePending', message };
}

function expansionFailed(claim: PersistentVolumeClaim): Explanation | undefined {
  const error = expansionError(claim);
  if (error === undefined) return undefined;
  const { metadata, spec, status } = claim;
  const message = `Cannot expand volume ${metadata.name} from ${status?.capacity?.storage} to ${spec?.resources?.requests?.storage}. Remove the cause, or request less in spec.storage. The driver reports: ${error}`;
  return { reason: 'ExpansionFailed', message };
}

function growing(claim: PersistentVolumeClaim, size: string): Explanation | undefined {
  const isTooSmall = capacityBytes(claim) > 0 && capacityBytes(claim) < (quantityBytes(size) ?? 0);
  if (!isTooSmall && !isExpanding(claim)) return undefined;
  const { name } = claim.metadata;
  const target = isTooSmall ? size : claim.spec?.resources?.requests?.storage;
  const message = `Volume ${name} is being expanded to ${target}. If this lasts, run "kubectl describe pvc ${name}" for the cause.`;
  return { reason: 'Growing', message };
}
