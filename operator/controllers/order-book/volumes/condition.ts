import { claimRecords, podRequests } from '@sluice/contract';
import type { ConditionInput, PersistentVolumeClaim } from '@sluice/runtime';
import { truncateMessage } from '../../sanitize-text.ts';
import type { Effective } from '../observed.ts';
import { quantityBytes } from '../quantity.ts';
import {
  canLowerRequest,
  capacityBytes,
  correctedRequest,
  expansionError,
  isExpanding,
  isPending,
  resizePendingSinceMs,
} from './claim-state.ts';
import { claimsInUse } from './claims.ts';
import { nearlyFullBytes } from './growth.ts';
import { claimsToReplace } from './replacement.ts';
import { classOfNewClaims } from './storage-class.ts';

const type = 'VolumeSized';
const no = (reason: string, message: string): ConditionInput => ({
  type,
  status: 'False',
  reason,
  message: truncateMessage(message),
});

type Check = (claim: PersistentVolumeClaim, size: string) => ConditionInput | undefined;

/** The problems of a single claim, in the order in which they are reported. */
const checks: readonly Check[] = [unbound, requestTooLarge, resizePending, expansionFailed, growing];

export function volumeSized(observed: Effective): ConditionInput {
  const { book, isClassMissing } = observed;
  const { size, maxSize } = book.spec.storage;
  if (isClassMissing === true) {
    return no(
      'StorageClassNotFound',
      `StorageClass ${classOfNewClaims(observed)} does not exist. No volume is replaced. Create it, or set spec.storage.storageClassName to an existing class.`,
    );
  }
  const claims = claimsInUse(observed);
  if (claims.length === 0) return no('NoVolume', 'Waiting for the PersistentVolumeClaims to be created.');
  const outdated = claimsToReplace(observed);
  if (outdated[0] !== undefined && (book.spec.replicas === 1 || isStandby(book)))
    return irreplaceable(outdated[0], observed);
  if (outdated.length > 0) {
    const names = outdated.map(({ metadata }) => metadata.name).join(', ');
    return no('Replacing', `Replacing ${names}, one at a time and only while all other members are healthy.`);
  }
  const problem = checks.flatMap((check) => claims.flatMap((claim) => check(claim, size) ?? []))[0];
  if (problem !== undefined) return problem;
  if (maxSize !== undefined && (nearlyFullBytes(observed) ?? 0) >= (quantityBytes(maxSize) ?? 0))
    return no(
      'MaxSizeReached',
      `The leader's volume is nearly full, and has reached spec.storage.maxSize (${maxSize}).`,
    );
  return { type, status: 'True', reason: 'AsSpecified', message: `The volumes have the requested size of ${size}.` };
}

function unbound(claim: PersistentVolumeClaim): ConditionInput | undefined {
  if (!isPending(claim)) return undefined;
  const { name } = claim.metadata;
  return no(
    'ClaimPending',
    `Claim ${name} has no volume yet. If this lasts, run "kubectl describe pvc ${name}" for the cause, or set spec.storage.storageClassName to another class.`,
  );
}

function requestTooLarge(claim: PersistentVolumeClaim, size: string): ConditionInput | undefined {
  const corrected = correctedRequest(claim, size);
  if (corrected === undefined || resizePendingSinceMs(claim) !== undefined) return undefined;
  const { metadata, spec, status } = claim;
  const state = `Claim ${metadata.name} still requests ${spec?.resources?.requests?.storage} instead of ${size}, and has ${status?.capacity?.storage}.`;
  if (canLowerRequest(claim)) return no('RequestTooLarge', `${state} Lowering the request to ${corrected}.`);
  if (status?.allocatedResources?.storage !== undefined)
    return no('RequestTooLarge', `${state} The driver is expanding the volume. The request is lowered if that fails.`);
  return no(
    'RequestTooLarge',
    `${state} The cluster reports no support for lowering a request (RecoverVolumeExpansionFailure). To replace the volume, set spec.replicas to at least 3, and then annotate the member's pod with ${podRequests.keyOf('reclone')}=true.`,
  );
}

function resizePending(claim: PersistentVolumeClaim): ConditionInput | undefined {
  if (resizePendingSinceMs(claim) === undefined) return undefined;
  const restart = claimRecords.read(claim).isResized
    ? 'its pod is restarted once, while all other members are healthy'
    : 'delete its pod';
  return no(
    'FileSystemResizePending',
    `The filesystem of volume ${claim.metadata.name} has yet to be resized. Unless the kubelet does that within three minutes, ${restart}.`,
  );
}

function expansionFailed(claim: PersistentVolumeClaim): ConditionInput | undefined {
  const error = expansionError(claim);
  if (error === undefined) return undefined;
  const { metadata, spec, status } = claim;
  return no(
    'ExpansionFailed',
    `Cannot expand volume ${metadata.name} from ${status?.capacity?.storage} to ${spec?.resources?.requests?.storage}. Remove the cause, or request less in spec.storage. The driver reports: ${error}`,
  );
}

function growing(claim: PersistentVolumeClaim, size: string): ConditionInput | undefined {
  const isTooSmall = capacityBytes(claim) > 0 && capacityBytes(claim) < (quantityBytes(size) ?? 0);
  if (!isTooSmall && !isExpanding(claim)) return undefined;
  const { name } = claim.metadata;
  const target = isTooSmall ? size : claim.spec?.resources?.requests?.storage;
  return no(
    'Growing',
    `Volume ${name} is being expanded to ${target}. If this lasts, run "kubectl describe pvc ${name}" for the cause.`,
  );
}

/** A standby has one pod, whatever its `spec.replicas`. */
function isStandby({ status }: Effective['book']): boolean {
  return status?.recovery?.phase === 'Standby';
}

function irreplaceable({ metadata, spec }: PersistentVolumeClaim, { book }: Effective): ConditionInput {
  const { size, storageClassName: wanted = spec?.storageClassName } = book.spec.storage;
  const remedy = isStandby(book)
    ? 'Revert the change, or delete this order book and its PersistentVolumeClaim, and recreate it as a standby.'
    : 'Revert the change, or set spec.replicas to 3 until the volume has been replaced.';
  if (wanted !== spec?.storageClassName)
    return no(
      'OtherStorageClass',
      `Volume ${metadata.name} holds the only copy of the data, and cannot move to StorageClass ${wanted}. ${remedy}`,
    );
  return no(
    'GrowthNotSupported',
    `Cannot expand volume ${metadata.name} from ${spec?.resources?.requests?.storage} to ${size}: StorageClass ${wanted} does not allow volume expansion. ${remedy}`,
  );
}
