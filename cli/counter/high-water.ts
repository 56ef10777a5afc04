import { SequenceCounter, type SequenceCounterEntry } from '@sluice/api';
import { alignUp, HIGH_PREFIX, larger, REST_PREFIX, REVISION_MARK } from '@sluice/contract';
import { Lease } from '@sluice/runtime';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';

export interface LiveCounter {
  readonly counter: SequenceCounter;
  /** The ledger Lease and the replicas' Leases. */
  readonly leases: readonly Lease[];
}

export async function readLiveCounter(session: Session, reference: string): Promise<LiveCounter> {
  const counter = await getNamed(session, SequenceCounter, reference);
  const labelSelector = `app.kubernetes.io/name=sequence-counter,app.kubernetes.io/instance=${counter.metadata.name}`;
  const { items } = await session.client.list(Lease, { namespace: session.namespace, labelSelector });
  return { counter, leases: items };
}

/**
 * Returns the highest number that the status or any Lease records as reserved, or undefined if there is none. Any one
 * of these records may be delayed or rolled back. `isExact` leaves out the numbers that a holder has returned.
 */
export function highWaterOf(
  { counter, leases }: LiveCounter,
  entry: SequenceCounterEntry,
  isExact = counter.spec.ordering === 'Gapless',
): bigint | undefined {
  const [start, step] = [BigInt(entry.start), BigInt(entry.step)];
  const mirrored = numberIn(counter.status?.counters?.find(({ name }) => name === entry.name)?.highWater);
  // A Lease holds the first unreserved number. The status holds the last reserved one, or 0.
  const unreserved = leases
    .map(({ metadata }) => numberIn(metadata.annotations?.[HIGH_PREFIX + entry.name]))
    .reduce(larger, mirrored === 0n ? 0n : mirrored + 1n);
  // A Gapless counter first uses up the numbers that a former holder returned, which does not raise the mark.
  const ledger = leases
    .map(({ metadata }) => metadata.annotations ?? {})
    .find((annotations) => REST_PREFIX + entry.name in annotations);
  const hasRest = isExact && ledger !== undefined && numberIn(ledger[HIGH_PREFIX + entry.name]) >= unreserved;
  const next = hasRest ? numberIn(ledger[REST_PREFIX + entry.name]) : unreserved;
  return next > start ? alignUp(next, start, step) - step : undefined;
}

/** Returns the highest revision of a Gapless counter that any Lease records, or undefined if there is none. */
export function revisionOf({ leases }: LiveCounter): bigint | undefined {
  const revisions = leases.map(({ metadata }) => numberIn(metadata.annotations?.[HIGH_PREFIX + REVISION_MARK]));
  return revisions.reduce(larger, 0n) || undefined;
}

function numberIn(text = ''): bigint {
  return /^\d{1,20}$/.test(text) ? BigInt(text) : 0n;
}
