import { larger } from '../../core/value.ts';

// Exact checks of the responses that clients observed, each in O(n log n). They do not depend on the service's
// implementation.

/**
 * One response as a client observed it. `start` is taken before sending the request and `end` after reading the
 * response, in ms on one clock.
 */
export interface Observation {
  readonly value: bigint;
  /** How many consecutive numbers the response contained, starting at `value`. Default 1. */
  readonly count?: number;
  readonly start: number;
  readonly end: number;
  /** Identifies the requester, such as a client or a connection. */
  readonly session?: string;
}

/** An ordering violation: `after` began after `before` had ended, but received a smaller number. */
export interface Inversion {
  readonly before: Observation;
  readonly after: Observation;
}

/** Counts the numbers in all responses, including duplicates. */
export function countNumbers(observations: readonly Observation[]): number {
  return observations.reduce((sum, { count = 1 }) => sum + count, 0);
}

/** Counts duplicate numbers. The first occurrence of each number is not counted. */
export function countDuplicates(observations: readonly Observation[]): number {
  return countNumbers(observations) - extentOf(observations).distinct;
}

/**
 * Counts the numbers between the smallest and the largest that no client received, for a counter with the given `step`.
 */
export function countMissing(observations: readonly Observation[], step = 1n): number {
  const { distinct, span } = extentOf(observations);
  return distinct === 0 ? 0 : Number(span / step) + 1 - distinct;
}

/**
 * Finds every response with a smaller number than a response that ended before it began, largest value first. A
 * linearizable history has none. The values determine the only valid order, so it suffices to scan them in descending
 * order while tracking the earliest end time among larger values.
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

/** Finds the inversions within each session. Observations without a session are ignored. */
export function findSessionInversions(observations: readonly Observation[]): Inversion[] {
  const sessions = Map.groupBy(observations, ({ session }) => session);
  sessions.delete(undefined);
  return [...sessions.values()].flatMap(findInversions);
}

/** Returns the count of distinct numbers and the difference between the largest and the smallest. */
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
