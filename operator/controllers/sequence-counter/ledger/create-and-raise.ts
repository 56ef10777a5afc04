import type { SequenceCounter } from '@sluice/api';
import {
  ADVANCED_KEY,
  DESTINATION_KEY,
  HIGH_PREFIX,
  HOME,
  larger,
  ledgerKeys,
  ledgerName,
  type Marks,
  originKeys,
  paddedValue,
  REST_PREFIX,
} from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import { counterChild } from '../spec/labels.ts';
import { boundLedger, isUnverified, LEDGER_FINALIZER, retainedLedger, storeKeyOf } from './binding.ts';
import { originOf } from './cluster-restore.ts';
import { familiesOf, fixedSettingsAnnotation } from './fixed-settings.ts';
import { capped, knownMarks, type MarkRecords, numberIn, readLedger, restIn } from './marks.ts';

// The operator creates the ledger Lease, and raises its high-water marks at a user's request. Otherwise only the
// replicas write those marks.

/** An advance raises the epoch by this much, because replicas may have seen epochs that are not in the status yet. */
const EPOCH_MARGIN = 1_000n;

/** Returns the initial ledger of a SequenceCounter, in which each high-water mark is the counter's `start`. */
export function firstLedger(counter: SequenceCounter): Lease {
  const highs = counter.spec.counters.map(({ name, start }) => [name, BigInt(start)] as const);
  return ledgerObject(counter, 0n, new Map(highs));
}

/** A request to advance the ledger that has passed every check. */
export interface GrantedAdvance {
  /** The next number of each counter, and the next `REVISION_MARK` if the ledger has one. */
  readonly marks: Marks;
  readonly request: string;
  /** Whether the ledger is reopened in its Lease, because its external store is lost. */
  readonly abandonsStore: boolean;
}

/** Returns a ledger that continues above every number that may be in use. `lease` is the existing ledger, if any. */
export function raisedLedger(counter: SequenceCounter, lease: Lease | undefined, advance: GrantedAdvance): Lease {
  const current = readLedger(lease);
  const highs = new Map(current?.highs);
  const rests: Record<string, string> = {};
  for (const [name, next] of advance.marks) {
    const high = highs.get(name) ?? 0n;
    if (next >= high) highs.set(name, next);
    else if (next >= (restIn(lease, name) ?? high)) rests[REST_PREFIX + name] = paddedValue(next);
  }
  const epoch = capped(larger(current?.epoch ?? 0n, numberIn(counter.status?.epoch) ?? 0n) + EPOCH_MARGIN);
  const place = advance.abandonsStore ? reopenedAnnotations(lease) : locationAnnotations(counter, lease);
  const isExternal = place[ledgerKeys.successor] !== undefined;
  // A ledger that was restored into its Lease gets a new store key, because the external store may hold a later state
  // under the old one.
  const isRestored = lease === undefined ? originOf(counter).isRestored : isUnverified(counter, lease);
  const storeKey = isRestored && !isExternal ? (counter.metadata.uid ?? '') : storeKeyOf(counter, lease);
  const families = familiesOf(counter, lease);
  const raised = ledgerObject(counter, epoch, highs, {
    ...fixedSettingsAnnotation(counter, lease),
    ...(families.length > 0 && { [ledgerKeys.unconfirmed]: families.join() }),
    ...rests,
    ...place,
    [originKeys.storeKey]: storeKey,
    [ADVANCED_KEY]: advance.request,
  });
  if (lease === undefined) return raised;
  const { uid = '', resourceVersion = '' } = lease.metadata;
  return boundLedger(counter, { ...raised, metadata: { ...raised.metadata, uid, resourceVersion } });
}

/**
 * Returns an unverified ledger that replaces a missing one. It passes the last known epoch and high-water marks to the
 * next SequenceCounter of this name.
 */
export function placeholderLedger(records: MarkRecords): Lease {
  const { counter } = records;
  const { name, uid: counterUid = '' } = counter.metadata;
  const lease = ledgerObject(counter, numberIn(counter.status?.epoch) ?? 0n, knownMarks(records), {
    ...locationAnnotations(counter, undefined),
    [originKeys.storeKey]: storeKeyOf(counter, undefined),
  });
  return retainedLedger(lease, { name, counterUid, isVerified: false });
}

/** Opens the ledger in its Lease. It counts the migrations there and back, so the abandoned copy is the older one. */
function reopenedAnnotations(lease: Lease | undefined): Record<string, string> {
  const moves = numberIn(lease?.metadata.annotations?.[ledgerKeys.moves]) ?? 0n;
  return { [ledgerKeys.moves]: paddedValue(moves + 2n) };
}

/**
 * Returns the annotations that record which store holds the ledger. A ledger in an external store stays there, and the
 * replicas raise that copy to the high-water marks in the Lease.
 */
function locationAnnotations(counter: SequenceCounter, lease: Lease | undefined): Record<string, string> {
  const place: Record<string, string> = {};
  for (const key of [ledgerKeys.successor, ledgerKeys.moves, DESTINATION_KEY]) {
    const text = lease?.metadata.annotations?.[key];
    if (text !== undefined) place[key] = text;
  }
  const lastStore = counter.status?.store ?? originOf(counter).store ?? HOME;
  if (lease === undefined && lastStore !== HOME) place[ledgerKeys.successor] = `${lastStore} ?`;
  if (ledgerKeys.successor in place) place[ledgerKeys.format] = paddedValue(2n);
  return place;
}

function ledgerObject(counter: SequenceCounter, epoch: bigint, highs: Marks, more = {}): Lease {
  const marks = [...highs].map(([name, high]) => [HIGH_PREFIX + name, paddedValue(high)]);
  return {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: {
      ...counterChild(counter, ledgerName(counter.metadata.name)),
      // Protects the ledger from being deleted while its SequenceCounter exists.
      finalizers: [LEDGER_FINALIZER],
      annotations: {
        [ledgerKeys.epoch]: paddedValue(epoch),
        [ledgerKeys.format]: paddedValue(1n),
        [originKeys.deletionPolicy]: counter.spec.deletionPolicy ?? 'Retain',
        ...fixedSettingsAnnotation(counter, undefined),
        ...Object.fromEntries(marks),
        ...more,
      },
    },
    spec: { leaseDurationSeconds: 1 },
  };
}
