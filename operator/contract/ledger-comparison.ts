import { HIGH_PREFIX, REVISION_MARK } from './sequence-counter.ts';

// The comparisons with which the operator, the replicas and the standalone counter decide that a ledger could repeat
// numbers. All functions here are pure.

/** For each counter name, the first number that has not been reserved. */
export type Marks = ReadonlyMap<string, bigint>;

export function larger(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}

/** Returns the larger mark of each counter. */
export function highestMarks(...all: readonly Marks[]): Map<string, bigint> {
  const highest = new Map<string, bigint>();
  for (const marks of all) for (const [name, high] of marks) highest.set(name, larger(high, highest.get(name) ?? 0n));
  return highest;
}

/** Returns the highest marks in the annotations of these Leases, and ignores malformed ones. */
export function marksInLeases(leases: readonly { metadata: { annotations?: Record<string, string> } }[]): Marks {
  const marks = leases.map(({ metadata: { annotations = {} } }) => {
    const valid = Object.entries(annotations).filter(
      ([key, text]) => key.startsWith(HIGH_PREFIX) && /^\d{20}$/.test(text),
    );
    return new Map(valid.map(([key, text]) => [key.slice(HIGH_PREFIX.length), BigInt(text)]));
  });
  return highestMarks(...marks);
}

/** How far a ledger has progressed. */
export interface LedgerProgress {
  readonly epoch: bigint;
  readonly highs: Marks;
}

/** What records outside a ledger show that it has reached. */
export interface ProgressEvidence {
  readonly epoch: bigint;
  /** The marks that this process has seen in the ledger. */
  readonly highs?: Marks | undefined;
  /** The marks that the replicas have written to their own Leases. */
  readonly witnessed?: Marks | undefined;
  /** The last reserved number of each counter, according to the resource's status. */
  readonly highWater?: Marks | undefined;
}

/** Describes how `ledger` is behind the `evidence`, or returns undefined if it is not. */
export function findRollback(
  ledger: LedgerProgress,
  evidence: ProgressEvidence,
  counters: readonly { readonly name: string; readonly start: bigint | number }[],
): string | undefined {
  for (const { name, start } of counters) {
    // The mark may be below `start` if the ledger was retained from an earlier SequenceCounter.
    const high = ledger.highs.get(name) ?? BigInt(start);
    const mark = `the high-water mark of counter ${name}`;
    const seen = evidence.highs?.get(name) ?? 0n;
    if (high < seen) return `${mark} was rolled back from ${seen - 1n} to ${high - 1n}`;
    const witnessed = evidence.witnessed?.get(name) ?? 0n;
    if (high < witnessed)
      return `${mark} is ${high}, but a replica has already reserved the numbers below ${witnessed}`;
    // At most `start` means that nothing is reserved yet, because the first reservation spans many numbers.
    const highWater = evidence.highWater?.get(name) ?? 0n;
    if (highWater > start && high <= highWater)
      return `${mark} is ${high}, but numbers up to ${highWater} may be in use`;
  }
  const revision = ledger.highs.get(REVISION_MARK) ?? 0n;
  const reached = larger(evidence.highs?.get(REVISION_MARK) ?? 0n, evidence.witnessed?.get(REVISION_MARK) ?? 0n);
  if (revision < reached)
    return `the database has lost transactions: its revision is ${revision}, but it had reached ${reached}`;
  return ledger.epoch < evidence.epoch
    ? `the epoch was rolled back from ${evidence.epoch} to ${ledger.epoch}`
    : undefined;
}

/** The settings of a counter that determine which numbers it has issued. A ledger records them. */
export interface CounterDefinition {
  readonly parts?: readonly string[] | undefined;
  /** The result of `cycleText`. */
  readonly cycle?: string | undefined;
}

export function cycleText({ start, step, min, max }: Record<'start' | 'step' | 'min' | 'max', unknown>): string {
  return `start ${start}, step ${step}, min ${min} and max ${max}`;
}

/**
 * Describes the `earlier` definition if `current` could repeat its numbers. `mayRewind` tells whether another cycle could
 * lead back to a number that was issued. A counter that stops cycling continues above all of them.
 */
export function findRedefinition(
  earlier: CounterDefinition,
  current: CounterDefinition,
  mayRewind: boolean,
): string | undefined {
  if (earlier.parts !== undefined)
    return keepsSeriesNames(earlier.parts, current.parts ?? [])
      ? undefined
      : `the series parts ${earlier.parts.join(', ')}`;
  const isChanged = earlier.cycle !== undefined && current.cycle !== undefined && earlier.cycle !== current.cycle;
  return isChanged && mayRewind ? `a cycle with ${earlier.cycle}` : undefined;
}

/** A series is stored under the values of its parts, so a part can be renamed, but not added, removed or moved. */
function keepsSeriesNames(earlier: readonly string[], parts: readonly string[]): boolean {
  const isKept = (name: string, index: number): boolean => name === earlier[index] || !earlier.includes(name);
  return parts.length === earlier.length && parts.every(isKept);
}

/** Returns the pair with which an advance request names the known revision, and differs from the `earlier` requests. */
export function revisionPair(known: bigint, earlier: readonly (string | undefined)[]): string {
  const used = earlier.map((request = '') => BigInt(new RegExp(`${REVISION_MARK}=(\\d+)`).exec(request)?.[1] ?? -1));
  return `${REVISION_MARK}=${used.reduce((least, revision) => larger(least, revision + 1n), known)}`;
}
