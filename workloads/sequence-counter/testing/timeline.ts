import { seededRandom } from '@sluice/runtime/testing';

/** Virtual time and seeded randomness. The same seed produces the same schedule. */
export interface Timeline {
  /** Virtual ms since the start. */
  now(): number;
  /** Returns a pseudorandom number in [0, 1). */
  random(): number;
  at(ms: number, callback: () => void): void;
  after(ms: number, callback: () => void): void;
  /** Runs all callbacks that are scheduled up to `untilMs`. */
  run(untilMs: number): void;
}

interface Entry {
  readonly at: number;
  readonly callback: () => void;
}

export function createTimeline(seed: number): Timeline {
  /** Sorted so that the next callback is last. Callbacks for the same time run in the order of their scheduling. */
  const pending: Entry[] = [];
  let time = 0;

  function at(ms: number, callback: () => void): void {
    const index = pending.findLastIndex((entry) => entry.at > ms) + 1;
    pending.splice(index, 0, { at: ms, callback });
  }

  return {
    now: () => time,
    random: seededRandom(seed),
    at,
    after: (ms, callback) => at(time + ms, callback),
    run: (untilMs) => {
      for (let next = pending.pop(); next !== undefined && next.at <= untilMs; next = pending.pop()) {
        time = next.at;
        next.callback();
      }
    },
  };
}
