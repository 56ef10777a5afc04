import { larger } from '../core/value.ts';

// Exact checks of what clients saw, each in O(n log n). They know nothing of the service that answered.

/** One answer as a client saw it. Times in ms of one clock: before the request was sent, after the answer was read. */
export interface Observation {
  readonly value: bigint;
  /** The answer had `value`, `value + 1` and so on: so many numbers. Default 1. */
  readonly count?: number;
  readonly start: number;
  readonly end: number;
  /** Who asked, such as a client or a connection. */
  readonly session?: string;
}

/** `after` began when `before` had ended, and was given a smaller number. */
export interface Inversion {
  readonly before: Observation;
  readonly after: Observation;
}

/** How many numbers were answered, those that came twice too. */
export function countNumbers(observations: readonly Observation[]): number {
  return observations.reduce((sum, { count = 1 }) => sum + count, 0);
}

/** How often a number was answered that another answer has, the first of each not counted. */
export function countDuplicates(observations: readonly Observation[]): number {
  return countNumbers(observations) - extentOf(observations).distinct;
}

/** How many numbers between the smallest and the largest one nobody has, for a counter that counts by `step`. */
export function countMissing(observations: readonly Observation[], step = 1n): number {
  const { distinct, span } = extentOf(observations);
  return distinct === 0 ? 0 : Number(span / step) + 1 - distinct;
}

/**
 * Each answer with a smaller number than one that had ended before it began, the largest first; none when the history is
 * linearizable. The values force the only possible order, so it is enough to walk down from the largest value with the
 * earliest end of the larger ones.
 */
export function findInversions(observations: readonly Observation[]): Inversion[] {
  const found: Inversion[] = [];
  // Equal values are duplicates, not inversions: an observation is compared with strictly larger ones only.
  let earliest: Observation | undefined;
  let earliestOfEqual: Observation | undefined;
  for (const after of ascending(observations).reverse()) {
    if (earliestOfEqual !== undefined && earliestOfEqual.value > after.value) {
      earliest = earlierEnd(earliest, earliestOfEqual);
      earliestOfEqual = undefined;
    }
    if (earliest !== undefined && earliest.end < after.start) found.push({ before: earliest, after });
    earliestOfEqual = earlierEnd(earliestOfEqual, after);
  }
  return found;
}

/** Inversions that one session saw by itself. Answers without a session are left out. */
export function findSessionInversions(observations: readonly Observation[]): Inversion[] {
  const sessions = Map.groupBy(observations, ({ session }) => session);
  sessions.delete(undefined);
  return [...sessions.values()].flatMap(findInversions);
}

/** How many different numbers there are, and the distance from the smallest to the largest. */
function extentOf(observations: readonly Observation[]): { readonly distinct: number; readonly span: bigint } {
  const sorted = ascending(observations);
  const smallest = sorted[0]?.value ?? 0n;
  let distinct = 0n;
  /** One above the largest number so far. */
  let top = smallest;
  for (const { value, count = 1 } of sorted) {
    const above = value + BigInt(count);
    if (above <= top) continue;
    distinct += above - larger(value, top);
    top = above;
  }
  return { distinct: Number(distinct), span: top - 1n - smallest };
}

function ascending(observations: readonly Observation[]): Observation[] {
  return observations.toSorted((a, b) => (a.value < b.value ? -1 : a.value > b.value ? 1 : 0));
}

function earlierEnd(a: Observation | undefined, b: Observation): Observation {
  return a !== undefined && a.end <= b.end ? a : b;
}
