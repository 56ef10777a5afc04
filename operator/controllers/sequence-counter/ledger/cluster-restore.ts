import type { SequenceCounter } from '@sluice/api';
import { ADVANCE_KEY, originKeys } from '@sluice/contract';
import { defaultPlanSettings, type Lease } from '@sluice/runtime';
import type { Placement } from './location.ts';

// Backup tools drop the status and the UID of a SequenceCounter but keep its annotations. The operator therefore records in
// annotations that the resource had a ledger, and recognizes a restored resource even if nothing else has been restored yet.

/** What the annotations of a SequenceCounter record about its history. */
export interface Origin {
  /** Whether the SequenceCounter is a restored copy of one that may have issued numbers. */
  readonly isRestored: boolean;
  readonly ledgerUid: string | undefined;
  readonly storeKey: string | undefined;
  /** The external store that held the ledger. */
  readonly store: string | undefined;
  /** A request to advance the ledger that was made for an earlier incident and must not be granted again. */
  readonly spentAdvance: string | undefined;
}

/** Limits an advance request, which is copied to other annotations. It fits 32 of the longest names and numbers. */
export const MAX_REQUEST_LENGTH = 4_096;

/** Placeholder for the original UID of a SequenceCounter that was exported under a release that did not record UIDs. */
const UNKNOWN_UID = 'unknown';

export function originOf({ metadata, status }: SequenceCounter): Origin {
  const { uid, annotations = {}, finalizers = [] } = metadata;
  const recordedUid = annotations[originKeys.counterUid];
  // The operator writes the UID annotation together with its finalizer, so a SequenceCounter that has only the
  // finalizer was restored from an export.
  const hasExportedFinalizer = status === undefined && finalizers.includes(defaultPlanSettings.finalizer);
  return {
    isRestored: recordedUid === undefined ? hasExportedFinalizer : recordedUid !== uid,
    ledgerUid: annotations[originKeys.ledgerUid],
    storeKey: annotations[originKeys.storeKey],
    store: annotations[originKeys.store],
    spentAdvance: annotations[recordedUid === undefined ? ADVANCE_KEY : originKeys.spentAdvance],
  };
}

interface OriginInput {
  readonly counter: SequenceCounter;
  readonly trusted: { readonly lease: Lease } | undefined;
  readonly storeKey: string;
  readonly placement: Placement;
}

/** Returns the origin annotations to set on the SequenceCounter. Without a trusted ledger, existing ones are kept. */
export function originAnnotations({
  counter,
  trusted,
  storeKey,
  placement,
}: OriginInput): Record<string, string | null> {
  const { uid = '', annotations = {} } = counter.metadata;
  const request = annotations[ADVANCE_KEY];
  const isGrantable = request !== undefined && request.length <= MAX_REQUEST_LENGTH;
  const spentAdvance = { [originKeys.spentAdvance]: isGrantable ? request : null };
  if (trusted !== undefined) {
    return {
      [originKeys.counterUid]: uid,
      [originKeys.ledgerUid]: trusted.lease.metadata.uid ?? '',
      [originKeys.storeKey]: storeKey,
      [originKeys.fixedSettings]: trusted.lease.metadata.annotations?.[originKeys.fixedSettings] ?? null,
      [originKeys.store]: placement.current.type === 'Lease' ? null : placement.current.name,
      ...spentAdvance,
    };
  }
  if (annotations[originKeys.counterUid] !== undefined) return {};
  return { [originKeys.counterUid]: originOf(counter).isRestored ? UNKNOWN_UID : uid, ...spentAdvance };
}

/** The UID of the ledger according to the status. */
export function statusLedgerUid({ status }: SequenceCounter): string | undefined {
  return status?.counters?.find(({ ledgerUID }) => ledgerUID !== undefined)?.ledgerUID;
}
