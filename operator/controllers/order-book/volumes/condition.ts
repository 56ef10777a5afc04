import type { ConditionInput, PersistentVolumeClaim } from '@sluice/runtime';
import type { Observed } from '../observed.ts';
import { quantityBytes } from '../quantity.ts';
import { isNearlyFull } from './growth.ts';
import { claimsToReplace } from './replacement.ts';

const type = 'VolumeSized';
const no = (reason: string, message: string): ConditionInput => ({ type, status: 'False', reason, message });

export function volumeSized(observed: Observed): ConditionInput {
  const { book, claims, lease, isClassMissing } = observed;
  const { size, maxSize, storageClassName } = book.spec.storage;
  if (claims.length === 0) return no('NoVolume', 'Waiting for the PersistentVolumeClaims to be created.');
  if (isClassMissing === true)
    return no('StorageClassNotFound', `StorageClass ${storageClassName} does not exist. No volume is replaced.`);
  const outdated = claimsToReplace(observed);
  if (outdated[0] !== undefined && book.spec.replicas === 1) return irreplaceable(outdated[0], observed);
  if (outdated.length > 0) {
    const names = outdated.map(({ metadata }) => metadata.name).join(', ');
    return no('Replacing', `Replacing ${names}, one at a time and only while all other members are healthy.`);
  }
  const wanted = quantityBytes(size) ?? 0;
  const growing = claims.find((claim) => (quantityBytes(claim.status?.capacity?.storage ?? size) ?? 0) < wanted);
  if (growing !== undefined) return no('Growing', `Volume ${growing.metadata.name} is being expanded to ${size}.`);
  if (wanted === quantityBytes(maxSize ?? '') && isNearlyFull(lease, wanted))
    return no('MaxSizeReached', `The leader's volume is nearly full, and has reached spec.storage.maxSize (${size}).`);
  return { type, status: 'True', reason: 'AsSpecified', message: `The volumes have the requested size of ${size}.` };
}

function irreplaceable({ metadata, spec }: PersistentVolumeClaim, { book }: Observed): ConditionInput {
  const { size, storageClassName: wanted = spec?.storageClassName } = book.spec.storage;
  const remedy = 'Revert the change, or set spec.replicas to 3 until the volume has been replaced.';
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
