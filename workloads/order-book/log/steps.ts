import { type Clock, pause } from '@sluice/runtime/clock';

/** A computation that yields after every fraction of a millisecond, so that its caller can interrupt it. */
export type Steps<Result = void> = Generator<void, Result, void>;

const ITEMS_PER_STEP = 256;

/** How a computation shares the event loop with clients. */
export interface Pace {
  readonly waitMs: number;
  readonly sliceMs: number;
  /** A slice lasts at least this fraction of the preceding wait, so that a saturated event loop cannot starve the steps. */
  readonly share: number;
}

/** For a computation that a client waits for. It takes up to half of the time. */
export const FOREGROUND: Pace = { waitMs: 1, sliceMs: 1, share: 0.25 };
/** For a computation beside clients, whose requests would queue if it took more than about a twentieth of the time. */
export const BACKGROUND: Pace = { waitMs: 4, sliceMs: 0.15, share: 0.05 };

/** Runs all steps at once, and calls `onStep` after each. */
export function runAtOnce<Result>(steps: Steps<Result>, onStep: () => void): Result {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value;
    onStep();
  }
}

/**
 * Runs the steps in slices, between which the event loop serves clients. The first slice runs before this returns.
 * `nextPace` is called after each slice.
 */
export async function runInSlices<Result>(
  clock: Clock,
  steps: Steps<Result>,
  nextPace: () => Pace = () => FOREGROUND,
): Promise<Result> {
  let untilMs = clock.monotonic() + BACKGROUND.sliceMs;
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value;
    const pausedMs = clock.monotonic();
    if (pausedMs < untilMs) continue;
    const { waitMs, sliceMs, share } = nextPace();
    await pause(clock, waitMs);
    const resumedMs = clock.monotonic();
    untilMs = resumedMs + Math.max(sliceMs, share * (resumedMs - pausedMs));
  }
}

/** Calls `visit` with consecutive ranges of the indexes below `length`. It is faster per item than `visitInSteps`. */
export function* visitRanges(length: number, visit: (from: number, to: number) => void, size = ITEMS_PER_STEP): Steps {
  for (let from = 0; from < length; from += size) {
    visit(from, Math.min(length, from + size));
    yield;
  }
}

/** Calls `visit` with each item and its index, and returns the number of items. */
export function* visitInSteps<Item>(items: Iterable<Item>, visit: (item: Item, index: number) => void): Steps<number> {
  let count = 0;
  for (const item of items) {
    visit(item, count);
    if (count++ % ITEMS_PER_STEP === 0) yield;
  }
  return count;
}
