import type { LedgerRecord } from './record.ts';
import type { Marks, Range } from './value.ts';

/**
 * The name under which the epoch is claimed beside the high-water marks. The marks alone do not protect it, because a
 * late write can raise them over those that the store has lost. No counter can have this name.
 */
export const EPOCH_MARK = 'Epoch';

/**
 * Blocks that the ledger has granted, but that must not be used yet. A store that loses writes returns to an earlier
 * version, and then grants the same numbers to a second process. Each process therefore first records its new
 * high-water marks outside the store, and then reads those of the other processes. Of two processes with the same
 * numbers, at least one sees the other, however their steps interleave.
 */
export interface Claim {
  readonly blocks: ReadonlyMap<string, Range>;
  readonly epoch: bigint;
  /** The high-water marks of the blocks' counters before the reservation, and `EPOCH_MARK` for a new epoch. */
  readonly before: Marks;
  /** The same marks after the reservation. */
  readonly after: Marks;
}

/** Returns the claim for the `blocks` that were reserved by replacing `previous` with `next`. */
export function claimOf(blocks: ReadonlyMap<string, Range>, previous: LedgerRecord, next: LedgerRecord): Claim {
  const marksIn = ({ marks }: LedgerRecord): Map<string, bigint> =>
    new Map([...blocks.keys()].map((name) => [name, marks.get(name)?.high ?? 0n]));
  const before = marksIn(previous);
  const after = marksIn(next);
  if (next.epoch !== previous.epoch) {
    before.set(EPOCH_MARK, next.epoch - 1n);
    after.set(EPOCH_MARK, next.epoch);
  }
  return { blocks, epoch: next.epoch, before, after };
}

/**
 * Returns whether another process may have reserved the claim's numbers or epoch, given the marks that other processes
 * have recorded. It is also true if one of them made a later reservation and claimed it first, which costs only a gap.
 */
export function isContested({ before }: Claim, others: Marks): boolean {
  return [...before].some(([name, high]) => (others.get(name) ?? 0n) > high);
}
