import { REVISION_MARGIN, REVISION_MARK } from '@sluice/contract';
import type { LedgerRecord } from './record.ts';

// Nothing outside the database records the series of a family, so any of them may have lost numbers when the ledger is
// advanced, even one that the database does not know. Each then waits until a user confirms it. A confirmation is the ID
// of a series, or the name of a family for all of its series. All functions here are pure.

/** The ledger record lists at most this many series. Further ones wait until their whole family is confirmed. */
const MAX_CONFIRMED = 1_000;

export function revisionOf({ marks }: LedgerRecord): bigint {
  return marks.get(REVISION_MARK)?.high ?? 0n;
}

export function isWaiting({ unconfirmed = [], confirmed = [] }: LedgerRecord, family: string, id: string): boolean {
  return unconfirmed.includes(family) && !confirmed.includes(id);
}

/** Returns the record in which the series with these confirmations do not wait. */
export function withConfirmations(record: LedgerRecord, ids: readonly string[]): LedgerRecord {
  const { unconfirmed: before = [], confirmed: earlier = [], ...others } = record;
  const unconfirmed = before.filter((family) => !ids.includes(family));
  if (unconfirmed.length === 0) return others;
  return { ...others, unconfirmed, confirmed: bounded([...earlier, ...ids]) };
}

/** Keeps confirmations that precede the advance. `known` is the latest revision, which the database may have lost. */
export function withRepairs(record: LedgerRecord, known: bigint, ids: readonly string[]): LedgerRecord {
  const revision = String(known);
  const earlier = record.repairs?.revision === revision ? record.repairs.confirmed : [];
  return { ...record, repairs: { revision, confirmed: bounded([...earlier, ...ids]) } };
}

/** Makes the series of `families` wait in a record that has just been advanced. */
export function withWaitingFamilies(record: LedgerRecord, families: readonly string[]): LedgerRecord {
  const { repairs, confirmed: _outdated, ...others } = record;
  // A restored database can contain the repairs of an earlier incident, after which more numbers were issued.
  const isCurrent = repairs !== undefined && BigInt(repairs.revision) + REVISION_MARGIN >= revisionOf(record);
  return withConfirmations({ ...others, unconfirmed: families }, isCurrent ? repairs.confirmed : []);
}

/** Keeps the names of families, and as many series as fit. */
function bounded(ids: readonly string[]): string[] {
  return [...new Set(ids)].filter((id, index) => index < MAX_CONFIRMED || !id.includes('/'));
}
