import { marksInLeases } from '@sluice/contract';
import { controllerOf, defaultPlanSettings, type Lease } from '@sluice/runtime';
import { isOrphaning } from '../framework/orphaning.ts';
import type { Model } from './assess.ts';
import { hasFinalizer, isBound, isMarkedForDeletion, isMarkedUnverified, referenceTo } from './ledger/binding.ts';
import { placeholderLedger } from './ledger/create-and-raise.ts';
import { fixedSettingsAnnotation } from './ledger/fixed-settings.ts';
import { knownMarks } from './ledger/marks.ts';
import type { LedgerChange } from './ledger/writes.ts';

/**
 * Returns the ledger operations that must precede the removal of the SequenceCounter's finalizer, or 'wait' if they
 * cannot run yet. A counter that was stopped by a ledger regression leaves an unverified ledger, so it stays stopped if
 * it is deleted and applied again. Has no side effects.
 */
export function disposeLedger(model: Model): LedgerChange[] | 'wait' {
  const { counter, state, isLedgerNameTaken } = model;
  if (!counter.metadata.finalizers?.includes(defaultPlanSettings.finalizer)) return [];
  switch (state.kind) {
    case 'Missing':
    case 'Retained':
      return [];
    case 'Bound':
      return followPolicy(model, state.lease, true);
    case 'Regressed':
    case 'Advancing': {
      const { lease, regression } = state;
      if (lease === undefined) {
        const isNeeded = counter.spec.deletionPolicy !== 'Delete' && !isLedgerNameTaken;
        return isNeeded ? [{ kind: 'CreatePlaceholder', lease: placeholderLedger(model) }] : [];
      }
      // An unverified ledger runs no pods, without which the series of a family could not be raised before the advance.
      const needsPods = regression.lostIn === 'Store' && counter.spec.counters.some(({ series }) => series);
      if (isBound(counter, lease)) return followPolicy(model, lease, needsPods);
      // This SequenceCounter never used the ledger, so its deletionPolicy does not apply to the ledger.
      return needsPods || isMarkedUnverified(lease) ? [] : [retain(model, lease, false)];
    }
  }
}

function followPolicy(model: Model, lease: Lease, isVerified: boolean): LedgerChange[] | 'wait' {
  const { counter } = model;
  const isOwned = controllerOf(lease) !== undefined;
  // The garbage collector may already have removed its `orphan` finalizer, together with the ledger's owner reference.
  const isOrphaned = isOrphaning(counter) || (isMarkedForDeletion(lease) && !isOwned);
  if (counter.spec.deletionPolicy === 'Delete' && !isOrphaned) {
    if (!hasFinalizer(lease)) return [];
    const release: LedgerChange = { kind: 'ReleaseLedger', lease: referenceTo(lease) };
    return isOwned ? [release] : [{ kind: 'BindLedger', lease: referenceTo(lease) }, release];
  }
  if (!isOwned && !hasFinalizer(lease)) return [];
  // The garbage collector is about to delete this ledger. Removing the ledger's finalizer now would race with that
  // deletion and could lose the ledger.
  const isForeground = counter.metadata.finalizers?.includes('foregroundDeletion');
  const isDoomed = isOwned && isForeground && lease.metadata.deletionTimestamp === undefined;
  return isDoomed && hasFinalizer(lease) ? 'wait' : [retain(model, lease, isVerified)];
}

function retain(model: Model, lease: Lease, isVerified: boolean): LedgerChange {
  const { counter, members, placement } = model;
  const { name, uid: counterUid = '' } = counter.metadata;
  // The replicas' Leases are deleted too, and may be the only record of writes that an external store has just lost.
  const witnessed = marksInLeases(placement.current.type === 'Lease' ? [] : members);
  const marks = isVerified ? witnessed : knownMarks(model);
  const version = counter.status?.selectedVersion ?? counter.status?.version;
  const fixedSettings = isBound(counter, lease) ? fixedSettingsAnnotation(counter, lease) : {};
  const retention = { name, counterUid, isVerified, fixedSettings, marks, version };
  return { kind: 'RetainLedger', lease: referenceTo(lease), retention };
}
