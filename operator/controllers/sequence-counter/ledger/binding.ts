import { SequenceCounter } from '@sluice/api';
import {
  alignUp,
  HIGH_PREFIX,
  isUnverifiedLedger,
  ledgerKeys,
  originKeys,
  paddedValue,
  REST_PREFIX,
  STORE_KEY_PATTERN,
} from '@sluice/contract';
import { controllerOf, controllerReference, isOwn, type Lease } from '@sluice/runtime';
import { labeledOwner } from '../../children/labels.ts';
import { DATA_VERSION_ANNOTATION } from '../../framework/release-channel.ts';
import { ledgerLabels } from '../spec/labels.ts';
import { originOf, statusLedgerUid } from './cluster-restore.ts';
import { fixedSettingsAnnotation } from './fixed-settings.ts';

// Under deletionPolicy Retain the ledger has no owner reference, because foreground deletion removes dependents before any
// finalizer runs. An annotation binds it to its SequenceCounter instead. All functions here are pure.

export const LEDGER_FINALIZER = 'sluice.dev/ledger';

/** The value of the ledger's UID annotation that marks it as unverified: a user must advance it before it is used. */
export const UNVERIFIED = 'unverified';

/** Whether `counter` uses this ledger. */
export function isBound(counter: SequenceCounter, lease: Lease): boolean {
  if (controllerOf(lease) !== undefined) return isOwn(counter, lease);
  const { uid, annotations } = lease.metadata;
  const boundTo = annotations?.[originKeys.counterUid];
  return boundTo === undefined ? statusLedgerUid(counter) === uid : boundTo === counter.metadata.uid;
}

/** Whether the Lease is a ledger without an owner that was created for a SequenceCounter named `name`. */
export function isUnowned(name: string, lease: Lease): boolean {
  const owner = labeledOwner(lease);
  return owner?.kind === SequenceCounter.kind && owner.name === name;
}

/** Whether the ledger may not record all issued numbers, so that `counter` must not use it until a user advances it. */
export function isUnverified(counter: SequenceCounter, lease: Lease): boolean {
  const { uid, annotations } = lease.metadata;
  // Trust a ledger that an earlier release created if the SequenceCounter's status has its UID, even if it was orphaned
  // before the operator could record that UID in an annotation.
  if (annotations?.[originKeys.ledgerUid] === undefined && statusLedgerUid(counter) === uid) return false;
  if (isUnverifiedLedger(lease.metadata)) return true;
  // A restored SequenceCounter may find a ledger that was retained from an unrelated SequenceCounter.
  return !isBound(counter, lease) && (originOf(counter).ledgerUid ?? uid) !== uid;
}

/** The key of the ledger in an external store. It is part of the replicas' configuration, so a change replaces the pods. */
export function storeKeyOf(counter: SequenceCounter, lease: Lease | undefined): string {
  const recorded = lease === undefined ? originOf(counter).storeKey : lease.metadata.annotations?.[originKeys.storeKey];
  return recorded !== undefined && STORE_KEY_PATTERN.test(recorded) ? recorded : (counter.metadata.uid ?? '');
}

/** Returns the ledger Lease bound to `counter`. It has an owner reference only under deletionPolicy Delete. */
export function boundLedger(counter: SequenceCounter, lease: Lease): Lease {
  const { uid = '', labels, annotations, finalizers = [], deletionTimestamp } = lease.metadata;
  const { deletionPolicy = 'Retain' } = counter.spec;
  const isNew = !isBound(counter, lease);
  const addsFinalizer = isNew && deletionTimestamp === undefined && !finalizers.includes(LEDGER_FINALIZER);
  const metadata = {
    ...lease.metadata,
    labels: { ...labels, ...ledgerLabels(counter.metadata.name) },
    annotations: {
      ...(isNew ? alignedMarks(counter, annotations ?? {}) : annotations),
      ...fixedSettingsAnnotation(counter, lease),
      [originKeys.ledgerUid]: uid,
      [originKeys.counterUid]: counter.metadata.uid ?? '',
      [originKeys.storeKey]: storeKeyOf(counter, lease),
      [originKeys.deletionPolicy]: deletionPolicy,
    },
    finalizers: addsFinalizer ? [...finalizers, LEDGER_FINALIZER] : finalizers,
    ownerReferences: [...otherOwners(lease), ...(deletionPolicy === 'Delete' ? [controllerReference(counter)] : [])],
  };
  return { ...lease, metadata };
}

/** Whether `boundLedger` would change more than labels. */
export function needsBinding(counter: SequenceCounter, lease: Lease): boolean {
  const { uid, annotations = {} } = lease.metadata;
  const { deletionPolicy = 'Retain' } = counter.spec;
  return (
    annotations[originKeys.ledgerUid] !== uid ||
    annotations[originKeys.counterUid] !== counter.metadata.uid ||
    annotations[originKeys.deletionPolicy] !== deletionPolicy ||
    annotations[originKeys.fixedSettings] !== fixedSettingsAnnotation(counter, lease)[originKeys.fixedSettings] ||
    isOwn(counter, lease) !== (deletionPolicy === 'Delete')
  );
}

/**
 * Raises each high-water mark to the next number that fits the counter's new `start` and `step`. If the ledger is in an
 * external store, the replicas do this instead, because the Lease only mirrors the marks.
 */
function alignedMarks({ spec }: SequenceCounter, annotations: Record<string, string>): Record<string, string> {
  if (annotations[ledgerKeys.successor] !== undefined) return annotations;
  const aligned = { ...annotations };
  for (const { name, start, step } of spec.counters) {
    const high = annotations[HIGH_PREFIX + name];
    if (high === undefined) continue;
    const align = (text: string): string => paddedValue(alignUp(BigInt(text), BigInt(start), BigInt(step)));
    const rest = annotations[REST_PREFIX + name] ?? high;
    if (align(high) === high && /^\d{20}$/.test(rest) && align(rest) === rest) continue;
    aligned[HIGH_PREFIX + name] = align(high);
    delete aligned[REST_PREFIX + name];
  }
  return aligned;
}

/** The data that a retained ledger records for the next SequenceCounter with the same name. */
export interface Retention {
  readonly name: string;
  /** The UID of the SequenceCounter that is deleted. */
  readonly counterUid: string;
  readonly isVerified: boolean;
  /** The version that the SequenceCounter ran. */
  readonly version?: string | undefined;
  /** The result of `fixedSettingsAnnotation`. */
  readonly fixedSettings?: Readonly<Record<string, string>>;
  /** High-water marks from the status and the replicas' Leases. Lower marks in the ledger are raised to them. */
  readonly marks?: ReadonlyMap<string, bigint>;
}

/**
 * Returns the ledger Lease without an owner or a finalizer, so that it survives the deletion of its SequenceCounter but
 * not that of its namespace.
 */
export function retainedLedger(
  lease: Lease,
  { name, counterUid, isVerified, version, fixedSettings, marks = new Map() }: Retention,
): Lease {
  const { uid = '', labels, annotations = {} } = lease.metadata;
  const raised = [...marks]
    .map(([counter, high]) => [HIGH_PREFIX + counter, paddedValue(high)] as const)
    .filter(([key, high]) => high > (annotations[key] ?? ''));
  // Returned numbers below a raised mark have been issued since.
  const staleRests = raised.map(([key]) => REST_PREFIX + key.slice(HIGH_PREFIX.length));
  const kept = Object.entries(annotations).filter(([key]) => !staleRests.includes(key));
  const metadata = {
    ...withoutFinalizer(lease).metadata,
    labels: { ...labels, ...ledgerLabels(name) },
    annotations: {
      [originKeys.storeKey]: counterUid,
      ...Object.fromEntries([...kept, ...raised]),
      ...(version !== undefined && { [DATA_VERSION_ANNOTATION]: version }),
      ...fixedSettings,
      [originKeys.counterUid]: counterUid,
      [originKeys.ledgerUid]: isVerified ? uid : UNVERIFIED,
    },
    ownerReferences: otherOwners(lease),
  };
  return { ...lease, metadata };
}

/** Whether the operator has marked the ledger as unverified, as opposed to a backup tool having restored it. */
export function isMarkedUnverified({ metadata }: Lease): boolean {
  return metadata.annotations?.[originKeys.ledgerUid] === UNVERIFIED;
}

/** Only the name and the UID of the ledger and the metadata in `patch`, for effects that must not write its marks. */
export function referenceTo({ apiVersion, kind, metadata }: Lease, patch: Partial<Lease['metadata']> = {}): Lease {
  const { name, namespace = '', uid = '' } = metadata;
  return { apiVersion, kind, metadata: { name, namespace, uid, ...patch } };
}

export function hasFinalizer({ metadata }: Lease): boolean {
  return metadata.finalizers?.includes(LEDGER_FINALIZER) === true;
}

export function withoutFinalizer(lease: Lease): Lease {
  const finalizers = (lease.metadata.finalizers ?? []).filter((name) => name !== LEDGER_FINALIZER);
  return { ...lease, metadata: { ...lease.metadata, finalizers } };
}

/** Whether the deletionPolicy that is recorded on the ledger Lease is Delete. */
export function isMarkedForDeletion({ metadata }: Lease): boolean {
  return metadata.annotations?.[originKeys.deletionPolicy] === 'Delete';
}

function otherOwners({ metadata: { ownerReferences = [] } }: Lease) {
  return ownerReferences.filter(({ controller }) => controller !== true);
}
