const LISTED_FILES = 10;
/** The largest share of the time of all files that one file of `make test` should take. */
const BUDGET_PERCENT = 2;

export interface FileTime {
  /** Path of the test file, relative to the checkout. */
  readonly file: string;
  readonly seconds: number;
}

/** The summary lines that list the ten slowest files, or no lines when no file ran. */
export function describeSlowest(times: readonly FileTime[]): string[] {
  const slowest = times.toSorted((a, b) => b.seconds - a.seconds).slice(0, LISTED_FILES);
  const lines = slowest.map(({ file, seconds }) => `  ${seconds.toFixed(0).padStart(5)} s  ${file}`);
  return lines.length === 0 ? [] : ['slowest files:', ...lines, ''];
}

/**
 * Returns a warning for each file that exceeds its share of the total. The total is the sum of all files, not the
 * elapsed time, so that a share does not depend on how many files run concurrently.
 */
export function budgetWarnings(times: readonly FileTime[]): string[] {
  const total = times.reduce((sum, { seconds }) => sum + seconds, 0);
  const lines = times
    .map(({ file, seconds }) => ({ file, percent: (100 * seconds) / total }))
    .filter(({ percent }) => percent > BUDGET_PERCENT)
    .toSorted((a, b) => b.percent - a.percent)
    .map(({ file, percent }) => `warning: ${file} takes ${percent.toFixed(1)} % of the test time`);
  const advice = `A file should take at most ${BUDGET_PERCENT} %. Shorten it, or move cases to the long tier (docs/development/testing.md).`;
  return lines.length === 0 ? [] : [...lines, advice, ''];
}
