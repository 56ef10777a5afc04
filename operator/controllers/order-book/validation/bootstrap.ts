import { claimRecords } from '@sluice/contract';
import type { Rejection } from '../../framework/acceptance.ts';
import { restorePlace } from '../backup/restore-source.ts';
import type { Effective } from '../observed.ts';

/** Rejects a restore that would overwrite the volumes of an earlier OrderBook, or whose backups cannot be located. */
export function bootstrapRejection(observed: Effective): Rejection | undefined {
  return volumeInUse(observed) ?? noTarget(observed);
}

function volumeInUse({ book, statefulSet, lease, claims }: Effective): Rejection | undefined {
  const { metadata, restoreFrom } = book;
  // The Lease shows that this OrderBook has started, also while its StatefulSet is being recreated.
  if (statefulSet !== undefined || lease !== undefined) return undefined;
  // The init container verifies that a volume which was waiting for its data is still empty.
  if (claims.every((claim) => claimRecords.read(claim).awaitedHistory !== undefined)) return undefined;
  const names = claims.map((claim) => claim.metadata.name).join(', ');
  // The CRD does not let a standby lose its bootstrap before a promotion.
  const remedy =
    restoreFrom?.standby === true
      ? 'delete this OrderBook and apply it without spec.bootstrap, which makes it a primary'
      : 'remove spec.bootstrap';
  const message = `Cannot restore: an earlier OrderBook ${metadata.name} left the PersistentVolumeClaims ${names}. To restore, delete them or choose another name. To continue from their data, ${remedy}.`;
  return { reason: 'VolumeInUse', message };
}

function noTarget(observed: Effective): Rejection | undefined {
  const { book, source } = observed;
  if (restorePlace(observed) !== undefined) return undefined;
  const lack = source === undefined ? 'does not exist in this namespace' : 'has no spec.backup';
  const message =
    book.transition === undefined
      ? `OrderBook ${book.restoreFrom?.orderBookName ?? ''} ${lack}. Set spec.bootstrap.recovery.target to the location of its backups.`
      : 'The order book reads its data from its backups, but spec.backup was removed. Set spec.backup.target back.';
  return { reason: 'NoBackupPlace', message };
}
