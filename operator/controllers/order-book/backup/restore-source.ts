import { hash } from 'node:crypto';
import type { BackupPlace, OrderBook, OrderBookStatus } from '@sluice/api';
import { currentHistory, recoveryResultIn } from '@sluice/contract';
import type { Effective, EffectiveBook, RestoreSource } from '../observed.ts';
import type { Transition } from '../transition/transition.ts';

// The backups from which the first member gets its data: those of `spec.bootstrap`, or the source of a transition.

/** Once its volumes are deleted, an order book starts like a new one that is restored from the transition's source. */
export function restoreSourceOf({ spec }: OrderBook, transition: Transition | undefined): RestoreSource | undefined {
  if (transition?.step === 'DeletingVolumes') return undefined;
  if (transition?.step !== 'Recovering') return spec.bootstrap?.recovery;
  const { folder, ...target } = transition.source;
  const [namespace = '', orderBookName = '', uid = ''] = folder.split('/');
  return { ...spec.backup, ...target, namespace, orderBookName, uid, standby: transition.type === 'Demotion' };
}

/** The backup target and keys to restore from: those that the source names, or else those of its OrderBook. */
export function restorePlace({ book, source }: Effective): BackupPlace | undefined {
  const { target, encryption, previousKeys = [] } = book.restoreFrom ?? {};
  if (target !== undefined) return { target, ...(encryption !== undefined && { encryption }), previousKeys };
  const place = source?.spec.backup;
  return place && { ...place, previousKeys: [...(place.previousKeys ?? []), ...previousKeys] };
}

/** Returns a digest of the source without its backup target and keys, which do not change what is restored. */
export function sourceDigest({ metadata, restoreFrom }: EffectiveBook): string {
  const { orderBookName, namespace = metadata.namespace, uid, toSequence, toTime } = restoreFrom ?? {};
  return hash('sha256', JSON.stringify([orderBookName, namespace, uid, toSequence, toTime])).slice(0, 16);
}

export type Restored = Omit<NonNullable<OrderBookStatus['recovery']>, 'phase'>;

/** Identifies the restore request of this OrderBook; see `backupVariables.recoveryId`. */
export function recoveryId(book: EffectiveBook): string {
  // A data loss that is accepted during the restore starts a new timeline, but the restored volume must still count.
  const history = book.transition === undefined ? book.metadata.uid : currentHistory(book);
  return `${history}-${sourceDigest(book)}`;
}

/** Validates a `RecoveryResult` or a `claimRecords.restoredFrom` value, which has the sequence number as a string. */
export function restoredIn(value: unknown): Restored | undefined {
  const result = recoveryResultIn(value);
  return result && { ...result, sequence: String(result.sequence) };
}
