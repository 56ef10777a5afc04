import { HOME, originKeys } from '@sluice/contract';
import { controllerOf, defaultPlanSettings, type Lease } from '@sluice/runtime';
import { isOrphaning } from '../framework/orphaning.ts';
import { hasFinalizer, isBound, isMarkedForDeletion, type Retention, referenceTo, UNVERIFIED } from './binding.ts';
import { fixedSettingsAnnotation } from './fixed-settings.ts';
import { knownMarks, placeholderLedger, witnessedMarks } from './ledger.ts';
import type { Observed } from './observe.ts';
import { placementOf } from './placement.ts';
import { findRegression } from './regression.ts';

/** What happens to the ledger when its SequenceCounter is deleted. */
export type LedgerDisposal =
  /** Records deletionPolicy on the ledger, and adds or removes its owner reference. */
  | { readonly kind: 'BindLedger'; readonly lease: Lease }
  /** Lets the garbage collector delete the ledger. */
  | { readonly kind: 'ReleaseLedger'; readonly lease: Lease }
  | { readonly kind: 'RetainLedger'; readonly lease: Lease; readonly retention: Retention }
  /** Creates an unverified ledger in place of a missing one. */
  | { readonly kind: 'CreatePlaceholder'; readonly lease: Lease };

/**
 * Returns the ledger operations that must precede the removal of the SequenceCounter's finalizer, or 'wait' if they
 * cannot run yet. A counter that was stopped by a ledger regression leaves an unverified ledger, so it stays stopped if
 * it is deleted and applied again. Has no side effects.
 */
export function disposeLedger(observed: Observed): readonly LedgerDisposal[] | 'wait' {
  const { counter, ledger: lease, members } = observed;
  const { name, uid: counterUid = '', finalizers = [] } = counter.metadata;
  if (!finalizers.includes(defaultPlanSettings.finalizer)) return [];
  const regression = findRegression(observed);
  // An unverified ledger runs no pods, without which the series of a family could not be raised before the advance.
  const needsPods = regression?.isInStore === true && counter.spec.counters.some(({ series }) => series !== undefined);
  const isStopped = regression !== undefined && !needsPods;
  const deletes = counter.spec.deletionPolicy === 'Delete';
  if (lease === undefined) {
    const isNeeded = isStopped && !deletes && !observed.isLedgerNameTaken;
    return isNeeded ? [{ kind: 'CreatePlaceholder', lease: placeholderLedger(counter, members) }] : [];
  }
  // The replicas' Leases are deleted too, and may be the only record of writes that an external store has just lost.
  const isExternal = placementOf(counter, lease).now !== HOME;
  const witnessed = isExternal ? { marks: witnessedMarks(members) } : {};
  const marks = isStopped ? { marks: knownMarks(counter, lease, members) } : witnessed;
  const version = counter.status?.selectedVersion ?? counter.status?.version;
  const fixedSettings = isBound(counter, lease) ? fixedSettingsAnnotation(counter, lease) : {};
  const retain: LedgerDisposal = {
    kind: 'RetainLedger',
    lease: referenceTo(lease),
    retention: {
      name,
      counterUid,
      isVerified: !isStopped,
      fixedSettings,
      ...marks,
      ...(version !== undefined && { version }),
    },
  };
  if (!isBound(counter, lease)) {
    // This SequenceCounter never used the ledger, so its deletionPolicy does not apply to the ledger.
    const isMarked = lease.metadata.annotations?.[originKeys.ledgerUid] === UNVERIFIED;
    return isStopped && !isMarked ? [retain] : [];
  }
  const isOwned = controllerOf(lease) !== undefined;
  // The garbage collector may already have removed its `orphan` finalizer, together with the ledger's owner reference.
  const isOrphaned = isOrphaning(counter) || (isMarkedForDeletion(lease) && !isOwned);
  if (deletes && !isOrphaned) {
    if (!hasFinalizer(lease)) return [];
    const release: LedgerDisposal = { kind: 'ReleaseLedger', lease: referenceTo(lease) };
    return isOwned ? [release] : [{ kind: 'BindLedger', lease: referenceTo(lease) }, release];
  }
  if (!isOwned && !hasFinalizer(lease)) return [];
  // The garbage collector is about to delete this ledger. Removing the ledger's finalizer now would race with that
  // deletion and could lose the ledger.
  const isDoomed =
    isOwned && finalizers.includes('foregroundDeletion') && lease.metadata.deletionTimestamp === undefined;
  return isDoomed && hasFinalizer(lease) ? 'wait' : [retain];
}
