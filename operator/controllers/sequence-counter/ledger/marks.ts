import type { SequenceCounter } from '@sluice/api';
import {
  ADVANCED_KEY,
  HIGH_PREFIX,
  type LedgerProgress,
  larger,
  ledgerKeys,
  marksInLeases,
  REST_PREFIX,
  REVISION_MARK,
} from '@sluice/contract';
import type { Lease } from '@sluice/runtime';
import { isValidText } from '../../sanitize-text.ts';
import type { Observed } from '../observed.ts';

/** The largest value that fits into the 20 digits of a high-water mark. */
const LARGEST_TEXT = 10n ** 20n - 1n;

/** The three records of the high-water marks: the status, the ledger Lease and the replicas' Leases. */
export type MarkRecords = Pick<Observed, 'counter' | 'ledger' | 'members'>;

/** What the operator reads from a ledger Lease. */
export interface LedgerContent extends LedgerProgress {
  readonly uid: string;
  /** The pod and process that issue ordered numbers, formatted as in the status. Empty if there is none. */
  readonly holder: string;
  readonly advanced: string | undefined;
}

/** Parses a Lease as a ledger. Returns undefined if it is not a readable ledger. */
export function readLedger(lease: Lease | undefined): LedgerContent | undefined {
  const { annotations = {}, uid } = lease?.metadata ?? {};
  const epoch = annotations[ledgerKeys.epoch];
  const highs = Object.entries(annotations).filter(([key]) => key.startsWith(HIGH_PREFIX));
  const texts = [epoch, ...highs.map(([, value]) => value)];
  if (uid === undefined || !texts.every((text) => text !== undefined && /^\d{1,20}$/.test(text))) return undefined;
  const [pod = '', , nonce = ''] = (lease?.spec?.holderIdentity ?? '').split('/');
  return {
    uid,
    epoch: BigInt(epoch ?? 0),
    // A pod name has at most 253 characters. A longer holder name from another writer would not fit into the status.
    holder: isValidText(pod, 253) ? `${pod}/${nonce.slice(0, 8).toWellFormed()}` : '',
    highs: new Map(highs.map(([key, value]) => [key.slice(HIGH_PREFIX.length), BigInt(value)])),
    advanced: annotations[ADVANCED_KEY],
  };
}

/** Per counter, the first number that is not reserved according to any of the records. */
export function knownMarks({ counter, ledger, members }: MarkRecords): Map<string, bigint> {
  const highs = readLedger(ledger)?.highs;
  const witnessed = marksInLeases(members);
  const inLeases = (name: string): bigint => larger(highs?.get(name) ?? 0n, witnessed.get(name) ?? 0n);
  const marks = new Map<string, bigint>();
  for (const { name, start, step } of counter.spec.counters) {
    const highWater = highWaterIn(counter, name) ?? 0n;
    const inStatus = highWater === 0n ? 0n : highWater + BigInt(step);
    marks.set(name, capped([BigInt(start), inLeases(name), inStatus].reduce(larger)));
  }
  const revision = inLeases(REVISION_MARK);
  return revision === 0n ? marks : marks.set(REVISION_MARK, revision);
}

/**
 * Like `knownMarks`, but gives the exact position of a Gapless counter that is using up the numbers that a former holder
 * returned to the ledger. Its high-water mark stays above them in the meantime.
 */
export function nextNumbers(records: MarkRecords): Map<string, bigint> {
  const { counter, ledger } = records;
  const marks = knownMarks(records);
  if (counter.spec.ordering !== 'Gapless') return marks;
  for (const [name, high] of readLedger(ledger)?.highs ?? []) {
    if (marks.get(name) === high) marks.set(name, restIn(ledger, name) ?? high);
  }
  return marks;
}

export function restIn(lease: Lease | undefined, name: string): bigint | undefined {
  return numberIn(lease?.metadata.annotations?.[REST_PREFIX + name] ?? '');
}

/** Returns a counter's high-water mark from the status: 0 if there is none, and undefined if it is invalid. */
export function highWaterIn({ status }: SequenceCounter, name: string): bigint | undefined {
  return numberIn(status?.counters?.find((entry) => entry.name === name)?.highWater);
}

/** Parses a number from the status. Returns undefined for invalid text, which another client may have written. */
export function numberIn(text = '0'): bigint | undefined {
  return /^\d{1,20}$/.test(text) ? BigInt(text) : undefined;
}

export function capped(value: bigint): bigint {
  return value < LARGEST_TEXT ? value : LARGEST_TEXT;
}
