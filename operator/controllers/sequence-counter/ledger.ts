import type { SequenceCounter } from '@sluice/api';
import {
  DESTINATION_KEY,
  HIGH_PREFIX,
  HOME,
  ledgerKeys,
  ledgerName,
  originKeys,
  paddedValue,
  REST_PREFIX,
  REVISION_MARK,
} from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import { isValidText } from '../sanitize-text.ts';
import { boundLedger, isUnverified, retainedLedger, storeKeyOf } from './binding.ts';
import { familiesOf, fixedSettingsAnnotation } from './fixed-settings.ts';
import { counterChild, LEDGER_FINALIZER } from './names.ts';
import { originOf } from './origin.ts';

export { ADVANCE_KEY, ADVANCE_REASON_KEY } from './names.ts';

// The operator creates the ledger Lease, reads it for the status, and raises its high-water marks at a user's request.
// Otherwise only the replicas write those marks.

/**
 * Annotation on the ledger Lease that records the user's advance request for which its high-water marks were raised.
 */
const ADVANCED_KEY = 'sluice.dev/advanced';

/** The largest value that fits into the 20 digits of a high-water mark. */
const LARGEST_TEXT = 10n ** 20n - 1n;

export interface Ledger {
  readonly uid: string;
  readonly epoch: bigint;
  /**
   * The pod and process that issue numbers with `Strict` ordering, formatted as in the status. Empty if there is none.
   */
  readonly holder: string;
  /** The first unreserved value of each counter. */
  readonly highs: ReadonlyMap<string, bigint>;
  readonly advanced: string | undefined;
}

/** Parses a Lease as a ledger. Returns undefined if it is not a readable ledger. */
export function readLedger(lease: Lease): Ledger | undefined {
  const { annotations = {}, uid } = lease.metadata;
  const epoch = annotations[ledgerKeys.epoch];
  const highs = Object.entries(annotations).filter(([key]) => key.startsWith(HIGH_PREFIX));
  const texts = [epoch, ...highs.map(([, value]) => value)];
  if (uid === undefined || !texts.every((text) => text !== undefined && /^\d{1,20}$/.test(text))) return undefined;
  const [pod = '', , nonce = ''] = (lease.spec?.holderIdentity ?? '').split('/');
  return {
    uid,
    epoch: BigInt(epoch ?? 0),
    // A pod name has at most 253 characters. A longer holder name from another writer would not fit into the status.
    holder: isValidText(pod, 253) ? `${pod}/${nonce.slice(0, 8).toWellFormed()}` : '',
    highs: new Map(highs.map(([key, value]) => [key.slice(HIGH_PREFIX.length), BigInt(value)])),
    advanced: annotations[ADVANCED_KEY],
  };
}

/** Returns the initial ledger of a SequenceCounter, in which each high-water mark is the counter's `start`. */
export function firstLedger(counter: SequenceCounter): Lease {
  const highs = counter.spec.counters.map(({ name, start }) => [name, BigInt(start)] as const);
  return ledgerObject(counter, 0n, new Map(highs));
}

/** A request to advance the ledger that has passed every check. */
export interface GrantedAdvance {
  /** The next number of each counter, and the next `REVISION_MARK` if the ledger has one. */
  readonly marks: ReadonlyMap<string, bigint>;
  readonly request: string;
  /** Whether the ledger is reopened in its Lease, because its external store is lost. */
  readonly abandonsStore: boolean;
}

/** Returns a ledger that continues above every number that may be in use. `lease` is the existing ledger, if any. */
export function raisedLedger(
  counter: SequenceCounter,
  lease: Lease | undefined,
  { marks, request, abandonsStore }: GrantedAdvance,
): Lease {
  const current = lease === undefined ? undefined : readLedger(lease);
  const highs = new Map(current?.highs);
  const rests: Record<string, string> = {};
  for (const [name, next] of marks) {
    const high = highs.get(name) ?? 0n;
    if (next >= high) highs.set(name, next);
    else if (next >= (restIn(lease, name) ?? high)) rests[REST_PREFIX + name] = paddedValue(next);
  }
  // Raise the epoch by a wide margin, because replicas may have seen epochs that are not in the status yet.
  const epochs = [current?.epoch ?? 0n, numberIn(counter.status?.epoch) ?? 0n];
  const above = epochs.reduce((a, b) => (a > b ? a : b)) + 1_000n;
  const epoch = above < LARGEST_TEXT ? above : LARGEST_TEXT;
  const raised = ledgerObject(counter, epoch, highs);
  const place = abandonsStore ? reopenedAnnotations(lease) : locationAnnotations(counter, lease);
  const isExternal = place[ledgerKeys.successor] !== undefined;
  // A ledger that was restored into its Lease gets a new store key, because the external store may hold a later state
  // under the old one.
  const isRestored = lease === undefined ? originOf(counter).isRestored : isUnverified(counter, lease);
  const storeKey = isRestored && !isExternal ? (counter.metadata.uid ?? '') : storeKeyOf(counter, lease);
  const families = familiesOf(counter, lease);
  const annotations = {
    ...raised.metadata.annotations,
    ...fixedSettingsAnnotation(counter, lease),
    ...(families.length > 0 && { [ledgerKeys.unconfirmed]: families.join() }),
    ...rests,
    ...place,
    [originKeys.storeKey]: storeKey,
    [ADVANCED_KEY]: request,
  };
  if (lease === undefined) return { ...raised, metadata: { ...raised.metadata, annotations } };
  return boundLedger(counter, { ...raised, metadata: { ...raised.metadata, ...pick(lease.metadata), annotations } });
}

/**
 * Returns an unverified ledger that replaces a missing one. It passes the last known epoch and high-water marks to the
 * next SequenceCounter of this name.
 */
export function placeholderLedger(counter: SequenceCounter, members: readonly Lease[]): Lease {
  const { name, uid: counterUid = '' } = counter.metadata;
  const lease = ledgerObject(counter, numberIn(counter.status?.epoch) ?? 0n, knownMarks(counter, undefined, members));
  const storeKey = { [originKeys.storeKey]: storeKeyOf(counter, undefined) };
  const annotations = { ...lease.metadata.annotations, ...locationAnnotations(counter, undefined), ...storeKey };
  return retainedLedger(
    { ...lease, metadata: { ...lease.metadata, annotations } },
    { name, counterUid, isVerified: false },
  );
}

/** Per counter, the first number that is not reserved according to the ledger, the status and the replicas' Leases. */
export function knownMarks(
  { spec, status }: SequenceCounter,
  lease: Lease | undefined,
  members: readonly Lease[],
): Map<string, bigint> {
  const highs = lease && readLedger(lease)?.highs;
  const witnessed = witnessedMarks(members);
  const marks = spec.counters.map(({ name, start, step }) => {
    const highWater = highWaterIn(status, name) ?? 0n;
    const mirrored = highWater === 0n ? 0n : highWater + BigInt(step);
    const known = [BigInt(start), highs?.get(name) ?? 0n, witnessed.get(name) ?? 0n, mirrored];
    const high = known.reduce((a, b) => (a > b ? a : b));
    return [name, high < LARGEST_TEXT ? high : LARGEST_TEXT] as const;
  });
  const revisions = [highs?.get(REVISION_MARK) ?? 0n, witnessed.get(REVISION_MARK) ?? 0n];
  const revision = revisions.reduce((a, b) => (a > b ? a : b));
  return new Map(revision === 0n ? marks : [...marks, [REVISION_MARK, revision]]);
}

/**
 * Like `knownMarks`, but gives the exact position of a Gapless counter that is using up the numbers that a former holder
 * returned to the ledger. Its high-water mark stays above them in the meantime.
 */
export function nextNumbers(
  counter: SequenceCounter,
  lease: Lease | undefined,
  members: readonly Lease[],
): Map<string, bigint> {
  const marks = knownMarks(counter, lease, members);
  if (counter.spec.ordering !== 'Gapless') return marks;
  const highs = lease && readLedger(lease)?.highs;
  return new Map(
    [...marks].map(([name, high]) => [name, high === highs?.get(name) ? (restIn(lease, name) ?? high) : high]),
  );
}

function restIn(lease: Lease | undefined, name: string): bigint | undefined {
  return numberIn(lease?.metadata.annotations?.[REST_PREFIX + name] ?? '');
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
  const store = counter.status?.store ?? originOf(counter).store ?? HOME;
  const kept = [ledgerKeys.successor, ledgerKeys.moves, DESTINATION_KEY].flatMap((key) => {
    const text = lease?.metadata.annotations?.[key];
    return text === undefined ? [] : [[key, text] as const];
  });
  const lost = lease === undefined && store !== HOME ? [[ledgerKeys.successor, `${store} ?`] as const] : [];
  const place = Object.fromEntries<string>([...kept, ...lost]);
  return place[ledgerKeys.successor] === undefined ? place : { ...place, [ledgerKeys.format]: paddedValue(2n) };
}

function pick({ uid, resourceVersion }: Lease['metadata']) {
  return { ...(uid !== undefined && { uid }), ...(resourceVersion !== undefined && { resourceVersion }) };
}

function ledgerObject(counter: SequenceCounter, epoch: bigint, highs: ReadonlyMap<string, bigint>): Lease {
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
      },
    },
    spec: { leaseDurationSeconds: 1 },
  };
}

/** Returns a counter's high-water mark from the status: 0 if there is none, and undefined if it is invalid. */
export function highWaterIn(status: SequenceCounter['status'], name: string): bigint | undefined {
  return numberIn(status?.counters?.find((entry) => entry.name === name)?.highWater);
}

/** Parses a number from the status. Returns undefined for invalid text, which another client may have written. */
export function numberIn(text = '0'): bigint | undefined {
  return /^\d{1,20}$/.test(text) ? BigInt(text) : undefined;
}

/**
 * Returns each counter's largest high-water mark in the replicas' own Leases, which are more current than the status.
 */
export function witnessedMarks(members: readonly Lease[]): Map<string, bigint> {
  const largest = new Map<string, bigint>();
  for (const { metadata } of members) {
    for (const [key, text] of Object.entries(metadata.annotations ?? {})) {
      if (!key.startsWith(HIGH_PREFIX) || !/^\d{20}$/.test(text)) continue;
      const name = key.slice(HIGH_PREFIX.length);
      const high = BigInt(text);
      if (high > (largest.get(name) ?? 0n)) largest.set(name, high);
    }
  }
  return largest;
}
