import {
  type CounterSettings,
  DESTINATION_KEY,
  HOME,
  isUnverifiedLedger,
  ledgerName,
  originKeys,
  STORE_KEY_PATTERN,
} from '@sluice/contract';
import type { Clock } from '@sluice/runtime/clock';
import { isConflict, type KubeClient, type KubeObject, Lease, type Resource } from '@sluice/runtime/kube';
import { EPOCH_MARK } from '../core/claim.ts';
import { type LedgerRecord, marksOf } from '../core/record.ts';
import { type Floor, LedgerRefused, type LedgerSnapshot } from '../core/regression-check.ts';
import { highestMarks, type Marks, parseValue } from '../core/value.ts';
import { leaseWith, recordOf } from './lease-record.ts';
import { LedgerConflict } from './ledger.ts';
import type { HomeLedger } from './movable-ledger.ts';
import type { Witness } from './witness.ts';

interface CounterStatus extends KubeObject {
  spec?: { ordering?: CounterSettings['ordering'] };
  status?: {
    ordering?: CounterSettings['ordering'];
    counters?: { name: string; highWater: string; ledgerUID?: string }[];
  };
}

/**
 * The SequenceCounter resource. A replica reads it to detect a ledger that was rolled back or replaced,
 * and to follow a change of ordering.
 */
const sequenceCounter: Resource<CounterStatus> = {
  group: 'sluice.dev',
  version: 'v1alpha1',
  kind: 'SequenceCounter',
  plural: 'sequencecounters',
  namespaced: true,
};

export interface LeaseLedgerOptions {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly witness: Pick<Witness, 'read'>;
  readonly namespace: string;
  /** Name of the SequenceCounter. */
  readonly name: string;
  /** The timeout for one API call in ms, including the client's retries. */
  readonly timeoutMs: number;
}

export interface LeaseLedger extends HomeLedger {
  /** Like `write`, but also points the Lease to an existing ledger in an external store. */
  adopt(
    record: LedgerRecord,
    over: LedgerSnapshot,
    target: { storeKey: string; destination: string; fixedSettings?: string | undefined },
    signal: AbortSignal,
  ): Promise<string>;
  /** Reads `spec.ordering`, and `status.ordering`, which all replicas were last known to provide. */
  readOrdering(signal: AbortSignal): Promise<Record<'specified' | 'provided', CounterSettings['ordering'] | undefined>>;
}

const MISSING = 'the ledger is missing';
const UNVERIFIED = 'the ledger was restored from a backup or cannot be verified, and must be advanced';
/**
 * How long a `LedgerRefused` error is cached and thrown again without a request to the API server. A `Gapless` counter
 * retries ten times a second.
 */
const REFUSAL_MS = 1_000;

/**
 * A ledger stored in one Lease. Only the operator creates the Lease, because a replica that finds none cannot know
 * whether one existed before. Reads are quorum reads. Writes are PUT requests with the resourceVersion that was read,
 * because the server would retry a PATCH without one on top of any newer state.
 *
 * `read` and `readFloor` reject with `LedgerRefused` for a restored ledger. This does not depend on the operator,
 * because a backup tool may restore the pods first.
 */
export function createLeaseLedger(options: LeaseLedgerOptions): LeaseLedger {
  const { client, clock, witness, namespace, name, timeoutMs } = options;
  const key = { namespace, name: ledgerName(name) };
  /** The Lease that each snapshot came from, so that a write preserves the fields that the ledger does not own. */
  const objects = new WeakMap<LedgerRecord, Lease>();

  function snapshotOf(lease: Lease, record = recordOf(lease)): LedgerSnapshot {
    const { uid, resourceVersion } = lease.metadata;
    if (uid === undefined || resourceVersion === undefined)
      throw new Error('The API server returned the ledger Lease without a UID or resourceVersion.');
    objects.set(record, lease);
    return { record, version: resourceVersion, id: uid };
  }

  let refusal: { readonly reason: string; readonly until: number } | undefined;

  function refuse(reason: string): LedgerRefused {
    refusal = { reason, until: clock.monotonic() + REFUSAL_MS };
    return new LedgerRefused(reason);
  }

  /**
   * Returns the high-water marks and the epoch in the ledger Lease. For a ledger in an external store, they include those
   * of replicas whose Leases were deleted, and those that a user has raised but that have not reached the store yet.
   */
  async function mirroredMarks(resource: CounterStatus | undefined, signal: AbortSignal): Promise<Marks> {
    const lease = await client.get(Lease, key, { signal, timeoutMs });
    if (lease === undefined) throw refuse(MISSING);
    const isAccepted = floorOf(resource).ledgerId !== undefined && !isRestored(resource);
    const expected = resource?.metadata.annotations?.[originKeys.ledgerUid] ?? lease.metadata.uid;
    const isUnverified = isUnverifiedLedger(lease.metadata) || expected !== lease.metadata.uid;
    if (!isAccepted && isUnverified) throw refuse(UNVERIFIED);
    const record = recordOf(lease);
    return new Map(marksOf(record)).set(EPOCH_MARK, record.epoch);
  }

  async function write(
    record: LedgerRecord,
    over: LedgerSnapshot,
    signal: AbortSignal,
    added: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    const lease = objects.get(over.record);
    if (lease === undefined)
      throw new Error('A ledger write must be based on a snapshot that was read from the same ledger.');
    const annotations = { ...lease.metadata.annotations, ...added };
    const metadata = { ...lease.metadata, annotations, resourceVersion: over.version, uid: over.id };
    try {
      const object = leaseWith(record, { ...lease, metadata }, clock.now());
      const written = await client.replace(Lease, object, { signal, timeoutMs });
      return snapshotOf(written, record).version;
    } catch (error) {
      if (isConflict(error)) throw new LedgerConflict('the Lease has changed since it was read');
      throw error;
    }
  }

  return {
    read: async (signal) => {
      const lease = await client.get(Lease, key, { signal, timeoutMs });
      if (lease === undefined) return undefined;
      if (isUnverifiedLedger(lease.metadata)) throw new LedgerRefused(UNVERIFIED);
      const { annotations = {} } = lease.metadata;
      const storeKey = annotations[originKeys.storeKey] ?? '';
      return {
        ...snapshotOf(lease),
        destination: annotations[DESTINATION_KEY] ?? HOME,
        ...(STORE_KEY_PATTERN.test(storeKey) && { storeKey }),
        fixedSettings: annotations[originKeys.fixedSettings],
        hasAdoptedSettings: originKeys.adoptedSettings in annotations,
      };
    },
    readFloor: async (signal) => {
      if (refusal !== undefined && clock.monotonic() < refusal.until) throw new LedgerRefused(refusal.reason);
      const resource = await client.get(sequenceCounter, { namespace, name }, { signal, timeoutMs });
      const floor = floorOf(resource);
      const recorded = await Promise.all([
        witness.read(resource?.metadata.uid, signal),
        mirroredMarks(resource, signal),
      ]);
      return { ...floor, witnessed: highestMarks(...recorded) };
    },
    write,
    adopt: (record, over, { storeKey, destination, fixedSettings }, signal) =>
      write(record, over, signal, {
        [originKeys.storeKey]: storeKey,
        [DESTINATION_KEY]: destination,
        ...(fixedSettings && { [originKeys.fixedSettings]: fixedSettings, [originKeys.adoptedSettings]: 'true' }),
      }),
    readOrdering: async (signal) => {
      const resource = await client.get(sequenceCounter, { namespace, name }, { signal, timeoutMs });
      return { specified: resource?.spec?.ordering, provided: resource?.status?.ordering };
    },
    close: async () => undefined,
  };
}

/**
 * Whether the SequenceCounter is a restored copy that the operator has not accepted yet. Its status may have been
 * restored too.
 */
function isRestored(resource: KubeObject | undefined): boolean {
  const { uid, annotations } = resource?.metadata ?? {};
  return (annotations?.[originKeys.counterUid] ?? uid) !== uid;
}

function floorOf(resource: CounterStatus | undefined): Floor {
  const counters = resource?.status?.counters ?? [];
  const ledgerId = counters.find(({ ledgerUID }) => ledgerUID !== undefined)?.ledgerUID;
  return {
    highWater: new Map(counters.map(({ name, highWater }) => [name, parseValue(highWater)])),
    ...(ledgerId !== undefined && { ledgerId }),
  };
}
