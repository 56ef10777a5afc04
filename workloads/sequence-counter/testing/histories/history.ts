import { mkdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import {
  countDuplicates,
  countMissing,
  countNumbers,
  findInversions,
  findSessionInversions,
  type Observation,
} from '../load/checkers.ts';

// A history records the responses that clients received from a service that issues numbers, one response per line. See
// docs/sequence-counter/history-checker.md.

export const guarantees = ['unique', 'session', 'strict', 'gapless'] as const;

/** The anomaly counts of a history, and whether each guarantee holds. */
export interface HistoryResult extends Readonly<Record<(typeof guarantees)[number], boolean>> {
  readonly numbers: number;
  readonly duplicates: number;
  readonly inversions: number;
  readonly missing: number;
}

const HISTORY_DIRECTORY = resolve(import.meta.dirname, '../../../../.cache/histories');

/** Checks a history against every guarantee. `step` is the counter's increment. This function is pure. */
export function checkHistory(history: readonly Observation[], step = 1n): HistoryResult {
  const duplicates = countDuplicates(history);
  const inversions = findInversions(history).length;
  const missing = countMissing(history, step);
  const first = history[0]?.value ?? 0n;
  // Check that all numbers are aligned to the counter's increment, because a misaligned one could mask a missing one.
  const isInStep = step === 1n || history.every(({ value, count = 1 }) => count === 1 && (value - first) % step === 0n);
  const unique = duplicates === 0;
  const strict = unique && inversions === 0;
  return {
    ...{ numbers: countNumbers(history), duplicates, inversions, missing, unique },
    session: unique && findSessionInversions(history).length === 0,
    strict,
    gapless: strict && missing === 0 && isInStep,
  };
}

/** Serializes an observation as one line of a history. */
export function lineOf(observation: Observation): string {
  return JSON.stringify({ ...observation, value: String(observation.value) });
}

/** Writes `.cache/histories/<name>.jsonl`, overwriting the file of the previous run. */
export async function saveHistory(name: string, history: readonly Observation[]): Promise<void> {
  await mkdir(HISTORY_DIRECTORY, { recursive: true });
  await writeFile(join(HISTORY_DIRECTORY, `${name}.jsonl`), history.map((one) => `${lineOf(one)}\n`).join(''));
}
