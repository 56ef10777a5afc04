import { PersistentVolumeClaim, type ReconcileContext } from '@sluice/runtime';
import { managedByLabel } from '../../children/labels.ts';
import type { Rejection } from '../../framework/acceptance.ts';
import type { BookEffect } from '../effects.ts';
import type { Observed } from '../observed.ts';
import { claimOrdinal } from '../spec/names.ts';
import { emptyClaim } from '../volumes/claims.ts';

// The PersistentVolumeClaim of a backup target. It has no owner and is in no manifest, so no deletion of the order book
// takes the backups with it.

export async function observeBackupClaim({ cache, client, signal }: ReconcileContext, { book, backup }: Observed) {
  const { metadata, spec } = book;
  const name = spec.backup?.target.volume?.claimName;
  if (name === undefined) return undefined;
  const key = { namespace: metadata.namespace ?? '', name };
  const labels = cache.get(PersistentVolumeClaim, key)?.metadata.labels;
  const owner = labels?.['app.kubernetes.io/instance'] ?? metadata.name;
  if (claimOrdinal(owner, name) !== undefined) return 'member';
  const mayBeMissing = spec.backup?.initialVolumeSize !== undefined && !backup.statefulSet?.status?.readyReplicas;
  const isMissing = mayBeMissing && (await client.get(PersistentVolumeClaim, key, { signal })) === undefined;
  return isMissing ? 'missing' : undefined;
}

export function backupClaimRejection({ book, backupClaim }: Observed): Rejection | undefined {
  if (backupClaim !== 'member') return undefined;
  const message = `spec.backup.target.volume.claimName ${book.spec.backup?.target.volume?.claimName} is the volume of an order book's member, and would be lost or deleted with that member's data. Name another PersistentVolumeClaim.`;
  return { reason: 'VolumeInUse', message };
}

export function createBackupClaim({ book: { metadata, spec }, backupClaim }: Observed): BookEffect[] {
  const name = spec.backup?.target.volume?.claimName;
  const storage = spec.backup?.initialVolumeSize;
  if (backupClaim !== 'missing' || name === undefined || storage === undefined) return [];
  const labels = { 'app.kubernetes.io/name': 'order-book-backup', ...managedByLabel };
  const claim = emptyClaim(
    { namespace: metadata.namespace ?? '', name, labels },
    storage,
    spec.storage.storageClassName,
  );
  return [{ kind: 'CreateBackupClaim', claim }];
}
